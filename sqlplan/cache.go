package sqlplan

import (
	"container/list"
	encoding "encoding/binary"
	"slices"
	"sync"
)

// Cache keeps plans by schema version, text and options. When it is full it drops those least recently used. Sessions
// can use it concurrently.
type Cache struct {
	max int // bytes

	mu      sync.Mutex // guards the fields below
	version uint64     // of the schema that the plans were made with
	plans   map[string]*list.Element
	recent  list.List // of *cached, the most recently used first
	bytes   int
}

type cached struct {
	key   string
	plan  *Plan
	bytes int
}

// planBytes is the approximate size of a plan without its texts.
const planBytes = 512

// NewCache returns a Cache for about maxBytes of plans.
func NewCache(maxBytes int) *Cache {
	return &Cache{max: maxBytes, plans: make(map[string]*list.Element)}
}

// Plan returns schema.Plan(text, o), from the cache if it is there. Errors are not cached. The schema must not come
// from Schema.After, which does not change its version.
func (c *Cache) Plan(schema *Schema, text string, o Options) (*Plan, error) {
	if p := c.Get(schema.Version, text, o); p != nil {
		return p, nil
	}
	p, err := schema.Plan(text, o)
	if err != nil {
		return nil, err
	}
	c.Put(p, text, o)
	return p, nil
}

// Get returns a plan from the cache, or nil.
func (c *Cache) Get(version uint64, text string, o Options) *Plan {
	var buf [512]byte
	key := appendKey(buf[:0], text, o)
	c.mu.Lock()
	defer c.mu.Unlock()
	if version != c.version {
		return nil
	}
	e := c.plans[string(key)]
	if e == nil {
		return nil
	}
	c.recent.MoveToFront(e)
	return e.Value.(*cached).plan
}

// Put adds a plan. If its schema version is newer than that of the others, they are dropped. If it is older, the plan
// is ignored.
func (c *Cache) Put(p *Plan, text string, o Options) {
	key := string(appendKey(nil, text, o))
	entry := &cached{key: key, plan: p, bytes: len(key) + len(p.Source) + len(p.SQL) + len(p.PickedSQL) + planBytes + 32*len(p.Columns)}
	if p.Locking != nil {
		entry.bytes += p.Locking.bytes()
	}
	for _, l := range p.Picks {
		entry.bytes += l.bytes()
	}
	for _, step := range slices.Concat(p.Steps, p.Reordered) {
		entry.bytes += len(step.SQL)
	}
	if p.Explain != nil || entry.bytes > c.max/4 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if p.SchemaVersion < c.version {
		return
	}
	if p.SchemaVersion > c.version {
		c.version = p.SchemaVersion
		clear(c.plans)
		c.recent.Init()
		c.bytes = 0
	}
	if e := c.plans[key]; e != nil {
		c.remove(e)
	}
	c.plans[key] = c.recent.PushFront(entry)
	for c.bytes += entry.bytes; c.bytes > c.max; {
		c.remove(c.recent.Back())
	}
}

func (c *Cache) remove(e *list.Element) {
	entry := c.recent.Remove(e).(*cached)
	delete(c.plans, entry.key)
	c.bytes -= entry.bytes
}

// appendKey appends the key of a plan: time zone, path and parameter types, each after its length, then the styles of dates and
// intervals and the text.
func appendKey(dst []byte, text string, o Options) []byte {
	dst = encoding.AppendUvarint(dst, uint64(len(o.TimeZone)))
	dst = append(dst, o.TimeZone...)
	dst = encoding.BigEndian.AppendUint32(dst, o.Path.Database)
	for _, part := range [...]string{o.Path.Setting(), o.Path.User} {
		dst = append(encoding.AppendUvarint(dst, uint64(len(part))), part...)
	}
	dst = encoding.AppendUvarint(dst, uint64(len(o.ParamTypes)))
	for _, t := range o.ParamTypes {
		dst = encoding.BigEndian.AppendUint32(dst, t)
	}
	dst = append(dst, byte(o.Style.Format), byte(o.Style.Order), byte(o.Style.Intervals))
	if o.UncheckedBodies {
		dst = append(dst, 0xff) // no text begins with it
	}
	return append(dst, text...)
}
