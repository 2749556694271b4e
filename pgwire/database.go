package pgwire

import (
	"context"

	"github.com/quorate/quorate/internal/errcode"
	"github.com/quorate/quorate/sqlplan"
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
