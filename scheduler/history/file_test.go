package history

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func openPath(t *testing.T, path string) *DB {
	t.Helper()
	f, err := OpenFile(DefaultFileConfig(path))
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// crashed returns a copy of a history file as a crash at this moment would leave it.
func crashed(t *testing.T, path string) string {
	t.Helper()
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(filepath.Dir(path))))
	return filepath.Join(dir, filepath.Base(path))
}

// openUncommitted opens a new file that is synced only by flush, commit and Close.
func openUncommitted(t *testing.T) (f *DB, path string) {
	t.Helper()
	cfg := DefaultFileConfig(filepath.Join(t.TempDir(), "history.db"))
	cfg.WriteDelay = time.Hour
	f, err := OpenFile(cfg)
	must(t, err)
	t.Cleanup(func() { must(t, f.Close()) })
	return f, cfg.Path
}

// writeUntilKilled runs in a child process. It writes runs and prints each one that is durable, until
// it is killed.
func writeUntilKilled(path string) {
	f, err := OpenFile(DefaultFileConfig(path))
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	f.Pauses.Set(Pause{Job: "paused", Since: epoch, Note: "still"})
	f.AddStarted(Run{ID: fmt.Sprint("going-on-", os.Getpid()), Job: "long", Trigger: "schedule", Attempt: 1, StartedAt: time.Now()})
	for i := 0; ; i++ {
		f.AddRun(finished("j", i))
		if err := f.flush(context.Background()); err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
		fmt.Println(i)
	}
}

func TestSurvivesSIGKILL(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.db")
	self, err := os.Executable()
	must(t, err)
	next := 0
	for round := range 3 {
		cmd := exec.Command(self)
		cmd.Env = append(os.Environ(), "YACRON2_TEST_HISTORY_WRITER="+path)
		out, err := cmd.StdoutPipe()
		must(t, err)
		before := time.Now()
		must(t, cmd.Start())
		lines := bufio.NewScanner(out)
		acknowledged := -1
		for acknowledged < 20+round*7 && lines.Scan() {
			if _, err := fmt.Sscan(lines.Text(), &acknowledged); err != nil {
				t.Fatalf("the writer says %q", lines.Text())
			}
		}
		must(t, cmd.Process.Kill())
		for lines.Scan() { // read what it printed before the kill
			fmt.Sscan(lines.Text(), &acknowledged)
		}
		must(t, lines.Err())
		cmd.Wait()
		after := time.Now()

		f := openPath(t, path)
		runs := f.Runs("j")
		last := runs[len(runs)-1]
		if n := len(runs); n != min(50, next+acknowledged+1) && n != min(50, next+acknowledged+2) {
			t.Errorf("%d runs, %d acknowledged before and %d now", n, next, acknowledged+1)
		}
		if last.ID != finished("j", acknowledged).ID && last.ID != finished("j", acknowledged+1).ID {
			t.Errorf("last run %s, run %d was acknowledged", last.ID, acknowledged)
		}
		next += acknowledged + 1
		if p, ok := f.Pause("paused"); !ok || p.Note != "still" {
			t.Errorf("pause %+v", p)
		}
		lost := f.Runs("long")
		if len(lost) != round+1 {
			t.Fatalf("%d lost runs after %d kills", len(lost), round+1)
		}
		killed := lost[round]
		assert.Equal(t, fmt.Sprint("going-on-", cmd.Process.Pid), killed.ID, "ID of the killed run")
		assert.Equal(t, Lost, killed.Outcome, "outcome")
		assert.Nil(t, killed.ExitCode, "exit code")
		assert.NotEmpty(t, killed.FailReason, "reason")
		assert.GreaterOrEqual(t, killed.StartedAt, before, "start time")
		assert.WithinRange(t, killed.FinishedAt, killed.StartedAt, after, "end time")
		must(t, f.Close())
	}
	f := openPath(t, path)
	defer f.Close()
	if n := len(f.Runs("long")); n != 3 {
		t.Errorf("%d lost runs, though nothing was going on", n)
	}
}

