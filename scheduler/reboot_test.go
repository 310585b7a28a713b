package scheduler

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestRebootJobsRunOnce(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		boot := testJob(t, "boot", "@reboot")
		h.begin(false, nil, boot, testJob(t, "off", "@reboot", func(j *jobspec.Job) { j.Enabled = false }))
		wait(time.Second)
		h.Apply(Plan{Jobs: []*jobspec.Job{boot, testJob(t, "later", "@reboot")}})
		wait(time.Hour)
		equal(t, "boot", h.runner.of("boot"), []string{"00:00:00"})
		equal(t, "off", h.runner.of("off"), nil)
		equal(t, "later", h.runner.of("later"), nil)
		if s := h.runner.all()[0]; s.firing != "" {
			t.Errorf("a boot run has the firing %q", s.firing)
		}
	})
}

// A one-shot that ran before the node joined a cluster counts there too.
func TestRebootBeforeElection(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		jobs := []*jobspec.Job{testJob(t, "boot", "@reboot", leader), testJob(t, "here", "@reboot", policy(election.EveryNode))}
		h.begin(false, nil, jobs...)
		wait(time.Second)
		c := newFakeCoordinator(leading())
		h.Apply(Plan{Elect: true, Jobs: jobs, Node: "renamed"})
		h.SetCoordinator(c)
		wait(time.Second)
		equal(t, "marks", c.marks, []string{"boot"})
		equal(t, "boot", h.runner.of("boot"), []string{"00:00:00"})
		if h.node() != "renamed" {
			t.Errorf("the node is still called %s", h.node())
		}
	})
}

func TestRebootUnderElection(t *testing.T) {
	type step func(t *testing.T, h *harness, c *fakeCoordinator)
	job := func(t *testing.T, p election.Policy) *jobspec.Job { return testJob(t, "boot", "@reboot", policy(p)) }
	apply := func(elect bool, change ...func(*jobspec.Job)) step {
		return func(t *testing.T, h *harness, _ *fakeCoordinator) {
			j := testJob(t, "boot", "@reboot", append([]func(*jobspec.Job){leader}, change...)...)
			h.Apply(Plan{Elect: elect, Jobs: []*jobspec.Job{j}})
		}
	}
	lead := func(_ *testing.T, _ *harness, c *fakeCoordinator) { c.set(leading()) }
	for name, c := range map[string]struct {
		policy  election.Policy
		view    func() *election.View
		manager bool
		prepare step
		steps   []step // ten seconds each
		starts  []string
		claims  int // 0: none; -1: several
		marks   []string
	}{
		"every node": {policy: election.EveryNode, view: following, manager: true, starts: []string{"00:00:00"}},
		"owner":      {policy: election.Leader, view: leading, manager: true, starts: []string{"00:00:00"}, claims: 1},
		"owner, never skip": {policy: election.PreferLeader, view: leading, manager: true,
			starts: []string{"00:00:00"}, marks: []string{"boot"}},
		"not the owner": {policy: election.Leader, view: following, manager: true},
		"owner later":   {policy: election.Leader, view: following, manager: true, steps: []step{lead}, starts: []string{"00:00:10"}, claims: 1},
		"no manager":    {policy: election.Leader},
		"no manager, then one": {policy: election.Leader, view: leading,
			steps:  []step{func(_ *testing.T, h *harness, c *fakeCoordinator) { h.SetCoordinator(c) }},
			starts: []string{"00:00:10"}, claims: 1},
		"no manager, never skip": {policy: election.PreferLeader, starts: []string{"00:00:00"}},
		"ran elsewhere": {policy: election.Leader, view: following, manager: true,
			prepare: func(_ *testing.T, _ *harness, c *fakeCoordinator) { c.ran["boot"] = true }, steps: []step{lead}},
		"denied": {policy: election.Leader, view: leading, manager: true,
			prepare: func(_ *testing.T, _ *harness, c *fakeCoordinator) {
				c.answers(func(election.Firing) election.Verdict { return election.Verdict{Outcome: election.Denied} })
			},
			steps:  []step{func(_ *testing.T, _ *harness, c *fakeCoordinator) { c.answers(granted) }, lead},
			claims: 1},
		"pending, then granted": {policy: election.Leader, view: leading, manager: true,
			prepare: func(_ *testing.T, _ *harness, c *fakeCoordinator) {
				c.answers(func(election.Firing) election.Verdict { return election.Verdict{Reason: "peers do not know yet"} })
			},
			steps:  []step{func(_ *testing.T, _ *harness, c *fakeCoordinator) { c.answers(granted); c.set(leading()) }},
			starts: []string{"00:00:10"}, claims: -1},
		"absent for a moment": {policy: election.Leader, view: following, manager: true,
			steps: []step{
				func(_ *testing.T, h *harness, _ *fakeCoordinator) { h.Apply(Plan{Elect: true}) },
				lead, apply(true),
			}, starts: []string{"00:00:30"}, claims: 1},
		"election switched off": {policy: election.Leader, view: following, manager: true,
			steps: []step{apply(false)}, starts: []string{"00:00:10"}},
		"disabled": {policy: election.Leader, view: following, manager: true,
			steps: []step{apply(true, func(j *jobspec.Job) { j.Enabled = false }), apply(true), lead}},
		"every node from now on": {policy: election.Leader, view: following, manager: true,
			steps: []step{apply(true, policy(election.EveryNode)), apply(true), lead}},
		"scheduled from now on": {policy: election.Leader, view: following, manager: true,
			steps: []step{func(t *testing.T, h *harness, _ *fakeCoordinator) {
				h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{testJob(t, "boot", "@yearly", leader)}})
			}, apply(true), lead}},
		"started by hand": {policy: election.Leader, view: following, manager: true,
			steps: []step{func(t *testing.T, h *harness, _ *fakeCoordinator) {
				if err := h.StartJob(context.Background(), "boot"); err != nil {
					t.Error(err)
				}
			}, lead}, starts: []string{"00:00:10"}, marks: []string{"boot"}},
		"not to be recorded, never skip": {policy: election.PreferLeader, view: leading, manager: true,
			prepare: func(_ *testing.T, _ *harness, c *fakeCoordinator) { c.fail = errors.New("store away") },
			starts:  []string{"00:00:00"}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				view := following
				if c.view != nil {
					view = c.view
				}
				co := newFakeCoordinator(view())
				if c.prepare != nil {
					c.prepare(t, h, co)
				}
				h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{job(t, c.policy)}})
				if c.manager {
					h.SetCoordinator(co)
				}
				must(t, h.Start(context.Background()))
				for _, s := range c.steps {
					wait(10 * time.Second)
					s(t, h, co)
				}
				wait(10 * time.Second)
				equal(t, "starts", h.runner.of("boot"), c.starts)
				if c.claims < 0 {
					assert.GreaterOrEqual(t, len(co.asked), 3, "claims")
				} else {
					assert.Len(t, co.asked, c.claims, "claims")
				}
				for _, f := range co.asked {
					if !f.Reboot() {
						t.Errorf("claimed %v", f)
					}
				}
				equal(t, "marks", co.marks, c.marks)
				if _, ok := h.Job("boot"); !ok {
					t.Error("the job is not listed")
				}
			})
		})
	}
}

