package lease

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const (
	simTTL    = 5 * time.Second
	simLength = 60 * time.Second
)

func simTiming() Timing {
	return Timing{Duration: simTTL, Floor: 2 * time.Second, Renew: time.Second, Observe: time.Second,
		Retry: 300 * time.Millisecond, Call: 700 * time.Millisecond, RenewCall: 700 * time.Millisecond}
}

// simFault is something that happens to one node for a while.
type simFault struct {
	Node     int
	At, Last time.Duration
	Kind     string
}

// simulation is a run of some nodes with faults.
type simulation struct {
	Nodes               int
	NoExpiry            bool
	Before, After, Late float64 // chances that a call or an answer is lost, or a call arrives late
	Slow                time.Duration
	Hour                int // the node whose wall clock is an hour ahead, -1 for none
	Faults              []simFault
}

func drawSimulation(t *rapid.T) simulation {
	s := simulation{
		Nodes:    rapid.IntRange(1, 5).Draw(t, "nodes"),
		NoExpiry: rapid.Bool().Draw(t, "no expiry"),
		Before:   rapid.SampledFrom([]float64{0, 0, 0.05, 0.3}).Draw(t, "lost calls"),
		After:    rapid.SampledFrom([]float64{0, 0, 0.05, 0.3}).Draw(t, "lost answers"),
		Late:     rapid.SampledFrom([]float64{0, 0.05, 0.2}).Draw(t, "late calls"),
		Slow:     rapid.SampledFrom([]time.Duration{0, 10, 200}).Draw(t, "slow") * time.Millisecond,
		Hour:     rapid.IntRange(-1, 4).Draw(t, "an hour ahead"),
	}
	for range rapid.IntRange(0, 8).Draw(t, "faults") {
		s.Faults = append(s.Faults, simFault{
			Node: rapid.IntRange(0, s.Nodes-1).Draw(t, "node"),
			At:   time.Duration(rapid.IntRange(0, 50_000).Draw(t, "at")) * time.Millisecond,
			Last: time.Duration(rapid.SampledFrom([]int{500, 3000, 6000, 12000}).Draw(t, "last")) * time.Millisecond,
			Kind: rapid.SampledFrom([]string{"cut", "cut", "stop", "kill", "outage"}).Draw(t, "kind"),
		})
	}
	slices.SortFunc(s.Faults, func(a, b simFault) int { return int(a.At - b.At) })
	return s
}

// simNode is one place for a process, which is replaced when it ends.
type simNode struct {
	number int
	store  *memoryStore
	m      *Manager
	kill   context.CancelFunc
	began  chan struct{} // closed once m has started
}

// simRun is a simulation as it runs.
type simRun struct {
	simulation
	world *memory
	start time.Time
	lives int
	nodes []*simNode

	mu      sync.Mutex
	granted map[election.Firing]string
	tokens  map[uint64]string // who had it
	wrong   []string
	claims  sync.WaitGroup

	updating sync.Map // a process has one update of a key under way at most
}

func (r *simRun) fail(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.wrong = append(r.wrong, fmt.Sprintf("%s: ", time.Since(r.start))+fmt.Sprintf(format, args...))
}

// run returns what went wrong. The clock is a bubble's.
func (s simulation) run(t *testing.T, mutant string) []string {
	r := &simRun{simulation: s, world: newMemory(s.NoExpiry, simTTL), start: time.Now(),
		granted: map[election.Firing]string{}, tokens: map[uint64]string{}}
	r.world.mutant = mutant
	for i := range s.Nodes {
		r.nodes = append(r.nodes, &simNode{number: i})
		r.begin(r.nodes[i])
	}
	faults := s.Faults
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for now := range tick.C {
		at := now.Sub(r.start)
		for len(faults) > 0 && faults[0].At <= at {
			r.inject(faults[0])
			faults = faults[1:]
		}
		r.watch()
		if at%time.Second < 50*time.Millisecond {
			r.fire(now.Truncate(time.Second), at)
		}
		if at >= simLength {
			break
		}
	}
	r.heal(t)
	return r.wrong
}

