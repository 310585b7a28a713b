package lease

import (
	"context"
	"errors"
	"slices"

	"github.com/yacron2/yacron2/election"
)

// Codes of claims that are pending or denied on a lease backend, besides those of
// voters.
const (
	CodeNotHolder = "not-holder" // this process does not hold the lease
	CodeNoStore   = "no-store"   // the store did not decide the claim
	CodeNoToken   = "no-token"   // the store's indexes give no fencing token
	CodeNoRoom    = "no-room"    // the store has no room for the claims of the job
)

// Claim returns one verdict per firing, in order. It asks the store once; the caller may retry
// Pending firings.
func (m *Manager) Claim(ctx context.Context, firings []election.Firing) []election.Verdict {
	c := claim{Manager: m, firings: firings, guarded: make([]bool, len(firings)), verdicts: make([]election.Verdict, len(firings))}
	m.mu.Lock()
	unclaimed := m.unclaimed
	m.mu.Unlock()
	for i, f := range firings {
		c.guarded[i] = m.cfg.NeedRunning(f.Job)
		switch {
		case f.Reboot():
			c.reboots = append(c.reboots, i)
		case unclaimed[f.Job]:
			c.setPending([]int{i}, CodeNoRoom, "too many jobs: the lease store has no room for their claims")
		default:
			c.scheduled = append(c.scheduled, i)
		}
	}
	c.ask(ctx, c.scheduled, c.askScheduled)
	c.ask(ctx, c.reboots, c.askReboots)
	return c.verdicts
}

// claim is one call of Claim.
type claim struct {
	*Manager
	firings            []election.Firing
	guarded            []bool // per firing: its job must not overlap
	verdicts           []election.Verdict
	scheduled, reboots []int // indexes of firings
}

type ask func(ctx context.Context, hold Hold, which []int, mark *Mark) ([]election.Verdict, []Mark, error)

// ask claims the firings with the given indexes.
func (c *claim) ask(ctx context.Context, which []int, do ask) {
	if len(which) == 0 {
		return
	}
	// Requests with a mark are sent one after the other, because each mark replaces the
	// previous one.
	guarded := slices.ContainsFunc(which, func(i int) bool { return c.guarded[i] })
	var runs []string
	if guarded {
		c.marking.Lock()
		defer c.marking.Unlock()
		runs = c.cfg.Guarded()
	}

	c.mu.Lock()
	now := c.clock()
	until, holds := c.leadsUntil()
	if !holds || now >= until || c.phase != running {
		c.mu.Unlock()
		c.setPending(which, CodeNotHolder, "this node does not hold the lease")
		return
	}
	hold := *c.hold
	var mark *Mark
	if guarded {
		for _, i := range which {
			if c.guarded[i] {
				c.granted[c.firings[i].Job] = now
			}
		}
		next := c.nextMark(runs, now)
		mark = &next
	}
	c.mu.Unlock()
	if hold.Token == 0 {
		c.setPending(which, CodeNoToken, "cannot claim firings: the store provides no increasing fencing token")
		return
	}

	var verdicts []election.Verdict
	var marks []Mark
	err := c.call(ctx, "claim", c.cfg.Timing.Call, func(ctx context.Context) (err error) {
		verdicts, marks, err = do(ctx, hold, which, mark)
		return err
	})
	c.settle(which, hold, verdicts, marks, mark, err)
}

func (c *claim) askScheduled(ctx context.Context, hold Hold, which []int, mark *Mark) ([]election.Verdict, []Mark, error) {
	firings := make([]election.Firing, len(which))
	for n, i := range which {
		firings[n] = c.firings[i]
	}
	return c.store.Claim(ctx, hold, firings, mark)
}

func (c *claim) askReboots(ctx context.Context, hold Hold, which []int, mark *Mark) ([]election.Verdict, []Mark, error) {
	c.mu.Lock()
	jobSetID := c.jobSetID
	jobs := make([]string, len(which))
	for n, i := range which {
		jobs[n] = c.firings[i].Job
		c.claimed[jobs[n]] = true
	}
	c.mu.Unlock()
	verdicts, marks, err := c.store.ClaimReboot(ctx, hold, jobSetID, jobs, mark)
	c.mu.Lock()
	defer c.mu.Unlock()
	for n, v := range verdicts {
		if v.Outcome != election.Pending {
			delete(c.claimed, jobs[n])
		}
		if v.Outcome == election.Granted {
			c.snapshot.Ran = c.snapshot.Ran.Add(jobSetID, jobs[n], c.cfg.Identity.InstanceID)
		}
	}
	return verdicts, marks, err
}

func (c *claim) setPending(which []int, code, reason string) {
	for _, i := range which {
		c.verdicts[i] = election.Verdict{Outcome: election.Pending, Code: code, Reason: reason}
	}
}

// settle stores the results of a request.
func (c *claim) settle(which []int, hold Hold, verdicts []election.Verdict, marks []Mark, mark *Mark, err error) {
	c.mu.Lock()
	now := c.clock()
	if marks != nil {
		c.sawMarks(marks, now)
	}
	granted := false
	for n, i := range which {
		v := election.Verdict{Outcome: election.Pending}
		if n < len(verdicts) {
			v = verdicts[n]
		}
		switch {
		case v.Outcome == election.Granted:
			granted = true
			v.Token = hold.Token
			if c.guarded[i] {
				v.RunningOn = c.runningOn(c.firings[i].Job, now)
			}
		case v.Outcome == election.Pending && v.Code == "" && errors.Is(err, ErrLost):
			v.Code, v.Reason = CodeNotHolder, "the lease was lost before the claim"
		case v.Outcome == election.Pending && v.Code == "":
			v.Code, v.Reason = CodeNoStore, "the lease store did not confirm the claim"
			if err != nil {
				v.Reason += ": " + err.Error()
			}
		}
		if c.guarded[i] && v.Outcome == election.Denied {
			delete(c.granted, c.firings[i].Job)
		}
		c.verdicts[i] = v
	}
	if mark != nil && (granted || err != nil) { // a failed write may have succeeded
		// Jobs that have ended may stay in the store until SetMark.
		mark.Jobs = slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.written, mark.Jobs))))
		c.wrote(*mark, now)
	}
	c.mu.Unlock()
	switch {
	case errors.Is(err, ErrLost):
		c.lose(hold.Token, err)
		c.wake()
	case err != nil:
		c.mu.Lock()
		c.unsettled.warn(c.log, now, "failed to claim firings", err, "firings", len(which))
		c.stale = c.stale || errors.Is(err, ErrFull)
		c.mu.Unlock()
		if errors.Is(err, ErrFull) {
			c.wake()
		}
	}
}

// Probe returns the verdicts that claims of scheduled firings would get, without claiming
// them: Denied for those that a process already holds.
func (m *Manager) Probe(ctx context.Context, firings []election.Firing) []election.Verdict {
	var verdicts []election.Verdict
	err := m.call(ctx, "probe", m.cfg.Timing.Call, func(ctx context.Context) (err error) {
		verdicts, err = m.store.Claimed(ctx, firings)
		return err
	})
	if err != nil {
		return slices.Repeat([]election.Verdict{{Outcome: election.Pending, Code: CodeNoStore, Reason: err.Error()}}, len(firings))
	}
	return verdicts
}