// A grant that comes after the one-shot was started manually is void.
func TestManualStartBeatsTheBootClaim(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		c := newFakeCoordinator(leading())
		c.claimWait = 5 * time.Second
		h.begin(true, c, testJob(t, "boot", "@reboot", leader))
		wait(time.Second)
		must(t, h.StartJob(context.Background(), "boot"))
		wait(time.Minute)
		equal(t, "starts", h.runner.of("boot"), []string{"00:00:01"})
	})
}

// A one-shot that is granted while the agent begins to stop is left to the next owner: the grant is the
// record that it ran, so no node asks for it again.
func TestBootClaimGrantedDuringQuiesce(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		c := newFakeCoordinator(leading())
		c.claimWait = 2 * time.Second
		h.begin(true, c, testJob(t, "boot", "@reboot", leader))
		wait(time.Second)
		must(t, h.Stop(t.Context()))
		next := newHarness(t, me, history.NewMemory())
		c.ran["boot"] = true
		next.begin(true, c, testJob(t, "boot", "@reboot", leader))
		wait(time.Minute)
		equal(t, "starts", append(h.runner.of("boot"), next.runner.of("boot")...), []string{"00:00:02"})
	})
}

// A claim changes the view by itself when votes become records: that must not make it be
// repeated without a pause.
func TestRebootClaimThatChangesTheViewIsRepeatedAfterAPause(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		c := newFakeCoordinator(leading())
		c.answers(func(election.Firing) election.Verdict {
			c.set(leading())
			return election.Verdict{Reason: "some votes are missing"}
		})
		h.begin(true, c, testJob(t, "boot", "@reboot", leader))
		wait(2 * time.Second)
		if n := len(c.asked); n < 2 || n > 50 {
			t.Errorf("asked %d times within two seconds", n)
		}
	})
}

// After a reload, a pending one-shot waits until the coordinator has the new job set: recorded
// under the old one, it would run on another node as well.
func TestRebootWaitsForTheNewJobSet(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		job := testJob(t, "boot", "@reboot", prefer)
		c := newFakeCoordinator(withJobSet("v1:old", following()))
		h.SetCoordinator(c)
		h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{job}, JobSet: "v1:old"})
		must(t, h.Start(t.Context()))
		wait(time.Second)
		h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{job}, JobSet: "v1:new"})
		c.set(withJobSet("v1:old", leading()))
		wait(time.Second)
		equal(t, "recorded under the old set", c.marks, nil)
		c.set(withJobSet("v1:new", leading()))
		wait(time.Second)
		equal(t, "recorded", c.marks, []string{"boot"})
		equal(t, "starts", h.runner.of("boot"), []string{"00:00:02"})
	})
}

// The cluster has noted that the one-shot ran, so no node asks for it again.
func TestGrantedBootThatIsNeverStoredLeavesARecord(t *testing.T) {
	for name, end := range map[string]func(*harness){
		"stop":    (*harness).stop,
		"upgrade": func(h *harness) { upgradeInPlace(h, Plan{}) },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				c := newFakeCoordinator(leading())
				c.answers(func(f election.Firing) election.Verdict { c.stall(true); return granted(f) })
				h.begin(true, c, testJob(t, "boot", "@reboot", leader))
				wait(time.Minute)
				end(h)
				equal(t, "records", h.history.of("boot"), []string{"lost 1 " + unconfirmedBootText})
			})
		})
	}
}

// The journal stores the sum, so that the next agent recognises a running entry whose line number has changed.
func TestBootSumIsThatOfEarlierReleases(t *testing.T) {
	job := jobspec.Job{Name: "crontab:3", ScheduleText: "@reboot", Command: jobspec.Command{Line: "serve"}}
	assert.Equal(t, uint32(2100949698), bootSumOf(&job), "checksum")
}
