package simcluster

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/yacron2/yacron2/ledger"
	"github.com/yacron2/yacron2/scheduler/history"
)

// exchange carries the records of a process to the others over the simulated network.
type exchange struct{ p *process }

// orderly are the records of a process as its exchange sees them. It looks when all has been done
// that is done at an instant, so that the order of that does not decide what a message contains.
type orderly struct{ *history.DB }

func (o orderly) Origin() (name string, number uint64) {
	<-time.After(1)
	return o.DB.Origin()
}

// Reachable implements ledger.Network.
func (x exchange) Reachable() (peers []ledger.Peer) {
	x.p.w.mu.Lock()
	defer x.p.w.mu.Unlock()
	g := x.p.member
	for i, r := range g.rows {
		if r.Status.Fresh() && g.bound[i] != x.p.instance && !slices.ContainsFunc(peers, func(p ledger.Peer) bool { return p.Process == g.bound[i] }) {
			peers = append(peers, ledger.Peer{Process: g.bound[i], Node: r.NodeName})
		}
	}
	return peers
}

// Ask implements ledger.Network.
func (x exchange) Ask(ctx context.Context, process string, body json.RawMessage) (json.RawMessage, error) {
	p, w := x.p, x.p.w
	p.gate("records for " + process)
	answer := make(chan json.RawMessage, 1)
	w.mu.Lock()
	for _, to := range w.machines {
		if q := to.proc; q == nil || q.instance != process || q.shared == nil || p.dead {
			continue
		}
		w.send(p.m, to, "records", func() {
			q := to.proc
			if q == nil || q.instance != process || q.shared == nil {
				return
			}
			w.after(0, func() { // what follows takes locks of its own
				r, err := q.shared.Serve(p.instance, body)
				w.mu.Lock()
				defer w.mu.Unlock()
				if err == nil && !q.dead {
					w.send(to, p.m, "records taken", func() { answer <- r })
				}
			})
		})
	}
	w.mu.Unlock()
	select {
	case r := <-answer:
		return r, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-p.gone:
		return nil, errors.New("this process has ended")
	}
}
