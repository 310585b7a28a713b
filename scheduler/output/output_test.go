package output

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
	"pgregory.net/rapid"

	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/run/stall"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// testStore is a Store whose disk can be full.
type testStore struct {
	*Store
	full atomic.Bool
	log  testutil.Buffer
}

func open(tb testing.TB, dir string, limit int64) *testStore {
	s := new(testStore)
	s.Store = Open(Config{
		Dir: dir, Limit: func() int64 { return limit }, HasRoom: func() bool { return !s.full.Load() },
		Logger: hclog.New(&hclog.LoggerOptions{Output: &s.log}),
	})
	tb.Cleanup(s.Close)
	return s
}

func runID(n int) string { return fmt.Sprintf("019b78000000%020x", n) }

// record adds the lines with the numbers from first to last, in blocks of every lines.
func record(w *Writer, first, last, every int) {
	for n := first; n <= last; n++ {
		w.Record(uint64(n), run.Batch{Stream: run.StdoutName, Text: fmt.Append(nil, "line ", n), At: int64(n)}, false)
		if (n+1)%every == 0 {
			w.flushIdle()
		}
	}
}

func numbered(first, last int) (text string) {
	var b strings.Builder
	for n := first; n <= last; n++ {
		fmt.Fprintln(&b, "line", n)
	}
	return b.String()
}

// pieces reads all that is stored of a run.
func (s *Store) pieces(t rapid.TB, id string, take func(Position, Piece)) {
	for c := (Cursor{}); ; {
		page, err := s.Read("job", id, c)
		if err != nil {
			t.Fatal(err)
		}
		if len(page.Pieces) == 0 {
			return
		}
		if data, _ := json.Marshal(page); len(data) > pageBytes || page.From.Compare(c.Position) < 0 {
			t.Fatalf("a page of %d bytes from %v, after %v", len(data), page.From, c)
		}
		at := page.From
		for _, piece := range page.Pieces {
			take(at, piece)
			at = at.After(piece)
		}
		c = page.Next
	}
}

// text returns the output of a run, with a line "gap" where some is missing.
func (s *Store) text(t rapid.TB, id string) string {
	var b strings.Builder
	var end Position
	s.pieces(t, id, func(at Position, piece Piece) {
		if at != end {
			b.WriteString("gap\n")
		}
		b.WriteString(piece.Text)
		if !piece.Partial {
			b.WriteByte('\n')
		}
		end = at.After(piece)
	})
	return b.String()
}

// files lists the files below a folder, in order.
func files(dir string) (paths []string) {
	_ = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}

func gunzip(t *testing.T, path string) (text string, size int) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	z, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	plain, err := io.ReadAll(z)
	if err != nil {
		t.Fatal(err)
	}
	return string(plain), len(data)
}

// The stored output does not depend on how many lines are read at once.
func TestBatchesAreStoredLikeSingleLines(t *testing.T) {
	var limit int64
	s, n := open(t, t.TempDir(), 0), 0
	s.cfg.Limit = func() int64 { return limit }
	rapid.Check(t, func(t *rapid.T) {
		limit, n = rapid.SampledFrom([]int64{1000, 100_000, 1 << 30}).Draw(t, "limit"), n+2
		sizes := rapid.SampledFrom([]int{0, 1, 10, 41, int(min(limit/10, 12_000))})
		single, batched, number := s.Create("job", runID(n)), s.Create("job", runID(n+1)), uint64(0)
		for _, batch := range rapid.SliceOfN(rapid.SliceOfN(sizes, 1, 12), 1, 4).Draw(t, "batches") {
			var lines [][]byte
			for i, size := range batch {
				lines = append(lines, bytes.Repeat([]byte("€"), size))
				single.Record(number+uint64(i), run.Batch{Text: lines[i]}, false)
			}
			batched.Record(number, run.Batch{Text: bytes.Join(lines, []byte("\n"))}, false)
			number += uint64(len(lines))
		}
		single.Finish(true)
		batched.Finish(true)
		require.Equal(t, single.end, batched.end, "end of the output")
		require.Equal(t, s.text(t, runID(n)), s.text(t, runID(n+1)), "stored output")
	})
}

