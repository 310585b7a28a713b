package notifier

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/report"
)

func TestReceiversFollowTheLatestResult(t *testing.T) {
	p := newPaging(t, election.EveryNode)
	pings := make(chan string, 10)
	monitor := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { pings <- r.URL.Path }))
	t.Cleanup(monitor.Close)
	p.job.Healthchecks = &report.Healthchecks{URL: report.Secret{Value: monitor.URL + "/check"}}
	a, first := p.node("a", history.NewMemory()), p.now.Add(-time.Hour)
	ends := func(minute int, run history.Run, ping string, pages ...string) {
		t.Helper()
		p.now = p.now.Add(time.Second)
		run.ID, run.Job, run.Node, run.Attempt = fmt.Sprint(p.now.Unix()), "j", "a", 1
		run.Firing, run.StartedAt, run.FinishedAt = first.Add(time.Duration(minute)*time.Minute), p.now, p.now
		require.NoError(t, a.History.AddRun(run))
		p.report(a, scheduler.Event{Kind: scheduler.RunFinished, Job: p.job, RunID: run.ID, Run: &run}, pages...)
		var got string
		if len(pings) > 0 {
			got = <-pings
		}
		assert.Equal(t, ping, got, "ping")
	}

	ends(2, history.Run{Outcome: history.Failure}, "/check/fail", "trigger j: node a")
	ends(1, history.Run{Outcome: history.Success}, "")
	ends(2, history.Run{Outcome: history.Success, RepeatedAt: p.now, Trial: true}, "")
	ends(2, history.Run{Outcome: history.Success, RepeatedAt: p.now}, "/check", "resolve j: node a")
	ends(2, history.Run{Outcome: history.Success, RepeatedAt: p.now, Trial: true}, "")
	ends(0, history.Run{Outcome: history.Failure}, "/check", "trigger j: node a")

	a.History.AddMissed(history.Missed{Job: "j", Node: "a", Firing: first.Add(4 * time.Minute), At: p.now, Code: "down"})
	ends(3, history.Run{Outcome: history.Success, Backfill: true}, "")
	ends(4, history.Run{Outcome: history.Success, Backfill: true}, "/check", "resolve j: node a")
}
