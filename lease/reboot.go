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

// Claim claims @reboot one-shots, and returns one verdict for each, in order. It asks the store once; the caller may
// retry Pending ones. Concurrent calls share requests.
func (m *Manager) Claim(ctx context.Context, firings []election.Firing) []election.Verdict {
	jobs := lists.Map(firings, func(f election.Firing) string { return f.Job })
	verdicts, err := m.claims.do(ctx, jobs)
	if err != nil {
		return unconfirmed(len(jobs), err)
	}
	return verdicts
}

// claim sends one request if this process leads.
func (m *Manager) claim(ctx context.Context, jobs []string) (verdicts []election.Verdict) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case !m.leads(m.clock()):
		return pending(len(jobs), CodeNotHolder, "this node does not hold the lease")
	case m.hold.Token == 0:
		return pending(len(jobs), CodeNoToken, "cannot claim firings: the store provides no increasing fencing token")
	}
	hold, jobSetID := *m.hold, m.jobs.ID
	for _, job := range jobs {
		m.claimed[job] = true
	}
	sent := m.clock()
	err := m.call(ctx, "claim", func(ctx context.Context) (err error) {
		verdicts, err = m.store.ClaimReboot(ctx, hold, jobSetID, jobs)
		return err
	})
	if err != nil {
		if m.writeFailed(err, hold.Token, sent); errors.Is(err, ErrLost) {
			return pending(len(jobs), CodeNotHolder, "the lease was lost before the claim")
		}
		return unconfirmed(len(jobs), err)
	}
	var granted []string
	for i, job := range jobs {
		if delete(m.claimed, job); verdicts[i].Outcome == election.Granted {
			granted, verdicts[i].Token = append(granted, job), hold.Token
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
func (m *Manager) RebootRan(job string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	instance, ran := m.snapshot.Ran.Jobs(m.jobs.ID)[job]
	// If the response to this process's own claim was lost, the job has not run yet and is
	// claimed again.
	return ran && !(instance == m.cfg.Identity.InstanceID && m.claimed[job])
}

// MarkRebootRan records that the one-shot runs now.
func (m *Manager) MarkRebootRan(ctx context.Context, job string) error {
	m.mu.Lock()
	reboots := m.reboots
	m.mu.Unlock()
	results, err := reboots.do(ctx, []string{job})
	if err == nil {
		err = results[0]
	}
	if err != nil {
		return fmt.Errorf("recording the @reboot job %s: %w", job, err)
	}
	return nil
}

func (m *Manager) newRebootRecorder(jobSetID string) *coalescer[string, error] {
	return newCoalescer(func(ctx context.Context, jobs []string) []error {
		err := m.store.MarkRan(ctx, jobSetID, jobs...)
		if err == nil {
			m.mu.Lock()
			m.snapshot.Ran = m.snapshot.Ran.Add(jobSetID, m.cfg.Identity.InstanceID, jobs...)
			m.mu.Unlock()
		}
		return slices.Repeat([]error{err}, len(jobs))
	})
}