// Whatever a run prints, and wherever agents change, the store has both ends of it and keeps the limit.
func TestKeepsBothEnds(t *testing.T) {
	var limit int64
	s, n := open(t, t.TempDir(), 0), 0
	s.cfg.Limit = func() int64 { return limit }
	rapid.Check(t, func(t *rapid.T) {
		limit, n = rapid.SampledFrom([]int64{1, 1000, 100_000, 1 << 30}).Draw(t, "limit"), n+1
		w, total := s.Create("job", runID(n)), int64(0)
		lines := make([]run.Line, rapid.IntRange(1, 30).Draw(t, "lines"))
		for i := range lines {
			unit, size := rapid.SampledFrom([]string{"x", "€", "\x00"}).Draw(t, "unit"), rapid.SampledFrom([]int64{0, 1, 40, 40_000}).Draw(t, "size")
			lines[i] = run.Line{
				Stream: rapid.SampledFrom([]string{run.StdoutName, run.StderrName}).Draw(t, "stream"),
				Text:   strings.Repeat(unit, int(min(size, limit/2))), At: rapid.Int64Range(0, 2).Draw(t, "at"),
			}
			w.Record(uint64(i), run.Batch{Stream: lines[i].Stream, Text: []byte(lines[i].Text), At: lines[i].At}, false)
			total += int64(len(lines[i].Text)) + 1
			switch rapid.IntRange(0, 9).Draw(t, "event") {
			case 0:
				w.Close()
				w = s.Resume("job", runID(n))
			case 1, 2:
				w.flushIdle()
			}
		}
		w.Finish(rapid.Bool().Draw(t, "success"))

		var end Position
		var kept, head int64
		gaps := 0
		s.pieces(t, runID(n), func(at Position, piece Piece) {
			want := lines[at.Line]
			rest, found := strings.CutPrefix(want.Text[at.Offset:], piece.Text)
			switch {
			case !found:
				t.Fatalf("the piece at %v is %.40q, want a prefix of %.40q", at, piece.Text, want.Text[at.Offset:])
			case piece.Partial != (rest != ""):
				t.Fatalf("the piece at %v has Partial=%t, but %d bytes of its line follow", at, piece.Partial, len(rest))
			case piece.Stream != want.Stream:
				t.Fatalf("the piece at %v is from %s, want %s", at, piece.Stream, want.Stream)
			case piece.At != want.At:
				t.Fatalf("the piece at %v has the time %d, want %d", at, piece.At, want.At)
			case !utf8.ValidString(piece.Text):
				t.Fatalf("the piece at %v is not valid UTF-8", at)
			}
			if at != end {
				gaps, head = gaps+1, kept
			}
			end, kept = at.After(piece), kept+int64(len(piece.Text))
			if !piece.Partial {
				kept++
			}
		})
		require.Equal(t, Position{Line: uint64(len(lines))}, end, "end of the output")
		switch {
		case total <= limit:
			require.Equal(t, total, kept, "kept bytes")
		case limit > 1:
			require.Equal(t, 1, gaps, "gaps")
			require.LessOrEqual(t, kept, limit, "kept bytes")
			require.GreaterOrEqual(t, head, limit*3/8-1, "bytes before the gap")
			require.GreaterOrEqual(t, kept-head, limit*3/8-1, "bytes after the gap")
		}
	})
}

func TestShortOutputsShareAFile(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "output")
	s := open(t, dir, 1<<20)
	s.Create("job", runID(0)).Finish(true)
	if _, err := os.Stat(dir); err == nil {
		t.Fatal("a silent run has created the folder")
	}
	const runs = 600 // more than find reads at once
	for n := 1; n <= runs; n++ {
		w := s.Create("job", runID(n))
		record(w, 0, n%3, 1+n%50)
		w.Finish(n > 1)
	}
	all := files(dir)
	if len(all) != 2 || s.Size() > runs*200 {
		t.Fatalf("%d bytes in %q", s.Size(), all)
	}
	data, _ := os.ReadFile(all[1])
	if err := os.WriteFile(all[1], data[20:], 0o600); err != nil { // damages the first success
		t.Fatal(err)
	}
	for n := 1; n <= runs; n++ {
		if n == 2 {
			require.Empty(t, s.text(t, runID(n)), "output of the damaged run")
		} else {
			require.Equal(t, numbered(0, n%3), s.text(t, runID(n)), "output of run %d", n)
		}
	}
	assert.True(t, s.Has("job", runID(1)), "the run should be found")
	assert.False(t, s.Has("Job", runID(1)), "job names should be case-sensitive")
	assert.False(t, s.Has("job", "../"+runID(1)[3:]), "a path should not be accepted as a run ID")
}

