package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/internal/sqlite"
	"github.com/quorate/quorate/internal/value"
	"github.com/quorate/quorate/snapshot/sqldump"
	"github.com/quorate/quorate/sqlfsm"
	"github.com/quorate/quorate/sqlfsm/adopt"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// openDatabase returns the dump of an SQLite database. The database of another program is first converted, in a copy.
// The file is neither locked nor written, so it must not change meanwhile.
func openDatabase(ctx context.Context, f *importFile, path string) (*importSource, error) {
	before, err := databaseState(f.name, path)
	if err != nil {
		return nil, err
	}
	unchanged := func() error {
		after, err := databaseState(f.name, path)
		if err == nil && (after.Size() != before.Size() || !after.ModTime().Equal(before.ModTime())) {
			err = failed(fmt.Errorf("%s was changed while it was read", f.name), "Close the program that uses it, or import a copy: sqlite3 FILE '.backup COPY'")
		}
		return err
	}
	converted, err := fromQuorate(path)
	if err != nil {
		return nil, importFailed(f.name, err)
	}
	var notes []string
	if !converted {
		adopted, err := f.temporary("adopted.db")
		if err != nil {
			return nil, err
		}
		if notes, err = adopt.Database(ctx, path, adopted); err != nil {
			return nil, importFailed(f.name, err)
		}
		if err := unchanged(); err != nil {
			return nil, err
		}
		path, unchanged = adopted, func() error { return nil }
	}
	db, err := sqlite.Open(path, sqlite.Immutable)
	if err != nil {
		return nil, fileError(f.name, err)
	}
	db.SetCollations(collation)
	leftOut, err := sqldump.LeftOut(db)
	if err == nil && len(leftOut) > 0 {
		err = importFailed(f.name, &sqlfsm.UnfitError{Findings: leftOut})
	}
	if err != nil {
		db.Close()
		return nil, fileError(f.name, err)
	}
	reader, writer := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		_, err := sqldump.Write(writer, db)
		writer.CloseWithError(err) // nil is io.EOF
		db.Close()
	}()
	return &importSource{Reader: reader, name: f.name, format: sqldump.Quorate, derived: true, notes: notes, check: unchanged,
		close: func() {
			reader.CloseWithError(errors.New("the import is over"))
			<-done
		},
	}, nil
}

// fromQuorate reports whether a database is a snapshot of a cluster, or was created by sqlite3 from a dump of one.
func fromQuorate(path string) (found bool, err error) {
	db, err := sqlite.Open(path, sqlite.Immutable)
	if err != nil {
		return false, err
	}
	defer db.Close()
	err = db.Query(`SELECT 1 FROM sqlite_schema WHERE name = '_quorate_types'`, func([]value.Value) error {
		found = true
		return nil
	})
	return found, err
}

// databaseState returns the size and time of a database file. It returns an error if changes are in a WAL or a journal.
func databaseState(name, path string) (os.FileInfo, error) {
	for _, beside := range []string{"-wal", "-journal"} {
		if info, err := os.Stat(path + beside); err == nil && info.Size() > 0 {
			return nil, failed(fmt.Errorf("%s is in use, or was not closed: changes are in %s", name, filepath.Base(path)+beside),
				"Close the program that uses it, or import a copy: sqlite3 FILE '.backup COPY'")
		}
	}
	info, err := os.Stat(path)
	if err != nil {
		return nil, fileError(name, err)
	}
	return info, nil
}

func collation(name string) sqlite.Collation { return pgfunc.Collation(name) }
