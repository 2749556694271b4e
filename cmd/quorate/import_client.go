package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/quorate/quorate/admin"
	"github.com/quorate/quorate/internal/exitcode"
)

// importClient sends the batches of an import to a member. If that does not answer, it tries the others.
type importClient struct {
	adminClient
	endpoints []string
	timeout   time.Duration // how long to retry
	name      string
}

// importRetry is the time between attempts.
const importRetry = 200 * time.Millisecond

func (c *importClient) path() string { return "/admin/v1/imports/" + url.PathEscape(c.name) }

// progress returns the progress of the import.
func (c *importClient) progress(ctx context.Context) (p admin.ImportProgress, err error) {
	err = firstEndpoint(c.endpoints, func(endpoint string) error {
		return c.request(ctx, http.MethodGet, endpoint, c.path(), nil, &p)
	})
	return p, err
}

// finish ends the import, and removes its progress from the cluster.
func (c *importClient) finish(ctx context.Context) (f admin.ImportFindings, err error) {
	err = c.insist(ctx, func(endpoint string) error {
		return c.exchange(ctx, http.MethodDelete, endpoint, c.path(), nil, &f)
	}, func() (bool, error) { return false, nil })
	return f, err
}

// send loads a batch exactly once. If an answer is lost, the progress of the import tells whether the batch was loaded.
// In that case answered is false, and there is no result.
func (c *importClient) send(ctx context.Context, b *admin.ImportBatch) (r admin.ImportResult, answered bool, err error) {
	reached, err := json.Marshal(b.Reached)
	if err != nil {
		panic(err) // numbers and a text always marshal
	}
	query := url.Values{"format": {b.Format}, "position": {strconv.FormatInt(b.Position, 10)}, "line": {strconv.Itoa(b.Line)}, "reached": {string(reached)}}
	for name, given := range map[string]string{"database": b.Database, "search_path": b.SearchPath} {
		if given != "" {
			query.Set(name, given)
		}
	}
	err = c.insist(ctx, func(endpoint string) error {
		err := c.exchange(ctx, http.MethodPost, endpoint, c.path()+"?"+query.Encode(), b.Text, &r)
		answered = err == nil
		return err
	}, func() (bool, error) {
		p, err := c.progress(ctx)
		if err == nil && p.Position != b.Position && p.Position != b.Reached.Position {
			err = failed(fmt.Errorf("the progress of the import %q was changed by another command", c.name), "Is the import running twice? If not, run it again: it continues.")
		}
		return p.Position == b.Reached.Position, err
	})
	if err != nil && certain(err) {
		// A run that was killed may have sent the same batch, and it was loaded first.
		if p, progressErr := c.progress(ctx); progressErr == nil && p.Position == b.Reached.Position && p.SHA256 == b.Reached.SHA256 {
			return r, false, nil
		}
	}
	return r, answered, err
}

// insist calls do with one endpoint after the other, until it succeeds, is certainly refused, or the timeout is over.
// After a failed attempt, done reports whether it has succeeded nevertheless.
func (c *importClient) insist(ctx context.Context, do func(endpoint string) error, done func() (bool, error)) error {
	deadline := time.Now().Add(c.timeout)
	for attempt := 0; ; attempt++ {
		err := do(c.endpoints[attempt%len(c.endpoints)])
		if err == nil || ctx.Err() != nil || certain(err) {
			return err
		}
		select {
		case <-time.After(importRetry):
		case <-ctx.Done():
			return ctx.Err()
		}
		succeeded, doneErr := done()
		if succeeded || doneErr != nil && certain(doneErr) {
			return doneErr
		}
		if time.Now().After(deadline) {
			return err
		}
	}
}

// certain reports whether a member has refused a request, and would refuse it again.
func certain(err error) bool {
	var exit *exitcode.Error
	var unsure *unsureError
	return errors.As(err, &exit) && exit.Code != exitcode.NoQuorum && !errors.As(err, &unsure)
}

// unsureError is the error of a request that may have been executed.
type unsureError struct{ err error }

func (e *unsureError) Error() string { return e.err.Error() }
func (e *unsureError) Unwrap() error { return e.err }

// exchange sends a request with a text as its body. If the request may have been executed, the error is an
// *unsureError.
func (c *importClient) exchange(ctx context.Context, method, endpoint, path string, text []byte, answer any) error {
	request, err := http.NewRequestWithContext(ctx, method, endpoint+path, bytes.NewReader(text))
	if err != nil {
		return usage(err, "An endpoint is a URL such as http://10.0.0.1:8432.")
	}
	request.Header.Set("Content-Type", "application/sql")
	response, err := c.http.Do(request)
	if err != nil {
		return &unsureError{requestError(method, endpoint, err)}
	}
	defer response.Body.Close()
	data, err := io.ReadAll(io.LimitReader(response.Body, answerBytesMax))
	if err != nil {
		return &unsureError{requestError(method, endpoint, err)}
	}
	switch response.StatusCode {
	case http.StatusOK:
		return json.Unmarshal(data, answer)
	case http.StatusGatewayTimeout, http.StatusInternalServerError:
		return &unsureError{refusalError(endpoint+c.path(), response.StatusCode, data)}
	}
	return refusalError(endpoint+c.path(), response.StatusCode, data)
}
