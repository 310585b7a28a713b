package chaos

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/chaos/judge"
)

// A plan alternates between two kinds of phases, with calm in between. In a burst, faults follow each other closely and
// overlap, which tests that nothing runs twice or gets lost. A long fault affects one node and outlasts the failover, which
// tests that the other nodes get the work done.

// phase is a burst or a long fault.
type phase struct {
	at, length time.Duration
	// long has the steps of a long fault, whose times count from the start of the phase. It is nil for a burst.
	long []step
}

func (ph phase) isBurst() bool { return ph.long == nil }

// shortestBurst is the time that a burst needs for a few faults.
const shortestBurst = 10 * time.Second

// phases divides a run. It takes the first sequence that fits into the time.
func (p planner) phases(duration time.Duration) []phase {
	for _, sequence := range p.sequences(duration) {
		if p.spareTime(sequence, duration) >= shortestBurst*time.Duration(len(burstsOf(sequence))) {
			return p.arrange(sequence, duration)
		}
	}
	return []phase{{length: duration}}
}

// sequences returns the orders of phases that suit the setup, the longest first.
func (p planner) sequences(duration time.Duration) [][]phase {
	var burst phase
	if p.setup.single() { // No other node could take over.
		return [][]phase{{burst, burst, burst}, {burst, burst}}
	}
	first, second := p.longFaults(max(duration/15, 6*time.Second))
	if p.setup.Store != "" { // A second failover of a lease would leave too little time in which work must get done.
		return [][]phase{{burst, first, burst}, {first, burst}}
	}
	return [][]phase{{first, burst, second, burst}, {burst, first, burst}, {first, burst}}
}

func burstsOf(phases []phase) []phase {
	return slices.DeleteFunc(slices.Clone(phases), func(ph phase) bool { return !ph.isBurst() })
}

// calmAfter returns the least time without faults after a phase.
func (p planner) calmAfter(ph phase) time.Duration {
	const calm = 2 * time.Second
	if ph.isBurst() {
		return p.setup.Failover + 2*calm
	}
	return calm
}

// spareTime returns the time of a run that the long faults and the calm do not need.
func (p planner) spareTime(phases []phase, duration time.Duration) time.Duration {
	for _, ph := range phases[:len(phases)-1] { // The last phase is a burst.
		duration -= ph.length + p.calmAfter(ph)
	}
	return duration
}

// arrange gives each phase its time. Whatever the bursts do not use makes the long faults and the calm longer.
func (p planner) arrange(phases []phase, duration time.Duration) []phase {
	spare := p.spareTime(phases, duration)
	burstTime := min(spare, p.burstTime(duration))
	bursts := len(burstsOf(phases))
	longFaults, calms := len(phases)-bursts, len(phases)-1
	stretch := (spare - burstTime) / time.Duration(longFaults+calms)
	var at time.Duration
	for i := range phases {
		ph := &phases[i]
		ph.at = at
		if ph.isBurst() {
			ph.length = burstTime / time.Duration(bursts)
		} else {
			ph.length += stretch
		}
		at += ph.length + p.calmAfter(*ph) + stretch
	}
	return phases
}

// burstTime returns how long all bursts of a run may last. Most options add their own faults to the bursts, and need more time.
func (p planner) burstTime(duration time.Duration) time.Duration {
	switch {
	case duration < time.Minute:
		return duration
	case p.setup.hasOptions(), p.setup.single():
		return duration * 3 / 5
	}
	return duration / 6
}

// steps returns the steps of a long fault. The last step lasts until the end of the phase.
func (ph phase) steps() []step {
	steps := slices.Clone(ph.long)
	last := &steps[len(steps)-1]
	last.length = ph.length - last.at
	return steps
}

// longFaults returns the long faults of a run. Each fault outlasts its failover by the time judged. The first fault always
// hits the node that has the work.
func (p planner) longFaults(judged time.Duration) (first, second phase) {
	lasting := func(failover time.Duration, steps ...step) phase {
		return phase{length: steps[len(steps)-1].at + failover + judged, long: steps}
	}
	failover := p.setup.Failover
	switch {
	case p.setup.Confined != nil:
		return lasting(judge.UnusedGrantLimit, p.cutAfterGrant()...), lasting(failover+judge.SlowLinkDelay, slowWorker()...)
	case p.setup.clock:
		return lasting(failover, p.clockAhead()), lasting(failover, p.wrongClock())
	}
	deck := p.longFaultDeck()
	if p.setup.rename {
		deck[0].fault, deck[0].renames = judge.Cut, true
	}
	deck[0].atLeader = true
	return lasting(failover, deck[0]), lasting(failover+judge.FalseAlarmDelay, deck[1])
}

// longFaultDeck returns the faults of one node that can last long, shuffled.
func (p planner) longFaultDeck() []step {
	kinds := []judge.Kind{judge.Kill, judge.PowerOff, judge.Stop, judge.Freeze, judge.Cut, judge.Cut}
	if p.setup.disk && p.setup.gossip() {
		kinds = append(kinds, judge.DiskHang, judge.DiskHang)
	}
	var deck []step
	for _, kind := range kinds {
		deck = append(deck, step{fault: kind, nodes: p.shuffled()[:1], atLeader: p.IntN(3) > 0, reset: p.IntN(2) == 0})
	}
	return p.shuffledDeck(deck)
}

// The saved evidence in package judge shows this for two real runs. This test notices if a change of the plans undoes it.
func TestPlansDemandHalfOfTheFirings(t *testing.T) {
	const period = 2 * time.Second
	for _, name := range []string{"gossip3", "etcd"} {
		s, err := parseSetup(name)
		require.NoError(t, err)
		s.Rules = []string{judge.NotRun}
		for seed := range uint64(50) {
			e := plannedEvidence(s, seed)
			e.Jobs = []judge.Job{{Name: tickJob, Policy: judge.Leader, Period: period}}
			assert.GreaterOrEqual(t, judge.Verdicts(e)[0].Cases, int(longestRun/period/2), "firings demanded on %s with seed %d", name, seed)
		}
	}
}

// The rule judges a cut only if the cut lasts long enough, and no other fault comes in between.
func TestPlansDemandThatAnUnusedGrantIsGivenUp(t *testing.T) {
	s, err := parseSetup("gossip3+confined+bystanders")
	require.NoError(t, err)
	s.Rules = []string{"unused-grant"}
	for seed := range uint64(50) {
		e := plannedEvidence(s, seed)
		e.Jobs = []judge.Job{{Name: "sync", Period: 2 * time.Second, Forbid: true, Nodes: s.Confined}}
		assert.Positive(t, judge.Verdicts(e)[0].Cases, "cases with seed %d", seed)
	}
}

// plannedEvidence returns evidence that contains only the faults of a plan.
func plannedEvidence(s setup, seed uint64) *judge.Evidence {
	start := time.Unix(0, 0)
	e := &judge.Evidence{Setup: s.Setup, From: start, To: start.Add(longestRun)}
	r := &run{setup: s}
	for _, from := range s.Nodes {
		for _, to := range s.Nodes {
			r.links = append(r.links, &link{from: from, to: to})
		}
	}
	for _, st := range plan(s, seed, longestRun) {
		fault := r.describe(st)
		fault.From, fault.To = start.Add(st.at), start.Add(st.at+st.length)
		e.Faults = append(e.Faults, fault)
	}
	return e
}
