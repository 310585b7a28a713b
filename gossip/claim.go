package gossip

import (
	"context"
	"slices"

	"github.com/yacron2/yacron2/election"
)

// maxBallot is the number of jobs in one request for votes. Their names fit into maxRequest.
const maxBallot = 1000

// Claim asks the cluster for permission to run the @reboot jobs of the firings, and returns one verdict for each
// firing, in order. It does not wait for slow peers once all verdicts are known.
//
// Votes are requested only after a probe shows that a majority would grant them. A premature vote would block the
// node that leads once the cluster is ready.
func (m *Manager) Claim(ctx context.Context, firings []election.Firing) (verdicts []election.Verdict) {
	if !m.enter() {
		return slices.Repeat([]election.Verdict{{Code: election.CodeUnanswered, Reason: errNotRunning.Error()}}, len(firings))
	}
	defer m.leave()
	for part := range slices.Chunk(firings, maxBallot) {
		var jobs, likely []string
		for _, f := range part {
			jobs = append(jobs, f.Job)
		}
		probed := m.ballots.poll(ctx, jobs, true)
		for i, v := range probed {
			if v.Outcome == election.Granted {
				likely = append(likely, jobs[i])
			}
		}
		voted := m.ballots.poll(ctx, likely, false)
		for _, v := range probed {
			if v.Outcome == election.Granted {
				v, voted = voted[0], voted[1:]
			}
			verdicts = append(verdicts, v)
		}
	}
	return verdicts
}

// RebootRan reports whether the job's @reboot one-shot is known to have run under the
// current job-set id. A grant to this process alone does not count: it has yet to run.
func (m *Manager) RebootRan(job string) bool {
	_, here := m.ranHere.Load(oneShot{m.table.jobSet().RebootKey(), job})
	ran := m.ballots.voter.ran.Load()
	_, known := slices.BinarySearch(ran.jobs, job)
	return here || known && ran.holders[job] != m.cfg.InstanceID
}

// oneShot is an @reboot job under an election.JobSet.RebootKey.
type oneShot struct{ key, job string }

// MarkRebootRan records that the job's @reboot one-shot runs, and returns when every
// reachable peer knows, or ctx ends.
func (m *Manager) MarkRebootRan(ctx context.Context, job string) error {
	id := m.table.jobSet().RebootKey()
	m.ranHere.Store(oneShot{id, job}, struct{}{})
	m.ballots.record(func(o *election.OneShots) { o.LearnRan(id, []string{job}, nil) })
	return m.announcer.push(ctx)
}
