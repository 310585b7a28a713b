package scheduler

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
)

const (
	// silentAfter is how long the runs of a node that is not heard count as running. It covers a restart of its agent.
	silentAfter = 3 * time.Second
	// goneAfter is how long they keep their slots and hold up their chains.
	goneAfter = 24 * time.Hour
	// pausesWait is how long a node that was away waits for the pauses of the others at most, or a second longer
	// if its majority keeps returning. Jobs with a short deadline wait for a quarter of it.
	pausesWait = 2 * time.Second
	// storeWait is how long PreferLeader jobs wait for the store while the election has a majority. On gossip, the
	// store connects a moment after the election. It is within the shortest deadline.
	storeWait = time.Second / 2
)

// roles is the core.Cluster of a Dispatcher.
type roles struct {
	d         *Dispatcher
	view      *election.View
	heard     map[core.Holder]string // with this node
	reachable bool                   // the shared store answers
	lost      time.Time              // when it last stopped answering
	leads     bool
	outvoted  core.Time // see core.Cluster
	stale     bool      // the roles of the jobs must be computed again

	storeDue   time.Time // the end of storeWait; zero: the store answers, or there is no majority
	connecting bool      // that is still ahead

	presence core.PresenceTracker
	counted  time.Time // when silence was last counted
	waits    bool      // the result of Roster.Waits then, with a majority
	// returned is when this node started, woke or regained a majority, until it has the records of the others.
	returned time.Time
	waitEnds time.Time // however often that happens
	woken    time.Time // when it was last frozen or suspended; its view is outdated then
	hurried  bool      // jobs with a short deadline no longer wait for those
	nextTick time.Time // the earliest entry.next; zero: none
}

func newRoles(d *Dispatcher) roles {
	return roles{d: d, presence: core.PresenceTracker{
		SilentAfter: core.Time(silentAfter.Milliseconds()), GoneAfter: core.Time(goneAfter.Milliseconds()),
		Node:    func(h core.Holder) string { return d.history.Replica.NodeOf(fmt.Sprintf("%016x", uint64(h))) },
		Removed: func(node string) bool { return Removed(d.roles.view, node) },
	}}
}

// Removed reports whether a node is certainly no longer among the peers of a view, which may be nil.
func Removed(view *election.View, node string) bool {
	if view != nil && view.Lease() != nil {
		return slices.Contains(view.Lease().Removed, node)
	}
	return view != nil && view.Quorate() && !view.Conflict() && node != view.NodeName() &&
		!slices.ContainsFunc(view.Peers(), func(p election.Peer) bool {
			return p.Status != election.StatusSelf && (p.NodeName == "" || p.NodeName == node)
		})
}

// Decide says whether this node runs a firing of the job that is due now. It is election.Decide
// among the nodes that the job may run on.
func (j *Job) Decide(elect bool, v *election.View) election.Decision {
	return j.restrict(election.Decide(j.ClusterPolicy, elect, v.Among(j.Nodes), j.Name), election.Skip)
}

// ownedWith reports whether Decide is certainly the same for another job, which may be nil.
func (j *Job) ownedWith(other *Job, v *election.View) bool {
	return other != nil && j.ClusterPolicy == other.ClusterPolicy && len(j.Nodes)+len(other.Nodes) == 0 && j.Excluded == other.Excluded &&
		(v == nil || v.Distribution() != election.Spread)
}

// restrict replaces the decision to run a job on a node that it excludes. The election makes such a
// decision if every node runs the job, and while the view has the tags from before a reload.
func (j *Job) restrict(d election.Decision, instead election.Action) election.Decision {
	if j.Excluded && d.Action == election.Run {
		d = j.Nodes.Excluded()
		d.Action = instead
	}
	return d
}

