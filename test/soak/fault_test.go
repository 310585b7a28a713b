//go:build linux

package soak

import (
	"time"

	"github.com/yacron2/yacron2/test/netcluster"
	"github.com/yacron2/yacron2/test/testcluster"
)

// monkey injects faults into agents.
type monkey struct {
	*testcluster.Chaos
	watch *netcluster.Watch
	nodes []*testcluster.Node
	// steady is frozen and reloaded but never restarted, so its resource usage is comparable over time.
	steady  *testcluster.Node
	jobs    []testcluster.Job
	version int // of the configuration
}

// act injects or ends one fault.
func (m *monkey) act() {
	n := m.Pick(m.nodes)
	if n.Down() {
		n.Restore()
		return
	}
	switch m.Rand.IntN(4) {
	case 0:
		if n != m.steady {
			m.watch.Kill(n)
			m.Count["killed"]++
		}
	case 1:
		// Its Forbid skips are recorded only in memory.
		if n == m.steady || m.watch.Collect(n) != nil {
			return
		}
		n.Terminate()
		m.Count["stopped"]++
	case 2:
		n.Pause()
		m.Count["frozen"]++
	default:
		m.reload()
	}
}

// reload changes the jobs of all agents in random order. Stopped agents load the change when they
// start.
func (m *monkey) reload() {
	m.version++
	m.Count["reloaded"]++
	all := changed(m.jobs, m.version)
	for _, i := range m.Rand.Perm(len(m.nodes)) {
		n := m.nodes[i]
		if n.WriteJobs(all...); !n.Down() {
			n.Reload()
		}
	}
}

// play injects faults at random times for a duration, and then restores all nodes.
func (m *monkey) play(duration time.Duration) {
	m.Run(duration, 6*time.Second, m.act)
	for _, n := range m.nodes {
		n.Restore()
	}
}
