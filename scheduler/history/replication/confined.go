package replication

import (
	"context"
	"maps"
	"math"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
)

// A confined worker sends its changes to the voters like any node. However, it receives only an excerpt of the voters'
// records, which it must request. A voter tells the worker when there is something new. The Network has already
// validated everything that a confined worker sends.

// ExcerptQuery is how a confined worker asks a voter for records.
type ExcerptQuery struct {
	// From maps each job to the position up to which the worker has this voter's records.
	From map[string]uint64 `json:"from,omitempty"`
	// Running has the runs that are in progress as far as the worker knows.
	Running []history.Start `json:"running,omitempty"`
}

// excerpt answers an ExcerptQuery.
type excerpt struct {
	Records []history.Essential `json:"records,omitempty"`
	From    map[string]uint64   `json:"from,omitempty"` // for the next query
}

// maxRunning is the size limit in bytes of ExcerptQuery.Running, and of the entries that end those runs.
const maxRunning = 50_000

// fetchExcerpt takes the place of fetch on a confined worker.
func (r *Replicator) fetchExcerpt(ctx context.Context, p *peer) error {
	replica := r.cfg.History.Replica
	for {
		query := &ExcerptQuery{From: p.positions, Running: truncate(replica.Starts(), maxRunning)}
		out, err := r.ask(ctx, p.process, message{Changes: r.noChanges(), Excerpt: query})
		if err != nil {
			return err
		}
		r.mergeExcerpt(out.Excerpt.Records)
		r.pauses.merge(out.Pauses)
		r.mergeSilences(out.Silences)
		r.mergePlanned(out.Planned)
		p.positions = out.Excerpt.From
		p.acked.Store(out.Has)
		replica.Resume(out.Has)
		if !out.More {
			r.markSynced(out.Node, out.ReplicaID)
			p.known.Store(true)
			return nil
		}
	}
}

func (r *Replicator) mergeExcerpt(records []history.Essential) {
	replica := r.cfg.History.Replica
	for _, e := range records {
		// Job states identify a run by its replica ID, so the scheduler must be able to look up the replica's node.
		namesOwnNode := e.Run != nil && e.Run.Node != "" && !e.Run.Inferred
		if namesOwnNode && replica.NodeOf(e.ReplicaID) == "" {
			replica.Merge(history.Batch{ReplicaID: e.ReplicaID, Node: e.Run.Node, Upto: 1})
		}
	}
	if news := replica.MergeEssentials(records); len(news) > 0 {
		r.cfg.OnRemoteRecords(news)
	}
}

// serveExcerpt completes the reply to a message with an ExcerptQuery.
func (r *Replicator) serveExcerpt(process string, m *message, out *reply) {
	r.follow(process, m.Excerpt.From) // This comes first, so that any later record triggers a reminder.
	if m.Changes != nil && out.Has >= m.Changes.Upto {
		r.markSynced(m.Changes.Node, m.Changes.ReplicaID)
	}

	replica := r.cfg.History.Replica
	over := truncate(replica.EndsOf(m.Excerpt.Running), maxRunning)
	found := replica.Excerpt(m.Excerpt.From)
	out.Pauses, out.Silences, out.Planned = r.pauses.withDecisions(maxState)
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

// remind tells a confined worker to fetch an excerpt, if there is something new.
func (r *Replicator) remind(ctx context.Context, p *peer) error {
	if !p.needsFetch.Swap(false) {
		return nil
	}
	_, err := r.ask(ctx, p.process, message{Fetch: true})
	return err
}

// follow records the jobs whose records a confined worker fetches.
func (r *Replicator) follow(process string, jobs map[string]uint64) {
	if jobs == nil { // A worker without shared jobs still needs reminders of pauses and silences.
		jobs = make(map[string]uint64)
	}
	p := r.peer(process)
	r.mu.Lock()
	defer r.mu.Unlock()
	if p != nil && r.peers[process] == p { // Otherwise the exchange has ended.
		r.setFollowed(p, jobs)
	}
}

// setFollowed replaces peer.follows, and updates Replicator.followers; mu is held.
func (r *Replicator) setFollowed(p *peer, jobs map[string]uint64) {
	for job := range p.follows {
		delete(r.followers[job], p)
		if len(r.followers[job]) == 0 {
			delete(r.followers, job)
		}
	}
	for job := range jobs {
		if r.followers[job] == nil {
			r.followers[job] = make(map[*peer]bool)
		}
		r.followers[job][p] = true
	}
	p.follows = jobs
}

// remindFollowers tells each confined worker to fetch an excerpt if one of its jobs has new entries.
func (r *Replicator) remindFollowers(news []history.Entry) {
	jobs := lists.Set(lists.Map(news, history.Entry.Job))
	r.mu.Lock()
	defer r.mu.Unlock()
	for job := range jobs {
		for p := range r.followers[job] {
			p.refetch()
		}
	}
}

// remindAll tells each confined worker that has fetched an excerpt to fetch another.
func (r *Replicator) remindAll() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.peers {
		if p.follows != nil {
			p.refetch()
		}
	}
}

// remindOfOwnChanges is remindFollowers for the changes of this node after a number. It returns the newest number.
func (r *Replicator) remindOfOwnChanges(after uint64) uint64 {
	replicaID, newest := r.cfg.History.ReplicaID()
	r.mu.Lock()
	hasFollowers := len(r.followers) > 0
	r.mu.Unlock()
	if newest > after && hasFollowers {
		r.remindFollowers(r.cfg.History.Replica.Batch(replicaID, after, math.MaxInt).Entries)
	}
	return newest
}

// pausesArrived announces pauses from another node. It also notifies the confined workers, because the sender may be a
// worker that cannot reach them.
func (r *Replicator) pausesArrived(news []history.ClusterPause) {
	r.cfg.Paused(news)
	r.remindAll()
}

// checkOverflow requests the archive of a confined worker whose backlog is so large that its recent history may have
// evicted some records. This node has the worker's changes up to the number has.
func (r *Replicator) checkOverflow(process string, changes *history.Batch, has uint64) {
	backlog := uint64(len(changes.Entries)) + max(changes.Upto, has) - has
	if backlog < uint64(history.DefaultLimits().RunsPerJob) { //nolint:gosec // a positive constant
		return
	}
	if other, found := r.find(process); found && other.Confined {
		r.cfg.Overflowed(other.Node)
	}
}

// trusted returns the reachable peers that are not confined workers. Only they get all records.
func (r *Replicator) trusted() []Peer {
	if n := r.connected(); n != nil {
		return n.Trusted()
	}
	return nil
}
