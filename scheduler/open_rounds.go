package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
)

// rounds shows the rounds of a chain: the open ones from its state, and the others from the history. It must not
// be used after mu was released.
type rounds struct {
	*jobChain
	d     *Dispatcher
	state core.State         // with the rounds of all lanes
	keys  map[stepKey]string // of the work that is in other states
	steps map[stepKey]*Step

	archived []history.Record // of the one round that is shown
}

type stepKey struct {
	job string
	at  core.Time
}

func (p *planned) rounds(c *jobChain) *rounds {
	d := p.d
	r := &rounds{jobChain: c, d: d, state: d.loop.State(c.key())}
	for _, key := range c.keys()[1:] {
		for _, round := range d.loop.State(key).Rounds {
			if slices.ContainsFunc(round.Work, func(w core.Work) bool { return p.recorded(w.Job).chain == c }) {
				r.merge(key, round)
			}
		}
	}
	return r
}

// merge adds the work in a round of another state. Of two for one job and firing, it keeps one that has not ended.
func (r *rounds) merge(key string, other core.Round) {
	if r.keys == nil {
		r.keys = make(map[stepKey]string)
	}
	round := r.state.Rounds.At(other.Firing)
	if round == nil {
		round = r.state.Rounds.Insert(core.Round{Firing: other.Firing})
	}
	own := core.Round{Work: round.Work}
	for _, w := range other.Work {
		switch known := own.Of(w.Job); {
		case known == nil:
			round.Work = append(round.Work, w)
		case known.Phase == core.Settled && w.Phase != core.Settled, known.IsWaitingRetry() && core.LaneOf(key) == alone:
			*round.Of(w.Job) = w
		default:
			continue
		}
		r.keys[stepKey{w.Job, other.Firing}] = key
	}
}

// keyOf returns the key of the state that has the work of a job in a round.
func (r *rounds) keyOf(job string, at time.Time) string {
	return cmp.Or(r.keys[stepKey{job, millis(at)}], r.key())
}

// scope returns the node on which a run of the job counts, "" for all.
func (p *planned) scope(job *Job) string {
	if p.shares(job) {
		return ""
	}
	return p.d.node()
}

// known returns the instants of the rounds together with some more, the newest first.
func (r *rounds) known(more ...time.Time) []time.Time {
	all := more
	for _, round := range r.state.Rounds {
		all = append(all, timeOf(round.Firing))
	}
	for _, e := range r.members {
		all = append(all, r.closedByMove(e.job)...)
		node := r.d.plan.scope(e.job)
		for _, run := range append(r.d.history.ClusterRuns(e.name, history.DefaultLimits().RunsPerJob), r.d.history.Running(e.name)...) {
			if node == "" || run.Node == node {
				all = append(all, run.Firing)
			}
		}
	}
	slices.SortFunc(all, func(a, b time.Time) int { return b.Compare(a) })
	return slices.CompactFunc(slices.DeleteFunc(all, time.Time.IsZero), time.Time.Equal)
}

// ran reports whether a run of a job for a firing is known or about to start here.
func (r *rounds) ran(e *entry, at time.Time) bool {
	return r.d.history.Ran(e.name, at, r.d.plan.scope(e.job)) ||
		slices.ContainsFunc(e.instances, func(i *instance) bool { return i.record.Firing.Equal(at) })
}

// queued reports whether a manual start of a job for a firing waits here, or for a slot on a node that is heard.
func (r *rounds) queued(job string, at time.Time) bool {
	waitsHere := func(i *instance) bool { return i.request != nil && i.record.Firing.Equal(at) }
	if slices.ContainsFunc(r.d.plan.recorded(job).instances, waitsHere) {
		return true
	}
	w := r.state.Rounds.At(millis(at)).Of(job)
	return slices.ContainsFunc(r.d.loop.Tickets(), func(t core.Ticket) bool {
		sameFiring := t.Job == job && t.Firing == millis(at) && core.LaneOf(t.Chain) == shared
		newRequest := t.Request != 0 && (w == nil || w.Request != t.Request)
		ofOtherNode := t.Holder != r.d.me && r.d.roles.heard[t.Holder] != ""
		return sameFiring && newRequest && ofOtherNode && !t.Held
	})
}

// wentOnWithout reports whether a step after a job has run or waited in a round, and the job was not replaced there.
func (r *rounds) wentOnWithout(job string, at time.Time) bool {
	if slices.ContainsFunc(r.replaced(r.d.plan.recorded(job)), at.Equal) {
		return false
	}
	downstream := map[string]bool{job: true}
	for _, e := range r.members {
		downstream[e.name] = e.name == job || slices.ContainsFunc(e.job.After, func(name string) bool { return downstream[name] })
		if downstream[e.name] && (r.d.history.Ran(e.name, at, r.d.plan.scope(e.job)) || r.movedDuring(e.job, at)) {
			return true
		}
	}
	return false
}

// began reports whether there is a round at an instant.
func (r *rounds) began(at time.Time) bool {
	return r.state.Rounds.At(millis(at)) != nil || slices.ContainsFunc(r.members, func(e *entry) bool { return r.ran(e, at) || r.movedDuring(e.job, at) })
}

// oldestWaiting returns the oldest round in which a job is waiting.
// It returns the zero time if the job is not waiting.
func (r *rounds) oldestWaiting(job string) time.Time {
	for _, round := range r.state.Rounds {
		if w := round.Of(job); w != nil && w.Phase == core.Waiting {
			return timeOf(round.Firing)
		}
	}
	return time.Time{}
}