// A line reaches the disk by itself. The blocks of a slow job are merged at its end, and zcat reads both forms.
func TestSlowOutput(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir, 1<<20)
	w := s.Create("job", runID(1))
	record(w, 0, 0, 2)
	later := open(t, dir, 1<<20)
	testutil.Await(t, "the line on disk", func() bool { return later.text(t, runID(1)) == "line 0\n" })
	record(w, 1, 9999, 20)
	before, large := gunzip(t, files(dir)[0])
	w.Finish(true)
	after, small := gunzip(t, files(dir)[0])
	want := numbered(0, 9999)
	assert.Equal(t, want, before, "text in the file during the run")
	assert.Equal(t, want, after, "text in the file after the run")
	assert.Equal(t, want, s.text(t, runID(1)), "text that the store returns")
	assert.LessOrEqual(t, small, large/2, "the file should shrink by at least half when the run ends")
	assert.Len(t, files(dir), 1, "files")
	if last := s.Last("job", runID(1)); len(last) != 100 || last[99].Text != "line 9999" {
		t.Errorf("the last lines are %v", last)
	}
}

func TestFloodIsCompressedWhenItEnds(t *testing.T) {
	const limit, lastLine = 1 << 20, 299_999
	dir := t.TempDir()
	sizes := func() (text, stored int) {
		for _, path := range files(dir) {
			plain, size := gunzip(t, path)
			text, stored = text+len(plain), stored+size
		}
		return text, stored
	}
	s := open(t, dir, limit)
	w := s.Create("job", runID(1))
	for first := 0; first <= lastLine; first += 2000 {
		lines := strings.TrimSuffix(numbered(first, first+1999), "\n")
		w.Record(uint64(first), run.Batch{Stream: run.StdoutName, Text: []byte(lines)}, false)
	}
	during := s.text(t, runID(1))
	require.True(t, strings.HasSuffix(during, numbered(lastLine-30_000, lastLine)), "the end should be readable during the run")
	text, stored := sizes()
	require.Greater(t, stored, text/2, "bytes during the run, while the end is not compressed")
	assert.Less(t, stored, limit, "bytes during the run")

	w.Close()
	s.Resume("job", runID(1)).Finish(true) // as after an upgrade in place
	text, stored = sizes()
	assert.Less(t, stored, text/3, "bytes after the run")
	assert.Equal(t, during, s.text(t, runID(1)), "text after the run")
}

// After a crash at any byte of a block, the earlier blocks can be read, and the run continues.
func TestResumeAfterACrash(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir, 1<<20)
	w := s.Create("job", runID(1))
	record(w, 0, 9, 10)
	path := files(dir)[0]
	_, whole := gunzip(t, path)
	record(w, 10, 19, 10)
	w.Close()
	data, _ := os.ReadFile(path)
	for size := whole; size < len(data); size++ {
		if err := os.WriteFile(path, data[:size], 0o600); err != nil {
			t.Fatal(err)
		}
		w := s.Resume("job", runID(1))
		if last, count := w.Last(); len(last) != 10 || count != 10 {
			t.Fatalf("with %d bytes: %d lines, the last are %v", size, count, last)
		}
		record(w, 10, 11, 10)
		w.Close()
		if got := s.text(t, runID(1)); got != numbered(0, 11) {
			t.Fatalf("with %d bytes: %q", size, got)
		}
	}
}