// Role implements core.Cluster.
func (r *roles) Role(key, job string) core.Role {
	l, e := core.LaneOf(key), r.d.plan.configured(job)
	switch {
	case r.abandons(l):
		return core.Recorder
	case r.d.phase != phaseRunning, e != nil && e.held, r.d.plan.lacks(key):
		return core.Bystander
	case l != shared:
		return core.Owner
	case e != nil && e.chain != nil && e.chain.lane == shared:
		return e.role
	case r.leads && e != nil: // it finishes what is left, or records what it can't run
		return core.Owner
	case r.leads:
		return core.Recorder
	}
	return core.Bystander
}

// abandons reports whether this agent is stopping, and no other will continue the work of a lane.
func (r *roles) abandons(l core.Lane) bool {
	durable := r.d.cfg.Durable || r.d.runs.outgoing != nil
	switch {
	case r.d.phase <= phaseRunning:
		return false
	case l == shared:
		return !durable && r.view != nil && r.view.Lease() == nil && r.view.VotersNeeded() == 0
	}
	return !durable || l == alone
}

// Presence implements core.Cluster.
func (r *roles) Presence(h core.Holder) core.Presence {
	if h == legacyHolder || r.heard[h] != "" {
		return core.Alive
	}
	p := r.presence.Presence(h)
	if p == core.Alive && r.reachable && !r.waits {
		r.waits, r.counted = true, time.Now()
	}
	return p
}

// Heard implements core.Cluster.
func (r *roles) Heard(h core.Holder) { r.presence.Heard(h) }

// nodeOf returns the name of the node of a holder.
func (r *roles) nodeOf(h core.Holder) string { return cmp.Or(r.heard[h], r.presence.Node(h)) }

// hears reports whether a holder of a node is heard.
func (r *roles) hears(node string) bool {
	return slices.Contains(slices.Collect(maps.Values(r.heard)), node)
}

// Reaches reports whether the runs of a node are known to be watched by its agent.
func (d *Dispatcher) Reaches(node string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	v := d.roles.view // the store does not hear versions before 0.3
	return node == d.node() || d.roles.hears(node) || d.roles.connected(node) || v != nil && v.Lease() != nil && v.Lease().Holder == node
}

// connected reports whether a node is a peer that answers.
func (r *roles) connected(node string) bool {
	return r.view != nil && slices.ContainsFunc(r.view.Peers(), func(p election.Peer) bool { return p.NodeName == node && p.Status.Fresh() })
}

// OutvotedUntil implements core.Cluster.
func (r *roles) OutvotedUntil() core.Time { return r.outvoted }

// Fallback implements core.Cluster.
func (r *roles) Fallback(name string) core.Fallback {
	if c := r.d.plan.named(name); c != nil {
		return c.fallback
	}
	return core.Fallback{}
}

// Holders implements core.Cluster. Only gossip can lose the state of the limits while their runs go on.
func (r *roles) Holders(before core.Time) (holders []core.Holder) {
	if r.view == nil || r.view.Lease() != nil || r.d.now().Sub(timeOf(before)) > goneAfter {
		return nil
	}
	nodes, wiped := make(map[string]bool), false
	for origin := range r.d.history.Replica.Marks() {
		h := HolderOf(origin)
		node := r.nodeOf(h)
		wiped, nodes[node] = wiped || nodes[node], true
		if !r.connected(node) {
			holders = append(holders, h)
		}
	}
	if !wiped {
		return nil // the cluster is new
	}
	holders = slices.AppendSeq(holders, maps.Keys(r.heard))
	slices.Sort(holders)
	return slices.Compact(holders)
}

