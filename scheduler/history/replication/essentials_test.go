package replication

import (
	"crypto/rand"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// A pod with thousands of records is replaced three times. The last one never sees a page of the first two.
func TestEssentialsSurviveRollouts(t *testing.T) {
	for name, c := range map[string]struct {
		jobs    int
		overlap time.Duration
	}{
		"rolling update": {200, 6 * time.Second},
		"recreate":       {20, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				jobs := names("job", c.jobs)
				start := func(name string) *poller {
					p := newPoller(t, name)
					p.cfg.Jobs = func() []string { return jobs }
					p.post(p)
					return p
				}
				pod := start("first")
				record := func(job string, outcome history.Outcome) {
					wait(time.Millisecond)
					pod.db.AddRun(history.Run{ID: rand.Text(), Job: job, Node: pod.name, StartedAt: time.Now(), FinishedAt: time.Now(),
						Outcome: outcome, Output: []history.Line{{Stream: "stderr", Text: "disk full"}}})
				}
				for _, job := range jobs {
					record(job, history.Success)
				}
				record(jobs[0], history.Failure)
				pod.db.AddMissed(history.Missed{Job: jobs[1], Firing: time.Now(), At: time.Now(), Node: pod.name, Once: true})
				pod.db.Alarms.Set(history.Alarm{Job: jobs[0], Check: "lateAfter", Problem: "p"})
				for range 1000 {
					record("frequent", history.Success)
				}

				for i := range 3 {
					next := start(fmt.Sprint("pod-", i))
					pollers{pod, next}.poll(t, 200*time.Millisecond, c.overlap)
					pod.Stop(t.Context())
					next.receive(t, *pod.page.Load())
					pod = next
				}

				for _, job := range jobs {
					if runs := pod.db.ClusterRuns(job, 2); len(runs) == 0 || runs[0].Outcome != history.Success {
						t.Fatalf("the last success of %s is lost: %v", job, runs)
					}
				}
				last := pod.db.ClusterRuns(jobs[0], 1)[0]
				if output, _ := pod.db.Output(last.Job, last.ID); last.Outcome != history.Failure || len(output) != 1 {
					t.Errorf("the failure is lost: %v, %v", last, output)
				}
				if len(pod.db.ClusterMissed(jobs[1], 1)) != 1 || !pod.db.Alarms.Get(jobs[0], "lateAfter", "").Open() {
					t.Error("the miss or the alarm is lost")
				}
			})
		})
	}
}
