package alarm

import (
	"fmt"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/report"
)

// BenchmarkLook evaluates 10,000 jobs, which happens every two seconds.
func BenchmarkLook(b *testing.B) {
	store := history.NewMemory()
	w := New(Config{Process: "p", Node: func() string { return "a" }, Store: store,
		Role:   func() Role { return Role{Reports: true, Majority: true} },
		Report: func(_ *scheduler.Job, _ report.Alarm, _ string, done func()) { done() }})
	var jobs []*scheduler.Job
	for i := range 10_000 {
		job := *newJob(b, scheduler.SLA{MaxTimeSinceSuccess: time.Hour, LateAfter: time.Hour, MaxRuntime: time.Hour})
		job.Name = fmt.Sprint("job ", i)
		jobs = append(jobs, &job)
	}
	w.Apply(Settings{Jobs: jobs, Elect: true})
	now := time.Now()
	w.evaluate(now)
	w.evaluate(now.Add(time.Minute))
	for b.Loop() {
		w.evaluate(now.Add(time.Minute))
	}
}