// update takes in what the coordinator knows, and returns how long the loop may sleep.
func (r *roles) update(view *election.View, heard map[core.Holder]string, reachable, synced bool) (sleep time.Duration) {
	d, sleep := r.d, forever
	if view != r.view && view != nil && (r.view == nil || view.Quorate() && !r.view.Quorate()) {
		r.awaitOthers()
	}
	if r.view.Outvoted() {
		r.outvoted = millis(d.now()) // not earlier: a job that was renamed would repeat a firing
	}
	if r.reachable && !reachable {
		r.lost = time.Now()
	} else if !r.reachable && reachable {
		r.counted = time.Now()
		d.loop.ClusterChanged()
	}
	r.stale = r.stale || view != r.view || reachable != r.reachable
	r.view, r.reachable = view, reachable
	if !r.returned.IsZero() {
		waited := time.Since(r.returned)
		if view == nil || view.Settled() && synced && time.Since(r.woken) >= pausesWait/4 || waited >= pausesWait || time.Until(r.waitEnds) <= 0 {
			r.returned, r.stale = time.Time{}, true
		} else if sleep = pausesWait / 100; waited >= pausesWait/4 && !r.hurried {
			r.hurried, r.stale = true, true
		}
	}

	sleep = min(sleep, r.awaitStore())
	r.countSilence(heard)
	if r.stale {
		r.assign()
	}
	return sleep
}

// countSilence passes the time since its last call to the presence. What exceeds a sleep of the loop is this node's own silence.
func (r *roles) countSilence(heard map[core.Holder]string) {
	clear(r.heard)
	if r.heard == nil {
		r.heard = make(map[core.Holder]string)
	}
	maps.Copy(r.heard, heard)
	r.heard[r.d.me] = r.d.node()
	elapsed := min(time.Since(r.counted), forever)
	if r.waits {
		elapsed = min(elapsed, time.Second)
	} else if r.presence.Waits(r.heard) { // a silence begins now
		elapsed = 0
	}
	if r.presence.Tick(core.Time(elapsed.Milliseconds()), r.heard, r.reachable) {
		r.d.loop.ClusterChanged()
	}
	r.counted, r.waits = time.Now(), r.reachable && r.presence.Waits(r.heard)
}

// awaitOthers begins the wait for the pauses and records of the other nodes.
func (r *roles) awaitOthers() {
	if r.returned.IsZero() {
		r.waitEnds = time.Now().Add(pausesWait * 3 / 2) // within the deadlines that are not short
	}
	r.returned, r.hurried, r.stale = time.Now(), false, true
}

// woke is called when the agent has not run for a while. The other nodes may have gone on without it.
func (r *roles) woke() {
	if r.view != nil {
		r.woken = time.Now()
		r.awaitOthers()
	}
}

// awaitStore sets connecting, and returns how long that lasts.
func (r *roles) awaitStore() time.Duration {
	if r.reachable || r.view == nil || !r.view.Quorate() {
		r.storeDue = time.Time{}
	} else if r.storeDue.IsZero() {
		r.storeDue = time.Now().Add(storeWait)
	}
	left := time.Until(r.storeDue)
	r.stale, r.connecting = r.stale || r.connecting != (left > 0), left > 0
	if !r.connecting {
		return forever
	}
	return left
}

// reloaded is called after the jobs have changed.
func (r *roles) reloaded() {
	r.assign()
	r.restartTicks(r.d.now())
}

// assign computes the role in each job, and tells the loop what has changed.
func (r *roles) assign() {
	d := r.d
	leads := d.plan.elect && r.reachable && r.returned.IsZero() && election.Decide(election.Leader, true, r.view, "").Action == election.Run
	r.stale = false
	if leads != r.leads {
		r.leads = leads
		if leads && slices.ContainsFunc(d.plan.jobs, func(e *entry) bool { return e.job.limited() }) {
			d.loop.Rewrite(core.SlotsKey) // a state that exists can't be mistaken for one that was lost
		}
		d.loop.ClusterChanged()
	}
	d.plan.keepUnstored(r.reachable && r.view != nil && r.view.Quorate() || r.view.Outvoted())
	owner, previous := undecided, (*Job)(nil)
	for _, c := range d.plan.chains {
		sole, changed := false, false
		for _, e := range c.members {
			role, held := e.role, e.held
			if !e.job.ownedWith(previous, r.view) {
				if decision := e.job.Decide(d.plan.elect, r.view); decision != *owner {
					owner = new(decision)
				}
			}
			e.owner, previous = owner, e.job
			e.held = !r.returned.IsZero() && !(r.hurried && e.job.deadline() < 2*pausesWait)
			var cutOff bool
			e.role, cutOff = r.sharedRole(e)
			if e.name == c.name {
				sole = cutOff && !e.held && (c.isAlone() || !r.connecting)
			}
			moved := e.role != role || e.held != held
			changed = changed || moved || e.awaitsRecord // the node of that run may have left
			if moved && e.name != c.name {
				d.loop.Touch(shared.Key(e.name)) // it may have had a state of its own
				d.loop.Touch(local.Key(e.name))
			}
		}
		sole = sole && c.mayBeAlone()
		if sole != c.isAlone() && d.phase <= phaseRunning {
			r.switchLane(c)
		}
		if changed {
			d.plan.touch(c)
		}
	}
}