// TestTornWrites simulates a power failure during a commit: any subset of the new pages without the
// new header, or a partial header.
func TestTornWrites(t *testing.T) {
	dir := t.TempDir()
	f, path := openUncommitted(t) // exactly one commit must lie between the two copies
	for i := range 40 {
		must(t, f.AddRun(finished("j", i)))
	}
	must(t, f.commit(t.Context()))
	before, err := os.ReadFile(path)
	must(t, err)
	for i := 40; i < 80; i++ {
		must(t, f.AddRun(finished("j", i)))
	}
	must(t, f.commit(t.Context()))
	after, err := os.ReadFile(path)
	must(t, err)
	must(t, f.Close())

	const sector = 512
	pageSize := os.Getpagesize()
	random := rand.New(rand.NewPCG(1, 2))
	states := map[string]int{}
	for n := range 60 {
		torn := slices.Clone(before)
		torn = append(torn, make([]byte, len(after)-len(before))...)
		withHeader := n%2 == 1 // the data pages were synced before it
		for at := 2 * pageSize; at < len(after); at += sector {
			if withHeader || random.IntN(2) == 0 {
				copy(torn[at:at+sector], after[at:])
			}
		}
		if withHeader {
			// A header is smaller than a sector, but assume less than that.
			for at := range 2 * pageSize {
				if random.IntN(64) < n {
					torn[at] = after[at]
				}
			}
		}
		copied := filepath.Join(dir, fmt.Sprint("torn", n))
		must(t, os.WriteFile(copied, torn, 0o600))
		f, err := OpenFile(DefaultFileConfig(copied))
		if err != nil {
			t.Fatalf("torn in way %d: %v", n, err)
		}
		runs := ids(f.Runs("j"))
		switch {
		case slices.Equal(runs, wantIDs("j", 0, 40)):
			states["before"]++
		case slices.Equal(runs, wantIDs("j", 30, 80)):
			states["after"]++
		default:
			t.Fatalf("torn in way %d: runs %v", n, runs)
		}
		must(t, f.Close())
	}
	if states["before"] < 30 {
		t.Errorf("states %v", states)
	}
}

func TestDamagedFilesAreNotModified(t *testing.T) {
	dir := t.TempDir()
	good := filepath.Join(dir, "good")
	f := openPath(t, good)
	for i := range 1000 {
		must(t, f.AddRun(finished(fmt.Sprint("j", i), i)))
	}
	must(t, f.Close())
	data, err := os.ReadFile(good)
	must(t, err)
	page := os.Getpagesize()
	garbled := slices.Clone(data)
	for i := 2 * page; i < len(garbled); i++ {
		garbled[i] ^= 0x5a
	}
	for name, content := range map[string][]byte{
		"text":         []byte(strings.Repeat("this is not a database\n", 4000)),
		"short":        []byte("x"),
		"cut":          data[:len(data)/2],
		"headers only": data[:2*page],
		"garbled":      garbled,
		"zeros":        make([]byte, len(data)),
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(dir, name)
			must(t, os.WriteFile(path, content, 0o600))
			f, err := OpenFile(DefaultFileConfig(path))
			if err == nil {
				f.Close()
				t.Fatal("opened")
			}
			if !strings.HasPrefix(err.Error(), "history file "+path+": ") || !strings.Contains(err.Error(), "move the file away") {
				t.Errorf("error %v", err)
			}
			if now, _ := os.ReadFile(path); !bytes.Equal(now, content) {
				t.Error("the file was changed")
			}
		})
	}
}

func TestUnknownFormat(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.db")
	must(t, openPath(t, path).Close())
	db, err := bolt.Open(path, 0o600, nil)
	must(t, err)
	must(t, db.Update(func(tx *bolt.Tx) error { return bucket(tx, bucketMeta).Put(keyFormat, []byte("2")) }))
	must(t, db.Close())
	if _, err := OpenFile(DefaultFileConfig(path)); err == nil || !strings.Contains(err.Error(), `format "2" is not supported`) {
		t.Errorf("error %v", err)
	}
}

func TestLockedFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.db")
	f := openPath(t, path)
	defer f.Close()
	cfg := DefaultFileConfig(path)
	cfg.LockWait = 0
	if _, err := OpenFile(cfg); !errors.Is(err, ErrLocked) || !strings.Contains(err.Error(), "stop the other agent first") {
		t.Errorf("error %v", err)
	}
}

func TestIsLocked(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.db")
	assert.False(t, IsLocked(path), "a missing file")
	assert.NoFileExists(t, path)
	f := openPath(t, path)
	assert.True(t, IsLocked(path), "an open file")
	require.NoError(t, f.Close())
	assert.False(t, IsLocked(path), "a closed file")
}

