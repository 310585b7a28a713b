package gossip

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/election"
)

// ballots collects and casts the votes on @reboot one-shots.
type ballots struct {
	voter    *Voter
	table    *table
	sessions func() []*session // Manager.voterSessions
	timeout  time.Duration     // of one poll
	wg       *sync.WaitGroup   // tracks the requests that are still running when their poll returns
}

// poll asks all voters at once. This node's own vote is cast last, when it would make the majority.
func (x *ballots) poll(ctx context.Context, jobs []string, probe bool) []election.Verdict {
	if len(jobs) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, x.timeout)
	defer cancel()
	v := x.table.view()
	voters := x.sessions()
	own := x.table.jobSet()
	b := election.Ballot{JobSetID: own.ID, PortableID: own.PortableID, Size: v.ClaimSize(), Probe: probe, Jobs: jobs}
	if v.Worker() {
		b.AppliedID = own.AppliedID
	}
	results := make(chan []election.Answer, len(voters))
	for _, s := range voters {
		x.wg.Go(func() { results <- s.askVotes(ctx, &b) })
	}
	tallies := slices.Repeat([]election.Tally{{Size: b.Size}}, len(jobs))
	verdicts := make([]election.Verdict, len(jobs))
	for outstanding := len(voters); ; outstanding-- {
		if !v.Worker() {
			x.castOwn(b, tallies)
		}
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

// castOwn casts this node's own vote for each job whose tally is ready for it.
func (x *ballots) castOwn(b election.Ballot, tallies []election.Tally) {
	var jobs []string
	var due []*election.Tally
	for i := range tallies {
		if tallies[i].OwnVoteDue() {
			jobs, due = append(jobs, b.Jobs[i]), append(due, &tallies[i])
		}
	}
	b.Jobs = jobs
	if len(due) > 0 {
		for i, a := range x.vote(x.table.view().InstanceID(), b) {
			due[i].Add(a, true)
		}
	}
}

// answer answers a peer's request for votes.
func (x *ballots) answer(instance string, b *election.Ballot) *response {
	if b == nil || len(b.Jobs) > maxBallot || slices.ContainsFunc(b.Jobs, func(job string) bool { return !election.Printable(job, maxJobLen) }) {
		return &response{Error: "malformed request for votes"}
	}
	return &response{Votes: x.vote(instance, *b)}
}

func (x *ballots) vote(instance string, b election.Ballot) (answers []election.Answer) {
	v, exchanged := x.table.view(), x.table.exchangedWith()
	own, theirs := x.table.jobSet(), JobSet{ID: b.JobSetID, PortableID: b.PortableID, AppliedID: b.AppliedID}
	b.JobSetID = "" // This refuses the ballot.
	if own.matches(theirs) {
		b.JobSetID = own.RebootKey()
	}
	x.record(func(o *election.OneShots) { answers = o.Vote(v, exchanged, instance, b) })
	return answers
}

// record changes the records of the one-shots, and advertises them.
func (x *ballots) record(change func(*election.OneShots)) {
	if x.voter.change(change) {
		x.table.refresh()
	}
}
