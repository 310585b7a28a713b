package nettest

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/netcluster"
	"github.com/yacron2/yacron2/test/testcluster"
)

// The duration of faults if YACRON2_NETCHAOS_TIME is not set. Longer times are split into rounds of
// this length, each checked at its end.
const chaosTime = 2 * time.Minute

// TestChaos injects random network and process faults, any number at a time. No Leader firing may run
// twice, and each one that does not run must be explained. YACRON2_NETCHAOS_SEED repeats a run's
// faults. Unlike package chaos, it cuts links in one direction.
func TestChaos(t *testing.T) {
	t.Parallel()
	chaos(t, testcluster.Options{Names: netcluster.Names(3), Durable: true}, false)
}

// TestChaosWithLoss adds packet loss and throttling, and its nodes have no dataDir. No firing may run twice.
// Lost firings are only logged, because a majority without its data does not know what is unrecorded.
func TestChaosWithLoss(t *testing.T) {
	t.Parallel()
	chaos(t, testcluster.Options{Names: netcluster.Names(3)}, true)
}

func chaos(t *testing.T, o testcluster.Options, lossy bool) {
	random := testcluster.NewChaos(t, "YACRON2_NETCHAOS_TIME", "YACRON2_NETCHAOS_SEED", chaosTime)
	c := start(t, o)
	w := c.Watch(leaderJob)
	defer w.Stop()
	m := &monkey{Cluster: c, Chaos: random, watch: w, throttled: map[string]bool{}, frozenUntil: map[string]time.Time{}}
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
			audit(t, w, from)
		} else {
			auditStrictly(t, w, from)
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
	throttled   map[string]bool      // by node name
	frozenUntil map[string]time.Time // by node name
}

// acts returns the kinds of fault, in a fixed order.
func (m *monkey) acts(lossy bool) []act {
	net := m.Net
	all := []act{
		{"isolated", func() { net.Isolate(m.randomNames(1)...) }},
		{"split", func() { net.Isolate(m.randomNames(len(m.Nodes) / 2)...) }},
		{"cut", func() { two := m.randomNames(2); net.Cut(two[0], two[1]) }},
		{"cut one way", func() { two := m.randomNames(2); net.CutOneWay(two[0], two[1]) }},
		{"input blocked", func() {
			one := m.randomNames(1)[0]
			for _, n := range m.Nodes {
				if n.NodeName != one {
					net.CutOneWay(n.NodeName, one)
				}
			}
		}},
		{"healed", net.Heal}, {"healed", net.Heal}, {"healed", net.Heal},
		{"killed", func() { m.toggleFault(m.watch.Kill) }},
		{"stopped", func() { m.toggleFault((*testcluster.Node).Terminate) }},
		{"frozen", func() { m.toggleFault(m.freeze) }},
	}
	if !lossy {
		return all
	}
	lose := act{"lossy", func() { net.DropPackets(m.randomNames(1)[0], 30) }}
	throttled := act{"throttled", func() {
		name := m.randomNames(1)[0]
		if m.throttled[name] {
			net.Unthrottle(name)
			delete(m.throttled, name)
		} else if net.Throttle(name, 64) {
			m.throttled[name] = true
		}
	}}
	return append(all, lose, lose, throttled)
}

// act is one kind of fault.
type act struct {
	name string
	do   func()
}

// randomNames returns the names of n different nodes.
func (m *monkey) randomNames(n int) []string {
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
		n.Restore()
	}
}

// freeze freezes an agent for a random minimum time of up to ten seconds.
func (m *monkey) freeze(n *testcluster.Node) {
	n.Pause()
	m.frozenUntil[n.NodeName] = time.Now().Add(time.Duration(m.Rand.IntN(10_000)) * time.Millisecond)
}

// heal removes all faults.
func (m *monkey) heal() {
	m.Net.Heal()
	for name := range m.throttled {
		m.Net.Unthrottle(name)
		delete(m.throttled, name)
	}
	clear(m.frozenUntil)
	for _, n := range m.Nodes {
		n.Restore()
	}
}
