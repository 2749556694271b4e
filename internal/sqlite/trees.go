package sqlite

import (
	"encoding/binary"
	"fmt"
	"slices"

	lib "modernc.org/sqlite/lib"
)

// Trees are tables and indexes that were saved from one overlay, and that later overlays of the same database can use, whatever has
// happened to the database. Their pages have numbers that no database reaches, so using them copies nothing.
//
// Trees are immutable. Those that Save derives from them share their storage, and only one of the two may be used for the next Save.
type Trees struct {
	storage *writtenPages
	links   map[uint32][]uint32 // for each page, the pages that it points to
	last    uint32              // the highest page number
}

// firstTreePage is the lowest page number of Trees: that of a database of 4 TiB.
const firstTreePage = 1 << 30

// Close frees the storage, also for the Trees that share it.
func (t *Trees) Close() { t.storage.drop() }

// Use makes the pages of trees a part of the copy from the next Begin on. trees may be nil. The caller adds them to sqlite_schema.
func (o *Overlay) Use(trees *Trees) { o.trees = trees }

// Save returns the trees with the given root pages as they are now, and replaces roots by their new numbers. It copies only pages
// that have changed, and those above them. No statement may be running.
func (o *Overlay) Save(roots []uint32) (*Trees, error) {
	if code := lib.Xsqlite3_db_cacheflush(o.Conn.tls, o.Conn.db); code != lib.SQLITE_OK {
		return nil, &Error{Code: Code(code), Message: "cannot write the changed pages", Offset: -1}
	}
	s := treeSaver{overlay: o, old: o.trees, free: firstTreePage, usable: o.pageBytes - int(o.first[20])}
	if s.old == nil {
		s.old = &Trees{storage: new(writtenPages)}
	}
	s.old.storage.name = o.written.name + "-trees"
	s.new = &Trees{storage: s.old.storage, links: make(map[uint32][]uint32, len(s.old.links)), last: firstTreePage}
	for i, root := range roots {
		var err error
		if roots[i], err = s.save(root); err != nil {
			if o.trees == nil {
				s.new.Close()
			}
			return nil, fmt.Errorf("sqlite: save the tree at page %d: %w", root, err)
		}
	}
	return s.new, nil
}

type treeSaver struct {
	overlay  *Overlay
	old, new *Trees
	free     uint32 // no lower page number is free
	usable   int    // bytes of a page
}

// overflowLink marks a link to an overflow page. Page numbers are lower.
const overflowLink = 1 << 31

// save saves the page of a link and all that it points to, and returns the link to the saved page.
func (s *treeSaver) save(link uint32) (saved uint32, err error) {
	number, overflow := link&^overflowLink, link&overflowLink
	links, kept := s.old.links[number]
	if _, written := s.overlay.written.slots[number]; written {
		kept = false
	}
	var page []byte
	var places []int
	if !kept {
		if page, places, links, err = s.read(link); err != nil {
			return 0, err
		}
	}
	next := make([]uint32, len(links))
	for i := range links {
		if next[i], err = s.save(links[i]); err != nil {
			return 0, err
		}
	}
	if kept && !slices.Equal(links, next) {
		if page, places, _, err = s.read(link); err != nil {
			return 0, err
		}
	}
	if page != nil {
		for i, at := range places {
			binary.BigEndian.PutUint32(page[at:], next[i]&^overflowLink)
		}
		for s.old.links[s.free] != nil {
			s.free++
		}
		number = s.free
		s.free++
		if err := s.new.storage.write(number, page); err != nil {
			return 0, err
		}
	}
	s.new.links[number], s.new.last = next, max(s.new.last, number)
	return number | overflow, nil
}

// read returns a page, its links, and their offsets in it (https://sqlite.org/fileformat2.html#b_tree_pages).
func (s *treeSaver) read(link uint32) (page []byte, places []int, links []uint32, err error) {
	page = make([]byte, s.overlay.pageBytes)
	if err := s.overlay.load(link&^overflowLink, page); err != nil {
		return nil, nil, nil, err
	}
	add := func(at int, kind uint32) {
		if number := binary.BigEndian.Uint32(page[at:]); number != 0 {
			places, links = append(places, at), append(links, number|kind)
		}
	}
	if link&overflowLink != 0 {
		add(0, overflowLink)
		return page, places, links, nil
	}
	table, leaf, header := page[0]&1 != 0, page[0]&8 != 0, 8
	if !leaf {
		add(header, 0)
		header += 4
	}
	for i := range int(binary.BigEndian.Uint16(page[3:])) {
		at := int(binary.BigEndian.Uint16(page[header+2*i:]))
		if !leaf {
			add(at, 0)
			if at += 4; table {
				continue
			}
		}
		payload, n := varint(page[at:])
		if at += n; table {
			_, n = varint(page[at:]) // the rowid
			at += n
		}
		if local := s.localBytes(int(payload), table); local < int(payload) {
			add(at+local, overflowLink)
		}
	}
	return page, places, links, nil
}

// localBytes returns how much of a payload is in its cell.
func (s *treeSaver) localBytes(payload int, table bool) int {
	least, most := (s.usable-12)*32/255-23, (s.usable-12)*64/255-23
	if table {
		most = s.usable - 35
	}
	if payload <= most {
		return payload
	}
	if local := least + (payload-least)%(s.usable-4); local <= most {
		return local
	}
	return least
}

// varint decodes one of SQLite's integers of variable length, and returns that length too.
func varint(b []byte) (v uint64, n int) {
	for ; n < 8; n++ {
		if v = v<<7 | uint64(b[n]&0x7f); b[n] < 0x80 {
			return v, n + 1
		}
	}
	return v<<8 | uint64(b[8]), 9
}
