package ledger

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// peer is the exchange with one process of another node. One goroutine sends to it, so that
// a node that is slow to answer delays no other.
type peer struct {
	process string
	wake    chan struct{}
	hurry   chan struct{} // ends the pause after a message
	lacking atomic.Bool   // ask for what this node lacks
	known   atomic.Bool   // all of its records have been received
	told    atomic.Uint64 // up to which number the peer has this node's changes
	greeted bool          // told is known; only for the peer's goroutine
}

// tell makes the peer's goroutine send what is new.
func (p *peer) tell() {
	if p != nil {
		signal(p.wake)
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
	p.lacking.Store(true)
	l.peers[process] = p
	l.done.Go(func() { l.exchange(p) })
	signal(p.wake)
	return p
}

// exchange serves one peer until it cannot be reached any more.
func (l *Ledger) exchange(p *peer) {
	defer func() {
		l.silent.Delete(p.process)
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
			l.silent.Store(p.process, peers[i].Node)
		}
		var hurry <-chan struct{}
		if err == nil {
			pause, hurry = pushGap, p.hurry
		} else {
			l.log.Debug("a node does not exchange records", "instance", p.process, "error", err)
			p.greeted = false
			p.lacking.Store(true)
			signal(p.wake)
			pause = min(2*pause, retryMax)
		}
		l.rest(pause, hurry)
	}
}

// rest waits for pause, or until hurry is signalled. While many jobs are starting it waits up to
// busyGap: the starts need the CPU, and a run that has ended meanwhile is sent once, not twice.
func (l *Ledger) rest(pause time.Duration, hurry <-chan struct{}) {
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
	if p.lacking.Swap(false) || !p.greeted {
		if err := l.fetch(ctx, p); err != nil {
			return err
		}
		p.greeted = true
	}
	_, newest := l.cfg.Store.Origin() // later changes wait for the next message
	for range pushBurst {
		if p.told.Load() >= newest {
			return nil
		}
		body, upto, err := l.changes(p.told.Load())
		if err != nil || body == nil {
			return err
		}
		if _, err := l.ask(ctx, p.process, body); err != nil {
			return err
		}
		p.told.Store(upto)
	}
	p.tell() // the rest follows after pushGap
	return nil
}

// fetch asks the peer for everything that this node lacks, and learns what the peer has.
func (l *Ledger) fetch(ctx context.Context, p *peer) error {
	store := l.cfg.Store
	origin, number := store.Origin()
	for {
		body, err := json.Marshal(message{
			Changes: &history.Batch{Origin: origin, Node: l.cfg.Node(), After: number, Upto: number}, // to be told what the peer has
			Marks:   store.Marks(), Pauses: store.ClusterPauses(), Seen: l.cfg.Seen(),
		})
		if err != nil {
			return err
		}
		r, err := l.ask(ctx, p.process, body)
		if err != nil {
			return err
		}
		for i := range r.Changes {
			if _, err := l.take(&r.Changes[i]); err != nil {
				return err
			}
		}
		l.takePauses(r.Pauses)
		l.hear(p.process, r.Seen)
		p.told.Store(r.Has)
		store.Resume(r.Has)
		if !r.More {
			l.meet(r.Node, r.Origin)
			p.known.Store(true)
			return nil
		}
	}
}

// changes returns a message with this node's changes after a number; nil if there are none.
func (l *Ledger) changes(after uint64) (body json.RawMessage, upto uint64, err error) {
	origin, newest := l.cfg.Store.Origin()
	if after >= newest {
		return nil, after, nil
	}
	l.encoding.Lock()
	defer l.encoding.Unlock()
	if l.body.after == after && l.body.upto > after {
		return l.body.body, l.body.upto, nil
	}
	b := l.batch(origin, after, maxBody)
	if body, err = json.Marshal(message{Changes: &b}); err != nil {
		return nil, 0, err
	}
	l.body = sent{after: after, upto: b.Upto, body: body}
	return body, b.Upto, nil
}

// flush waits until the reachable nodes have all changes of this node, or for ctx.
func (l *Ledger) flush(ctx context.Context) {
	_, newest := l.cfg.Store.Origin()
	behind := func(r Peer) bool {
		if _, silent := l.silent.Load(r.Process); silent {
			return false
		}
		p := l.peer(r.Process)
		p.tell()
		return p != nil && p.told.Load() < newest
	}
	for slices.ContainsFunc(l.reachable(), behind) {
		select {
		case <-ctx.Done():
			l.log.Info("not all nodes have the newest records of this one yet")
			return
		case <-time.After(pushGap / 10):
		}
	}
}

// Pause pauses a job on all nodes, or resumes it on all of them if over is true. It returns the
// processes that know of it now. The other nodes follow when they can be reached.
func (l *Ledger) Pause(ctx context.Context, pause history.Pause, over bool) (told []string, err error) {
	p, err := l.cfg.Store.PauseEverywhere(pause, over)
	if err != nil {
		return nil, err
	}
	l.cfg.Paused([]history.ClusterPause{p})
	signal(l.changed) // writes it into the store of a lease backend
	body, err := json.Marshal(message{Pauses: []history.ClusterPause{p}})
	if err != nil {
		return nil, err
	}
	peers := l.reachable()
	answered := make([]bool, len(peers))
	var asked sync.WaitGroup
	for i, r := range peers {
		asked.Go(func() {
			_, err := l.ask(ctx, r.Process, body)
			answered[i] = err == nil
		})
	}
	asked.Wait()
	for i, r := range peers {
		if answered[i] {
			told = append(told, r.Process)
		}
	}
	return told, nil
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
		return nil, errors.New("the question is too long")
	}
	for _, p := range l.reachable() {
		if p.Node == node {
			r, err := l.ask(ctx, p.Process, body)
			return r.Answer, err
		}
	}
	return nil, fmt.Errorf("node %s cannot be asked from here", node)
}

// Output returns the end of the output of a run of any node: what this node has of it, else
// what another has. All nodes keep the output of runs that did not succeed. Other output is
// only on the run's node, which the error names if it cannot be asked.
func (l *Ledger) Output(ctx context.Context, run history.Run) ([]history.Line, error) {
	lines, err := l.cfg.Output(run.Job, run.ID)
	if len(lines) > 0 || err != nil || run.Node == l.cfg.Node() {
		return lines, err
	}
	body, err := json.Marshal(message{Output: &outputOf{Job: run.Job, Run: run.ID}})
	if err != nil {
		return nil, err
	}
	shared := run.Outcome != "" && run.Outcome != history.Success
	for _, p := range l.reachable() {
		if p.Node != run.Node && !shared {
			continue
		}
		if r, err := l.ask(ctx, p.Process, body); err == nil && (len(r.Output) > 0 || !shared) {
			return r.Output, nil
		}
	}
	if !shared {
		return nil, fmt.Errorf("the output is on node %s, which cannot be asked from here", run.Node)
	}
	return nil, nil // it printed nothing, or that is too long ago
}
