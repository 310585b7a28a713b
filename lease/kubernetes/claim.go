package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/lease"
)

// Claim raises the watermarks of the firings' jobs, all in one update.
func (s *Store) Claim(ctx context.Context, hold lease.Hold, firings []election.Firing, mark *lease.Mark) ([]election.Verdict, []lease.Mark, error) {
	c := claim{Store: s, hold: hold, firings: firings, mark: mark}
	if hold.Token == 0 {
		return slices.Repeat([]election.Verdict{{Code: lease.CodeNoToken,
			Reason: "cannot claim firings: the API server's resource versions are not numeric"}}, len(firings)), nil, nil
	}
	l, err := s.writeHeld(ctx, normal, hold, c.compute, c.lost)
	if err != nil {
		return c.verdictsAfterFailure(), nil, err
	}
	s.logReset(c.reset)
	s.mu.Lock()
	for _, r := range c.raises {
		s.memory.add(r, true, s.now())
	}
	s.mu.Unlock()
	return c.verdicts, marksOf(l), nil
}

// claim is one call of Claim.
type claim struct {
	*Store
	hold    lease.Hold
	firings []election.Firing
	mark    *lease.Mark

	// The result of the latest attempt, valid once it is written.
	reset    claimsReset
	verdicts []election.Verdict
	raises   []raise
}

// verdictsAfterFailure grants the firings that this process is known to own. The others stay
// Pending.
func (c *claim) verdictsAfterFailure() []election.Verdict {
	c.mu.Lock()
	defer c.mu.Unlock()
	verdicts := make([]election.Verdict, len(c.firings))
	for i, f := range c.firings {
		// If the claim carried a running mark, that mark was not written, so the job must not start.
		if c.mark == nil && c.memory.owns(keyOf(f.Job), instantOf(f.At)) {
			verdicts[i] = election.Verdict{Outcome: election.Granted, Token: c.hold.Token}
		}
	}
	return verdicts
}

// lost records a write whose response was lost. mu is held.
func (c *claim) lost(replaced *coordination.Lease) {
	if len(c.raises) > 0 {
		c.memory.lost = append(c.memory.lost, pendingWrite{
			uid: replaced.UID, version: replaced.ResourceVersion, raises: c.raises, read: c.reads})
	}
}

// compute decides each firing and raises the watermarks of those that are free.
func (c *claim) compute(next *coordination.Lease) (changed bool, err error) {
	c.reset = c.ensureClaims(next)
	table, err := claimsOf(next)
	if err != nil {
		return false, c.annotationError(claimsKey, err)
	}
	c.mu.Lock()
	check := claimChecker{store: c.Store, lease: next, table: table, by: ownerOf(next), own: true}
	c.verdicts, c.raises = make([]election.Verdict, len(c.firings)), nil
	raised := make(map[jobKey]int) // indexes of c.raises
	serverTime, known := c.server.latest()
	for i, f := range c.firings {
		job, at := keyOf(f.Job), instantOf(f.At)
		v, free := check.verdict(job, at)
		switch {
		case !free:
		case known && at.time().After(serverTime.Add(maxAhead)):
			v.Code = string(election.RefusedTooEarly)
			v.Reason = fmt.Sprintf("it is due in %s by the clock of the API server: check the clocks of this node and the server", at.time().Sub(serverTime).Round(time.Second))
		default:
			v.Outcome = election.Granted
			if n, again := raised[job]; again {
				c.raises[n].at = max(c.raises[n].at, at)
			} else {
				last, _ := table.last(job)
				raised[job] = len(c.raises)
				c.raises = append(c.raises, raise{watermark: watermark{job: job, at: at, by: check.by}, from: last.at})
			}
		}
		if v.Outcome == election.Granted {
			v.Token = c.hold.Token
		}
		c.verdicts[i] = v
	}
	c.mu.Unlock()

	if len(c.raises) > 0 {
		marks := make([]watermark, len(c.raises))
		for i, r := range c.raises {
			marks[i] = r.watermark
		}
		table.raise(marks)
		table.prune(instantOf(c.cfg.WallClock().Add(-watermarkRetention)), MaxJobs)
		annotate(next, claimsKey, table.encode())
	}
	marked := c.mark != nil && slices.ContainsFunc(c.verdicts, isGranted) && c.setMark(next, *c.mark)
	return marked || len(c.raises) > 0 || c.reset.why != nil, nil
}

func isGranted(v election.Verdict) bool { return v.Outcome == election.Granted }

// claimChecker checks firings against one version of the Lease.
type claimChecker struct {
	store *Store
	lease *coordination.Lease
	table *claims
	by    owner // the number under which this process claims
	own   bool  // this process holds the Lease
}

// verdict returns the verdict for a firing, or free if it can be claimed. The store's mu is held.
func (check *claimChecker) verdict(job jobKey, at instant) (v election.Verdict, free bool) {
	last, claimed := check.table.last(job)
	if at > last.at {
		return v, true
	}
	if check.own && (check.store.memory.owns(job, at) || claimed && last.at == at && last.by == check.by) {
		return election.Verdict{Outcome: election.Granted}, false
	}
	v.Outcome = election.Denied
	if !claimed {
		v.Code = string(election.RefusedTooOld)
		v.Reason = fmt.Sprintf("firings up to %s cannot be claimed: the Lease was created later or no longer has their claims", check.table.floor)
		return v, false
	}
	// A process that claimed a later firing has already run this one or recorded it as missed.
	v.Holder, v.HolderID, v.Held = claimant(check.lease, last.by), last.by.String(), true
	who := cmp.Or(v.Holder, "a former holder of the Lease")
	switch {
	case last.at == at:
		v.Code = string(election.RefusedTaken)
		v.Reason = who + " has claimed it"
	case check.own && check.store.memory.isUncertain(job, at):
		v.Code = string(election.RefusedTooOld)
		v.Reason = fmt.Sprintf("the response to this node's claim was lost, and %s has claimed a later firing of the job (%s): the owner of this firing is unknown", who, last.at)
	default:
		v.Code = string(election.RefusedTooOld)
		v.Reason = fmt.Sprintf("%s has claimed a later firing of the job (%s): earlier claims are not stored", who, last.at)
	}
	return v, false
}

// Claimed reads the watermarks of the firings' jobs.
func (s *Store) Claimed(ctx context.Context, firings []election.Firing) ([]election.Verdict, error) {
	l, err := s.read(ctx)
	if err != nil {
		return nil, err
	}
	verdicts := slices.Repeat([]election.Verdict{{Reason: "it has not been claimed"}}, len(firings))
	if l == nil {
		return verdicts, nil
	}
	table, err := claimsOf(l)
	if errors.Is(err, errNoClaims) {
		return verdicts, nil
	} else if err != nil {
		return nil, s.annotationError(claimsKey, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	check := claimChecker{store: s, lease: l, table: table}
	for i, f := range firings {
		if v, free := check.verdict(keyOf(f.Job), instantOf(f.At)); !free {
			verdicts[i] = v
		}
	}
	return verdicts, nil
}
