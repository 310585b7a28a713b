package replication

import (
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

// peer is the state of the exchange with one process of another node. Each peer has its own goroutine, so that a slow
// node does not delay the other nodes.
type peer struct {
	process    string
	wake       chan struct{}
	hurry      chan struct{} // ends the pause after a message
	needsFetch atomic.Bool   // ask for what this node lacks
	known      atomic.Bool   // all of the peer's records have been received
	acked      atomic.Uint64 // up to which number the peer has this node's changes

	follows   map[string]uint64 // the newest ExcerptQuery.From of a confined worker; guarded by Replicator.mu
	positions map[string]uint64 // this node's next ExcerptQuery.From; used only by exchange

	sending, receiving batchSize // used only by exchange
}

// notify makes the peer's goroutine send what is new.
func (p *peer) notify() {
	if p != nil {
		notify.Send(p.wake)
	}
}

// refetch schedules a comparison of records with the peer. p may be nil.
func (p *peer) refetch() {
	if p != nil {
		p.needsFetch.Store(true)
		p.notify()
	}
}

// peer returns the exchange with a process, and begins it if there is none; nil after Stop.
func (r *Replicator) peer(process string) *peer {
	r.mu.Lock()
	defer r.mu.Unlock()
	if p := r.peers[process]; p != nil || r.ctx.Err() != nil {
		return p
	}
	p := &peer{process: process, wake: make(chan struct{}, 1), hurry: make(chan struct{}, 1)}
	p.needsFetch.Store(true)
	r.peers[process] = p
	r.done.Go(func() { r.exchange(p) })
	notify.Send(p.wake)
	return p
}

// exchange serves one peer until it cannot be reached any more.
func (r *Replicator) exchange(p *peer) {
	defer func() {
		r.mu.Lock()
		r.setFollowed(p, nil)
		delete(r.peers, p.process)
		delete(r.seen, p.process)
		r.mu.Unlock()
	}()
	pause := pushGap
	for r.ctx.Err() == nil {
		select {
		case <-r.ctx.Done():
			return
		case <-p.wake:
		}
		other, found := r.find(p.process)
		if !found {
			return
		}
		err := r.update(r.ctx, p, other)
		var hurry <-chan struct{}
		if err == nil {
			pause = pushGap
			hurry = p.hurry
		} else {
			r.log.Debug("record exchange failed", "instance", p.process, "error", err)
			p.needsFetch.Store(true)
			notify.Send(p.wake)
			pause = min(2*pause, retryMax)
		}
		r.throttle(pause, hurry)
	}
}

// throttle waits for pause, or until hurry is signalled. While many jobs are starting it waits up to
// busyGap: the starts need the CPU, and a run that has ended meanwhile is sent once, not twice.
func (r *Replicator) throttle(pause time.Duration, hurry <-chan struct{}) {
	for began := time.Now(); ; {
		_, before := r.cfg.History.ReplicaID()
		select {
		case <-r.ctx.Done():
			return
		case <-hurry:
			return
		case <-time.After(pause):
		}
		if _, now := r.cfg.History.ReplicaID(); now-before < busyChanges || time.Since(began) >= busyGap {
			return
		}
	}
}

// update brings this node and the peer up to date with each other.
func (r *Replicator) update(ctx context.Context, p *peer, other Peer) error {
	if other.Confined {
		return r.remind(ctx, p)
	}
	fetch := r.fetch
	if other.Confining {
		fetch = r.fetchExcerpt
	}
	if p.needsFetch.Swap(false) {
		if err := fetch(ctx, p); err != nil {
			return err
		}
	}
	_, newest := r.cfg.History.ReplicaID() // later changes wait for the next message
	for range pushBurst {
		if p.acked.Load() >= newest {
			return nil
		}
		body, upto, err := r.changes(p.acked.Load(), p.sending.bytes())
		if err != nil {
			return err
		}
		began := time.Now()
		_, err = r.send(ctx, p.process, body)
		p.sending.adapt(time.Since(began), err == nil && upto < newest)
		if err != nil {
			return err
		}
		p.acked.Store(upto)
	}
	p.notify() // the rest follows after pushGap
	return nil
}

// fetch asks the peer for everything that this node lacks, and learns what the peer has.
func (r *Replicator) fetch(ctx context.Context, p *peer) error {
	more, err := r.fetchBatch(ctx, p)
	for more {
		release := r.awaitTurn(ctx)
		more, err = r.fetchBatch(ctx, p)
		release()
	}
	return err
}

// awaitTurn waits while a different peer sends a batch of a backlog, because both peers would send the same records.
// The wait is limited, because that peer may have the slower link.
func (r *Replicator) awaitTurn(ctx context.Context) (release func()) {
	select {
	case r.turn <- struct{}{}:
		return func() { <-r.turn }
	case <-ctx.Done():
	case <-time.After(turnWait):
	}
	return func() {}
}

// fetchBatch sends one request of fetch, and reports whether the peer has more changes.
func (r *Replicator) fetchBatch(ctx context.Context, p *peer) (more bool, err error) {
	replica := r.cfg.History.Replica
	pauses, silences, planned, seen := r.state()
	began := time.Now()
	out, err := r.ask(ctx, p.process, message{
		Changes: r.noChanges(), Room: p.receiving,
		Marks: replica.Marks(), Pauses: pauses, Silences: silences, Planned: planned, Seen: seen,
	})
	p.receiving.adapt(time.Since(began), out.More)
	if err != nil {
		return false, err
	}
	for i := range out.Changes {
		if _, err := r.merge(&out.Changes[i]); err != nil {
			return false, err
		}
	}
	r.pauses.merge(out.Pauses)
	r.mergeSilences(out.Silences)
	r.mergePlanned(out.Planned)
	r.storeSeen(p.process, out.Seen)
	p.acked.Store(out.Has)
	replica.Resume(out.Has)
	if !out.More {
		r.markSynced(out.Node, out.ReplicaID)
		p.known.Store(true)
		r.cfg.Compared(out.Node)
	}
	return out.More, nil
}

// noChanges returns an empty batch of this node, which asks for reply.Has.
func (r *Replicator) noChanges() *history.Batch {
	replicaID, number := r.cfg.History.ReplicaID()
	return &history.Batch{ReplicaID: replicaID, Node: r.cfg.Node(), After: number, Upto: number}
}

// changes returns a message with this node's changes after a number, in about room bytes. There must be at least one
// such change.
func (r *Replicator) changes(after uint64, room int) (body json.RawMessage, upto uint64, err error) {
	replicaID, _ := r.cfg.History.ReplicaID()
	c := &r.cached
	c.Lock()
	defer c.Unlock()
	if c.body == nil || c.after != after || c.room != room {
		b, data, err := r.batch(replicaID, after, room)
		if err != nil {
			return nil, 0, err
		}
		c.after = after
		c.room = room
		c.upto = b.Upto
		c.body = slices.Concat([]byte(`{"changes":`), data, []byte("}"))
	}
	return c.body, c.upto, nil
}

// Flush waits until the reachable nodes have all changes of this node, or until ctx is done.
func (r *Replicator) Flush(ctx context.Context) {
	_, newest := r.cfg.History.ReplicaID()
	behind := func(other Peer) bool {
		p := r.peer(other.Process)
		p.notify()
		return p != nil && p.acked.Load() < newest
	}
	for slices.ContainsFunc(r.trusted(), behind) {
		select {
		case <-ctx.Done():
			r.log.Info("timed out sending the newest records to other nodes")
			return
		case <-time.After(pushGap / 10):
		}
	}
}

// Pause pauses a job on all nodes, or resumes the job if over is true. It returns the processes that have confirmed the
// decision. Unreachable nodes follow when they reconnect. The error is history.ErrTooManyPauses or an error of the
// store. A decision that this node could not store is still sent.
//
// If the client is limited to some jobs, owns matches the client's jobs and patterns. Otherwise owns is nil.
func (r *Replicator) Pause(ctx context.Context, pause history.Pause, over bool, owns func(job string) bool) (acked []string, err error) {
	pause = pause.Shortened()
	p, err := r.pauses.decide(history.ClusterPause{Pause: pause, Over: over}, owns, r.stateLimit())
	if !history.InEffect(err) {
		return nil, err
	}
	r.cfg.Paused([]history.ClusterPause{p})
	r.page.hurry() // With a lease backend, the next page carries the decision.
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var mu sync.Mutex
	lists.Parallel(r.reachable(), func(_ int, other Peer) {
		if _, err := r.ask(ctx, other.Process, message{Pauses: []history.ClusterPause{p}}); err == nil {
			mu.Lock()
			defer mu.Unlock()
			acked = append(acked, other.Process)
		}
	})
	slices.Sort(acked)
	return acked, err
}

// Question sends a question to Config.Answer of another node. The answer is nil if the node's version does not support
// questions.
func (r *Replicator) Question(ctx context.Context, node string, question any) (json.RawMessage, error) {
	data, err := json.Marshal(question)
	if err != nil {
		return nil, err
	}
	body, err := json.Marshal(message{Question: data})
	if err != nil || len(body) > maxBody {
		return nil, errors.New("the request is too large")
	}
	other, found := r.findNode(node)
	if !found {
		return nil, fmt.Errorf("node %s is not reachable from this node", node)
	}
	out, err := r.send(ctx, other.Process, body)
	return out.Answer, err
}

// Output returns the last output lines of a run of any node. It asks other nodes if this node does not have the lines.
// All nodes keep the output of unsuccessful runs. Other output is only on the run's node, and the error names that node
// if it is unreachable.
func (r *Replicator) Output(ctx context.Context, run history.Run) ([]history.Line, error) {
	lines, err := r.cfg.Output(run.Job, run.ID)
	if len(lines) > 0 || err != nil || run.Node == r.cfg.Node() {
		return lines, err
	}
	m := message{Output: &outputOf{Job: run.Job, Run: run.ID}}
	shared := run.Outcome != "" && run.Outcome != history.Success && run.Outcome != history.NotYet
	peers := r.reachable()
	if i := slices.IndexFunc(peers, func(p Peer) bool { return p.Node == run.Node }); i >= 0 && !shared {
		peers = peers[i : i+1] // Without a match, all peers are asked, because the node may have been renamed.
	}
	for _, p := range peers {
		if p.Confined && p.Node != run.Node {
			continue // The worker must neither learn the ID of the run, nor supply its output.
		}
		isOnlySource := !shared && p.Node == run.Node
		out, err := r.ask(ctx, p.Process, m)
		if err == nil && (len(out.Output) > 0 || isOnlySource) {
			return out.Output, nil
		}
	}
	if !shared {
		return nil, fmt.Errorf("the output is on node %s, which is not reachable from this node", run.Node)
	}
	return nil, nil // The run printed nothing, or its output has expired.
}
