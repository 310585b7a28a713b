package chaos

import (
	"cmp"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
)

// step is a fault or a request of a plan.
type step struct {
	at, length time.Duration // at counts from a beat of the setup

	fault judge.Kind
	// nodes have the fault, or the first of them that is up gets the request.
	nodes []string
	// atLeader replaces the only node with the one that ran the newest Leader firing.
	atLeader bool
	// atBackup replaces it with the one that runs judge.BackupJob.
	atBackup bool
	// waits postpones the fault until its node is up. Otherwise a node that is down is spared.
	waits bool
	// A cut separates the nodes from all others, or only from each other if oneLink is set. It resets
	// connections if reset is set, and otherwise holds their data back.
	// With +join, reset makes a wipe remove its node while that still runs.
	oneLink, reset bool
	onlyAnswers    bool          // only the answers to the node's requests are held back
	spares         string        // the node to which the links stay intact; "" for none
	delay          time.Duration // of each round trip, in place of a cut

	// These change a cut with +packets.
	oneWay   bool // it drops only the packets to its first node
	loss     int  // it drops only this percentage
	kilobits int  // it only limits what its node sends in a second

	upgrade bool // the node returns from its stop with the current version
	deploys bool // the node returns under a new name

	changesRole bool // of the first of the nodes that has the other role

	edit    string // that a reload makes or undoes
	renames bool   // a reload or a cut deploys the next naming

	status int // of a WebhookError

	shift time.Duration // of a WrongClock
	boots bool          // the agent is restarted with that clock

	request, job string
}

// planner draws a plan.
type planner struct {
	*rand.Rand
	setup setup
	deck  *[]step // the faults that the next bursts draw
}

// plan returns the steps of a run, in order. They depend only on the arguments.
func plan(s setup, seed uint64, duration time.Duration) []step {
	p := planner{rand.New(rand.NewPCG(seed, 0)), s, new([]step)}
	if s.soak {
		return p.soakFaults(duration)
	}
	phases := p.phases(duration)
	steps := slices.Concat(p.faults(phases), p.upgrades(phases), p.pauses(duration), p.starts(duration), p.drains(duration),
		p.startsOf(replaceJob, 25, duration), p.startsOf(carefulJob, 15, duration), p.problemFaults(duration), p.longRuns(duration))
	slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(a.at, b.at) })
	if s.finish {
		return p.withInterruptions(steps)
	}
	return steps
}

// between returns a time from least to most seconds.
func (p planner) between(least, most float64) time.Duration {
	return time.Duration((least + p.Float64()*(most-least)) * float64(time.Second))
}

func (p planner) shuffled() []string {
	nodes := slices.Clone(p.setup.Nodes)
	p.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes
}

// faults returns the faults of all phases.
func (p planner) faults(phases []phase) []step {
	var steps []step
	for _, ph := range phases {
		if ph.isBurst() {
			steps = append(steps, p.delayed(p.burst(ph.length), ph.at)...)
		} else {
			steps = append(steps, p.delayed(ph.steps(), ph.at)...)
		}
	}
	return steps
}

// delayed moves steps to a later time. It rounds the delay down to a beat, because many steps aim at the start of a firing.
func (p planner) delayed(steps []step, delay time.Duration) []step {
	beat, _ := p.setup.beat()
	for i := range steps {
		steps[i].at += delay.Truncate(beat)
	}
	return steps
}

// burst returns the faults of a burst. The faults of the options are independent of the usual faults, so that they overlap.
func (p planner) burst(length time.Duration) []step {
	var lead []step
	var begin time.Duration
	if p.setup.clock {
		lead, begin = p.briefWrongClock()
	}
	length -= begin
	steps := slices.Concat(p.usualFaults(length), p.leaves(length), p.edits(length), p.disks(length), p.roleChanges(length),
		p.fullDisks(length), p.deployments(length), p.renames(length))
	return append(lead, p.delayed(steps, begin)...)
}

// usualFaults draws from a shuffled deck, so that a short run has different kinds. Faults can overlap.
func (p planner) usualFaults(length time.Duration) []step {
	if !p.setup.single() && length > judge.QuorumAlertDelay && p.IntN(6) == 0 {
		return []step{p.longOutage()}
	}
	var steps []step
	for at := p.between(0, 1); at < length-time.Second; at += p.between(1, 4) {
		if len(*p.deck) == 0 {
			*p.deck = p.newDeck()
		}
		s := (*p.deck)[0]
		*p.deck = (*p.deck)[1:]
		// Most races are around the start of a firing.
		if s.at = at; p.IntN(2) == 0 {
			beat, starting := p.setup.beat()
			s.at = at.Truncate(beat) + beat + p.between(-0.01, starting)
		}
		left := max(length-s.at, time.Second)
		if s.fault == judge.Reload { // Its length is that for each node.
			left /= time.Duration(len(s.nodes))
		}
		s.length = min(s.length, left)
		steps = append(steps, s)
		if len(s.nodes) > len(p.setup.Nodes)/2 { // Nothing happens without a majority.
			at += s.length
		} else if p.IntN(2) == 0 {
			at += min(s.length, 2*time.Second)
		}
	}
	return steps
}

