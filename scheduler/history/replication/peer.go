package replication

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/scheduler/history"
)

// peer is the exchange with one process of another node. One goroutine sends to it, so that
// a node that is slow to answer delays no other.
type peer struct {
	process    string
	wake       chan struct{}
	hurry      chan struct{} // ends the pause after a message
	needsFetch atomic.Bool   // ask for what this node lacks
	known      atomic.Bool   // all of its records have been received
	acked      atomic.Uint64 // up to which number the peer has this node's changes
	silent     atomic.Bool   // it has returned ErrSilent
}

// notify makes the peer's goroutine send what is new.
func (p *peer) notify() {
	if p != nil {
		notify.Send(p.wake)
	}
}

// peer returns the exchange with a process, and begins it if there is none; nil after Stop.
func (l *Ledger) peer(process string) *peer {
	l.mu.Lock()
	defer l.mu.Unlock()
	if p := l.peers[process]; p != nil || l.ctx.Err() != nil {
		return p
	}
	p := &peer{process: process, wake: make(chan struct{}, 1), hurry: make(chan struct{}, 1)}
	p.needsFetch.Store(true)
	l.peers[process] = p
	l.done.Go(func() { l.exchange(p) })
	notify.Send(p.wake)
	return p
}

// exchange serves one peer until it cannot be reached any more.
func (l *Ledger) exchange(p *peer) {
	defer func() {
		l.mu.Lock()
		delete(l.peers, p.process)
		delete(l.seen, p.process)
		l.mu.Unlock()
	}()
	pause := pushGap
	for l.ctx.Err() == nil {
		select {
		case <-l.ctx.Done():
			return
		case <-p.wake:
		}
		peers := l.reachable()
		i := slices.IndexFunc(peers, func(r Peer) bool { return r.Process == p.process })
		if i < 0 {
			return
		}
		err := l.update(l.ctx, p)
		if errors.Is(err, ErrSilent) {
			p.silent.Store(true)
		}
		var hurry <-chan struct{}
		if err == nil {
			pause, hurry = pushGap, p.hurry
		} else {
			l.log.Debug("record exchange failed", "instance", p.process, "error", err)
			p.needsFetch.Store(true)
			notify.Send(p.wake)
			pause = min(2*pause, retryMax)
		}
		l.throttle(pause, hurry)
	}
}

// throttle waits for pause, or until hurry is signalled. While many jobs are starting it waits up to
// busyGap: the starts need the CPU, and a run that has ended meanwhile is sent once, not twice.
func (l *Ledger) throttle(pause time.Duration, hurry <-chan struct{}) {
	for began := time.Now(); ; {
		_, before := l.cfg.Store.Origin()
		select {
		case <-l.ctx.Done():
			return
		case <-hurry:
			return
		case <-time.After(pause):
		}
		if _, now := l.cfg.Store.Origin(); now-before < busyChanges || time.Since(began) >= busyGap {
			return
		}
	}
}

// update brings this node and the peer up to date with each other.
func (l *Ledger) update(ctx context.Context, p *peer) error {
	if p.needsFetch.Swap(false) {
		if err := l.fetch(ctx, p); err != nil {
			return err
		}
	}
	_, newest := l.cfg.Store.Origin() // later changes wait for the next message
	for range pushBurst {
		if p.acked.Load() >= newest {
			return nil
		}
		body, upto, err := l.changes(p.acked.Load())
		if err != nil {
			return err
		}
		if _, err := l.send(ctx, p.process, body); err != nil {
			return err
		}
		p.acked.Store(upto)
	}
	p.notify() // the rest follows after pushGap
	return nil
}

// fetch asks the peer for everything that this node lacks, and learns what the peer has.
func (l *Ledger) fetch(ctx context.Context, p *peer) error {
	store := l.cfg.Store
	origin, number := store.Origin()
	for {
		pauses, seen := l.state()
		r, err := l.ask(ctx, p.process, message{
			Changes: &history.Batch{Origin: origin, Node: l.cfg.Node(), After: number, Upto: number}, // empty: asks for reply.Has
			Marks:   store.Replica.Marks(), Pauses: pauses, Seen: seen,
		})
		if err != nil {
			return err
		}
		for i := range r.Changes {
			if _, err := l.merge(&r.Changes[i]); err != nil {
				return err
			}
		}
		l.pauses.merge(r.Pauses)
		l.storeSeen(p.process, r.Seen)
		p.acked.Store(r.Has)
		store.Replica.Resume(r.Has)
		if !r.More {
			l.markSynced(r.Node, r.Origin)
			p.known.Store(true)
			l.cfg.Compared(r.Node)
			return nil
		}
	}
}