func TestCheckPath(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.db")
	f := openPath(t, path)
	defer f.Close()
	require.NoError(t, f.CheckPath())
	require.NoError(t, os.Remove(path))
	require.ErrorContains(t, f.CheckPath(), "deleted or replaced")
	require.NoError(t, os.WriteFile(path, nil, 0o600))
	require.ErrorContains(t, f.CheckPath(), "deleted or replaced")
}

func TestMissingFolder(t *testing.T) {
	if _, err := OpenFile(DefaultFileConfig(filepath.Join(t.TempDir(), "no", "history.db"))); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("error %v", err)
	}
}

func TestFileIsPrivate(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "history.db")
	must(t, openPath(t, path).Close())
	entries, err := os.ReadDir(dir)
	must(t, err)
	var names []string
	for _, e := range entries {
		info, err := e.Info()
		must(t, err)
		if info.Mode().Perm() != 0o600 {
			t.Errorf("%s: mode %v", e.Name(), info.Mode())
		}
		names = append(names, e.Name())
	}
	if !slices.Equal(names, []string{"history.db", "history.db.marker-0", filepath.Base(walPath(path))}) {
		t.Errorf("files %v", names)
	}
}

// TestTooManyChangesAtOnce overruns the queue; nothing is lost.
func TestTooManyChangesAtOnce(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.db")
	cfg := DefaultFileConfig(path)
	cfg.QueueLimit = 10
	cfg.WriteDelay = time.Hour // write only on flush
	f, err := OpenFile(cfg)
	must(t, err)
	write := func(from, to int) {
		for i := from; i < to; i++ {
			r := finished("j", i)
			r.Output = []Line{{Stream: "stdout", Text: fmt.Sprint("output ", i)}}
			must(t, f.AddStarted(r))
			must(t, f.AddRun(r))
			f.AddMissed(Missed{Job: "j", Firing: epoch.Add(time.Duration(i) * time.Second), At: epoch})
		}
		must(t, f.AddStarted(finished("going-on", from)))
		must(t, f.Pauses.Set(Pause{Job: fmt.Sprint("p", from), Since: epoch}))
	}
	write(0, 3) // within the limit
	write(3, 60)
	write(60, 80)
	must(t, f.DropStarted("going-on-0"))
	must(t, f.Close())
	f = openPath(t, path)
	defer f.Close()
	if got := ids(f.Runs("j")); !slices.Equal(got, wantIDs("j", 30, 80)) {
		t.Errorf("runs %v", got)
	}
	if got := f.Missed("j", 100); len(got) != 50 || !got[49].Firing.Equal(epoch.Add(79*time.Second)) {
		t.Errorf("%d missed", len(got))
	}
	if got := ids(f.Runs("going-on")); !slices.Equal(got, []string{"going-on-3", "going-on-60"}) {
		t.Errorf("lost runs %v", got)
	}
	if got := f.Pauses.own; len(got) != 3 {
		t.Errorf("pauses %v", got)
	}
	lines, err := f.Output("j", "j-42")
	require.NoError(t, err)
	require.Len(t, lines, 1, "output")
	assert.Equal(t, "output 42", lines[0].Text, "output")
	if got, err := f.Output("j", "j-5"); err != nil || len(got) != 0 {
		t.Errorf("output of a forgotten run %v, %v", got, err)
	}
}

// Writes that fail are repeated when the disk works again.
func TestFailedWritesAreRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // no commit in the background reads MaxSize while it is set
		path := filepath.Join(t.TempDir(), "history.db")
		var log bytes.Buffer
		cfg := DefaultFileConfig(path)
		cfg.Logger = hclog.New(&hclog.LoggerOptions{Output: &log})
		f, err := OpenFile(cfg)
		must(t, err)
		must(t, f.AddRun(finished("j", 0)))
		f.LocalKV.Set("removed", []byte("x"))
		must(t, f.commit(t.Context()))

		// Simulate a full disk: MaxSize is below the current file size.
		f.writer.db.MaxSize = 1
		for i := 1; i < 40; i++ {
			r := finished("j", i)
			r.FailReason = strings.Repeat("x", 10_000)
			must(t, f.AddRun(r)) // continues in memory
		}
		f.LocalKV.Set("kept", []byte{0, 0xff})
		f.LocalKV.Set("removed", nil)
		if err := f.commit(t.Context()); err == nil {
			t.Error("written, though there is no room")
		}
		must(t, f.Pauses.Set(Pause{Job: "p", Since: epoch})) // The log still works.
		afterCrash := openPath(t, crashed(t, path))
		if _, ok := afterCrash.Pause("p"); !ok {
			t.Error("a confirmed pause does not survive a crash")
		}
		must(t, afterCrash.Close())
		if p, ok := f.Pause("p"); !ok || !p.Active(epoch) {
			t.Error("the pause is not in force")
		}
		if len(f.Runs("j")) != 40 {
			t.Errorf("%d runs in memory", len(f.Runs("j")))
		}
		f.writer.db.MaxSize = 0
		must(t, f.commit(t.Context()))
		must(t, f.Close())
		if n := strings.Count(log.String(), "failed to write history"); n != 1 {
			t.Errorf("logged %d times: %s", n, log.String())
		}
		if !strings.Contains(log.String(), "history writes have recovered") {
			t.Errorf("the recovery is not logged: %s", log.String())
		}
		f = openPath(t, path)
		defer f.Close()
		if got := ids(f.Runs("j")); !slices.Equal(got, wantIDs("j", 0, 40)) {
			t.Errorf("runs %v", got)
		}
		if _, ok := f.Pause("p"); !ok {
			t.Error("the pause is lost")
		}
		wantValues(t, f, map[string]string{"kept": "\x00\xff"})
	})
}

