package lease

import (
	"context"
	"errors"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
)

const (
	// lastWritePause is the longest pause between the attempts of Exit.
	lastWritePause = time.Second
	// lastAttemptLimit is how long the requests of Exit may continue after its context has ended.
	lastAttemptLimit = updateLimit
)

// Stop resigns, unless that was done, and ends every goroutine. It tries once to store the last heartbeat and
// page, which is enough if another Manager continues under this node's name.
func (m *Manager) Stop(ctx context.Context) error {
	if m.cancel == nil { // never started
		return m.store.Close()
	}
	m.mu.Lock()
	over := m.phase == stopped
	m.mu.Unlock()
	if over {
		return nil
	}
	err := m.stopWorkers(ctx)
	if _, reachable := m.Heard(); reachable {
		m.heartbeat.send(ctx, true)
	}
	if err := m.pages.flush(ctx); err != nil {
		m.log.Info("failed to store this node's latest history", "error", err)
	}
	return errors.Join(err, m.close())
}

// Exit replaces Stop for a started node that may never return. Until ctx ends, it retries the writes that the
// other nodes depend on: the last heartbeat if they would report this node as missing, and the last page if
// hasNewResults is set. Exit makes one attempt even if ctx has already ended.
func (m *Manager) Exit(ctx context.Context, hasNewResults bool) error {
	requests, cancel := extended(ctx, lastAttemptLimit)
	defer cancel()
	if err := m.stopWorkers(requests); err != nil {
		m.log.Warn("the other nodes must wait until the lease expires", "error", err)
	}
	m.mu.Lock()
	wouldBeMissed := m.heartbeat.sent.Regular
	m.mu.Unlock()
	_, reachable := m.Heard()

	var beatStored, pageStored bool
	for {
		if !beatStored && (reachable || wouldBeMissed) {
			beatStored = m.heartbeat.send(requests, true)
		}
		if !pageStored {
			pageStored = m.pages.putLast(requests)
		}
		owesBeat := wouldBeMissed && !beatStored
		owesPage := hasNewResults && !pageStored
		if !owesBeat && !owesPage {
			break
		}
		if timing.Sleep(ctx, jitter(lastWritePause)) != nil {
			m.log.Warn("the lease store did not accept this node's last writes; if the node does not return, run yacron2 cluster remove "+
				m.cfg.Identity.NodeName, "heartbeat_stored", beatStored, "history_stored", pageStored)
			break
		}
	}
	return m.close()
}

// extended returns a context that ends the given time after ctx does, and never sooner than that time from now.
func extended(ctx context.Context, by time.Duration) (context.Context, context.CancelFunc) {
	longer, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(by, cancel) })
	return longer, func() {
		stop()
		cancel()
	}
}

// stopWorkers resigns and ends every goroutine. It returns the error from Resign.
func (m *Manager) stopWorkers(ctx context.Context) error {
	err := m.Resign(ctx)
	m.cancel()
	m.workers.Wait()
	return err
}

// close publishes the final view and closes the store.
func (m *Manager) close() error {
	m.mu.Lock()
	m.phase = stopped
	m.publish()
	m.mu.Unlock()
	defer m.log.Info("left the election")
	return m.store.Close()
}
