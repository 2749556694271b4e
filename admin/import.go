package admin

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// Importer loads SQL text into the cluster, batch by batch. Import progress is stored
// in the cluster, in the same transaction as each batch, so a client that lost the
// answer can ask whether a batch was carried out.
type Importer interface {
	// ImportProgress returns the progress of the import with this name, with position 0
	// when there is none.
	ImportProgress(ctx context.Context, name string) (ImportProgress, error)
	// Import carries out a batch, all of it or nothing, if the import's progress is at
	// the batch's beginning.
	Import(ctx context.Context, batch ImportBatch) (ImportResult, error)
	// FinishImport deletes the import's progress and checks the foreign keys.
	FinishImport(ctx context.Context, name string) (ImportFindings, error)
}

// ImportProgress is the progress of an import.
type ImportProgress struct {
	Position int64 `json:"position"` // in the file, behind the last batch
	Line     int   `json:"line"`     // at the position
	// SHA256 is that of the file up to the position, hexadecimal. It shows whether an
	// import is continued with the same file.
	SHA256 string `json:"sha256"`
	// Tables are the tables and views that the database has, in an answer.
	Tables []string `json:"tables,omitzero"`
}

// HasTable reports whether the database may have the table: members of release 0.1.0 do
// not list the tables.
func (p *ImportProgress) HasTable(name string) bool {
	return p.Tables == nil || slices.ContainsFunc(p.Tables, func(t string) bool { return strings.EqualFold(t, name) })
}

// ImportBatch is a part of the file that ends behind a statement.
type ImportBatch struct {
	Name   string
	Format string // quorate, sqlite or postgresql
	// Database and SearchPath are those of PostgreSQL's SQL at the text's beginning; "" for the defaults.
	Database, SearchPath string
	// Position and Line are those of the text's beginning, Reached those of its end.
	Position int64
	Line     int
	Reached  ImportProgress
	Text     []byte
}

// ImportResult says what a batch did.
type ImportResult struct {
	Statements int   `json:"statements"`
	Rows       int64 `json:"rows"`
}

// ImportFindings is what is wrong with what was loaded.
type ImportFindings struct {
	// Violations name the first few rows that refer to missing rows; Violating is how
	// many there are.
	Violations []string `json:"violations"`
	Violating  int64    `json:"violating"`
}

// importBytesMax bounds a batch. The longest statement is longer than the command
// that it becomes, because of its hexadecimal digits.
const importBytesMax = 96 << 20

func handleImport(mux *http.ServeMux, importer Importer) {
	handle := func(pattern string, carryOut func(r *http.Request) (any, error)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			err := refuseBrowser(r)
			var answer any
			if err == nil {
				r.Body = http.MaxBytesReader(w, r.Body, importBytesMax)
				answer, err = carryOut(r)
			}
			if err != nil {
				writeError(w, err)
				return
			}
			writeJSON(w, http.StatusOK, answer)
		})
	}
	handle("GET /admin/v1/imports/{name}", func(r *http.Request) (any, error) {
		return importer.ImportProgress(r.Context(), r.PathValue("name"))
	})
	handle("POST /admin/v1/imports/{name}", func(r *http.Request) (any, error) {
		batch, err := readBatch(r)
		if err != nil {
			return nil, err
		}
		return importer.Import(r.Context(), batch)
	})
	handle("DELETE /admin/v1/imports/{name}", func(r *http.Request) (any, error) {
		return importer.FinishImport(r.Context(), r.PathValue("name"))
	})
}

// readBatch reads a batch: its text is the body, the rest the query.
func readBatch(r *http.Request) (ImportBatch, error) {
	query := r.URL.Query()
	bad := func(format string, args ...any) (ImportBatch, error) {
		return ImportBatch{}, &Error{Status: http.StatusBadRequest, Message: fmt.Sprintf(format, args...), Hint: "docs/reference/http.md describes the requests."}
	}
	batch := ImportBatch{Name: r.PathValue("name"), Format: query.Get("format")}
	if batch.Format != "quorate" && batch.Format != "sqlite" && batch.Format != "postgresql" {
		return bad("format %q is not known: it is quorate, sqlite or postgresql", batch.Format)
	}
	batch.Database, batch.SearchPath = query.Get("database"), query.Get("search_path")
	var err error
	if batch.Position, err = strconv.ParseInt(query.Get("position"), 10, 64); err != nil || batch.Position < 0 {
		return bad("position %q is not an offset in the file", query.Get("position"))
	}
	if batch.Line, err = strconv.Atoi(query.Get("line")); err != nil || batch.Line < 1 {
		return bad("line %q is not a line's number", query.Get("line"))
	}
	if err := json.Unmarshal([]byte(query.Get("reached")), &batch.Reached); err != nil || batch.Reached.Position <= batch.Position {
		return bad("reached is not JSON of a position behind the batch, its line and the file's SHA-256")
	}
	if batch.Text, err = io.ReadAll(r.Body); err != nil {
		return bad("the batch cannot be read: %v", err)
	}
	return batch, nil
}
