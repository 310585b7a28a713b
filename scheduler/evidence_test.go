package scheduler

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

func dumpAndUpload(t *testing.T, change ...func(*jobspec.Job)) []*jobspec.Job {
	return []*jobspec.Job{testJob(t, "dump", everyHour, append(change, leader)...), testJob(t, "upload", everyHour, leader, after("dump"))}
}

func (h *harness) dumpFailsOnce() {
	h.runner.behave = func(job string, n int) behaviour {
		if job == "dump" && n == 1 {
			return behaviour{code: 1}
		}
		return behaviour{}
	}
}

// Node c has the record of the failed first attempt, but lacks those of the retry and of the step.
func TestFailureBeforeAStepDoesNotPermitItsBackfill(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.a.dumpFailsOnce()
		c.begin(dumpAndUpload(t, retries(1, time.Minute, time.Minute))...)
		wait(time.Hour + 10*time.Second)
		c.locked(func() { c.apart = []*harness{c.c} }) // only for records
		wait(65 * time.Minute)
		c.c.co.tell()

		if round, _ := c.c.Chains.Round("dump", oneOClock); round.Steps[1].State != "" {
			t.Errorf("the step is shown as %s", round.Steps[1].State)
		}
		_, err := c.c.StartFiring(t.Context(), "upload", oneOClock, false, StartOptions{})
		wantError(t, err, ErrMayHaveRun)
		c.ran("upload", "a 01:00/1", "a 02:00/1")
	})
}

// The step was blocked, but another node may have backfilled it since.
func TestBackfillOfABlockedStepNeedsAllLaterRecords(t *testing.T) {
	for name, want := range map[string]error{"complete": nil, "behind": ErrMayHaveRun, "gap": ErrMayHaveRun} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(t *testing.T, c *cluster) {
				c.c.manual.synced = func() bool { return name != "behind" }
				c.a.dumpFailsOnce()
				c.begin(dumpAndUpload(t)...)
				wait(90 * time.Minute)
				if name == "gap" {
					c.c.history.Replica.Merge(history.Batch{ReplicaID: "d", Node: "d", After: 5, Upto: 6, Paged: true})
				}
				_, err := c.c.StartFiring(t.Context(), "upload", oneOClock, false, StartOptions{})
				wantError(t, err, want)
			})
		})
	}
}

func onlyIfLastSucceeded(j *jobspec.Job) { j.OnlyIfLastSucceeded = true }

func TestCancelledRetryHaltsNoJob(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.dumpFailsOnce()
		h.begin(false, nil, dumpAndUpload(t, onlyIfLastSucceeded, retries(3, 20*time.Minute, 20*time.Minute))...)
		wait(65 * time.Minute)
		must(t, h.StartJob(t.Context(), "dump"))
		wait(time.Minute)
		must(t, h.CancelRetries(t.Context(), "dump"))
		wait(time.Hour)
		equal(t, "starts", h.firings("dump"), []string{"01:00/1", "none/1", "02:00/1"})
	})
}

func (h *harness) skips(job string) (texts []string) {
	for _, v := range h.Skips(job, h.history.Annotations(SkipKind, job)) {
		texts = append(texts, v.Firing.Format("15:04 ")+v.Code)
	}
	return texts
}

func TestCrashDuringReplaceLosesNoRun(t *testing.T) {
	job := testJob(t, "j", everyHour, onlyIfLastSucceeded, concurrency(jobspec.Replace))
	crashing(t, func(h *harness) {
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: 9 * time.Hour, stubborn: 20 * time.Second} }
		h.begin(false, nil, job)
		wait(2*time.Hour + 5*time.Second)
	}, func(h *harness) {
		h.begin(false, nil, job)
		wait(time.Hour)
		equal(t, "starts", h.firings("j"), []string{"02:00/1", "03:00/1"})
		equal(t, "records", h.history.of("j"), []string{"success 1", "success 1"})
		equal(t, "skips", h.skips("j"), []string{"01:00 replaced"})
	})
}

func TestCrashDuringACancelLeavesItsRecord(t *testing.T) {
	job := testJob(t, "j", everyHour)
	crashing(t, func(h *harness) {
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Hour, stubborn: 20 * time.Second} }
		h.begin(false, nil, job)
		wait(61 * time.Minute)
		h.CancelAll()
		wait(5 * time.Second)
	}, func(h *harness) {
		h.begin(false, nil, job)
		wait(time.Minute)
		equal(t, "records", h.history.of("j"), []string{"cancelled 1 " + errShutdown.Error()})
	})
}

// The owner sees the end in the state before the record arrives.
func TestRunThatIsCancelledOnAFormerOwnerIsNotReplaced(t *testing.T) {
	for _, p := range []jobspec.ConcurrencyPolicy{jobspec.Allow, jobspec.Replace} {
		t.Run(string(p), func(t *testing.T) {
			inCluster(t, func(t *testing.T, c *cluster) {
				c.b.lasts("j", 50*time.Minute)
				c.begin(testJob(t, "j", everyHour, leader, concurrency(p)))
				wait(time.Minute)
				c.cut(c.a)
				wait(65 * time.Minute)
				c.cut()
				wait(time.Minute)
				c.locked(func() { c.apart = []*harness{c.b} }) // only for records
				must(t, c.b.CancelJob(t.Context(), "j"))
				wait(5 * time.Second)
				c.cut()
				wait(time.Minute)
				equal(t, "skips", c.c.skips("j"), nil)
				runs := c.c.history.ClusterRuns("j", 9)
				require.Len(t, runs, 1, "runs")
				assert.Equal(t, history.Cancelled, runs[0].Outcome, "outcome")
				assert.False(t, runs[0].Inferred, "the record should come from the node that ran the job")
			})
		})
	}
}

