package archive

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

func TestFileOpensLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, now := filepath.Join(t.TempDir(), "missing"), func() time.Time { return today }
		recent := history.NewMemoryWith(history.DefaultLimits(), now)
		a := Open(Config{Dir: dir, Recent: recent, Now: now})
		a.Start()
		defer a.Close()
		for _, r := range runs("j", 0, 200, history.Success) { // more than the history retains
			check(t, recent.AddRun(*r.Run))
		}
		<-time.After(time.Minute)
		if a.Usage().Err == nil {
			t.Error("no error without a file")
		}
		check(t, os.Mkdir(dir, 0o700))
		<-time.After(2 * checkEvery)
		if n := len(all(t, a, Query{})); n != 200 || a.Usage().Err != nil {
			t.Errorf("%d records, %v", n, a.Usage().Err)
		}
	})
}
