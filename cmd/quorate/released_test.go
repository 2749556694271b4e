package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/quorate/quorate/internal/exitcode"
	"github.com/quorate/quorate/internal/vfs"
	"github.com/quorate/quorate/snapshot/archive"
)

// releasedDir has a folder of samples for each released version. None may be removed, because all later versions must
// read them.
const releasedDir = "../../testdata/released"

var releasedVersions = []string{"0.1.0"}

// correctedAnswers replaces the wrong answers of releases by PostgreSQL's.
var correctedAnswers = strings.NewReplacer("| numeric | bpchar |", "| numeric | character |") // pg_typeof()

// TestReleased opens the files of released versions like a user. The answers to the questions in questions.sql must be
// those that the released version has given.
func TestReleased(t *testing.T) {
	for _, version := range releasedVersions {
		sample := func(name string) string { return filepath.Join(version, name) }
		answers := correctedAnswers.Replace(releasedFile(t, sample("answers.txt")))
		t.Run(version+" cluster", func(t *testing.T) { testReleasedCluster(t, sample("cluster.tar.gz"), answers) })
		for _, name := range []string{"single", "restored"} {
			t.Run(version+" "+name, func(t *testing.T) {
				p := newProcesses(t)
				n := p.define("n1")
				unpack(t, sample(name+".tar.gz"), n.dataDir)
				p.opens(answers)
			})
		}
		for _, name := range []string{"snapshot.db", "snapshot.db.gz"} {
			t.Run(version+" "+name, func(t *testing.T) {
				p := newProcesses(t)
				file := filepath.Join(releasedDir, sample(name))
				p.command("snapshot", "verify", file)
				p.command("snapshot", "restore", file, "--data-dir", p.define("n1").dataDir)
				p.opens(answers)
			})
		}
		t.Run(version+" dump", func(t *testing.T) {
			p := newProcesses(t)
			p.define("n1")
			p.start("n1")
			p.awaitReady("n1")
			p.quorate("n1", "import", filepath.Join(releasedDir, sample("dump.sql")))
			compareAnswers(t, p.ask("n1"), answers)
		})
	}
}

// opens starts n1 with its data directory, and checks its answers.
func (p *processes) opens(answers string) {
	p.t.Helper()
	p.start("n1")
	p.awaitReady("n1")
	compareAnswers(p.t, p.ask("n1"), answers)
	p.stop("n1")
}

// command runs a command that needs no node.
func (p *processes) command(args ...string) {
	p.t.Helper()
	var stdout, stderr bytes.Buffer
	if code := run(p.ctx, args, &stdout, &stderr); code != exitcode.OK {
		p.t.Fatalf("quorate %s: exit %d\n%s%s", strings.Join(args, " "), code, &stdout, &stderr)
	}
}

// testReleasedCluster starts the three killed members of sampleMaker.cluster. Two of them execute the log again, so the
// digests show whether statements still have the same effects.
func testReleasedCluster(t *testing.T, sample, answers string) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), e2eTimeout)
	defer cancel()
	defer lockReleasedPorts(ctx, t)()
	dir := t.TempDir()
	unpack(t, sample, dir)
	dev := startDev(t, "--data-dir", dir)
	defer dev.stop(t)
	dev.awaitEqual(ctx, t)
	verify := func() {
		t.Helper()
		code, stdout, stderr := dev.quorateOn(ctx, "verify")
		if code != exitcode.OK || !strings.Contains(stdout, "compared n1, n2, n3 at index ") {
			t.Errorf("quorate verify: exit %d\n%s%s", code, stdout, stderr)
		}
	}
	verify()
	compareAnswers(t, askReleased(ctx, t, dev.urls["n2"]), answers)
	verify()
	logs := map[string]string{}
	for name := range dev.pids {
		log, err := os.ReadFile(filepath.Join(dir, name+".log"))
		if err != nil {
			t.Fatal(err)
		}
		if logs[name] = string(log); strings.Contains(logs[name], `"component":"divergence"`) {
			t.Errorf("%s differed:\n%s", name, log)
		}
	}
	if !strings.Contains(logs["n1"], "removed a torn tail") {
		t.Error("n1 has found no torn tail, so the sample does not test it")
	}
}

