package hostjobs

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

func TestAnnotationsFollowTheJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hourly, err := schedule.Parse("@hourly", schedule.DayMatchAnd)
		if err != nil {
			t.Fatal(err)
		}
		job := &jobspec.Job{
			Name: "j", Local: true, Enabled: true, Schedule: hourly, Timezone: "UTC", Location: time.UTC,
			Command: jobspec.Command{Line: "private"}, Environment: []jobspec.EnvVar{{Key: "private", Value: "private"}},
		}
		p := &Publisher{
			Node: func() string { return "a" }, History: history.NewMemory(), Logger: hclog.NewNullLogger(),
			Status: func(string) (scheduler.JobStatus, bool) {
				return scheduler.JobStatus{Job: job, Delay: time.Minute}, true
			},
		}
		defer func() { _ = p.Stop(t.Context()) }()
		host, firing := p.History.Host("a"), time.Now()
		p.Apply([]*jobspec.Job{job})
		time.Sleep(3 * checkEvery) //nolint:forbidigo // nothing else moves the clock of a bubble
		if annotations := host.Annotations(summaryKind, "j"); len(annotations) != 1 || bytes.Contains(annotations[0].Data, []byte("private")) {
			t.Errorf("annotations: %+v", annotations)
		}
		if shown, ok := Find(host, "j", time.Now()); !ok || !shown.NextAt.Equal(firing) {
			t.Errorf("during the delay: %+v", shown)
		}
		p.Apply(nil)
		if _, ok := Find(host, "j", time.Now()); ok {
			t.Error("a removed job is shown")
		}
	})
}
