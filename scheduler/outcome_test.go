package scheduler

import (
	"math"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

func TestCauseOfAMissDoesNotDependOnOtherFirstJobs(t *testing.T) {
	causes := func(h *harness) (codes []string) {
		for _, m := range h.history.Missed("dump", 10) {
			codes = append(codes, m.Code)
		}
		return slices.Compact(codes)
	}
	for name, other := range map[string]func(*jobspec.Job){
		"skip": onMissed(jobspec.MissedSkip), "run-once": onMissed(jobspec.MissedRunOnce), "run-all": onMissed(jobspec.MissedRunAll),
		"no node": func(j *jobspec.Job) { onNodes("gone")(j); j.StartingDeadline = time.Minute },
	} {
		jobs := joined(t, onMissed(jobspec.MissedSkip), other, leader)
		agents(t, 3*time.Hour, func(h *harness) {
			h.begin(false, nil, jobs...)
			wait(90 * time.Minute)
		}, func(h *harness) {
			h.begin(false, nil, jobs...)
			wait(time.Minute)
			equal(t, name, causes(h), []string{CodeDown})
		})
		inCluster(t, func(t *testing.T, c *cluster) {
			c.begin(jobs...)
			wait(90 * time.Minute)
			c.cut(c.nodes()...)
			wait(3 * time.Hour)
			c.cut()
			wait(time.Minute)
			equal(t, name, causes(c.a), []string{election.CodeNoQuorum})
		})
	}
}

func TestBlockedStepHasAReasonBeforeTheRecordsArrive(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.lasts("ship", time.Hour) // its state has no reason, like that of a step whose obstacle has no record yet
		h.begin(false, nil, joined(t, leader, leader)...)
		wait(61 * time.Minute)
		h.Dispatcher.mu.Lock()
		defer h.Dispatcher.mu.Unlock()
		o := core.Outcome{Run: core.Run{Job: "ship", Firing: millis(oneOClock)}, Result: core.Blocked, Cause: core.Upstream}
		decision := outcome.Publish(h.outcomes.input(h.plan.configured("ship"), o)).Decision
		assert.NotEmpty(t, decision.Reason, "reason of the blocked step")
	})
}

// Node a is removed before it has shared the ends of its runs. People get the same reports whenever its records arrive.
func TestWorkThatALossEndsIsReported(t *testing.T) {
	for _, away := range []time.Duration{time.Second, time.Minute} {
		inCluster(t, func(t *testing.T, c *cluster) {
			c.a.runner.behave = func(job string, _ int) behaviour {
				return behaviour{lasts: 10 * time.Minute, code: map[string]int{"fails": 1}[job]}
			}
			c.begin(testJob(t, "first", everyHour, leader), testJob(t, "step", everyHour, leader, after("first")),
				testJob(t, "fails", everyHour, leader, retries(1, time.Minute, time.Minute)))
			wait(65 * time.Minute)
			c.cut(c.a)
			wait(10 * time.Minute)
			c.b.co.set(election.NewView(election.State{Backend: "etcd", NodeName: me, ElectLeader: true,
				Lease: &election.Lease{Fresh: true, Holder: me, HolderID: me, Leading: true, Own: true, Removed: []string{"a"}}}))
			wait(away)
			c.cut()
			wait(time.Minute)
			c.ran("step")
			c.ran("fails", "a 01:00/1")
			equal(t, "ends and losses", []int{reportsRuns(c, RunFinished, "first"), reportsRuns(c, RunFinished, "fails")}, []int{2, 2})
			equal(t, "records", c.c.history.of("first"), []string{"success 1"})
		})
	}
}

// Node a stores that it has replaced a run, and is cut off before it has shared that. It returns with or without its disk.
func TestReplacedRunOfALostDiskIsNotLost(t *testing.T) {
	for _, away := range []time.Duration{0, time.Minute, 2 * time.Minute} {
		inCluster(t, func(t *testing.T, c *cluster) {
			c.a.runner.behave = func(_ string, n int) behaviour { return map[int]behaviour{1: {lasts: 2 * time.Hour}}[n] }
			c.begin(testJob(t, "j", everyHour, leader, concurrency(jobspec.Replace), func(j *jobspec.Job) { j.OnlyIfLastSucceeded = true }))
			wait(90 * time.Minute)
			c.locked(func() { c.apart = []*harness{c.a} }) // only for records
			wait(30*time.Minute + time.Second)
			c.cut(c.a)
			want := []string{"cancelled 1 " + outcome.CancelledText, "success 1", "success 1"}
			if wait(away); away <= time.Minute {
				c.wipe()
			} else {
				c.cut()
				want = want[1:]
			}
			wait(time.Hour)
			equal(t, "records", c.c.history.of("j"), want)
		})
	}
}

// Node a stores the end of a run, and is cut off before it has shared the record. So is b, which writes one in its place.
func TestOutcomeStaysUntilItsInferredRecordIsShared(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.begin(testJob(t, "j", everyHour, leader))
		wait(time.Minute)
		c.locked(func() { c.apart = []*harness{c.a} }) // only for records
		wait(59*time.Minute + time.Second)
		c.cut(c.a)
		wait(time.Second)
		c.locked(func() { c.apart = []*harness{c.a, c.b} })
		wait(deliverAfter)
		equal(t, "records of b", c.b.history.of("j"), []string{"success 1"})
		c.b.co.watcher.Rewrite("j")
		wait(time.Millisecond)
		c.b.co.set(cutOff())
		c.c.co.set(election.NewView(election.State{Backend: "etcd", NodeName: "c", ElectLeader: true,
			Lease: &election.Lease{Fresh: true, Holder: "c", HolderID: "c", Leading: true, Own: true}}))
		wait(time.Minute)
		equal(t, "records of c", c.c.history.of("j"), []string{"success 1"})
	})
}

// The record can't leave the node while that is cut off, so that time does not count.
func TestOutcomeOutlastsAnOutage(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co := newFakeCoordinator(leading())
		h.begin(true, co, testJob(t, "j", everyHour, leader))
		wait(time.Hour + time.Second)
		co.set(cutOff())
		wait(time.Minute)
		co.set(leading())
		for _, want := range []int{1, 0} {
			co.watcher.Rewrite("j")
			wait(2 * deliverAfter)
			if s, err := core.Decode("j", co.values["j"]); err != nil || len(s.Outbox) != want {
				t.Errorf("outbox %+v, want %d outcomes; %v", s.Outbox, want, err)
			}
		}
	})
}

// The states can be written, but no other node confirms the records, for a while or for good.
func TestOutcomeStaysUntilItsRecordIsConfirmed(t *testing.T) {
	for _, confirmed := range []uint64{math.MaxUint64, 0} {
		bubble(t, func(t *testing.T, h *harness) {
			var shared atomic.Uint64
			h.outcomes.sharedUpTo = func(peers int) uint64 {
				equal(t, "peers of three nodes", []int{peers}, []int{1})
				return shared.Load()
			}
			co := newFakeCoordinator(leading())
			outcomesAfter := func(d time.Duration) int {
				wait(d)
				co.watcher.Rewrite("j")
				wait(time.Millisecond)
				s, _ := core.Decode("j", co.values["j"])
				return len(s.Outbox)
			}
			h.begin(true, co, testJob(t, "j", everyHour, leader))
			got := []int{outcomesAfter(time.Hour + time.Minute)}
			shared.Store(confirmed)
			got = append(got, outcomesAfter(deliverAfter), outcomesAfter(unsharedLimit))
			equal(t, "outcomes", got, map[bool][]int{true: {1, 0, 0}, false: {1, 1, 0}}[confirmed > 0])
		})
	}
}
