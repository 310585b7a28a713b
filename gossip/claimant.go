package gossip

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
)

// runningWait limits the extra wait after a claim is decided: for peers to report a running job that must
// not overlap, or for proof of a split vote.
const runningWait = time.Second

// Claim asks the cluster for the firings, one verdict each in order. The peers are
// asked first, all at once; this node's own vote is cast last, when it would make the
// majority. It returns at a majority without waiting for slow peers, except that jobs
// for which Config.NeedRunning holds wait for every reachable peer, one second at most.
//
// Votes for an @reboot one-shot are requested only after a probe shows that a majority would grant them.
// A premature vote would block the node that leads once the cluster is ready.
func (m *Manager) Claim(ctx context.Context, firings []election.Firing) []election.Verdict {
	if !m.enter() {
		return slices.Repeat([]election.Verdict{{Outcome: election.Pending, Code: election.CodeUnanswered, Reason: "this node's cluster manager is not running"}}, len(firings))
	}
	defer m.leave()
	began := time.Now()
	verdicts := make([]election.Verdict, len(firings))
	var scheduled, reboots []int
	for i, f := range firings {
		if f.Reboot() {
			reboots = append(reboots, i)
		} else {
			scheduled = append(scheduled, i)
		}
	}
	m.claimSubset(ctx, firings, scheduled, verdicts, false)
	m.claimSubset(ctx, firings, reboots, verdicts, true)
	reboots = slices.DeleteFunc(reboots, func(i int) bool { return verdicts[i].Outcome != election.Granted })
	m.claimSubset(ctx, firings, reboots, verdicts, false)
	m.sample(began, "claim")
	return verdicts
}

// claimSubset claims or probes the firings at the indexes in places, using as many requests as needed,
// and stores the verdicts at the same indexes.
func (m *Manager) claimSubset(ctx context.Context, firings []election.Firing, places []int, verdicts []election.Verdict, probe bool) {
	for _, part := range splitClaim(pick(firings, places)) {
		for k, v := range m.claimPart(ctx, part, probe) {
			verdicts[places[k]] = v
		}
		places = places[len(part):]
	}
}

// pick returns the firings at the given indexes.
func pick(firings []election.Firing, indexes []int) []election.Firing {
	some := make([]election.Firing, len(indexes))
	for k, i := range indexes {
		some[k] = firings[i]
	}
	return some
}

// claim is the state of one claim in progress. It belongs to one goroutine.
type claim struct {
	request     election.ClaimRequest
	tallies     []*election.Tally
	granted     []int // votes per firing
	needRunning bool
	outstanding int // peers that were asked and have not answered
}

// ballot holds the answers of one peer; none if the request failed.
type ballot struct {
	voter   election.Voter
	answers []election.Answer
}

// claimPart claims what fits into one request. It counts answers until they cannot change a verdict.
func (m *Manager) claimPart(ctx context.Context, firings []election.Firing, probe bool) []election.Verdict {
	ctx, cancel := context.WithTimeout(ctx, min(m.cfg.ConnectTimeout, requestTimeout))
	defer cancel()
	v, voters := m.View(), m.registry.voters()
	c := &claim{granted: make([]int, len(firings)), outstanding: len(voters), request: election.ClaimRequest{
		InstanceID: m.cfg.InstanceID, NodeName: m.cfg.NodeName, Size: v.ClaimSize(),
		JobSetID: m.jobs.Load().id, Policy: v.Distribution(), Probe: probe, Firings: firings,
	}}
	q := &request{Type: typeClaim, Claim: encodeClaim(c.request)}
	results := make(chan ballot, len(voters)) // buffered, so that late answers do not block
	for _, s := range voters {
		m.wg.Go(func() { results <- m.askVote(ctx, s, q, firings) })
	}
	for _, f := range firings {
		tally := election.NewTally(c.request.Size)
		tally.Numbered = !probe && !f.Reboot()
		c.tallies = append(c.tallies, tally)
		c.needRunning = c.needRunning || (!probe && m.cfg.NeedRunning != nil && m.cfg.NeedRunning(f.Job))
	}
	waited, waitAll := time.After(runningWait), true
	for m.castOwn(c); !c.settled(waitAll); m.castOwn(c) {
		select {
		case b := <-results:
			c.outstanding--
			for i, a := range b.answers {
				c.count(i, b.voter, a)
			}
		case <-waited:
			waitAll = false
		case <-ctx.Done():
			return m.conclude(c)
		}
	}
	return m.conclude(c)
}

// maxClaims limits the unanswered claims per session. The peer closes streams beyond maxStreams, including
// those of the state exchange, on which the session depends.
const maxClaims = maxStreams / 3

