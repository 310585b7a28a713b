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
	if hold.Token == 0 {
		return slices.Repeat([]election.Verdict{{Code: lease.CodeNoToken,
			Reason: "cannot claim firings: the API server's resource versions are not numeric"}}, len(firings)), nil, nil
	}
	// The result of the latest attempt, valid once it is written.
	var (
		reset    claimsReset
		verdicts []election.Verdict
		raises   []raise
	)
	edit := func(next *coordination.Lease) (bool, error) {
		reset = s.ensureClaims(next)
		table, err := claimsOf(next)
		if err != nil {
			return false, s.annotationError(claimsKey, err)
		}
		if verdicts, raises = s.decide(next, table, firings, hold.Token); len(raises) > 0 {
			table.raise(watermarks(raises))
			table.prune(instantOf(s.cfg.WallClock().Add(-watermarkRetention)), MaxJobs)
			annotate(next, claimsKey, table.encode())
		}
		marked := mark != nil && slices.ContainsFunc(verdicts, isGranted) && s.setMark(next, *mark)
		return marked || len(raises) > 0 || reset.why != nil, nil
	}
	l, err := s.write(ctx, change{hold: &hold, edit: edit, unanswered: func(replaced *coordination.Lease) {
		s.memory.lost = append(s.memory.lost, pendingWrite{uid: replaced.UID, version: replaced.ResourceVersion, raises: raises, read: s.reads})
	}})

	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		// Grant what this process is known to own, unless the job needs the running mark that was not written.
		verdicts = make([]election.Verdict, len(firings))
		for i, f := range firings {
			if mark == nil && s.memory.owns(keyOf(f.Job), instantOf(f.At)) {
				verdicts[i] = election.Verdict{Outcome: election.Granted, Token: hold.Token}
			}
		}
		return verdicts, nil, err
	}
	s.logReset(reset)
	for _, r := range raises {
		s.memory.add(r, true, s.now())
	}
	return verdicts, marksOf(l), nil
}

// decide returns the verdicts for the holder of the Lease, and the watermarks that it must raise for them.
func (s *Store) decide(l *coordination.Lease, table *claims, firings []election.Firing, token uint64) (verdicts []election.Verdict, raises []raise) {
	s.mu.Lock()
	defer s.mu.Unlock()
	newest := make(map[jobKey]instant) // of the free firings
	serverTime, known := s.server.latest()
	for _, f := range firings {
		job, at := keyOf(f.Job), instantOf(f.At)
		v := election.Verdict{Outcome: election.Granted, Token: token}
		switch last, claimed := table.last(job); {
		case at > last.at && known && at.time().After(serverTime.Add(maxAhead)):
			v = election.Verdict{Code: string(election.RefusedTooEarly), Reason: fmt.Sprintf(
				"it is due in %s by the clock of the API server: check the clocks of this node and the server", at.time().Sub(serverTime).Round(time.Second))}
		case at > last.at:
			newest[job] = max(newest[job], at)
		case !s.memory.owns(job, at) && !(claimed && last.at == at && last.by == ownerOf(l)):
			v = denial(l, table, job, at, s.memory.isUncertain(job, at))
		}
		verdicts = append(verdicts, v)
	}
	for job, at := range newest {
		last, _ := table.last(job)
		raises = append(raises, raise{watermark: watermark{job: job, at: at, by: ownerOf(l)}, from: last.at})
	}
	return verdicts, raises
}

func isGranted(v election.Verdict) bool { return v.Outcome == election.Granted }

// denial returns the verdict for an instant that is not after the job's watermark. uncertain means that
// this process may have claimed it.
func denial(l *coordination.Lease, table *claims, job jobKey, at instant, uncertain bool) election.Verdict {
	v := election.Verdict{Outcome: election.Denied, Code: string(election.RefusedTooOld)}
	last, claimed := table.last(job)
	if !claimed {
		v.Reason = fmt.Sprintf("firings up to %s cannot be claimed: the Lease was created later or no longer has their claims", table.floor)
		return v
	}
	// A process that claimed a later firing has already run this one or recorded it as missed.
	v.Holder, v.HolderID, v.Held = claimant(l, last.by), last.by.String(), true
	switch who := cmp.Or(v.Holder, "a former holder of the Lease"); {
	case last.at == at:
		v.Code, v.Reason = string(election.RefusedTaken), who+" has claimed it"
	case uncertain:
		v.Reason = fmt.Sprintf("the response to this node's claim was lost, and %s has claimed a later firing of the job (%s): the owner of this firing is unknown", who, last.at)
	default:
		v.Reason = fmt.Sprintf("%s has claimed a later firing of the job (%s): earlier claims are not stored", who, last.at)
	}
	return v
}

// Claimed reads the watermarks of the firings' jobs.
func (s *Store) Claimed(ctx context.Context, firings []election.Firing) ([]election.Verdict, error) {
	l, err := s.read(ctx)
	if err != nil {
		return nil, err
	}
	verdicts := slices.Repeat([]election.Verdict{{Reason: "it has not been claimed"}}, len(firings))
	table, err := claimsOf(l)
	if errors.Is(err, errNoClaims) {
		return verdicts, nil
	} else if err != nil {
		return nil, s.annotationError(claimsKey, err)
	}
	for i, f := range firings {
		job, at := keyOf(f.Job), instantOf(f.At)
		if last, _ := table.last(job); at <= last.at {
			verdicts[i] = denial(l, table, job, at, false)
		}
	}
	return verdicts, nil
}
