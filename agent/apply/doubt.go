package apply

import (
	"math/rand/v2"
	"sync"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/timing"
)

// A node normally reads each new head from the store. That read fails if the newest write has reached only a minority,
// until someone writes the head again, which a worker may not do. A node that doubts its head therefore keeps asking
// for the head, as it does at its start. A worker's request makes a voter repair the value.

// The pause before each request grows from askMin to askMax. The store's own read usually ends the doubt before the
// first request.
const askMin, askMax = 2 * time.Second, 16 * time.Second

// doubtLimit is how long a node that reaches a majority may fail to get the head before that is a problem.
const doubtLimit = 5 * time.Minute

// doubt records whether the cluster may have a newer head than this node.
type doubt struct {
	raised chan struct{}

	mu           sync.Mutex
	known        int64 // the version of the agreed head
	open         bool
	offered      int64     // the highest version among the copies that have caused the doubt
	failingSince time.Time // zero unless the requests fail although a majority is reachable
	failure      error     // of the latest request
}

// raise opens the doubt.
func (d *doubt) raise() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.open = true
	notify.Send(d.raised)
}

// observe opens the doubt if a copy of the head has a newer version than the agreed head.
func (d *doubt) observe(version int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if version > d.known {
		d.open, d.offered = true, max(d.offered, version)
		notify.Send(d.raised)
	}
}

// learn takes the version of the agreed head.
func (d *doubt) learn(version int64) {
	d.mu.Lock()
	d.known = version
	d.mu.Unlock()
	d.settle(version)
}

// settle ends the doubt, unless a copy was newer than the given version.
func (d *doubt) settle(version int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if version >= d.offered {
		d.open, d.offered = false, 0
		d.failingSince, d.failure = time.Time{}, nil
	}
}

// pending returns the highest version that was offered, and whether the doubt is open.
func (d *doubt) pending() (offered int64, open bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.offered, d.open
}

// fail notes a failed request. The time without a majority does not count, because that is reported already.
func (d *doubt) fail(err error, hasMajority bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.failure = err
	if !hasMajority || !d.open {
		d.failingSince = time.Time{}
	} else if d.failingSince.IsZero() {
		d.failingSince = time.Now()
	}
}

// overdue returns the latest error if the requests have failed for doubtLimit, and otherwise nil.
func (d *doubt) overdue() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.failingSince.IsZero() || time.Since(d.failingSince) < doubtLimit {
		return nil
	}
	return d.failure
}

// Observed implements store.CopyKeeper.
func (k keeper) Observed(value []byte) { k.doubt.observe(decodeHead(value).Version) }

// resolveDoubts asks for the head whenever this node doubts it, until the Node stops.
func (n *Node) resolveDoubts() {
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-n.doubt.raised:
		}
		for pause := askMin; timing.Sleep(n.ctx, pause/2+rand.N(pause/2)) == nil; pause = min(2*pause, askMax) { //nolint:gosec // jitter
			offered, open := n.doubt.pending()
			if !open {
				break
			}
			if !n.enabled() {
				continue
			}
			if _, err := n.readHead(n.ctx); err != nil {
				n.doubt.fail(err, n.reachesMajority())
			} else {
				n.doubt.settle(offered) // A copy that is newer than the head was never committed.
			}
		}
	}
}
