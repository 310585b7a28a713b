//go:build linux

package soak

import (
	"math/rand/v2"
	"time"

	"github.com/yacron2/yacron2/internal/netcluster"
	"github.com/yacron2/yacron2/internal/testcluster"
)

// monkey injects faults into agents.
type monkey struct {
	rand    *rand.Rand
	watch   *netcluster.Watch
	victims []*victim
	jobs    []testcluster.Job
	version int            // of the configuration
	count   map[string]int // faults by kind
}

type victim struct {
	*testcluster.Node
	frozen   bool
	stopping bool // SIGTERM was sent
	// steady agents are frozen and reloaded but never restarted, so their resource usage is comparable over
	// time.
	steady bool
}

// away reports whether the agent has an active fault.
func (v *victim) away() bool { return v.frozen || v.stopping || !v.Running() }

// pause is the time to the next act.
func (m *monkey) pause() time.Duration {
	return time.Duration(m.rand.IntN(6000)) * time.Millisecond
}

// act injects or ends one fault. It usually restores an agent before it takes down another.
func (m *monkey) act() {
	v := m.victims[m.rand.IntN(len(m.victims))]
	for _, other := range m.victims {
		if other.away() && m.rand.IntN(4) > 0 {
			v = other
		}
	}
	if v.away() {
		m.mend(v)
		return
	}
	switch m.rand.IntN(4) {
	case 0:
		if !v.steady {
			m.watch.Kill(v.Node)
			m.count["killed"]++
		}
	case 1:
		// Its Forbid skips are recorded only in memory. An agent that does not answer yet has no signal
		// handler.
		if v.steady || m.watch.LookAt(v.Node) != nil {
			return
		}
		m.watch.Terminate(v.Node)
		v.stopping = true
		m.count["stopped"]++
	case 2:
		m.watch.Freeze(v.Node)
		v.frozen = true
		m.count["frozen"]++
	default:
		m.reload()
	}
}

// reload changes the jobs of all agents, one after the other. Those that do not run find
// the change when they start.
func (m *monkey) reload() {
	m.version++
	m.count["reloaded"]++
	all := changed(m.jobs, m.version)
	for _, i := range m.rand.Perm(len(m.victims)) {
		v := m.victims[i]
		v.WriteJobs(all...)
		if _, err := v.Cluster(); err == nil {
			v.Reload() // one that does not answer may not know the signal yet
		}
	}
}

// mend brings an agent back.
func (m *monkey) mend(v *victim) {
	switch {
	case v.frozen:
		m.watch.Thaw(v.Node)
		v.frozen = false
	case v.stopping:
		v.AwaitExit()
		v.stopping = false
		m.watch.Start(v.Node)
	case !v.Running():
		m.watch.Start(v.Node)
	}
}

// play injects faults at random times for a while, and then ends them all.
func (m *monkey) play(duration time.Duration) {
	end := time.NewTimer(duration)
	defer end.Stop()
	next := time.After(m.pause())
	for {
		select {
		case <-next:
			m.act()
			next = time.After(m.pause())
		case <-end.C:
			for _, v := range m.victims {
				m.mend(v)
			}
			return
		}
	}
}