// sharedRole returns this node's role in the shared state of a job. cutOff means that it would run the job, but
// can't use that state.
func (r *roles) sharedRole(e *entry) (role core.Role, cutOff bool) {
	v, job := r.view, e.job
	converging := job.ClusterPolicy == election.PreferLeader && e.owner.Code == election.CodeHold && e.owner.Owner == r.d.node() && v.Quorate()
	switch {
	case e.chain.lane != shared:
		return core.Bystander, false
	case e.owner.Code == election.CodeNoNode && r.leads:
		return core.Recorder, false
	case e.owner.Action != election.Run && !converging:
		return core.Bystander, false
	case !r.reachable, job.ClusterPolicy == election.PreferLeader && r.d.stores.stalled:
		return core.Bystander, !converging
	case v.Quorate() && e.owner.Code != election.CodeNoHolder:
		return core.Owner, false
	}
	// This node does not speak for the cluster, so it must not change the schedule in the state.
	if sum := r.d.loop.State(e.chain.key()).Progress.Timetable; sum != 0 && sum != e.chain.table.Sum {
		return core.Bystander, true
	}
	if v.JobSetsAhead() > 0 { // those nodes have the job too
		return core.Bystander, false
	}
	return core.Owner, false
}

// mayBeAlone reports whether no job of a chain needs a majority.
func (c *jobChain) mayBeAlone() bool {
	return !slices.ContainsFunc(c.members, func(e *entry) bool { return e.job.ClusterPolicy != election.PreferLeader || e.job.limited() })
}

// mayRunUnseen reports whether a node whose records do not arrive may run a chain, which may be nil, alone.
func (r *roles) mayRunUnseen(c *jobChain) bool {
	return c != nil && c.lane == shared && c.mayBeAlone() && (r.view == nil || r.view.Lease() != nil || r.runnerMissing(c))
}

// runnerMissing reports whether a voter does not answer, or a worker that a job of the chain may go to. The tags of a
// worker are unknown until it has answered once.
func (r *roles) runnerMissing(c *jobChain) bool {
	return slices.ContainsFunc(r.view.Peers(), func(p election.Peer) bool {
		named := func(e *entry) bool {
			return e.job.Nodes.Names(p.NodeName, p.Tags) || len(e.job.Nodes) > 0 && p.LastSeen.IsZero()
		}
		return !p.Status.Fresh() && (!p.Worker || slices.ContainsFunc(c.members, named))
	})
}

// peerMissing reports whether a voter in the view, which must exist, does not answer.
func (r *roles) peerMissing() bool {
	return slices.ContainsFunc(r.view.Voters(), func(p election.Peer) bool { return !p.Status.Fresh() })
}

// switchLane moves the new firings of a chain to the alone lane, or back.
func (r *roles) switchLane(c *jobChain) {
	d, now := r.d, millis(r.d.now())
	if c.isAlone() {
		c.fallback.End(d.loop, c.name, now)
	} else {
		c.fallback.Begin(d.loop, d.plan.chainIn(c, shared), now)
	}
	d.loop.Set(d.plan.chainIn(c, alone))
	d.plan.touch(c)
}
