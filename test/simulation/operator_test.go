package simulation

import (
	"slices"

	"github.com/yacron2/yacron2/core"
)

// operate does what people do while the faults last.
func (w *world) operate() {
	if !w.faulty {
		return
	}
	c := &w.chains[w.rand.IntN(len(w.chains))]
	j, n := c.jobs[w.rand.IntN(len(c.jobs))], w.member()
	past := every(c.periods[n.edition]).Prev(n.now() - w.upTo(30_000))
	switch action := w.rand.IntN(16); {
	case action < 2:
		w.pause(j.ID)
	case action == 2 && (w.mixed || w.oneIn(3)), action >= 12 && w.regroups && w.oneIn(2):
		w.reload()
	case j.Approval:
		n.submit(core.Request{Action: core.Approve, Job: j.ID, Firing: past, Again: true})
	case j.second || j.pinned:
	case action == 3 && j.Retry.Maximum > 0:
		n.submit(core.Request{Action: core.CancelRetries, Job: j.ID})
	case action < 6 && j.step():
		n.submit(core.Request{Action: core.Backfill, Job: j.ID, Firing: past})
	case action < 7:
		n.submit(core.Request{Action: core.StartJob, Job: j.ID})
	case action < 13:
		for range 2 { // two people have the same idea
			w.member().submit(core.Request{Action: core.Backfill, Job: c.id(), Firing: past, Again: w.oneIn(8)})
		}
	case len(c.jobs) > 1 && !j.step():
		for _, first := range c.jobs { // the request for one of them may never arrive
			if !first.step() && !w.oneIn(4) {
				w.member().submit(core.Request{Action: core.StartRound, Job: first.ID, Firing: w.time - w.time%1000 - 999})
			}
		}
	case len(c.jobs) > 1:
		q := core.Request{Action: core.Backfill, Job: j.ID, Firing: past, Again: true}
		if j.ID == "left" {
			q.With = []core.JobID{"right", "left"}[:action%3]
		}
		n.submit(q)
	}
	w.after(w.upTo(2500), nil, w.operate)
}

// approve lets two people decide each round that may be waiting, on any nodes.
func (w *world) approve() {
	for _, p := range w.processes {
		if p.Job == "prepare" || p.Job == "fetch" {
			w.awaiting = append(w.awaiting, p.Firing)
		}
	}
	w.awaiting = slices.DeleteFunc(w.awaiting, func(at Time) bool { return at == 0 || at < w.time-30_000 && w.time > calmFrom })
	slices.Sort(w.awaiting)
	w.awaiting = slices.Compact(w.awaiting)
	for _, at := range w.awaiting {
		if w.open(at) {
			w.member().submit(core.Request{Action: core.Approve, Job: "checked", Firing: at})
			w.member().submit(core.Request{Action: core.Approve + core.Action(w.rand.IntN(2)), Job: "checked", Firing: at})
		}
	}
	w.after(1500, nil, w.approve)
}

// open reports whether the newest state that any node has proposed shows an approval as undecided.
func (w *world) open(at Time) bool {
	return slices.ContainsFunc(slices.Concat(w.newest["prepare"].Rounds, w.newest[renamed+"prepare"].Rounds), func(r core.Round) bool {
		return r.Firing == at && slices.ContainsFunc(r.Work, func(w core.Work) bool { return w.Job == "checked" && w.Result == 0 })
	})
}

func (n *node) submit(q core.Request) {
	forbidden := n.isConfined() && !n.isTagged(q.Job)
	if !n.awake() || forbidden || n.isSpoiled(q.Job) {
		return
	}
	a := n.agent
	q.ID, q.Chain, q.At = core.NewRequestID(4*uint64(n.next()), core.IsTrial(q.ID)), n.keyOf(n.chainOf[q.Job]), n.now()
	if c := n.chainOf[q.Job]; len(c.jobs) > 1 && q.Firing != 0 && q.Action != core.StartRound {
		q.Ended = make(map[core.JobID]core.Result)
		for _, j := range c.jobs {
			if q.Ended[j.ID] = core.Missed; n.succeeded(j.ID, q.Firing) {
				q.Ended[j.ID] = core.Succeeded
			}
		}
		n.describeValues(&q)
	}
	n.addToTrace("request", n.name, q)
	n.requests[q.ID] = &request{Request: q, agent: a, at: n.time}
	a.loop.Submit(q)
	a.step()
}

// pause pauses a job for some seconds. Its start and its end reach each node late.
func (w *world) pause(job core.JobID) {
	const late = 3000
	span := core.Span{First: w.time, Last: w.time + w.upTo(8000)}
	w.addToTrace("pause", job, span)
	w.paused[job] = append(w.paused[job], core.Span{First: span.First, Last: span.Last + late + skew})
	for _, n := range w.nodes {
		i := len(n.pauses[job])
		n.pauses[job] = append(n.pauses[job], pause{})
		learn := func(s core.Span) {
			if p := &n.pauses[job][i]; p.Last != span.Last {
				if p.Span = s; p.heard == 0 {
					p.heard = w.time
				}
				n.tell((*core.Loop).ClusterChanged)
			}
		}
		w.after(w.upTo(late), nil, func() { learn(core.Span{First: span.First, Last: end + 2*w.shift()}) })
		w.at(span.Last+w.upTo(late), func() { learn(span) })
	}
}

// reload switches to the other edition of the jobs, on each node at another time.
func (w *world) reload() {
	w.latest = 1 - w.latest
	w.addToTrace("reload", w.latest)
	w.reloads = append(w.reloads, core.Span{First: w.time, Last: w.time + 2000 + skew})
	for _, n := range w.nodes {
		w.after(w.upTo(2000), nil, func() {
			if n.edition != w.latest {
				n.edition, n.reloaded, w.lastReload = w.latest, n.now(), w.time
				n.tell(func(l *core.Loop) { l.Configure(n.configuration(), sizes[n.edition], n.agent.clock()) })
			}
		})
	}
}

// tell calls the loop of the node's agent, if one is running.
func (n *node) tell(f func(*core.Loop)) {
	if a := n.agent; a != nil {
		f(a.loop)
		n.after(0, a, func() {})
	}
}