// changes returns a message with this node's changes after a number, which must not be the newest.
func (l *Ledger) changes(after uint64) (body json.RawMessage, upto uint64, err error) {
	origin, _ := l.cfg.Store.Origin()
	c := &l.cached
	c.Lock()
	defer c.Unlock()
	if c.body == nil || c.after != after {
		b, data, err := l.batch(origin, after, maxBody)
		if err != nil {
			return nil, 0, err
		}
		c.after, c.upto, c.body = after, b.Upto, slices.Concat([]byte(`{"changes":`), data, []byte("}"))
	}
	return c.body, c.upto, nil
}

// flush waits until the reachable nodes have all changes of this node, or for ctx.
func (l *Ledger) flush(ctx context.Context) {
	_, newest := l.cfg.Store.Origin()
	behind := func(r Peer) bool {
		p := l.peer(r.Process)
		p.notify()
		return p != nil && !p.silent.Load() && p.acked.Load() < newest
	}
	for slices.ContainsFunc(l.reachable(), behind) {
		select {
		case <-ctx.Done():
			l.log.Info("timed out sending the newest records to other nodes")
			return
		case <-time.After(pushGap / 10):
		}
	}
}

// Pause pauses a job on all nodes, or resumes it on all of them if over is true. It returns the
// processes that know of it now. The other nodes follow when they can be reached. The error is
// history.ErrTooManyPauses or that of the store. owns matches the jobs and patterns of a client that is limited
// to some jobs, and is nil for others.
func (l *Ledger) Pause(ctx context.Context, pause history.Pause, over bool, owns func(job string) bool) (acked []string, err error) {
	pause = pause.Shortened()
	limit := maxState
	if board, _ := l.page.target(); board != nil {
		limit = cmp.Or(board.PageLimit(), limit)
	}
	p, err := l.pauses.decide(history.ClusterPause{Pause: pause, Over: over}, owns, limit)
	if err != nil {
		return nil, err
	}
	l.cfg.Paused([]history.ClusterPause{p})
	l.page.hurry() // writes it into the store of a lease backend
	var mu sync.Mutex
	lists.Parallel(l.reachable(), func(_ int, r Peer) {
		if _, err := l.ask(ctx, r.Process, message{Pauses: []history.ClusterPause{p}}); err == nil {
			mu.Lock()
			defer mu.Unlock()
			acked = append(acked, r.Process)
		}
	})
	slices.Sort(acked)
	return acked, nil
}

// Question asks a node that Config.Answer of its ledger answers. The answer is nil if the node is too
// old for that.
func (l *Ledger) Question(ctx context.Context, node string, question any) (json.RawMessage, error) {
	data, err := json.Marshal(question)
	if err != nil {
		return nil, err
	}
	body, err := json.Marshal(message{Question: data})
	if err != nil || len(body) > maxBody {
		return nil, errors.New("the request is too large")
	}
	for _, p := range l.reachable() {
		if p.Node == node {
			r, err := l.send(ctx, p.Process, body)
			return r.Answer, err
		}
	}
	return nil, fmt.Errorf("node %s is not reachable from this node", node)
}

// Output returns the end of the output of a run of any node: what this node has of it, else
// what another has. All nodes keep the output of runs that did not succeed. Other output is
// only on the run's node, which the error names if it cannot be asked.
func (l *Ledger) Output(ctx context.Context, run history.Run) ([]history.Line, error) {
	lines, err := l.cfg.Output(run.Job, run.ID)
	if len(lines) > 0 || err != nil || run.Node == l.cfg.Node() {
		return lines, err
	}
	m := message{Output: &outputOf{Job: run.Job, Run: run.ID}}
	shared := run.Outcome != "" && run.Outcome != history.Success
	peers := l.reachable()
	if i := slices.IndexFunc(peers, func(p Peer) bool { return p.Node == run.Node }); i >= 0 && !shared {
		peers = peers[i : i+1] // otherwise that node may have another name by now
	}
	for _, p := range peers {
		if r, err := l.ask(ctx, p.Process, m); err == nil && (len(r.Output) > 0 || !shared && p.Node == run.Node) {
			return r.Output, nil
		}
	}
	if !shared {
		return nil, fmt.Errorf("the output is on node %s, which is not reachable from this node", run.Node)
	}
	return nil, nil // it printed nothing, or that is too long ago
}
