package httpapi

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A step may wait for an approval, and one record stands for all firings of an outage.
func TestWhyFindsRecordsThatAreDaysAfterTheirFiring(t *testing.T) {
	db, later := history.NewMemory(), time.Now().UTC().Truncate(time.Second)
	h, at := &jobRoutes{archive: archive.Open(archive.Config{Recent: db})}, later.AddDate(0, 0, -3)
	h.local.Config = func() *config.Config { return new(config.Config) }
	testutil.Must(t, db.AddRun(history.Run{ID: "1", Job: "late", Firing: at, StartedAt: later, FinishedAt: later, Outcome: history.Success, Attempt: 1}))
	db.AddMissed(history.Missed{Job: "missed", First: at, Firing: later, At: later, Count: 4, Code: "down"})
	for _, job := range []string{"late", "missed"} {
		why := api.Why{Name: job}
		require.NoError(t, h.addArchived(&why, scheduler.JobStatus{Job: &jobspec.Job{Name: why.Name}}, at, true), "job %s", job)
		assert.Equal(t, 1, len(why.Runs)+len(why.Missed), "number of records in %+v", why)
	}
}

func TestWhyShowsAReplacedRun(t *testing.T) {
	at := time.Unix(1e9, 0)
	got := withSkips([]scheduler.Decided{{First: at, Firing: at, Outcome: scheduler.DecidedRun}},
		[]scheduler.Decided{{First: at, Firing: at, Code: scheduler.CodeReplaced}}, at)
	if len(got) != 1 || got[0].Code != scheduler.CodeReplaced {
		t.Errorf("decisions %+v", got)
	}
}