// begin starts a new process at a node.
func (r *simRun) begin(n *simNode) {
	r.lives++
	n.store = r.world.openAs(n.number, Identity{NodeName: fmt.Sprintf("node-%c", 'a'+n.number), InstanceID: fmt.Sprintf("%032x", r.lives)})
	n.store.before, n.store.after, n.store.late, n.store.slow = r.Before, r.After, r.Late, r.Slow
	start := r.start
	now := time.Now
	if n.number == r.Hour {
		now = func() time.Time { return time.Now().Add(time.Hour) }
	}
	m, err := New(Config{Backend: "memory", Identity: n.store.who, JobSet: JobSet{ID: "v1:a"}, Timing: simTiming(), Store: n.store,
		Now: now, Clock: r.clock(start)})
	if err != nil {
		r.fail("%v", err)
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	n.m, n.kill, n.began = m, cancel, make(chan struct{})
	began := n.began
	r.claims.Go(func() {
		defer close(began)
		if err := m.Start(ctx); err != nil {
			r.fail("%v", err)
		}
	})
	synctest.Wait()
}

// clock is the monotonic clock of the processes.
func (r *simRun) clock(start time.Time) func() time.Duration {
	if r.world.mutant == "slow clock" {
		return func() time.Duration { return time.Since(start) / 2 }
	}
	return func() time.Duration { return time.Since(start) }
}

// inject starts a fault and schedules its end.
func (r *simRun) inject(f simFault) {
	n := r.nodes[f.Node]
	switch f.Kind {
	case "cut", "outage":
		hit := []*simNode{n}
		if f.Kind == "outage" {
			hit = r.nodes
		}
		for _, n := range hit {
			store := n.store
			store.setCut(true)
			r.claims.Go(func() {
				<-time.After(f.Last)
				store.setCut(false)
			})
		}
	case "stop", "kill":
		old, store, began := n.m, n.store, n.began
		if f.Kind == "kill" {
			store.setCut(true) // it does nothing any more
		}
		r.claims.Go(func() {
			<-began
			ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
			defer cancel()
			_ = old.Stop(ctx) // its store may be out of reach
		})
		r.begin(n)
	}
}

func (s *memoryStore) setCut(cut bool) {
	s.faultsMu.Lock()
	defer s.faultsMu.Unlock()
	s.cut = cut
}

// watch checks that no two processes lead at once.
func (r *simRun) watch() {
	// A handover takes no simulated time. One between two of these reads would show both the old and the new leader.
	synctest.Wait()
	var leaders []string
	for _, n := range r.nodes {
		if v := n.m.View(); v != nil && v.IsLeader() {
			leaders = append(leaders, n.store.who.NodeName)
		}
	}
	if len(leaders) > 1 {
		r.fail("%v lead at once", leaders)
	}
}

// fire lets every node that leads grant the firings of an instant. The state of a job is its newest firing.
func (r *simRun) fire(instant time.Time, at time.Duration) {
	for _, n := range r.nodes {
		m, who := n.m, n.store.who
		// Some act on a view that is not new any more.
		delay := time.Duration(0)
		if (int(at/time.Second)+n.number)%3 == 0 {
			delay = 900 * time.Millisecond
		}
		if v := m.View(); v == nil || !v.IsLeader() {
			continue
		}
		for late, job := range []string{"a", "b"} { // b is asked for twice
			f := election.Firing{Job: job, At: instant.Truncate(time.Duration(1+late) * time.Second).UTC()}
			r.claims.Go(func() {
				<-time.After(delay)
				if _, busy := r.updating.LoadOrStore(who.InstanceID+job, true); busy {
					return
				}
				defer r.updating.Delete(who.InstanceID + job)
				if token, err := grant(m, f); err == nil {
					r.account(who, f, token)
				}
			})
		}
	}
}

// grant writes a firing under the hold, unless that one or a later one is stored. It returns the token.
func grant(m *Manager, f election.Firing) (token uint64, err error) {
	next := f.At.Format(time.RFC3339)
	err = m.Update(context.Background(), []string{f.Job}, func(_ string, read store.Read) ([]byte, error) {
		if token = read.Token; token == 0 || next <= string(read.Value) {
			return nil, errors.New("there is nothing to grant")
		}
		return []byte(next), nil
	})[0]
	return token, err
}

// account notes what was granted.
func (r *simRun) account(who Identity, f election.Firing, token uint64) {
	r.mu.Lock()
	before, known := r.granted[f]
	r.granted[f] = who.InstanceID
	had, used := r.tokens[token]
	r.tokens[token] = who.InstanceID
	r.mu.Unlock()
	if known {
		r.fail("%v was granted to %s and to %s", f, before, who.InstanceID)
	}
	if used && had != who.InstanceID {
		r.fail("token %d was used by %s and by %s", token, had, who.InstanceID)
	}
}

// heal ends all faults. All nodes must then agree on a leader, and due firings must be granted.
func (r *simRun) heal(t *testing.T) {
	for _, n := range r.nodes {
		n.store.faultsMu.Lock()
		n.store.before, n.store.after, n.store.late, n.store.cut = 0, 0, 0, false
		n.store.faultsMu.Unlock()
	}
	r.claims.Wait()
	synctest.Wait() // nothing is sent on its way any more
	r.world.inFlight.Wait()
	<-time.After(3 * simTTL)
	if 0 <= r.Hour && r.Hour < r.Nodes { // Finding the wrong clock takes a question, the answers and a handover.
		<-time.After(3 * 3 * simTTL)
		if r.Nodes >= 3 && r.nodes[r.Hour].m.View().IsLeader() {
			r.fail("after all faults, the node with the wrong clock leads")
		}
	}
	leaders := map[string]bool{}
	var leader *simNode
	for _, n := range r.nodes {
		v := n.m.View()
		leaders[v.Leader()] = true
		if v.IsLeader() {
			leader = n
		}
	}
	if leader == nil || len(leaders) != 1 {
		r.fail("after all faults, the leaders are %v", slices.Sorted(maps.Keys(leaders)))
	} else if _, err := grant(leader.m, election.Firing{Job: "last", At: time.Now().UTC()}); err != nil {
		r.fail("after all faults, a write fails: %v", err)
	}
	if r.Slow > 0 { // The heartbeats conflict on a slow store, and each conflict can cost a node one lease duration.
		<-time.After(time.Duration(r.Nodes) * simTTL)
	}
	for _, n := range r.nodes {
		if _, reachable := n.m.Heard(); !reachable {
			r.fail("after all faults, %s cannot write", n.store.who.NodeName)
		}
		if got, want := n.store.Peek("a"), r.nodes[0].store.Peek("a"); string(got) != string(want) {
			r.fail("after all faults, the copies %q and %q differ", got, want)
		}
	}
	for _, wrong := range r.world.stale {
		r.fail("%s", wrong)
	}
	if !slices.IsSorted(r.world.tokens) {
		r.fail("tokens did not grow: %v", r.world.tokens)
	}
	for _, n := range r.nodes {
		if err := n.m.Stop(t.Context()); err != nil {
			r.fail("stop: %v", err)
		}
		n.kill()
	}
}

// Under any faults, no two nodes lead at once, no firing is granted twice, and a node eventually
// leads.
func TestSimulation(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		s := drawSimulation(rt)
		var wrong []string
		synctest.Test(t, func(t *testing.T) { wrong = s.run(t, "") })
		if len(wrong) > 0 {
			rt.Fatalf("the simulation %+v violates these rules:\n%s", s, strings.Join(wrong, "\n"))
		}
	})
}

// The simulation detects each broken rule within a few runs.
func TestSimulationFindsMutants(t *testing.T) {
	testutil.Long(t, "it searches for a run for each mutant")
	for _, mutant := range []string{"writes forgotten", "takes over early", "slow clock", "indexes restart"} {
		t.Run(mutant, func(t *testing.T) {
			scenarios := rapid.Custom(drawSimulation)
			for seed := range 300 {
				s := scenarios.Example(seed)
				var wrong []string
				synctest.Test(t, func(t *testing.T) { wrong = s.run(t, mutant) })
				if len(wrong) > 0 {
					t.Logf("found in run %d: %s", seed+1, wrong[0])
					return
				}
			}
			t.Error("not found in 300 runs")
		})
	}
}
