package sqlite

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"strconv"
	"unsafe"

	"modernc.org/libc"
	"modernc.org/libc/sys/types"
	lib "modernc.org/sqlite/lib"
)

// Overlay is a private copy of a database as of one moment (copy on write). Its connection can do with it what it wants:
// pages that it writes stay in memory, or in a temporary file if there are many, and all others are read from the
// database. The database is neither locked nor changed.
//
// The connection has a VFS of its own, which reads pages through a second connection with an open read transaction. SQLite
// sees a file with a rollback journal, which is in memory too.
type Overlay struct {
	Conn *Conn

	base                *Conn
	begin, commit, page *Stmt
	handle              uintptr // index in overlays
	pageBytes           int
	first               []byte // page 1, as the connection sees it
	pages               uint32
	written             writtenPages
	trees               *Trees // see Use
	// epoch is the change counter in the header. A new one makes SQLite forget the pages of the previous copy.
	epoch   uint32
	failure error // from reading or writing a page
}

var overlays handles[Overlay]

// overlayVFS is the VFS of the connections of overlays. The name of a file is its overlay's handle.
const overlayVFS = "quorate-overlay"

// overlayFile is what SQLite knows of an open file.
type overlayFile struct{ methods, handle uintptr }

var overlayMethods uintptr

// registerOverlays registers a copy of our VFS for which only temporary files are files.
func registerOverlays(tls *libc.TLS, ours *lib.Tsqlite3_vfs) {
	m := (*lib.Tsqlite3_io_methods)(unsafe.Pointer(libc.Xcalloc(tls, 1, types.Size_t(unsafe.Sizeof(lib.Tsqlite3_io_methods{})))))
	m.FiVersion = 1
	m.FxClose = funcPtr(overlayClose)
	m.FxRead = funcPtr(overlayRead)
	m.FxWrite = funcPtr(overlayWrite)
	m.FxTruncate = funcPtr(overlayTruncate)
	m.FxSync = funcPtr(overlayNothing)
	m.FxFileSize = funcPtr(overlayFileSize)
	m.FxLock = funcPtr(overlayNothing)
	m.FxUnlock = funcPtr(overlayNothing)
	m.FxCheckReservedLock = funcPtr(overlayAbsent)
	m.FxFileControl = funcPtr(overlayControl)
	m.FxSectorSize = funcPtr(overlaySectorSize)
	m.FxDeviceCharacteristics = funcPtr(overlayCharacteristics)
	overlayMethods = uintptr(unsafe.Pointer(m))
	p := libc.Xcalloc(tls, 1, types.Size_t(unsafe.Sizeof(lib.Tsqlite3_vfs{})))
	v := (*lib.Tsqlite3_vfs)(unsafe.Pointer(p))
	*v = *ours
	v.FpNext = 0
	v.FzName = cString(tls, overlayVFS) // never freed
	v.FxOpen = funcPtr(overlayOpen)
	v.FxAccess = funcPtr(overlayAccess)
	v.FxDelete = funcPtr(overlayDelete)
	v.FxFullPathname = funcPtr(overlayFullPathname)
	registerCopy(tls, p)
}

// OpenOverlay opens an overlay on a database as it is now.
func OpenOverlay(path string) (_ *Overlay, err error) {
	o := new(Overlay)
	if o.base, err = Open(path, Existing); err != nil {
		return nil, err
	}
	o.handle = overlays.add(o)
	o.written.name = fmt.Sprintf("%s-overlay-%d", path, o.handle)
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("sqlite: overlay on %s: %w", path, err), o.Close())
		}
	}()
	if err = o.base.Exec("PRAGMA query_only=ON"); err != nil {
		return nil, err
	}
	for _, s := range []struct {
		to  **Stmt
		sql string
	}{{&o.begin, "BEGIN"}, {&o.commit, "COMMIT"}, {&o.page, "SELECT data FROM sqlite_dbpage WHERE pgno=?1"}} {
		if *s.to, _, err = o.base.Prepare(s.sql, true); err != nil {
			return nil, err
		}
	}
	if err = o.Begin(); err != nil {
		return nil, err
	}
	flags := int32(lib.SQLITE_OPEN_READWRITE | lib.SQLITE_OPEN_NOMUTEX | lib.SQLITE_OPEN_EXRESCODE | lib.SQLITE_OPEN_URI)
	if o.Conn, err = connect("/"+strconv.Itoa(int(o.handle)), overlayVFS, flags, path); err != nil {
		return nil, err
	}
	if err = o.Conn.Exec("PRAGMA journal_mode=MEMORY; PRAGMA synchronous=OFF"); err != nil {
		return nil, err
	}
	return o, nil
}

