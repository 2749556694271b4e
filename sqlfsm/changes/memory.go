// Package changes remembers the last entry that has changed each table, and decides by that whether a SERIALIZABLE transaction can be
// committed: no table that it has read may have changed since its snapshot. Then it would have the same results if it had run
// entirely at the place of its entry in the log.
//
// All nodes must decide that alike, also after a restart, so the state machine stores what Save returns. The package does no I/O,
// so that the simulator can run it.
package changes

// Memory has the last changes, as of the last applied entry.
type Memory struct {
	entries map[string]uint64
	unsaved map[string]bool
	before  map[string]uint64 // what the running entry has replaced, 0 for nothing
}

// New returns a Memory without changes.
func New() *Memory {
	return &Memory{entries: make(map[string]uint64), unsaved: make(map[string]bool), before: make(map[string]uint64)}
}

// Load adds what Save has written.
func (m *Memory) Load(table string, index uint64) { m.entries[table] = index }

// Begin begins an entry.
func (m *Memory) Begin() { clear(m.before) }

// Note notes that the running entry, which has the index, changes a table.
func (m *Memory) Note(table string, index uint64) {
	if _, known := m.before[table]; !known {
		m.before[table] = m.entries[table]
	}
	m.entries[table] = index
	m.unsaved[table] = true
}

// Undo forgets the changes of the running entry, which has failed.
func (m *Memory) Undo() {
	for table, index := range m.before {
		m.entries[table] = index
	}
}

// Since reports whether one of the tables has changed after the entry with the index snapshot.
func (m *Memory) Since(snapshot uint64, tables []string) bool {
	for _, table := range tables {
		if m.entries[table] > snapshot {
			return true
		}
	}
	return false
}

// Save calls write for each table that has changed since the last call, in any order.
func (m *Memory) Save(write func(table string, index uint64) error) error {
	for table := range m.unsaved {
		if m.entries[table] == 0 { // undone
			delete(m.entries, table)
		} else if err := write(table, m.entries[table]); err != nil {
			return err
		}
	}
	clear(m.unsaved)
	return nil
}
