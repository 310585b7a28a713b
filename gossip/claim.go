package gossip

import (
	"context"
	"slices"

	"github.com/yacron2/yacron2/election"
)

// maxBallot is the number of jobs in one request for votes. Their names fit into maxRequest.
const maxBallot = 1000

// Claim asks the cluster for the @reboot one-shots of the firings' jobs, one verdict each in order. It does not
// wait for slow peers once all are decided.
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
		probed := m.poll(ctx, jobs, true)
		for i, v := range probed {
			if v.Outcome == election.Granted {
				likely = append(likely, jobs[i])
			}
		}
		voted := m.poll(ctx, likely, false)
		for _, v := range probed {
			if v.Outcome == election.Granted {
				v, voted = voted[0], voted[1:]
			}
			verdicts = append(verdicts, v)
		}
	}
	return verdicts
}

// poll asks all peers at once. This node's own vote is cast last, when it would make the majority.
func (m *Manager) poll(ctx context.Context, jobs []string, probe bool) []election.Verdict {
	if len(jobs) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, min(m.cfg.ConnectTimeout, requestTimeout))
	defer cancel()
	v, voters := m.View(), m.registry.voters()
	b := election.Ballot{JobSetID: v.JobSetID(), Size: v.ClaimSize(), Probe: probe, Jobs: jobs}
	results := make(chan []election.Answer, len(voters))
	for _, s := range voters {
		m.wg.Go(func() { results <- s.askVotes(ctx, &b) })
	}
	tallies := slices.Repeat([]election.Tally{{Size: b.Size}}, len(jobs))
	verdicts := make([]election.Verdict, len(jobs))
	for outstanding := len(voters); ; outstanding-- {
		m.castOwn(b, tallies)
		for i := range tallies {
			verdicts[i] = tallies[i].Verdict(func(instance string) string { return sanitize(nodeName(v, instance)) })
		}
		if outstanding == 0 || !slices.ContainsFunc(verdicts, func(v election.Verdict) bool { return v.Outcome == election.Pending }) {
			return verdicts
		}
		for i, a := range <-results {
			tallies[i].Add(a, false)
		}
	}
}

// askVotes returns an answer for each job, or none.
func (s *session) askVotes(ctx context.Context, b *election.Ballot) []election.Answer {
	switch r, err := s.ask(ctx, &request{Type: typeReboot, Ballot: b}); {
	case err == nil && r.Answer != nil:
		return slices.Repeat([]election.Answer{{Refusal: r.Answer.Refusal}}, len(b.Jobs))
	case err == nil && len(r.Votes) == len(b.Jobs):
		return r.Votes
	}
	return nil
}

// castOwn casts this node's own votes that are due.
func (m *Manager) castOwn(b election.Ballot, tallies []election.Tally) {
	var jobs []string
	var due []*election.Tally
	for i := range tallies {
		if tallies[i].OwnVoteDue() {
			jobs, due = append(jobs, b.Jobs[i]), append(due, &tallies[i])
		}
	}
	if b.Jobs = jobs; len(due) > 0 {
		for i, a := range m.vote(m.cfg.InstanceID, b) {
			due[i].Add(a, true)
		}
	}
}

// answerBallot answers a peer's request for votes.
func (m *Manager) answerBallot(instance string, b *election.Ballot) *response {
	if b == nil || len(b.Jobs) > maxBallot || slices.ContainsFunc(b.Jobs, func(job string) bool { return !election.Printable(job, maxJobLen) }) {
		return &response{Error: "malformed request for votes"}
	}
	return &response{Votes: m.vote(instance, *b)}
}

func (m *Manager) vote(instance string, b election.Ballot) (answers []election.Answer) {
	v, exchanged := m.View(), m.table.exchangedWith()
	m.record(func(o *election.OneShots) { answers = o.Vote(v, exchanged, instance, b) })
	return answers
}

// record changes the records of the one-shots, and advertises them.
func (m *Manager) record(change func(*election.OneShots)) {
	if m.voter.change(change) {
		m.table.refresh()
	}
}

// RebootRan reports whether the job's @reboot one-shot is known to have run under the
// current job-set id. A grant to this process alone does not count: it has yet to run.
func (m *Manager) RebootRan(job string) bool {
	_, here := m.ranHere.Load(oneShot{m.View().JobSetID(), job})
	ran := m.voter.ran.Load()
	_, known := slices.BinarySearch(ran.jobs, job)
	return here || known && ran.holders[job] != m.cfg.InstanceID
}

// oneShot is an @reboot job under a job-set id.
type oneShot struct{ jobSetID, job string }

// MarkRebootRan records that the job's @reboot one-shot runs, and returns when every
// reachable peer knows, or ctx ends.
func (m *Manager) MarkRebootRan(ctx context.Context, job string) error {
	id := m.View().JobSetID()
	m.ranHere.Store(oneShot{id, job}, struct{}{})
	m.record(func(o *election.OneShots) { o.LearnRan(id, []string{job}, nil) })
	return m.push(ctx)
}