// Close closes the overlay. All statements of its connection must have been finalized.
func (o *Overlay) Close() (err error) {
	if o.Conn != nil {
		err = o.Conn.Close()
	}
	for _, s := range []*Stmt{o.begin, o.commit, o.page} {
		if s != nil {
			s.Finalize()
		}
	}
	overlays.remove(o.handle)
	o.written.drop()
	return errors.Join(err, o.base.Close())
}

// Begin makes the overlay a copy of the database as it is now, after End. The connection must have no open transaction.
func (o *Overlay) Begin() error {
	if err := o.begin.Run(); err != nil {
		return err
	}
	var err error
	if o.first, err = o.read(o.first[:0], 1); err != nil {
		o.commit.Run()
		return err
	}
	// https://sqlite.org/fileformat2.html#the_database_header
	if o.pageBytes = int(binary.BigEndian.Uint16(o.first[16:])); o.pageBytes == 1 {
		o.pageBytes = 1 << 16
	}
	o.first[18], o.first[19] = 1, 1 // a rollback journal, no WAL
	o.Restore()
	return nil
}

// Restore undoes everything that was written since Begin. The connection must have no open transaction.
func (o *Overlay) Restore() {
	o.written.drop()
	o.failure = nil
	o.epoch++
	o.pages = uint32(o.base.Pages())
	if o.trees != nil {
		o.pages = o.trees.last
	}
	binary.BigEndian.PutUint32(o.first[24:], o.epoch)
	binary.BigEndian.PutUint32(o.first[28:], o.pages)
	binary.BigEndian.PutUint32(o.first[92:], o.epoch)
}

// End drops what was written, and ends the read transaction. The connection must have no open transaction.
func (o *Overlay) End() {
	o.written.drop()
	o.commit.Run() // ending a read transaction loses nothing
}

// Base returns the connection that reads the database. It sees what the overlay began with.
func (o *Overlay) Base() *Conn { return o.base }

// Failure returns why a page could not be read or written, if that is why a statement has failed.
func (o *Overlay) Failure() error { return o.failure }

// read appends a page of the database to dst.
func (o *Overlay) read(dst []byte, page uint32) ([]byte, error) {
	s, tls := o.page, o.base.tls
	lib.Xsqlite3_bind_int64(tls, s.ptr, 1, int64(page))
	defer s.Reset()
	more, err := s.Step()
	if err != nil {
		return dst, err
	}
	if !more {
		return dst, fmt.Errorf("page %d is missing", page)
	}
	return append(dst, bytesAt(lib.Xsqlite3_column_blob(tls, s.ptr, 0), lib.Xsqlite3_column_bytes(tls, s.ptr, 0))...), nil
}

// load copies a page of the copy to b.
func (o *Overlay) load(page uint32, b []byte) error {
	if found, err := o.written.read(page, b); found || err != nil {
		return err
	}
	if page >= firstTreePage && o.trees != nil {
		clear(b)
		_, err := o.trees.storage.read(page, b)
		return err
	}
	_, err := o.read(b[:0], page)
	return err
}

// fail notes why the file cannot be used, and returns SQLite's code for it.
func (o *Overlay) fail(err error, code int32) int32 {
	o.failure = err
	return code
}

func overlayOf(file uintptr) *Overlay {
	return overlays.lookup((*overlayFile)(unsafe.Pointer(file)).handle)
}

func overlayOpen(tls *libc.TLS, vfs, name, file uintptr, flags int32, outFlags uintptr) int32 {
	if flags&lib.SQLITE_OPEN_MAIN_DB == 0 {
		return vfsOpen(tls, vfs, name, file, flags, outFlags)
	}
	handle, err := strconv.Atoi(goString(name)[1:])
	if err != nil {
		return lib.SQLITE_CANTOPEN
	}
	*(*overlayFile)(unsafe.Pointer(file)) = overlayFile{overlayMethods, uintptr(handle)}
	if outFlags != 0 {
		*(*int32)(unsafe.Pointer(outFlags)) = flags
	}
	return lib.SQLITE_OK
}

func overlayRead(_ *libc.TLS, file, to uintptr, n int32, offset int64) int32 {
	o, out := overlayOf(file), unsafe.Slice((*byte)(unsafe.Pointer(to)), n)
	page, at := uint32(offset/int64(o.pageBytes))+1, int(offset%int64(o.pageBytes))
	if page > o.pages {
		clear(out)
		return lib.SQLITE_IOERR_SHORT_READ
	}
	if _, written := o.written.slots[page]; page == 1 && !written {
		copy(out, o.first[at:])
		return lib.SQLITE_OK
	}
	whole := out
	if len(out) != o.pageBytes {
		whole = make([]byte, o.pageBytes) // SQLite reads parts only of page 1, once a transaction
	}
	if err := o.load(page, whole); err != nil {
		return o.fail(err, lib.SQLITE_IOERR_READ)
	}
	if len(out) != o.pageBytes {
		copy(out, whole[at:])
	}
	return lib.SQLITE_OK
}

