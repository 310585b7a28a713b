package nettest

import (
	"fmt"
	"testing"
	"time"

	"github.com/yacron2/yacron2/internal/netcluster"
	"github.com/yacron2/yacron2/internal/testcluster"
)

// The duration of faults if YACRON2_NETCHAOS_TIME is not set. Longer times are split into rounds of
// this length, each checked at its end.
const chaosTime = 2 * time.Minute

// TestChaos cuts networks and harms agents at random, any number of them at a time. No
// firing of the Leader job runs twice, and each that does not run is explained by a
// record on some node. YACRON2_NETCHAOS_SEED repeats a run's faults.
func TestChaos(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		size    int
		durable bool
	}{{3, false}, {5, true}} {
		t.Run(fmt.Sprintf("nodes=%d/durable=%t", c.size, c.durable), func(t *testing.T) {
			t.Parallel()
			chaos(t, testcluster.Options{Names: netcluster.Names(c.size), Durable: c.durable}, false)
		})
	}
}

// TestChaosWithLoss is TestChaos where packets get lost at random and cables are thin, too.
// Then no firing runs twice; what else becomes of it is only shown.
func TestChaosWithLoss(t *testing.T) {
	t.Parallel()
	chaos(t, testcluster.Options{Names: netcluster.Names(3)}, true)
}

func chaos(t *testing.T, o testcluster.Options, lossy bool) {
	random := testcluster.NewChaos(t, "YACRON2_NETCHAOS_TIME", "YACRON2_NETCHAOS_SEED", chaosTime)
	c := start(t, o)
	w := c.Watch(leaderJob)
	defer w.Stop()
	m := &monkey{Cluster: c, Chaos: random, watch: w, thin: map[string]bool{}, frozenUntil: map[string]time.Time{}}
	acts := m.acts(lossy)
	for end := time.Now().Add(m.Duration); time.Now().Before(end); {
		from := testcluster.NextSecond()
		m.Run(min(chaosTime, time.Until(end)), 2500*time.Millisecond, func() {
			a := acts[m.Rand.IntN(len(acts))]
			m.Count[a.name]++
			a.do()
		})
		m.heal()
		c.AwaitAgreement(c.Nodes[0].NodeName)
		testcluster.Eventually(t, "the first leader's runs", c.Journal.RanOn(leaderJob, c.Nodes[0].NodeName, testcluster.NextSecond()))
		t.Logf("faults: %v", m.Count)
		if lossy {
			balance(t, w, from)
		} else {
			mustBalance(t, w, from)
		}
		if t.Failed() {
			return
		}
	}
}

// monkey injects faults into the agents and the network of a cluster.
type monkey struct {
	*netcluster.Cluster
	*testcluster.Chaos
	watch       *netcluster.Watch
	thin        map[string]bool      // by node name
	frozenUntil map[string]time.Time // by node name
}

// acts returns the kinds of harm, in a fixed order.
func (m *monkey) acts(lossy bool) []act {
	net := m.Net
	all := []act{
		{"isolated", func() { net.Isolate(m.some(1)...) }},
		{"split", func() { net.Isolate(m.some(len(m.Nodes) / 2)...) }},
		{"cut", func() { two := m.some(2); net.Cut(two[0], two[1]) }},
		{"cut one way", func() { two := m.some(2); net.CutOneWay(two[0], two[1]) }},
		{"deaf", func() { // it can send but not receive
			one := m.some(1)[0]
			for _, n := range m.Nodes {
				if n.NodeName != one {
					net.CutOneWay(n.NodeName, one)
				}
			}
		}},
		{"healed", net.Heal}, {"healed", net.Heal}, {"healed", net.Heal},
		{"killed", func() { m.toggleFault(m.watch.Kill) }},
		{"stopped", func() { m.toggleFault(m.watch.Terminate) }},
		{"frozen", func() { m.toggleFault(m.freeze) }},
	}
	if !lossy {
		return all
	}
	lose := act{"lossy", func() { net.Lose(m.some(1)[0], 30) }}
	thin := act{"thin", func() {
		name := m.some(1)[0]
		if m.thin[name] {
			net.Widen(name)
			delete(m.thin, name)
		} else if net.Thin(name, 64) {
			m.thin[name] = true
		}
	}}
	return append(all, lose, lose, thin)
}

// act is one kind of harm.
type act struct {
	name string
	do   func()
}

// some returns the names of that many nodes.
func (m *monkey) some(n int) []string {
	var names []string
	for _, i := range m.Rand.Perm(len(m.Nodes))[:n] {
		names = append(names, m.Nodes[i].NodeName)
	}
	return names
}

// toggleFault picks a node, and injects a fault if it is up or restores it if it is down.
func (m *monkey) toggleFault(inject func(*testcluster.Node)) {
	switch n := m.Pick(m.Nodes); {
	case !n.Down():
		inject(n)
	case time.Now().After(m.frozenUntil[n.NodeName]):
		m.watch.Restore(n)
	}
}

// freeze freezes an agent for a random minimum time of up to ten seconds.
func (m *monkey) freeze(n *testcluster.Node) {
	m.watch.Freeze(n)
	m.frozenUntil[n.NodeName] = time.Now().Add(time.Duration(m.Rand.IntN(10_000)) * time.Millisecond)
}

// heal ends all harm.
func (m *monkey) heal() {
	m.Net.Heal()
	for name := range m.thin {
		m.Net.Widen(name)
		delete(m.thin, name)
	}
	clear(m.frozenUntil)
	for _, n := range m.Nodes {
		m.watch.Restore(n)
	}
}