func compareAnswers(t *testing.T, got, want string) {
	t.Helper()
	if got == want {
		return
	}
	gotLines, wantLines, question := strings.Split(got, "\n"), strings.Split(want, "\n"), ""
	for i := range min(len(gotLines), len(wantLines)) {
		if !strings.HasPrefix(wantLines[i], " ") {
			question = wantLines[i]
		}
		if gotLines[i] != wantLines[i] {
			t.Errorf("%s\n  the answer is  %s\n  the release's  %s", question, gotLines[i], wantLines[i])
			return
		}
	}
	t.Errorf("%d lines of answers; the release has %d", len(gotLines), len(wantLines))
}

func releasedFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(releasedDir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// lockReleasedPorts waits until no other test on this machine uses the ports of the samples.
func lockReleasedPorts(ctx context.Context, t *testing.T) (unlock func()) {
	t.Helper()
	var lock io.Closer
	poll(ctx, t, "the ports of the released samples", func() bool {
		var err error
		lock, err = vfs.OS{}.Lock(filepath.Join(os.TempDir(), "quorate-released-samples.lock"))
		if err != nil && !errors.Is(err, vfs.ErrLocked) {
			t.Fatal(err)
		}
		return err == nil
	})
	return func() { lock.Close() }
}

// ask returns the questions with a node's answers.
func (p *processes) ask(at string) string {
	p.t.Helper()
	return askReleased(p.ctx, p.t, p.sqlURL(at))
}

func askReleased(ctx context.Context, t *testing.T, url string) string {
	t.Helper()
	conn, err := pgconn.Connect(ctx, url)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(ctx)
	var answers strings.Builder
	for question := range strings.Lines(releasedFile(t, "questions.sql")) {
		if strings.HasPrefix(question, "--") {
			continue
		}
		answers.WriteString(question)
		results, err := conn.Exec(ctx, question).ReadAll()
		var refused *pgconn.PgError
		switch {
		case errors.As(err, &refused):
			fmt.Fprintf(&answers, "  error %s\n", refused.Code)
			continue
		case err != nil:
			t.Fatalf("%s: %v", question, err)
		}
		for _, row := range results[0].Rows {
			answers.WriteString("  " + rowText(row) + "\n")
		}
	}
	return answers.String()
}

func rowText(row [][]byte) string {
	values := make([]string, len(row))
	for i, value := range row {
		values[i] = "NULL"
		if value != nil {
			values[i] = string(value)
		}
	}
	return strings.Join(values, " | ")
}

// unpack extracts an archive of pack into a new directory.
func unpack(t *testing.T, sample, dir string) {
	t.Helper()
	file, err := os.Open(filepath.Join(releasedDir, sample))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	compressed, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for archive := tar.NewReader(compressed); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil {
			t.Fatalf("%s: %v", sample, err)
		}
		if header.Typeflag == tar.TypeDir {
			if err := os.MkdirAll(filepath.Join(dir, header.Name), 0o700); err != nil {
				t.Fatal(err)
			}
			continue
		}
		content, err := io.ReadAll(archive)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, header.Name), content, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// TestSavedByLater: for a file of a later feature level, the error names the version that reads it.
func TestSavedByLater(t *testing.T) {
	file, err := os.Open(filepath.Join(releasedDir, releasedVersions[0], "snapshot.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	reader, err := archive.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	database, err := io.ReadAll(reader)
	if err != nil {
		t.Fatal(err)
	}
	binary.BigEndian.PutUint32(database[60:], 1000) // SQLite's user_version
	meta := *reader.Meta()
	meta.Version, meta.SHA256 = "7.8.9", sha256.Sum256(database)
	later := filepath.Join(t.TempDir(), "later.db")
	if err := os.WriteFile(later, archive.AppendTrailer(database, &meta), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"inspect", later}, {"verify", later}, {"restore", later, "--data-dir", filepath.Join(t.TempDir(), "new")}} {
		var stdout, stderr bytes.Buffer
		code := run(t.Context(), append([]string{"snapshot"}, args...), &stdout, &stderr)
		if code != exitcode.Failed || !strings.Contains(stderr.String(), "has format 1000") || !strings.Contains(stderr.String(), "Use quorate 7.8.9, or a later version.") {
			t.Errorf("quorate snapshot %s: exit %d\n%s", args[0], code, &stderr)
		}
	}
}