func TestFullDiskLeavesAGap(t *testing.T) {
	s := open(t, t.TempDir(), 1<<20)
	w := s.Create("job", runID(1))
	for i, full := range []bool{false, true, false} {
		s.full.Store(full)
		record(w, 10*i, 10*i+9, 5)
	}
	w.Finish(false)
	if got := s.text(t, runID(1)); got != numbered(0, 9)+"gap\n"+numbered(20, 29) {
		t.Errorf("got %q", got)
	}
	if n := strings.Count(s.log.String(), "output of jobs is not stored"); n != 1 {
		t.Errorf("%d warnings in %s", n, s.log.String())
	}
}

func TestFullDiskTakesNoMemory(t *testing.T) {
	s := open(t, t.TempDir(), 1<<10)
	s.full.Store(true)
	w := s.Create("job", runID(1))
	record(w, 0, 9999, 10000)
	w.Finish(false)
	if len(w.parts) > 2+tailParts {
		t.Errorf("%d parts", len(w.parts))
	}
}

func TestDiskThatHangsHoldsUpNoRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, back := open(t, t.TempDir(), 64<<10), time.Now().Add(time.Minute)
		s.Close() // the bubble's clock would stop while the flusher waits for a mutex
		s.stop = make(chan struct{})
		s.cfg.HasRoom = func() bool {
			<-time.After(time.Until(back))
			return true
		}
		begin, long := time.Now(), s.Create("job", runID(0))
		record(long, 0, 9, 10)
		for n, lines := range []int{1, 100_000} {
			w := s.Create("job", runID(1+n))
			record(w, 0, lines, 1000)
			w.Finish(true)
		}
		if took := time.Since(begin); took != stall.Limit || s.log.Count("not stored") != 1 {
			t.Errorf("waited %s, and logged %q", took, s.log.String())
		}
		<-time.After(time.Minute)
		record(long, 10, 19, 10)
		long.Finish(true)
		if s.text(t, runID(0)) != numbered(0, 19) {
			t.Errorf("afterwards: %q", s.text(t, runID(0)))
		}
	})
}

func TestListAndRemove(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir, 100_000)
	s.Size()
	for n, lines := range []int{1, 1, 5000, 50_000, 50_000} {
		w := s.Create("a/../b", runID(n))
		record(w, 0, lines, 1000)
		if n < 4 {
			w.Finish(n%2 == 1)
		} else {
			w.flushIdle()
		}
	}
	counted := s.Size()
	list, err := s.List()
	var got []string
	for _, f := range list {
		got = append(got, fmt.Sprint(strings.TrimPrefix(f.Run, runID(0)[:31]), " ", f.Failed))
	}
	if want := []string{"2 true", "3 false", "2026-01-01.gz true", "2026-01-01.ok.gz false"}; err != nil || !slices.Equal(got, want) {
		t.Fatalf("listed %q, %v", got, err)
	}
	if folders := s.Size() - counted; folders != 3*4096 {
		t.Errorf("counted %d bytes, and found %d", counted, s.Size())
	}
	size := s.Size()
	for _, f := range list {
		size -= f.Size
		if s.Remove(f) != nil || s.Size() != size {
			t.Errorf("%d bytes are left without %v, want %d", s.Size(), f, size)
		}
	}
	for _, path := range files(dir) {
		if !strings.Contains(path, runID(4)) {
			t.Errorf("%s is left", path)
		}
	}
}

// Reading ends, and stays within the size of a page, whatever the file has.
func FuzzRead(f *testing.F) {
	var b block
	b.add(Position{}, run.Batch{Text: []byte("one")}, false)
	b.add(Position{Line: 1}, run.Batch{Stream: run.StderrName, Text: []byte("two"), At: 5}, true)
	f.Add(bytes.Repeat(b.encode(runID(1), compressed), 2), int64(0))
	f.Add(b.encode(runID(1), compressed)[:70], int64(-1))
	f.Fuzz(func(t *testing.T, data []byte, hint int64) {
		file := bytes.NewReader(data)
		find(file, runID(1))
		var page Page
		page.fill(new(decoder).blocks(file, runID(1), Cursor{Block: hint}), 0, Position{})
		if text, _ := json.Marshal(page); len(text) > pageBytes {
			t.Errorf("a page of %d bytes", len(text))
		}
	})
}