// A lost run ends at the agent's last heartbeat, not at its start.
func TestLostRunEndsAtLastHeartbeat(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.db")
	cfg := DefaultFileConfig(path)
	cfg.AliveEvery = time.Millisecond
	cfg.WriteDelay = 0
	f, err := OpenFile(cfg)
	must(t, err)
	begun := time.Now()
	must(t, f.AddStarted(Run{ID: "r", Job: "j", StartedAt: begun}))
	alive := func() (at time.Time) {
		text, err := os.ReadFile(walPath(path))
		must(t, err)
		for line := range bytes.SplitSeq(text, []byte("\n")) {
			if e, ok := decodeEntry(line); ok {
				at = e.Alive
			}
		}
		return at
	}
	testutil.Await(t, "a heartbeat in the file", func() bool { return alive().Sub(begun) >= 50*time.Millisecond })
	must(t, f.Close())
	f = openPath(t, path)
	defer f.Close()
	if r, ok := f.LastRun("j"); !ok || r.FinishedAt.Sub(begun) < 50*time.Millisecond {
		t.Errorf("lost run %+v, begun %v", r, begun)
	}
}

// Searches and job lists read the output of thousands of runs, most of which have none.
func TestOutputCommitsOnlyForUnwrittenLines(t *testing.T) {
	cfg := DefaultFileConfig(filepath.Join(t.TempDir(), "history.db"))
	cfg.WriteDelay, cfg.Limits.Output = time.Hour, 0
	f, err := OpenFile(cfg)
	must(t, err)
	defer f.Close()
	transaction := func() (id int) {
		must(t, f.writer.view(func(tx *bolt.Tx) error { id = tx.ID(); return nil }))
		return id
	}
	opened := transaction()
	for n := range 2 {
		run := finished("j", n)
		run.Output = make([]Line, n)
		must(t, f.AddRun(run))
		for range 3 {
			lines, err := f.Output("j", run.ID)
			require.NoError(t, err)
			require.Len(t, lines, n, "output")
			require.Equal(t, n, transaction()-opened, "commits")
		}
	}
}

func TestOpenReturnsFreePages(t *testing.T) {
	cfg := DefaultFileConfig(filepath.Join(t.TempDir(), "history.db"))
	size := func(change func(*DB) error) int64 {
		h, err := OpenFile(cfg)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(change(h), h.Close()); err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(cfg.Path)
		if err != nil {
			t.Fatal(err)
		}
		return info.Size()
	}
	large := size(func(h *DB) error {
		h.LocalKV.Set("large", make([]byte, 3<<20))
		err := errors.Join(h.AddAnnotation(Annotation{Kind: "action", At: time.Now()}), h.commit(t.Context()))
		h.LocalKV.Set("large", nil)
		return err
	})
	small := size(func(h *DB) error {
		if got := h.Records(); len(got) != 1 || got[0].Annotation.Kind != "action" {
			t.Errorf("records: %v", got)
		}
		if _, err := OpenFile(cfg); !errors.Is(err, ErrLocked) {
			t.Errorf("the new file is not locked: %v", err)
		}
		return nil
	})
	if large < 3<<20 || small > 1<<20 {
		t.Errorf("from %d to %d bytes", large, small)
	}
}
