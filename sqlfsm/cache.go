package sqlfsm

import (
	"container/list"

	"github.com/quorate/quorate/internal/sqlite"
)

// cache holds a connection's prepared statements by their text, and drops the least recently used one when it is full.
// Compiling a small statement takes 3 to 8 µs, running it 2.
type cache struct {
	byText map[string]*prepared
	order  *list.List // of *prepared, the last used in front
	limit  int
	nested *cache // for statements that run while one of these does, or nil
}

// prepared is a compiled statement with what the guard found out about it.
type prepared struct {
	*sqlite.Stmt
	text          string
	class         class
	target        string // the table that the statement itself writes, "" for none
	verb          sqlite.Action
	reads, writes []string      // see guard
	cleared       []string      // see guard
	analyze       bool          // it is ANALYZE
	fullText      bool          // it uses a full text index
	redefines     redefinition  // of a DDL statement
	element       *list.Element // nil when it is not in the cache
}

// cacheTextBytes is the longest text that is cached. Longer ones insert many rows, and seldom repeat.
const cacheTextBytes = 16 << 10

func newCache(limit int) *cache {
	return &cache{byText: make(map[string]*prepared), order: list.New(), limit: limit}
}

// get returns a statement, nil if it is not cached.
func (c *cache) get(text string) *prepared { return c.used(c.byText[text]) }

// getBytes is get without allocating a string.
func (c *cache) getBytes(text []byte) *prepared { return c.used(c.byText[string(text)]) }

func (c *cache) used(p *prepared) *prepared {
	if p != nil {
		c.order.MoveToFront(p.element)
	}
	return p
}

// put adds a statement that is not cached yet.
func (c *cache) put(p *prepared) {
	if len(p.text) > cacheTextBytes {
		return
	}
	p.element = c.order.PushFront(p)
	c.byText[p.text] = p
	if c.order.Len() > c.limit {
		oldest := c.order.Remove(c.order.Back()).(*prepared)
		delete(c.byText, oldest.text)
		oldest.Finalize()
	}
}

// release ends the use of a statement. If it is not cached, it is finalized.
func (c *cache) release(p *prepared) {
	p.Reset()
	if p.element == nil {
		p.Finalize()
	}
}

// clear finalizes all statements.
func (c *cache) clear() {
	for _, p := range c.byText {
		p.Finalize()
	}
	clear(c.byText)
	c.order.Init()
	if c.nested != nil {
		c.nested.clear()
	}
}
