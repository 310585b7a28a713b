package hostjobs

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestWrongClockNeitherFloodsNorHidesSelfReports(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ahead := 30 * 24 * time.Hour
		db := history.NewMemoryWith(history.DefaultLimits(), func() time.Time { return time.Now().Add(ahead) })
		publish := func(node string, troubles ...health.Problem) {
			r := SelfReporter{
				Node: func() string { return node }, UsesLease: func() bool { return false }, History: db, Logger: hclog.NewNullLogger(),
				Report: func() health.SelfReport { return health.SelfReport{Troubles: troubles} },
			}
			r.publish(t.Context())
		}
		publish("a", health.Trouble("clock", "a", "the clock is ahead"))
		ahead = 0
		for range 2 * time.Hour / reportEvery {
			publish("a")
			publish("b", health.Trouble("disk", "b", "the disk is full"))
			<-time.After(reportEvery)
		}
		for node, want := range map[string]int{"a": 0, "b": 1} {
			report, ok := ReportOf(db.Host(node))
			require.True(t, ok, "node %s should have a report", node)
			assert.Len(t, report.Troubles, want, "problems of node %s", node)
			if want > 0 {
				assert.False(t, report.Outdated, "the report of node %s should be current", node)
			}
		}
		if _, written := db.ReplicaID(); written != 2+24 {
			t.Errorf("%d annotations were written, want two for a and one every five minutes for b", written)
		}
	})
}

// The stored report is unchanged, but the other nodes may have a newer one that was lost with a full disk.
func TestEachAgentPublishesItsFirstReport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := history.NewMemoryWith(history.DefaultLimits(), time.Now)
		for range 2 {
			r := SelfReporter{
				Node: func() string { return "a" }, Clustered: func() bool { return true }, UsesLease: func() bool { return false },
				Report: func() health.SelfReport { return health.SelfReport{} }, History: db, Logger: hclog.NewNullLogger(),
			}
			r.Start()
			<-time.After(time.Minute)
			testutil.Must(t, r.Stop(t.Context()))
		}
		if _, written := db.ReplicaID(); written != 2 {
			t.Errorf("%d annotations were written, want one for each agent", written)
		}
	})
}

func TestReportOfAJobIsFoundDuringARename(t *testing.T) {
	before, after := &jobspec.Job{Name: "old"}, &jobspec.Job{Name: "new", RenamedFrom: "old"}
	for _, c := range []struct{ writer, reader *jobspec.Job }{{before, after}, {after, before}} {
		db := history.NewMemoryWith(history.DefaultLimits(), time.Now)
		jobs := map[string]health.JobReport{c.writer.Name: {Lacks: "its program", RenamedFrom: c.writer.RenamedFrom}}
		r := SelfReporter{
			Node: func() string { return "a" }, UsesLease: func() bool { return false }, History: db, Logger: hclog.NewNullLogger(),
			Report: func() health.SelfReport { return health.SelfReport{Jobs: jobs} },
		}
		r.publish(t.Context())

		report, _ := ReportOf(db.Host("a"))
		assert.Equal(t, "its program", report.OfJob(c.reader).Lacks, "the report of %s, for a node that calls it %s", c.writer.Name, c.reader.Name)
		assert.Zero(t, report.OfJob(&jobspec.Job{Name: "other"}), "the report of a different job")
	}
}
