package history

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// afterPowerCut returns what is left of a history on a real file system if the power fails right after write.
// No time passes in a bubble until then, so the history syncs only what write has waited for.
func afterPowerCut(t *testing.T, write func(*DB)) *DB {
	t.Helper()
	survived := testutil.AfterPowerCut(t, func(dir string) {
		h, err := OpenFile(DefaultFileConfig(filepath.Join(dir, "history.db")))
		require.NoError(t, err)
		t.Cleanup(func() { h.Close() })
		write(h)
	})
	h := openPath(t, filepath.Join(survived, "history.db"))
	t.Cleanup(func() { h.Close() })
	return h
}

func TestGrantSurvivesAPowerCut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := afterPowerCut(t, func(h *DB) {
			grant := Starting{Run{ID: "1", Job: "j"}, grantsKey, []byte("granted")}
			require.NoError(t, h.AddStarting(t.Context(), []Starting{grant}, true))
		})
		assert.Equal(t, "granted", string(h.LocalKV.Get(grantsKey)), "state of the job")
	})
}

func TestPauseSurvivesAPowerCut(t *testing.T) {
	for name, c := range map[string]struct {
		change     func(*Pauses, Pause) error
		wantPaused bool
	}{
		"pause": {(*Pauses).Set, true},
		"pause in the cluster": {func(pauses *Pauses, p Pause) error {
			_, err := pauses.SetEverywhere(p, false)
			return err
		}, true},
		"resume": {func(pauses *Pauses, p Pause) error {
			if err := pauses.Set(p); err != nil {
				return err
			}
			_, err := pauses.Clear(p.Job, p.Since)
			return err
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := afterPowerCut(t, func(h *DB) {
					require.NoError(t, c.change(h.Pauses, Pause{Job: "j", Since: time.Now()}))
				})
				_, paused := h.Pause("j")
				assert.Equal(t, c.wantPaused, paused, "whether the job is paused")
			})
		})
	}
}

func TestSilenceSurvivesAPowerCut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := afterPowerCut(t, func(h *DB) {
			_, err := h.Silences().Set(Silence{Match: "j", Since: time.Now(), Until: time.Now().Add(time.Hour)})
			require.NoError(t, err)
		})
		assert.Len(t, h.Silences().Active(), 1, "active silences")
	})
}

// TestSharedRecordsSurviveAPowerFailure covers pages and batches.
func TestExcerptsAndEssentialsSurviveAPowerCut(t *testing.T) {
	for name, share := range map[string]func(*Replica){
		"excerpt":    func(r *Replica) { r.Excerpt(map[string]uint64{"j": 0}) },
		"essentials": func(r *Replica) { r.Essentials([]string{"j"}, 1000) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := afterPowerCut(t, func(h *DB) {
					h.AddMissed(Missed{Job: "j", Firing: time.Now(), At: time.Now()})
					share(h.Replica)
				})
				assert.Len(t, h.Missed("j", 10), 1, "missed firings")
			})
		})
	}
}

func TestMarkerSurvivesAPowerCut(t *testing.T) {
	until := time.UnixMilli(1767225600000)
	survived := testutil.AfterPowerCut(t, func(dir string) {
		m, err := openMarker(filepath.Join(dir, "history.db"))
		require.NoError(t, err)
		require.NoError(t, m.advance(until))
	})
	m, err := openMarker(filepath.Join(survived, "history.db"))
	require.NoError(t, err)
	assert.WithinDuration(t, until, m.time(), 0, "time of the marker")
}

// writerWithLog returns a writer that has created its log in dir, and has no database.
func writerWithLog(t *testing.T, dir string) *writer {
	w := &writer{cfg: DefaultFileConfig(filepath.Join(dir, "history.db")), wal: newWAL(), memory: NewMemory()}
	w.openWAL()
	require.NotNil(t, w.wal.file, "file of the log")
	t.Cleanup(func() { w.wal.file.Close() })
	return w
}

func TestNewLogSurvivesAPowerCut(t *testing.T) {
	survived := testutil.AfterPowerCut(t, func(dir string) { writerWithLog(t, dir) })
	assert.FileExists(t, walPath(filepath.Join(survived, "history.db")))
}

func TestReserveSurvivesAPowerCut(t *testing.T) {
	var reserved int64
	survived := testutil.AfterPowerCut(t, func(dir string) {
		w := writerWithLog(t, dir)
		w.reserveWAL()
		reserved = w.reserved
	})
	require.Positive(t, reserved, "reserved bytes")
	info, err := os.Stat(walPath(filepath.Join(survived, "history.db")))
	require.NoError(t, err)
	assert.Equal(t, reserved, info.Size(), "size of the log")
}

// Unlike a power cut, this test does not need root. Only the kernel knows that a device cannot be synced.
func TestSyncOfTheLogReachesTheKernel(t *testing.T) {
	device, err := os.Open(os.DevNull)
	require.NoError(t, err)
	defer device.Close()
	assert.ErrorIs(t, dataFile{device}.Sync(), syscall.EINVAL)
}