// While c is away, the others run two more firings and lose their disks.
func TestGapAfterAWipedMajorityIsRecordedOnce(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.begin(testJob(t, "j", everyHour, leader))
		wait(90 * time.Minute)
		c.cut(c.c)
		wait(2 * time.Hour)
		c.a.stop()
		c.b.stop()
		a, b := c.node("a", history.NewMemory()), c.node("b", history.NewMemory())
		c.locked(func() {
			c.a, c.b = a, b
			clear(c.values)
			c.fence = millis(time.Now())
		})
		c.begin(c.jobs...)
		wait(time.Hour)
		c.cut()
		wait(time.Minute)

		for _, h := range c.nodes() {
			equal(t, "misses on "+h.node(), h.history.missedOf("j"), []string{"03:00:00 fenced x2"})
			_, err := h.StartFiring(t.Context(), "j", oneOClock.Add(time.Hour), false, StartOptions{})
			wantError(t, err, ErrMayHaveRun)
		}
	})
}

// Another node may have replaced the rejection, and run the steps after it.
func TestRejectionIsNotReplacedOnANodeThatLacksRecords(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		c.begin(testJob(t, "dump", atOne, leader), testJob(t, "ask", atOne, leader, after("dump"), asApproval))
		wait(65 * time.Minute)
		_, err := c.a.Chains.Decide(t.Context(), Approval{Job: "ask"})
		must(t, err)
		wait(time.Minute)
		c.c.history.Replica.Merge(history.Batch{ReplicaID: "d", Node: "d", After: 5, Upto: 6, Paged: true})

		again := Approval{Job: "ask", At: oneOClock, Granted: true, Again: true}
		_, err = c.c.Chains.Decide(t.Context(), again)
		wantError(t, err, ErrNotWaiting)
		_, err = c.b.Chains.Decide(t.Context(), again)
		must(t, err)
	})
}

func TestApprovalThatANewFirstJobHasClosedCanBeGiven(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		dump, send := testJob(t, "dump", atOne, leader), testJob(t, "send", atOne, leader, after("ask"))
		begin(dump, testJob(t, "ask", atOne, leader, after("dump"), asApproval), send)
		wait(65 * time.Minute)
		reload(testJob(t, "assets", atOne, leader), dump, testJob(t, "ask", atOne, leader, after("assets", "dump"), asApproval), send)
		wait(time.Minute)
		_, err := h.Chains.Decide(t.Context(), Approval{Job: "ask", Granted: true, Again: true, At: oneOClock})
		must(t, err)
		wait(time.Minute)
		equal(t, "send", h.firings("send"), []string{"01:00/1"})
	})
}

// recoverAlone lets the only node lose its majority, and regain it as with "cluster recover".
func recoverAlone(co *fakeCoordinator) {
	co.set(cutOff())
	wait(time.Minute)
	co.locked(func() { co.fence, co.outdated = millis(time.Now())+2000, true })
	co.set(leading())
	wait(time.Minute)
}

func TestFencedApprovalCanBeGivenAgain(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co := newFakeCoordinator(leading())
		h.begin(true, co, testJob(t, "dump", atOne, leader), testJob(t, "ask", atOne, leader, after("dump"), asApproval),
			testJob(t, "send", atOne, leader, after("ask")))
		wait(65 * time.Minute)
		recoverAlone(co)

		round, _ := h.Chains.Round("dump", oneOClock)
		for _, step := range round.Steps[1:] {
			assert.Equal(t, StepMissed, step.State, "state of %s", step.Job.Name)
			assert.False(t, step.Presumed, "the state of %s should be certain", step.Job.Name)
			assert.Equal(t, outcome.FencedText, step.Reason, "reason of %s", step.Job.Name)
		}
		approval := Approval{Job: "ask", At: oneOClock, Granted: true}
		if _, err := h.Chains.Decide(t.Context(), approval); !errors.Is(err, ErrNotWaiting) || !strings.Contains(err.Error(), "-again") {
			t.Errorf("without Again: %v", err)
		}
		approval.Again = true
		for _, want := range []error{nil, ErrNotWaiting} {
			_, err := h.Chains.Decide(t.Context(), approval)
			wantError(t, err, want)
			wait(time.Minute)
		}
		equal(t, "send", h.firings("send"), []string{"01:00/1"})
	})
}

// The retry of the first job is lost behind the fence, so the round has never reached its approval.
func TestFencedStepAfterALostRun(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co := newFakeCoordinator(leading())
		h.dumpFailsOnce()
		h.begin(true, co, testJob(t, "dump", atOne, leader, retries(1, time.Hour, time.Hour)),
			testJob(t, "ask", atOne, leader, after("dump"), asApproval))
		wait(65 * time.Minute)
		recoverAlone(co)

		if round, _ := h.Chains.Round("dump", oneOClock); round.Steps[0].State != StepLost || round.Steps[1].State != StepMissed {
			t.Errorf("the steps are shown as %+v", round.Steps)
		}
		_, err := h.Chains.Decide(t.Context(), Approval{Job: "ask", At: oneOClock, Granted: true, Again: true})
		wantError(t, err, ErrNotWaiting)
	})
}
