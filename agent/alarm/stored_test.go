package alarm

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
)

// storeOnDisk restarts a node with a history file. The result returns the open alarms that the node would find after a crash.
func (m *member) storeOnDisk() (openAfterCrash func() []history.Alarm) {
	open := func(dir string) *history.DB {
		cfg := history.DefaultFileConfig(filepath.Join(dir, "history.db"))
		cfg.Now = func() time.Time { return epoch }
		db, err := history.OpenFile(cfg)
		require.NoError(m.t, err)
		m.t.Cleanup(func() { db.Close() })
		return db
	}
	dir := m.t.TempDir()
	m.db = open(dir)
	m.start()
	return func() []history.Alarm {
		synctest.Wait()
		copied := m.t.TempDir()
		require.NoError(m.t, os.CopyFS(copied, os.DirFS(dir)))
		return open(copied).Alarms.Select((*history.Alarm).Open)
	}
}

// A node that forgets a problem after it has sent the message never sends the recovery.
func TestOnProblemWaitsForTheDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &problemWorld{world: newWorld(t, 1, 1)}
		m := w.nodes[0]
		openAfterCrash := m.storeOnDisk()
		w.enable(m)
		var stored []history.Alarm
		send := m.watcher.cfg.ReportProblems
		m.watcher.cfg.ReportProblems = func(notifications []Notification) {
			stored = openAfterCrash()
			send(notifications)
		}
		w.fail("x")
		w.expect(2*time.Minute, "a +x")
		assert.Len(t, stored, 1, "alarms on the disk when the message was sent")
	})
}
