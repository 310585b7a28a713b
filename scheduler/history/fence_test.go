package history

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

// grant grants and ends the nth run of the job j.
func grant(t *testing.T, h *DB, n int) {
	t.Helper()
	run := finished("j", n)
	must(t, h.AddStarting(t.Context(), []Starting{{Run{ID: run.ID, Job: "j"}, grantsKey, make([]byte, n+1)}}, true))
	must(t, h.AddRun(run))
}

// openLogged opens a history, and returns the buffer that receives its warnings.
func openLogged(t *testing.T, path string) (*DB, *bytes.Buffer) {
	t.Helper()
	warnings := new(bytes.Buffer)
	cfg := DefaultFileConfig(path)
	cfg.WALSize = 64 << 10
	cfg.Logger = hclog.New(&hclog.LoggerOptions{Output: warnings, Level: hclog.Warn})
	h, err := OpenFile(cfg)
	must(t, err)
	t.Cleanup(func() { _ = h.Close() })
	return h, warnings
}

// How many bytes make commits fail, and how many also exceed the reserve of openLogged.
const withinReserve, beyondReserve = 300 << 10, 600 << 10

// fillDatabase stops the database from growing, and adds a value that does not fit into it.
func fillDatabase(t *testing.T, h *DB, size int) {
	t.Helper()
	synctest.Wait()
	h.writer.db.MaxSize = 1
	h.LocalKV.Set("ballast", make([]byte, size))
	if h.commit(t.Context()) == nil {
		t.Fatal("the database is not full")
	}
}

func TestLogStoresGrantsWhileCommitsFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "history.db")
		h, _ := openLogged(t, path)
		fillDatabase(t, h, withinReserve)
		for n := range 3 {
			grant(t, h, n)
			<-time.After(2 * retryEvery)
		}
		synctest.Wait()
		wantGrants(t, openPath(t, crashed(t, path)), 3)
		must(t, h.Close())
		wantGrants(t, openPath(t, path), 3)
	})
}

func TestMarkerFencesGrantsBeyondTheReserve(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "history.db")
		h, _ := openLogged(t, path)
		fillDatabase(t, h, beyondReserve)
		grant(t, h, 0)
		<-time.After(time.Second)
		grant(t, h, 1)
		lastStart := time.Now()
		if _, err := h.Pauses.SetEverywhere(Pause{Job: "j", Since: lastStart}, false); !errors.As(err, new(*NotStoredError)) {
			t.Errorf("a pause that is not on disk: %v", err)
		}
		<-time.After(time.Second)

		copied := crashed(t, path)
		for _, wantWarnings := range []int{1, 0} {
			next, warnings := openLogged(t, copied)
			must(t, next.Close())
			if fence := next.LocalKV.Fence(); !fence.Equal(lastStart) || strings.Count(warnings.String(), "may have run") != wantWarnings {
				t.Errorf("fence %v, want %v and %d warnings: %s", fence, lastStart, wantWarnings, warnings)
			}
		}

		synctest.Wait()
		h.writer.locked(func() { h.writer.db.MaxSize = 0 })
		<-time.After(10 * time.Second)
		must(t, h.WriteError())
		wantGrants(t, openPath(t, crashed(t, path)), 2)
	})
}

func TestFenceEndsAtTheStartOfTheAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "history.db")
		m, err := openMarker(path)
		must(t, err)
		must(t, m.advance(time.Now().Add(time.Hour)))
		if h, _ := openLogged(t, path); !h.LocalKV.Fence().Equal(time.Now()) {
			t.Errorf("fence %v at %v", h.LocalKV.Fence(), time.Now())
		}
	})
}

func TestAdviceForADiskThatRefusesTheMarker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "history.db")
		h, warnings := openLogged(t, path)
		fillDatabase(t, h, beyondReserve)
		markerPath := h.writer.marker.path(time.Now().UnixMilli())
		must(t, os.Mkdir(markerPath, 0o700))
		if h.AddStarting(t.Context(), nil, true) == nil || h.Close() == nil {
			t.Error("a grant that left no trace was confirmed")
		}
		if !regexp.MustCompile("could repeat.*" + filepath.Base(markerPath)).Match(warnings.Bytes()) {
			t.Errorf("no advice: %s", warnings)
		}

		must(t, os.Remove(markerPath))
		must(t, os.WriteFile(markerPath, nil, 0o600))
		if next, _ := openLogged(t, path); !next.LocalKV.Fence().Equal(time.Now()) {
			t.Errorf("fence %v after following the advice", next.LocalKV.Fence())
		}
	})
}

func TestDamagedLogIsFenced(t *testing.T) {
	const downtime = time.Hour
	used := func(log []byte) int { return len(bytes.TrimRight(log, "\x00")) }
	for name, c := range map[string]struct {
		damage     func(log []byte) []byte // nil removes the file
		endIsKnown bool
	}{
		"flipped bit": {func(log []byte) []byte { log[used(log)/3] ^= 1; return log }, true},
		"lost block":  {func(log []byte) []byte { clear(log[1024:3072]); return log }, true},
		"zeroed":      {func(log []byte) []byte { return make([]byte, len(log)) }, false},
		"truncated":   {func(log []byte) []byte { return log[:used(log)/2] }, false},
		"emptied":     {func([]byte) []byte { return nil }, false},
		"missing":     {},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				path := filepath.Join(t.TempDir(), "history.db")
				h, _ := openLogged(t, path)
				for n := range 10 {
					grant(t, h, n)
					<-time.After(time.Second)
				}
				must(t, h.Pauses.Set(Pause{Job: "j", Since: time.Now()}))
				path = crashed(t, path)
				log, err := os.ReadFile(walPath(path))
				must(t, errors.Join(err, os.Remove(walPath(path))))
				if c.damage != nil {
					must(t, os.WriteFile(walPath(path), c.damage(log), 0o600))
				}
				<-time.After(downtime)

				next, warnings := openLogged(t, path)
				want := time.Now()
				if c.endIsKnown {
					want = want.Add(-downtime)
				}
				if !next.LocalKV.Fence().Equal(want) || !strings.Contains(warnings.String(), "log is damaged") {
					t.Errorf("fence %v, want %v: %s", next.LocalKV.Fence(), want, warnings)
				}
				if _, paused := next.Pause("j"); paused != c.endIsKnown {
					t.Errorf("paused: %v", paused)
				}
			})
		})
	}
}

func TestLogIsNotNeededAfterACleanStop(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history.db")
	h := openPath(t, path)
	grant(t, h, 0)
	must(t, h.Close())
	must(t, os.Remove(walPath(path)))
	wantGrants(t, openPath(t, path), 1)
}

func TestDamagedMetaPageLosesNoGrant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "history.db")
		must(t, openPath(t, path).Close())
		h, _ := openLogged(t, path)
		grant(t, h, 0)
		synctest.Wait()
		for page := range 2 {
			copied := crashed(t, path)
			data, err := os.ReadFile(copied)
			must(t, err)
			data[page*os.Getpagesize()+40] ^= 1
			must(t, os.WriteFile(copied, data, 0o600))
			wantGrants(t, openPath(t, copied), 1)
		}
	})
}
