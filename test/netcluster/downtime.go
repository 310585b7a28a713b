package netcluster

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/test/testcluster"
)

// Crash records that an agent was killed with SIGKILL.
type Crash struct {
	Node string
	At   time.Time
}

// Downtime is a period in which an agent was not running, stopping or frozen.
type Downtime struct {
	Node     string
	From, To time.Time // To is zero while it lasts
	restored time.Time // when it was restored; the downtime ends with its next response
}

// Kill kills a node's agent with SIGKILL.
func (w *Watch) Kill(n *testcluster.Node) {
	d := Crash{Node: n.NodeName, At: time.Now()}
	w.beginDowntime(n)
	n.Kill()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.crashes = append(w.crashes, d)
}

// Terminate sends SIGTERM to a node's agent.
func (w *Watch) Terminate(n *testcluster.Node) {
	w.beginDowntime(n)
	n.Terminate()
}

// Freeze freezes a node's agent until Restore.
func (w *Watch) Freeze(n *testcluster.Node) {
	w.beginDowntime(n)
	n.Pause()
}

// Restore resumes or restarts a node's agent, if it is down.
func (w *Watch) Restore(n *testcluster.Node) {
	if !n.Down() {
		return
	}
	n.Restore()
	w.mu.Lock()
	defer w.mu.Unlock()
	if x := w.openDowntime(n); x != nil {
		x.restored = time.Now()
	}
}

func (w *Watch) beginDowntime(n *testcluster.Node) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.downtimes = append(w.downtimes, &Downtime{Node: n.NodeName, From: time.Now()})
}

// endDowntime ends a node's downtime if it responded to a request sent after it was restored. w.mu
// must be held.
func (w *Watch) endDowntime(n *testcluster.Node, asked time.Time) {
	if x := w.openDowntime(n); x != nil && !x.restored.IsZero() && asked.After(x.restored) {
		x.To = time.Now()
	}
}

// openDowntime returns a node's current downtime, or nil. w.mu must be held.
func (w *Watch) openDowntime(n *testcluster.Node) *Downtime {
	for _, x := range slices.Backward(w.downtimes) {
		if x.Node == n.NodeName {
			if x.To.IsZero() {
				return x
			}
			return nil
		}
	}
	return nil
}
