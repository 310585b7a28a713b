package lease

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
)

// Codes of claims that are pending on a lease backend.
const (
	CodeNotHolder = "not-holder" // this process does not hold the lease
	CodeNoStore   = "no-store"   // the store did not decide the claim
	CodeNoToken   = "no-token"   // the store's indexes give no fencing token
)

// oneShots is the part of the Manager that claims and records @reboot jobs.
type oneShots struct {
	m      *Manager
	claims *coalescer[string, election.Verdict]

	// The Manager's mu guards these.
	recorder *coalescer[string, error] // for the current job set
	claimed  map[string]bool           // the jobs whose claim is not settled
}

// Claim claims @reboot one-shots, and returns one verdict for each, in order. It asks the store once; the caller may
// retry Pending ones. Concurrent calls share requests.
func (o *oneShots) Claim(ctx context.Context, firings []election.Firing) []election.Verdict {
	jobs := lists.Map(firings, func(f election.Firing) string { return f.Job })
	verdicts, err := o.claims.do(ctx, jobs)
	if err != nil {
		return unconfirmed(len(jobs), err)
	}
	return verdicts
}

// rebootKeys returns the IDs under which the @reboot jobs are recorded. Version 0.12 knows only the last one.
func (s JobSet) rebootKeys() []string { return slices.Compact([]string{s.RebootKey(), s.ID}) }

// claim grants the jobs that have not run under any of the rebootKeys.
func (o *oneShots) claim(ctx context.Context, jobs []string) (verdicts []election.Verdict) {
	o.m.mu.Lock()
	defer o.m.mu.Unlock()
	keys := o.m.jobs.rebootKeys()
	verdicts = o.claimUnder(ctx, keys[0], jobs)
	for _, key := range keys[1:] {
		for i, v := range o.claimUnder(ctx, key, jobs) {
			if verdicts[i].Outcome == election.Granted {
				verdicts[i] = v
			}
		}
	}
	for i, job := range jobs {
		if verdicts[i].Outcome != election.Pending {
			delete(o.claimed, job)
		}
	}
	return verdicts
}

// claimUnder sends one request if this process leads. The Manager's mu is held.
func (o *oneShots) claimUnder(ctx context.Context, jobSetID string, jobs []string) (verdicts []election.Verdict) {
	m := o.m
	switch {
	case !m.leads(m.clock()):
		return pending(len(jobs), CodeNotHolder, "this node does not hold the lease")
	case m.hold.Token == 0:
		return pending(len(jobs), CodeNoToken, "cannot claim firings: the store provides no increasing fencing token")
	}
	hold := *m.hold
	for _, job := range jobs {
		o.claimed[job] = true
	}
	sent := m.clock()
	err := m.call(ctx, "claim", func(ctx context.Context) (err error) {
		verdicts, err = m.store.ClaimReboot(ctx, hold, jobSetID, jobs)
		return err
	})
	if err != nil {
		m.writeFailed(err, hold.Token, sent)
		if errors.Is(err, ErrLost) {
			return pending(len(jobs), CodeNotHolder, "the lease was lost before the claim")
		}
		return unconfirmed(len(jobs), err)
	}
	var granted []string
	for i, job := range jobs {
		if verdicts[i].Outcome == election.Granted {
			granted = append(granted, job)
			verdicts[i].Token = hold.Token
		}
	}
	m.snapshot.Ran = m.snapshot.Ran.Add(jobSetID, m.cfg.Identity.InstanceID, granted...)
	return verdicts
}

func unconfirmed(n int, err error) []election.Verdict {
	return pending(n, CodeNoStore, "the lease store did not confirm the claim: "+err.Error())
}

func pending(n int, code, reason string) []election.Verdict {
	return slices.Repeat([]election.Verdict{{Outcome: election.Pending, Code: code, Reason: reason}}, n)
}

// RebootRan reports whether the one-shot is known to have run under the job-set id.
func (o *oneShots) RebootRan(job string) bool {
	m := o.m
	m.mu.Lock()
	defer m.mu.Unlock()
	hasRunUnder := func(key string) bool {
		instance, ran := m.snapshot.Ran.Jobs(key)[job]
		// If the response to this process's own claim was lost, the job has not run yet and is claimed again.
		claimIsUnconfirmed := instance == m.cfg.Identity.InstanceID && o.claimed[job]
		return ran && !claimIsUnconfirmed
	}
	return hasRunUnder(m.jobs.RebootKey()) || hasRunUnder(m.jobs.ID)
}

// MarkRebootRan records that the one-shot runs now.
func (o *oneShots) MarkRebootRan(ctx context.Context, job string) error {
	o.m.mu.Lock()
	recorder := o.recorder
	o.m.mu.Unlock()
	results, err := recorder.do(ctx, []string{job})
	if err == nil {
		err = results[0]
	}
	if err != nil {
		return fmt.Errorf("recording the @reboot job %s: %w", job, err)
	}
	return nil
}

func (o *oneShots) newRecorder(keys []string) *coalescer[string, error] {
	return newCoalescer(func(ctx context.Context, jobs []string) []error {
		return slices.Repeat([]error{o.markRan(ctx, keys, jobs)}, len(jobs))
	})
}

func (o *oneShots) markRan(ctx context.Context, keys, jobs []string) error {
	m := o.m
	for _, key := range keys {
		if err := m.store.MarkRan(ctx, key, jobs...); err != nil {
			return err
		}
		m.mu.Lock()
		m.snapshot.Ran = m.snapshot.Ran.Add(key, m.cfg.Identity.InstanceID, jobs...)
		m.mu.Unlock()
	}
	return nil
}
