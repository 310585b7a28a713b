package scheduler

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func spread(j *jobspec.Job) { j.Distribution = election.Spread }

func retriesElsewhere(j *jobspec.Job) {
	retries(2, time.Second, time.Second)(j)
	j.Retry.Elsewhere = true
}

// useLease gives the agents the views of a lease that node a holds.
func (c *cluster) useLease() {
	for _, h := range c.nodes() {
		lease := &election.Lease{Fresh: true, Holder: "a", HolderID: "a", Leading: h == c.a, Own: h == c.a}
		for _, name := range nodeNames {
			lease.Candidates = append(lease.Candidates, election.Candidate{NodeName: name, Leads: name == "a"})
		}
		if h != c.a {
			h.co.answers(func(election.Firing) election.Verdict { return election.Verdict{Outcome: election.Pending} })
		}
		h.co.set(election.NewView(election.State{Backend: "etcd", NodeName: h.node(), ElectLeader: true, Lease: lease}))
	}
}

// startsByNode counts the starts of each node.
func (c *cluster) startsByNode() map[string]int {
	counts := make(map[string]int)
	for _, h := range c.nodes() {
		counts[h.node()] = len(h.runner.all())
	}
	return counts
}

func manyJobs(t *testing.T, n int, change ...func(*jobspec.Job)) (jobs []*jobspec.Job) {
	for i := range n {
		jobs = append(jobs, testJob(t, fmt.Sprint("job-", i), minuteOne, change...))
	}
	return jobs
}

func TestSpreadJobsShareTheNodes(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.begin(append(manyJobs(t, 60, leader, spread), testJob(t, "plain", minuteOne, leader))...)
		wait(2 * time.Minute)
		c.ran("plain", "a 00:01/1")
		total := 0
		for node, count := range c.startsByNode() {
			assert.InDelta(t, 20, count, 10, "starts of node %s", node)
			total += count
		}
		assert.Equal(t, 61, total, "starts of all nodes")
	})
}

func TestStepsOfASpreadChainShareAHost(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		jobs := chain(t, leader, spread)
		jobspec.Link(jobs)
		c.begin(jobs...)
		wait(61 * time.Minute)
		for node, count := range c.startsByNode() {
			assert.Contains(t, []int{0, len(jobs)}, count, "starts of node %s", node)
		}
	})
}

func TestRetriesOfManyJobsLeaveTheFailingHost(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.runner.behave = fails
		c.begin(manyJobs(t, 200, leader, retriesElsewhere)...)
		wait(2 * time.Minute)
		starts := c.startsByNode()
		assert.Equal(t, 200, starts["a"], "starts of the failing host")
		assert.Equal(t, 200, starts["b"]+starts["c"], "starts of the other hosts")
		assert.InDelta(t, 100, starts["b"], 30, "share of one other host")
	})
}

func TestRetryPrefersAHostThatHasNotFailed(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		for _, h := range c.nodes() {
			h.runner.behave = fails
		}
		c.begin(testJob(t, "j", minuteOne, leader, retriesElsewhere))
		wait(2 * time.Minute)
		assert.Equal(t, map[string]int{"a": 1, "b": 1, "c": 1}, c.startsByNode(), "attempts on each node")
	})
}

func TestRetryDoesNotMoveToANodeThatCannotStartIt(t *testing.T) {
	for name, spoil := range map[string]func(*harness){
		"it is stopping": (*harness).Quiesce,
		"it lacks the job's account": func(h *harness) {
			h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{testJob(h.t, "j", minuteOne, leader, retriesElsewhere, func(j *jobspec.Job) {
				j.Enabled, j.DisabledReason = false, "no such user"
			})}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(t *testing.T, c *cluster) {
				c.a.failsOnce()
				c.begin(testJob(t, "j", minuteOne, leader, retriesElsewhere))
				spoil(c.b)
				spoil(c.c)
				wait(2 * time.Minute)
				c.a.started("j@00:01:00 j@00:01:06")
			})
		})
	}
}

// Only the holder of a lease can claim an @reboot job.
func TestRebootJobStartsOnTheFollowerThatItSelects(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.cut()
		c.useLease()
		for _, h := range c.nodes() {
			onC := func(j *jobspec.Job) { j.Nodes, j.Excluded = election.Selector{"c"}, h != c.c }
			h.begin(true, h.co, testJob(t, "j", "@reboot", leader, onC))
		}
		wait(time.Minute)
		c.ran("j", "c none/1")
	})
}