func overlayWrite(_ *libc.TLS, file, from uintptr, n int32, offset int64) int32 {
	o := overlayOf(file)
	if int(n) != o.pageBytes || offset%int64(n) != 0 {
		return o.fail(fmt.Errorf("SQLite writes %d bytes at %d", n, offset), lib.SQLITE_IOERR_WRITE)
	}
	page := uint32(offset/int64(n)) + 1
	if err := o.written.write(page, unsafe.Slice((*byte)(unsafe.Pointer(from)), n)); err != nil {
		return o.fail(err, lib.SQLITE_FULL)
	}
	o.pages = max(o.pages, page)
	return lib.SQLITE_OK
}

func overlayTruncate(_ *libc.TLS, file uintptr, size int64) int32 {
	o := overlayOf(file)
	o.pages = uint32(size / int64(o.pageBytes))
	return lib.SQLITE_OK
}

func overlayFileSize(_ *libc.TLS, file, size uintptr) int32 {
	o := overlayOf(file)
	*(*int64)(unsafe.Pointer(size)) = int64(o.pages) * int64(o.pageBytes)
	return lib.SQLITE_OK
}

func overlayClose(*libc.TLS, uintptr) int32          { return lib.SQLITE_OK }
func overlayNothing(*libc.TLS, uintptr, int32) int32 { return lib.SQLITE_OK } // for sync, lock and unlock

// overlayAbsent says that no other connection has a reserved lock.
func overlayAbsent(_ *libc.TLS, _, result uintptr) int32 {
	*(*int32)(unsafe.Pointer(result)) = 0
	return lib.SQLITE_OK
}

func overlayControl(*libc.TLS, uintptr, int32, uintptr) int32 { return lib.SQLITE_NOTFOUND }
func overlaySectorSize(*libc.TLS, uintptr) int32              { return 4096 }
func overlayCharacteristics(*libc.TLS, uintptr) int32         { return 0 }

// overlayAccess says that there is no journal.
func overlayAccess(_ *libc.TLS, _, _ uintptr, _ int32, result uintptr) int32 {
	*(*int32)(unsafe.Pointer(result)) = 0
	return lib.SQLITE_OK
}

func overlayDelete(*libc.TLS, uintptr, uintptr, int32) int32 { return lib.SQLITE_OK }

func overlayFullPathname(_ *libc.TLS, _, name uintptr, n int32, out uintptr) int32 {
	copy(unsafe.Slice((*byte)(unsafe.Pointer(out)), n), goString(name)+"\x00")
	return lib.SQLITE_OK
}

// writtenPages holds the written pages of an overlay.
type writtenPages struct {
	slots  map[uint32]int
	memory [][]byte // the pages of the first slots
	file   *os.File // has those of the others, and no name any more
	name   string   // of file, while it is created
}

// pagesInMemory is the number of written pages of an overlay that stay in memory: 4 MiB.
const pagesInMemory = 1024

// read copies a page to b, if it was written.
func (w *writtenPages) read(page uint32, b []byte) (found bool, err error) {
	slot, found := w.slots[page]
	switch {
	case !found:
	case slot < pagesInMemory:
		copy(b, w.memory[slot])
	default:
		_, err = w.file.ReadAt(b, int64(slot-pagesInMemory)*int64(len(b)))
	}
	return found, err
}

func (w *writtenPages) write(page uint32, b []byte) (err error) {
	slot, found := w.slots[page]
	if !found {
		slot = len(w.slots)
	}
	switch {
	case slot >= pagesInMemory:
		if w.file == nil {
			if w.file, err = os.OpenFile(w.name, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600); err != nil {
				return err
			}
			os.Remove(w.name)
		}
		_, err = w.file.WriteAt(b, int64(slot-pagesInMemory)*int64(len(b)))
	case slot == len(w.memory):
		w.memory = append(w.memory, bytes.Clone(b))
	default:
		copy(w.memory[slot], b)
	}
	if err == nil && !found {
		if w.slots == nil {
			w.slots = make(map[uint32]int)
		}
		w.slots[page] = slot
	}
	return err
}

// sparePages is for how many pages the memory is used again. Each rollback writes the pages that the transaction has changed.
const sparePages = 16

// drop forgets all pages.
func (w *writtenPages) drop() {
	clear(w.slots)
	if len(w.memory) > sparePages {
		w.memory = nil
	}
	if w.file != nil {
		w.file.Close()
		w.file = nil
	}
}
