package replication

import (
	"context"
	"maps"
	"math"
	"slices"

	"github.com/yacron2/yacron2/scheduler/history"
)

// A confined worker sends its changes to the voters like any node. But it gets only an excerpt of their records, and
// has to ask for that. A voter tells it when to ask. The Network has checked all that such a worker sends.

// ExcerptQuery is how a confined worker asks a voter for records.
type ExcerptQuery struct {
	// From has the jobs, each with the position up to which the worker has this voter's records.
	From map[string]uint64 `json:"from,omitempty"`
	// Running has the runs that are in progress as far as the worker knows.
	Running []history.Start `json:"running,omitempty"`
}

// excerpt answers an ExcerptQuery.
type excerpt struct {
	Records []history.Essential `json:"records,omitempty"`
	From    map[string]uint64   `json:"from,omitempty"` // for the next query
}

// maxRunning is the size of ExcerptQuery.Running, and of the entries that end those runs, in bytes.
const maxRunning = 50_000

// fetchExcerpt takes the place of fetch on a confined worker.
func (r *Replicator) fetchExcerpt(ctx context.Context, p *peer) error {
	replica := r.cfg.Store.Replica
	for {
		query := &ExcerptQuery{From: p.positions, Running: truncate(replica.Starts(), maxRunning)}
		out, err := r.ask(ctx, p.process, message{Changes: r.noChanges(), Excerpt: query})
		if err != nil {
			return err
		}
		r.mergeExcerpt(out.Excerpt.Records)
		r.pauses.merge(out.Pauses)
		r.mergeSilences(out.Silences)
		p.positions = out.Excerpt.From
		p.acked.Store(out.Has)
		replica.Resume(out.Has)
		if !out.More {
			r.markSynced(out.Node, out.Origin)
			p.known.Store(true)
			return nil
		}
	}
}

func (r *Replicator) mergeExcerpt(records []history.Essential) {
	replica := r.cfg.Store.Replica
	for _, e := range records {
		// States name the origin of a run, and the scheduler needs the node.
		namesOwnNode := e.Run != nil && e.Run.Node != "" && !e.Run.Inferred
		if namesOwnNode && replica.NodeOf(e.Origin) == "" {
			replica.Merge(history.Batch{Origin: e.Origin, Node: e.Run.Node, Upto: 1})
		}
	}
	if news := replica.MergeEssentials(records); len(news) > 0 {
		r.cfg.OnRemoteRecords(news)
	}
}

// serveExcerpt completes the reply to a message with an ExcerptQuery.
func (r *Replicator) serveExcerpt(process string, m *message, out *reply) {
	if p := r.peer(process); p != nil {
		p.follows.Store(&m.Excerpt.From) // first, so that no record arrives unnoticed
	}
	if m.Changes != nil && out.Has >= m.Changes.Upto {
		r.markSynced(m.Changes.Node, m.Changes.Origin)
	}

	replica := r.cfg.Store.Replica
	over := truncate(replica.Over(m.Excerpt.Running), maxRunning)
	found := replica.Excerpt(m.Excerpt.From)
	out.Pauses = r.pauses.within(maxState)
	out.Silences = silencesBeside(out.Pauses, r.cfg.Store, maxState)
	out.Excerpt.From = maps.Clone(m.Excerpt.From)

	space := max(maxBody-maxRunning-size(out), minChanges)
	room := space
	for job := range m.Excerpt.From {
		if records := truncate(found.ByJob[job], space); len(records) > 0 {
			room -= size(records)
			if room < 0 && len(out.Excerpt.Records) > 0 {
				out.More = true
				return
			}
			out.Excerpt.Records = append(out.Excerpt.Records, records...)
		}
		out.Excerpt.From[job] = found.Next
	}
	out.Excerpt.Records = append(out.Excerpt.Records, over...)
}

// remind takes the place of update if the peer is a confined worker.
func (r *Replicator) remind(ctx context.Context, p *peer) error {
	if !p.needsFetch.Swap(false) {
		return nil
	}
	_, err := r.ask(ctx, p.process, message{Fetch: true})
	return err
}

// followers returns the confined workers that have asked this node for an excerpt.
func (r *Replicator) followers() (list []*peer) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.peers {
		if p.follows.Load() != nil {
			list = append(list, p)
		}
	}
	return list
}

// remindFollowers makes the confined workers fetch whose jobs have some new entries.
func (r *Replicator) remindFollowers(news []history.Entry) {
	for _, p := range r.followers() {
		jobs := *p.follows.Load()
		followed := func(e history.Entry) bool {
			_, found := jobs[e.Job()]
			return found
		}
		if slices.ContainsFunc(news, followed) {
			r.Met(p.process)
		}
	}
}

// remindOfOwnChanges is remindFollowers for the changes of this node after a number. It returns the newest number.
func (r *Replicator) remindOfOwnChanges(after uint64) uint64 {
	origin, newest := r.cfg.Store.Origin()
	if newest > after && len(r.followers()) > 0 {
		r.remindFollowers(r.cfg.Store.Replica.Batch(origin, after, math.MaxInt).Entries)
	}
	return newest
}

// pausesArrived announces the pauses of another node. It may be a worker, which does not reach the confined ones.
func (r *Replicator) pausesArrived(news []history.ClusterPause) {
	r.cfg.Paused(news)
	for _, p := range r.followers() {
		r.Met(p.process)
	}
}

// noteBacklog asks for the archive of a confined worker whose changes are so many that its recent history may have
// dropped some of them.
func (r *Replicator) noteBacklog(process string, changes *history.Batch) {
	if len(changes.Entries) < history.DefaultLimits().RunsPerJob {
		return
	}
	if other, found := r.find(process); found && other.Confined {
		r.cfg.Overflowed(other.Node)
	}
}

// trusted returns the reachable peers that are not confined workers. Only they get all records.
func (r *Replicator) trusted() []Peer {
	return slices.DeleteFunc(slices.Clone(r.reachable()), func(p Peer) bool { return p.Confined })
}
