package pgwire

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan"
	"github.com/quorate/quorate/sqlplan/pgfunc"
)

// enterDatabase gives the settings of a new session its database, with the defaults of that.
func (s *Server) enterDatabase(settings *settings, name, user string) *errcode.Error {
	var late error
	if name != Database { // another node may just have created it, or dropped it
		ctx, cancel := context.WithTimeout(context.Background(), staleCatchUpTimeout)
		defer cancel()
		late = s.Backend.CatchUp(ctx)
	}
	d := s.Backend.Schema().Namespaces.Database(name)
	if d == nil {
		err := errcode.Newf(errcode.InvalidCatalogName, "database %q does not exist", name).WithHint("Every cluster has the database %q.", Database)
		if late != nil {
			err.WithDetail("This node could not find out whether another one has just created it.")
		}
		return err
	}
	settings.path = sqlplan.SearchPath{Database: d.OID, User: user}
	for name, value := range d.Settings {
		_ = settings.setDefault(name, value) // a setting that only another version knows must not lock users out
	}
	return nil
}

// readable returns an error with the names that users know in the place of stored ones.
func (s *session) readable(e *errcode.Error) *errcode.Error {
	return s.server.Backend.Schema().Namespaces.Readable(e, s.env.path)
}

// database returns the session's database, nil if it was dropped. Other goroutines may call it.
func (s *session) database() *sqlplan.Namespace {
	return s.server.Backend.Schema().Namespaces.ByOID(s.databaseOID)
}

// checkDatabaseChange does what a session must before CREATE, ALTER and DROP DATABASE.
func (s *session) checkDatabaseChange(plan *sqlplan.Plan, several bool) error {
	x := plan.DatabaseChange
	switch {
	case x.Alone && (several || s.block != nil):
		return errcode.Newf(errcode.ActiveSQLTransaction, "%s cannot run inside a transaction block", plan.Tag)
	case x.Setting.Name != "":
		if err := newSettings().setDefault(x.Setting.Name, x.Setting.Value); err != nil {
			return err
		}
	case x.Dropped != nil && !s.env.readOnly:
		return s.awaitUnused(x.Dropped, x.Force)
	}
	return nil
}

// As in PostgreSQL, DROP DATABASE gives sessions some time to end, because their clients may just have left.
const unusedTimeout, unusedInterval = 5 * time.Second, 20 * time.Millisecond

// awaitUnused waits until no session of this node uses a database. With force it ends them.
func (s *session) awaitUnused(d *sqlplan.Namespace, force bool) error {
	for deadline := time.Now().Add(unusedTimeout); ; {
		users := slices.DeleteFunc(s.server.allSessions(), func(other *session) bool { return other.databaseOID != d.OID })
		if len(users) == 0 {
			return nil
		}
		if time.Now().After(deadline) {
			return errcode.Newf(errcode.ObjectInUse, "database %q is being accessed by other users", d.Name).
				WithHint("DROP DATABASE … WITH (FORCE) ends their sessions.")
		}
		for i := 0; force && i < len(users); i++ {
			users[i].shutdown()
		}
		select {
		case <-s.ctx.Done():
			return s.ctx.Err()
		case <-time.After(unusedInterval):
		}
	}
}

func (s *Server) allSessions() []*session {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.sessions))
}

// inDatabase returns the key by which the cluster knows an advisory lock of the session's database, and the other way round.
func (s *session) inDatabase(key pgfunc.AdvisoryKey) pgfunc.AdvisoryKey {
	const spread = 0x9e3779b97f4a7c15 // so that the usual small keys of two databases are far apart
	mask := uint64(s.databaseOID-sqlplan.FirstDatabaseOID) * spread
	key.High, key.Low = key.High^uint32(mask>>32), key.Low^uint32(mask)
	return key
}
