package gossip

import (
	"fmt"
	"net"
	"sync"
	"time"
)

const (
	// duplicateAfter is how long a voter must keep refusing connections before it reports a duplicate. A worker that has
	// rebooted is also refused, but only until the voter notices that the previous session is dead.
	duplicateAfter = 10 * time.Second
	// duplicateKept is how long the report lasts after the latest refusal.
	duplicateKept = 30 * time.Second
)

// duplicateWatch notices a second process with the key of a confined worker, such as a host made from its image. Package
// roster finds the duplicates of other members by their addresses, but a confined worker has no address.
type duplicateWatch struct {
	mu          sync.Mutex
	first, last time.Time // of the current series of refusals
	host        string    // from which the latest refused connection came
}

// refused records a connection that was turned away because a different process has the worker's session.
func (w *duplicateWatch) refused(from net.Addr, now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if now.Sub(w.last) > duplicateKept {
		w.first = now
	}
	w.last = now
	w.host, _, _ = net.SplitHostPort(from.String())
}

// reset forgets the refusals, because the session that caused them has ended.
func (w *duplicateWatch) reset() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.first, w.last = time.Time{}, time.Time{}
}

// trouble describes the duplicate of a worker, or returns "" if there is none.
func (w *duplicateWatch) trouble(worker string, now time.Time) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.last.Sub(w.first) < duplicateAfter || now.Sub(w.last) > duplicateKept {
		return ""
	}
	return fmt.Sprintf("a duplicate of %s runs with a copy of its dataDir, so the agent at %s is refused and its failures are not reported: "+
		"on the copied host, stop the agent, empty its dataDir, delete its cluster.yaml, and join again", worker, w.host)
}
