package scheduler

import (
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// omitNodeA makes node b the owner, with a view that omits node a in the way that a shortlist omits a healthy worker.
func (c *cluster) omitNodeA() {
	c.cut(c.a)
	s := leading().State()
	s.Shortlisted = true
	s.Peers = slices.DeleteFunc(slices.Clone(s.Peers), func(p election.Peer) bool { return p.NodeName == "a" })
	c.b.co.set(election.NewView(s))
}

func TestForbidCountsTheGrantedRunOfAnOmittedWorker(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.lasts("j", time.Hour)
		c.begin(testJob(t, "j", "1,10 0 * * *", leader, concurrency(jobspec.Forbid)))
		wait(2 * time.Minute)
		c.omitNodeA()
		wait(20 * time.Minute)
		c.ran("j", "a 00:01/1")
	})
}

// Only a record shows this run, because the worker has started it without a majority.
func TestForbidCountsTheRecordedRunOfAnOmittedWorker(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.lasts("j", time.Hour)
		c.begin(testJob(t, "j", "10 0 * * *", leader, concurrency(jobspec.Forbid)))
		wait(time.Minute)
		c.a.co.set(viewOf("a", "b", "c"))
		wait(time.Second)
		must(t, c.a.StartJob(t.Context(), "j"))
		wait(time.Minute)
		c.omitNodeA()
		wait(20 * time.Minute)
		c.ran("j", "a none/1")
	})
}
