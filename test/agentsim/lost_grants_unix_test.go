//go:build unix

package agentsim

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The disk keeps only the marker for five firings, and the agent is then down for three more.
func TestFiringsUpToTheMarkerAreNotCaughtUp(t *testing.T) {
	life(t, t.TempDir(), time.Second, object{"schedule": everyMinute, "command": "0", "onMissed": "run-all"}, func(f *fleet, n *node) {
		sleep(2 * time.Minute)
		synctest.Wait()
		stored := f.t.TempDir()
		testutil.Must(f.t, os.CopyFS(stored, os.DirFS(n.dataDir())))
		sleep(5 * time.Minute)
		n.crash(true)
		testutil.Must(f.t, os.CopyFS(n.dataDir(), os.DirFS(stored)))
		marker := filepath.Join(n.dataDir(), "history.db.marker-")
		testutil.Must(f.t, os.Rename(marker+"0", fmt.Sprint(marker, time.Now().UnixMilli())))
		sleep(3 * time.Minute)

		for range 2 { // A further restart adds nothing.
			n.start()
			sleep(10 * time.Second)
			records := get[api.Runs](n, "/jobs/j/runs")
			assert.Len(f.t, records.Runs, 2+3, "stored and caught-up runs")
			require.Len(f.t, records.Missed, 1, "records of missed firings")
			assert.Equal(f.t, "fenced", records.Missed[0].Code, "cause of the missed firings")
			assert.Equal(f.t, int64(5), records.Missed[0].Count, "missed firings")
			n.shutDown()
		}
		n.start()
	})
}
