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

// unconfirmed is the reason of verdicts with CodeNoStore.
const unconfirmed = "the lease store did not confirm the claim"

// Claim returns one verdict per firing, in order. It asks the store once; the caller may retry
// Pending firings. Concurrent calls share requests.
func (m *Manager) Claim(ctx context.Context, firings []election.Firing) []election.Verdict {
	verdicts, err := m.claims.do(ctx, firings)
	if err != nil {
		return pending(len(firings), CodeNoStore, unconfirmed+": "+err.Error())
	}
	return verdicts
}

// claimAll claims the scheduled firings in one request, and the one-shots in another.
func (m *Manager) claimAll(ctx context.Context, firings []election.Firing) []election.Verdict {
	m.mu.Lock()
	unclaimed := m.unclaimed
	m.mu.Unlock()
	verdicts := make([]election.Verdict, len(firings))
	var scheduled, reboots []int // indexes of firings
	for i, f := range firings {
		switch {
		case f.Reboot():
			reboots = append(reboots, i)
		case unclaimed[f.Job]:
			verdicts[i] = election.Verdict{Outcome: election.Pending, Code: CodeNoRoom, Reason: "too many jobs: the lease store has no room for their claims"}
		default:
			scheduled = append(scheduled, i)
		}
	}
	claim := func(which []int, send claimFunc) {
		some := make([]election.Firing, len(which))
		for n, i := range which {
			some[n] = firings[i]
		}
		for n, v := range m.claim(ctx, some, send) {
			verdicts[which[n]] = v
		}
	}
	claim(scheduled, m.store.Claim)
	claim(reboots, m.claimReboots)
	return verdicts
}

// claimFunc has the signature and the contract of Store.Claim.
type claimFunc func(context.Context, Hold, []election.Firing, *Mark) ([]election.Verdict, []Mark, error)

// claim sends one request if this process leads, and returns one verdict per firing.
func (m *Manager) claim(ctx context.Context, firings []election.Firing, send claimFunc) []election.Verdict {
	if len(firings) == 0 {
		return nil
	}
	guarded := map[string]bool{} // jobs that must not overlap
	for _, f := range firings {
		if m.cfg.NeedRunning(f.Job) {
			guarded[f.Job] = true
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	var runs []string
	if len(guarded) > 0 {
		runs = m.lockMark(m.cfg.Guarded)
		defer m.marking.Unlock()
	}
	now := m.clock()
	if !m.leads(now) {
		return pending(len(firings), CodeNotHolder, "this node does not hold the lease")
	}
	hold := *m.hold
	var mark *Mark
	if len(guarded) > 0 {
		for job := range guarded {
			m.granted[job] = now
		}
		mark = new(m.nextMark(runs, now))
	}
	if hold.Token == 0 {
		return pending(len(firings), CodeNoToken, "cannot claim firings: the store provides no increasing fencing token")
	}

	var results []election.Verdict
	var marks []Mark
	err := m.call(ctx, "claim", func(ctx context.Context) (err error) {
		results, marks, err = send(ctx, hold, firings, mark)
		return err
	})
	now = m.clock()
	if marks != nil {
		m.sawMarks(marks, now)
	}
	verdicts := m.undecided(len(firings), hold, err)
	granted := false
	for i, v := range results {
		switch job := firings[i].Job; {
		case v.Outcome == election.Granted:
			granted, v.Token = true, hold.Token
			if guarded[job] {
				v.RunningOn = m.runningOn(job)
			}
		case v.Outcome == election.Denied && guarded[job]:
			delete(m.granted, job)
		case v.Outcome == election.Pending && v.Code == "":
			continue
		}
		verdicts[i] = v
	}
	if mark != nil && (granted || err != nil) { // a failed write may have succeeded
		// Jobs that have ended may stay in the store until SetMark.
		m.written, m.writtenAt = union(m.written, mark.Jobs), now
	}
	return verdicts
}

// undecided handles the error of a claim, which may be nil. It returns n verdicts for firings that the
// store did not decide. mu is held.
func (m *Manager) undecided(n int, hold Hold, err error) []election.Verdict {
	switch {
	case err == nil:
		return pending(n, CodeNoStore, unconfirmed)
	case errors.Is(err, ErrLost):
		m.lose(hold.Token, err)
		m.wake()
		return pending(n, CodeNotHolder, "the lease was lost before the claim")
	case errors.Is(err, ErrFull):
		m.stale = true
		m.wake()
	}
	m.unsettled.warn(m.log, m.clock(), "failed to claim firings", err, "firings", n)
	return pending(n, CodeNoStore, unconfirmed+": "+err.Error())
}

func pending(n int, code, reason string) []election.Verdict {
	return slices.Repeat([]election.Verdict{{Outcome: election.Pending, Code: code, Reason: reason}}, n)
}

func (m *Manager) claimReboots(ctx context.Context, hold Hold, firings []election.Firing, mark *Mark) ([]election.Verdict, []Mark, error) {
	m.mu.Lock()
	jobSetID := m.jobs.ID
	jobs := make([]string, len(firings))
	for n, f := range firings {
		jobs[n] = f.Job
		m.claimed[jobs[n]] = true
	}
	m.mu.Unlock()
	verdicts, marks, err := m.store.ClaimReboot(ctx, hold, jobSetID, jobs, mark)
	m.mu.Lock()
	defer m.mu.Unlock()
	var granted []string
	for n, v := range verdicts {
		if v.Outcome != election.Pending {
			delete(m.claimed, jobs[n])
		}
		if v.Outcome == election.Granted {
			granted = append(granted, jobs[n])
		}
	}
	m.snapshot.Ran = m.snapshot.Ran.Add(jobSetID, m.cfg.Identity.InstanceID, granted...)
	return verdicts, marks, err
}

// Probe returns the verdicts that claims of scheduled firings would get, without claiming
// them: Denied for those that a process already holds.
func (m *Manager) Probe(ctx context.Context, firings []election.Firing) []election.Verdict {
	m.mu.Lock()
	defer m.mu.Unlock()
	var verdicts []election.Verdict
	err := m.call(ctx, "probe", func(ctx context.Context) (err error) {
		verdicts, err = m.store.Claimed(ctx, firings)
		return err
	})
	if err != nil {
		return pending(len(firings), CodeNoStore, err.Error())
	}
	return verdicts
}