// askVote sends a claim when fewer than maxClaims are unanswered. ctx ends only the wait for that: a request
// that was sent uses a stream of the peer even after the claim is decided.
func (m *Manager) askVote(ctx context.Context, s *session, q *request, firings []election.Firing) ballot {
	b := ballot{voter: election.Voter{Host: s.host, InstanceID: s.instance, NodeName: nodeName(m.View(), s.instance)}}
	// If there is room, send it even if the claim is decided, so that every voter learns its holder.
	if !s.claims.TryAcquire(1) && s.claims.Acquire(ctx, 1) != nil {
		return b
	}
	defer s.claims.Release(1)
	r, err := s.ask(context.WithoutCancel(ctx), q)
	if err == nil {
		b.answers, err = decodeAnswer(r.Answer, firings)
	}
	if err != nil && ctx.Err() == nil {
		m.log.Debug("vote request failed", "peer", s.host, "error", sanitize(err.Error()))
	}
	return b
}

func (c *claim) count(i int, voter election.Voter, a election.Answer) {
	c.tallies[i].Add(voter, a)
	if a.Granted() {
		c.granted[i]++
	}
}

// castOwn casts this node's own vote on every firing for which it would now make the
// majority, all in one batch.
func (m *Manager) castOwn(c *claim) {
	var due []int
	for i := range c.tallies {
		if c.tallies[i].OwnVoteDue() {
			due = append(due, i)
		}
	}
	if len(due) == 0 {
		return
	}
	r := c.request
	r.Firings = pick(r.Firings, due)
	answers := m.vote(r, false)
	me := election.Voter{InstanceID: m.cfg.InstanceID, NodeName: m.cfg.NodeName}
	for k, i := range due {
		c.count(i, me, answers[k])
	}
}

// settled reports whether every firing has a majority or can no longer get one. If waitAll is set, a claim
// with a majority still waits for peers that might run the job, and one without waits for proof that no
// node can win.
func (c *claim) settled(waitAll bool) bool {
	if c.outstanding == 0 {
		return true
	}
	quorum, won := election.Quorum(c.request.Size), false
	for i, granted := range c.granted {
		if granted >= quorum {
			won = true
			continue
		}
		open := c.outstanding
		if !c.tallies[i].Answered("") {
			open++
		}
		if granted+open >= quorum || waitAll && c.tallies[i].Splitting(c.outstanding) {
			return false
		}
	}
	return !won || !waitAll || !c.needRunning
}

// conclude turns the tallies into verdicts.
func (m *Manager) conclude(c *claim) []election.Verdict {
	v := m.View()
	verdicts := make([]election.Verdict, len(c.tallies))
	var reboots []string
	holders := make(map[string]string)
	for i, t := range c.tallies {
		verdicts[i] = t.Verdict(func(instance string) string { return nodeName(v, instance) })
		if f := c.request.Firings[i]; !c.request.Probe && f.Reboot() && verdicts[i].Outcome == election.Granted {
			reboots = append(reboots, f.Job)
			holders[f.Job] = m.cfg.InstanceID
		}
	}
	m.learnRan(c.request.JobSetID, reboots, holders) // regardless of this node's own vote
	return verdicts
}

// vote answers a claim of this node or a peer. conflict is whether the claimant conflicts with this node.
func (m *Manager) vote(r election.ClaimRequest, conflict bool) []election.Answer {
	before := m.voter.failure.load()
	answers, ran, err := m.voter.vote(m.voterContext(conflict), r)
	switch {
	case err != nil:
		// Claims are repeated many times a second.
		if more, ok := m.storeLog.allow(time.Now(), storeLogEvery); ok {
			m.log.Error("cannot store votes: this node refuses all claims until storage recovers", "error", err, "more", more)
		}
	case before != nil && m.voter.failure.load() == nil:
		m.storeLog.reset()
		m.log.Info("vote storage recovered")
	}
	if ran {
		m.table.refresh()
	}
	return answers
}

// voterContext returns the voter's inputs other than the request and clock. A node with elections
// disabled reports a conflict with every claimant, because its votes may not be persisted.
func (m *Manager) voterContext(conflict bool) election.VoterContext {
	v, set := m.View(), m.jobs.Load()
	return election.VoterContext{
		Size:      v.ClaimSize(),
		JobSetID:  set.id,
		Policy:    v.Distribution(),
		Bound:     true, // other requests are refused before they are read
		Conflict:  conflict || !m.cfg.ElectLeader,
		LeaderJob: func(job string) bool { return set.leader[job] },
		Running:   m.cfg.Running,
		Exchanged: m.table.exchangedWith(),
	}
}