func (p planner) newDeck() []step {
	all := p.setup.Nodes
	one := func(kind judge.Kind) step {
		return step{fault: kind, nodes: p.shuffled()[:1], atLeader: p.IntN(2) == 0, reset: p.IntN(2) == 0}
	}
	deck := []step{
		one(judge.Kill), one(judge.Crash), one(judge.PowerOff), one(judge.Stop), one(judge.Freeze), one(judge.Freeze),
		{fault: []judge.Kind{judge.Kill, judge.PowerOff, judge.Stop}[p.IntN(3)], nodes: all},
		{fault: judge.Reload, nodes: p.shuffled(), edit: extraJob},
	}
	switch {
	case p.setup.gossip():
		deck = append(deck, one(judge.Cut), step{fault: judge.Cut, nodes: p.shuffled()[:len(all)/2]},
			step{fault: judge.Cut, nodes: p.shuffled()[:2], oneLink: true, reset: p.IntN(2) == 0})
	case p.setup.Store != "":
		deck = append(deck, one(judge.Cut), one(judge.Cut), step{fault: judge.StoreDown, nodes: all})
	}
	for i := 0; p.setup.slow && i < 4; i++ {
		slow := one(judge.Cut)
		slow.delay = p.between(0.3, 3.5)
		deck = append(deck, slow)
	}
	if p.setup.packets {
		deck = append(deck, p.packetFaults()...)
	}
	if p.setup.Confined != nil {
		deck = append(deck, p.confinedFaults()...)
	}
	if p.setup.wipe {
		deck = append(deck, one(judge.Wipe), one(judge.Wipe), one(judge.Wipe))
	}
	for i := range deck {
		// Some faults end before the cluster notices them, and others at about the time of the failover.
		if deck[i].length = p.between(0.2, 3); p.IntN(2) == 0 && deck[i].fault != judge.Reload {
			deck[i].length = p.between(3, p.setup.Failover.Seconds()+2)
		}
	}
	return p.shuffledDeck(deck)
}

// shuffledDeck shuffles those of some faults that the setup allows.
func (p planner) shuffledDeck(deck []step) []step {
	if p.setup.hang {
		deck = slices.DeleteFunc(deck, step.endsJobs)
	}
	p.Shuffle(len(deck), func(i, j int) { deck[i], deck[j] = deck[j], deck[i] })
	return deck
}

// longOutage takes the quorum away until onTrouble must have reported it.
func (p planner) longOutage() step {
	s := step{fault: judge.StoreDown, nodes: p.setup.Nodes, length: judge.QuorumAlertDelay + time.Second}
	if p.setup.gossip() {
		nodes := p.setup.Trusted(p.shuffled())
		s.fault, s.nodes = judge.Kill, nodes[:len(nodes)/2+1]
	}
	return s
}

// pauses returns pauses that follow each other. Some expire, and others are resumed on any node.
func (p planner) pauses(duration time.Duration) []step {
	var steps []step
	for _, job := range pausedJobs {
		for at := p.between(1, 10); at < duration; at += p.between(3, 15) {
			length := min(p.between(6, 25), max(duration-at, time.Second))
			steps = append(steps, step{at: at, length: length, request: judge.Pause, job: job, nodes: p.shuffled()})
			if p.IntN(3) > 0 {
				length = length * 2 / 3
				steps = append(steps, step{at: at + length, request: judge.Resume, job: job, nodes: p.shuffled()})
			}
			at += length
		}
	}
	return steps
}

// leaves returns losses of members, independent of the other faults so that they overlap.
func (p planner) leaves(duration time.Duration) []step {
	var steps []step
	for at := p.between(1, 5); p.setup.Joins && p.setup.wipe && at < duration; at += p.between(5, 12) {
		steps = append(steps, step{at: at, length: p.between(0.2, 3), fault: judge.Wipe, nodes: p.shuffled()[:1], atLeader: p.IntN(2) == 0, reset: p.IntN(2) == 0})
	}
	return steps
}

func (p planner) starts(duration time.Duration) []step {
	var steps []step
	for at := p.between(1, 5); at < duration; at += p.between(1, 6) {
		steps = append(steps, step{at: at, request: judge.Start, job: manualJobs[p.IntN(len(manualJobs))], nodes: p.shuffled()})
		if last := steps[len(steps)-1]; last.job != "flaky" {
			steps = append(steps, step{at: at, request: judge.CancelRetries, job: "flaky", nodes: last.nodes})
		}
	}
	return steps
}

// startsOf returns manual starts of one job, at most some seconds apart.
func (p planner) startsOf(job string, seconds float64, duration time.Duration) []step {
	var steps []step
	for at := p.between(1, seconds); at < duration; at += p.between(1, seconds) {
		steps = append(steps, step{at: at, request: judge.Start, job: job, nodes: p.shuffled()})
	}
	return steps
}

func TestPlanDependsOnlyOnTheSeed(t *testing.T) {
	s, err := parseSetup("gossip5+spread+wipe")
	if err != nil {
		t.Fatal(err)
	}
	steps := plan(s, 1, 10*time.Minute)
	if !reflect.DeepEqual(steps, plan(s, 1, 10*time.Minute)) || reflect.DeepEqual(steps, plan(s, 2, 10*time.Minute)) {
		t.Error("equal seeds must give equal plans, and other seeds other plans")
	}
	for _, kind := range []judge.Kind{judge.Kill, judge.Crash, judge.PowerOff, judge.Wipe, judge.Stop, judge.Freeze, judge.Cut, judge.Reload} {
		if !slices.ContainsFunc(steps, func(s step) bool { return s.fault == kind }) {
			t.Errorf("the plan has no %s", kind)
		}
	}
}
