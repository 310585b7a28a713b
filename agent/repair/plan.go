// Package repair decides what a repair does about the firings that the ledger lists as undone. It uses no clock, lock,
// goroutine or I/O. Start with [Plan]. Package inspect collects its input, rules.go says why a firing is left alone, and the
// transcripts of package ledger specify both packages.
//
// A plan is only advice. It is based on the history, which has no consensus. The job's agreed state decides whether a
// repair may start; see repair.go in package core.
package repair

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// Options holds the user's choices, and the size of the plan.
type Options struct {
	Lost, Paused, Latest bool // as in api.RepairQuery
	// OnlyProblems omits the firings that are no longer a problem because of a later success.
	OnlyProblems bool
	// Chains is the number of chains in the whole plan. Each chain gets an equal share of maxPlan.
	Chains int
}

// Chain is what a node knows about a chain, or about a job without steps. If each host has its own firings, it covers one host.
type Chain struct {
	ledger.Chain
	Name string // the first of the jobs that the user may see
	Host string // as in api.RepairWork

	// KnownUpTo is as in scheduler.RepairCondition. Repeats lists the requests after that time whose records this node has.
	KnownUpTo time.Time
	Repeats   []scheduler.Repeat
	// RepeatsInGap lists the requests whose records may lie in a gap. The state would refuse to repair their firings.
	RepeatsInGap []scheduler.Repeat

	// Paused has the names of the jobs that are paused now. Obstacles maps the name of a job to the reason why the node that
	// makes the plan cannot start it.
	Paused    map[string]bool
	Obstacles map[string]string
	// Silent lists the runs in progress whose nodes do not answer.
	Silent []*history.Run

	// Notices lists the problems that only a dismissal can end here.
	Notices []Notice
	// IsAway is set if Host does not answer. Its firings can still be dismissed.
	IsAway bool
	// Outdated says why the node may lack recent records, or is "".
	Outdated string
	// Refusal says why the request cannot repair or dismiss the chain's firings, or is "".
	Refusal string
	// Hidden is set if the user may not start all jobs of the chain.
	Hidden bool
	// IsNamed is set if the user has selected a job of the chain by its exact name.
	IsNamed bool
	// IsService is set if the job is declared to keep a process running, and the user has not asked for specific firings.
	IsService bool
}

// Notice is a problem of a job that leaves no firing undone, such as a failed cleanup.
type Notice struct {
	Job    *ledger.Job
	At     time.Time
	Reason string
}

// A plan lists at most maxFirings firings for each chain and state. It lists fewer if their total would otherwise exceed
// maxPlan.
const (
	maxFirings = 1000
	maxPlan    = 50_000
)

// Plan returns the plan for a chain. It changes only unexported fields of its arguments.
func Plan(c *Chain, o Options) api.RepairPlan {
	p := planner{Chain: c, Options: o, counts: make(map[string]int), room: min(maxFirings, max(1, maxPlan/max(1, o.Chains)))}
	p.usualFingerprint = Fingerprint(scheduler.RepairCondition{PlannedAt: c.Now, KnownUpTo: c.KnownUpTo})
	l := ledger.Read(&c.Chain)
	verdicts := p.judgeAll(l)
	switch {
	case c.Jobs[0].OnlyNewestFiringMatters():
		p.planNewest(verdicts)
	case o.Latest:
		p.planLatest(verdicts)
	default:
		p.addAll(verdicts)
	}
	p.planStartsWithoutFiring(l)
	p.planNotices()
	slices.SortStableFunc(p.work, func(a, b api.RepairWork) int { return a.First.Compare(b.First.Time) })

	plan := api.RepairPlan{Work: p.work, Dismissed: p.foundDismissed}
	if !p.dismissal.UpTo.IsZero() {
		p.dismissal.Job, p.dismissal.Host, p.dismissal.Paused = c.Name, c.Host, o.Paused
		plan.Dismissals = []api.Dismissal{p.dismissal}
	}
	return plan
}

// Combine joins the plans of several chains.
func Combine(plans []api.RepairPlan) api.RepairPlan {
	all := api.RepairPlan{Work: []api.RepairWork{}}
	for _, plan := range plans {
		all.Work, all.Dismissals = append(all.Work, plan.Work...), append(all.Dismissals, plan.Dismissals...)
		all.Dismissed = all.Dismissed || plan.Dismissed
	}
	slices.SortStableFunc(all.Work, func(a, b api.RepairWork) int { return cmp.Or(cmp.Compare(a.Job, b.Job), cmp.Compare(a.Host, b.Host)) })
	return all
}

// planner holds the working data for one chain.
type planner struct {
	*Chain
	Options

	work           []api.RepairWork
	room           int            // the maximum number of firings that work lists for each state
	counts         map[string]int // the firings in work by state; a range that is left alone counts as one
	dismissal      api.Dismissal
	foundDismissed bool

	usualFingerprint string // the fingerprint of the firings that nobody has repeated
}

// verdict is the plan for one round of the ledger.
type verdict struct {
	*ledger.Round
	state  string
	action string // set for the firings that are repaired
	reason string // set for the others
	stops  []*ledger.Entry
}

// judgeAll returns the verdicts on the rounds that need something, oldest first.
func (p *planner) judgeAll(l *ledger.Ledger) (verdicts []verdict) {
	rounds := l.Rounds
	for _, run := range p.Silent {
		i, isListed := slices.BinarySearchFunc(rounds, run.Firing, func(r ledger.Round, at time.Time) int { return r.First.Compare(at) })
		if !isListed && !run.Firing.Before(p.Period.First) && !run.Firing.After(p.Period.Last) {
			rounds = slices.Insert(slices.Clip(rounds), i, l.At(run.Firing))
		}
	}
	for i := range rounds {
		r := &rounds[i]
		p.foundDismissed = p.foundDismissed || r.Has(func(e *ledger.Entry) bool { return e.Dismissal != nil })
		if v := p.judge(r); v.state != "" && !p.isOver(&v) {
			verdicts = append(verdicts, v)
		}
	}
	return verdicts
}

// isOver reports whether Options.OnlyProblems excludes a verdict, because later successes have overtaken all of its stops.
func (p *planner) isOver(v *verdict) bool {
	isWanted := func(e *ledger.Entry) bool {
		return e.LaterSuccess == nil || e.Cause == ledger.Paused && p.Options.Paused
	}
	hasProblem := v.Has(func(e *ledger.Entry) bool { return e.IsProblem })
	return p.OnlyProblems && len(v.stops) > 0 && !hasProblem && !slices.ContainsFunc(v.stops, isWanted)
}

func (p *planner) addAll(verdicts []verdict) {
	for _, v := range verdicts {
		p.add(v)
	}
}

// splitNewest returns the verdict on the newest firing that needs work, and the verdicts before and after it. The later
// firings were skipped by a pause, or this node has no record of them. newest is nil if no firing needs work.
func (p *planner) splitNewest(verdicts []verdict) (earlier []verdict, newest *verdict, later []verdict) {
	for i, v := range slices.Backward(verdicts) {
		if v.state == api.RepairNeedsPaused || v.state == api.RepairNoRecords && p.Outdated == "" {
			continue
		}
		earlier, newest = slices.Clone(verdicts[:i]), &v
		if v.Count > 1 && !v.IsUnlisted {
			before, last := *v.Round, *v.Round
			before.Firings, last.Firings = v.CutLast()
			earlier = append(earlier, v)
			earlier[i].Round, newest.Round = &before, &last
		}
		return earlier, newest, verdicts[i+1:]
	}
	return nil, nil, verdicts
}

// planNewest plans a crontab entry or a job with onMissed: run-once, for which only the newest firing is repaired.
func (p *planner) planNewest(verdicts []verdict) {
	_, newest, later := p.splitNewest(verdicts)
	for _, v := range slices.Backward(later) {
		if p.counts[v.state] == 0 {
			last := *v.Round
			_, last.Firings = v.CutLast()
			v.Round = &last
			p.add(v)
		}
	}
	if newest != nil {
		p.add(*newest)
	}
	if !p.dismissal.First.IsZero() { // Otherwise an older firing would take the place of the dismissed one.
		p.dismissal.First = api.At(timing.Earlier(p.Period.First, p.dismissal.First.Time))
	}
}

// planLatest implements repair -latest. The dismissal of the plan covers only the firings before the newest.
func (p *planner) planLatest(verdicts []verdict) {
	earlier, newest, later := p.splitNewest(verdicts)
	if p.Jobs[0].OnMissed == jobspec.MissedRunAll && !p.IsNamed && len(earlier) > 0 {
		for _, v := range verdicts {
			if v.state == api.RepairReady {
				v.state, v.reason = api.RepairNeedsUser, "every firing of the job counts (name the job, or omit -latest)"
			}
			p.add(v)
		}
		return
	}
	for _, v := range earlier {
		if p.isDismissible(&v) && newest.state == api.RepairReady {
			v.state, v.reason = api.RepairEarlier, "it is dismissed once the newest firing is repaired"
		} else if v.state == api.RepairReady {
			v.state, v.reason = api.RepairNeedsUser, "-latest covers only the newest firing"
		}
		p.add(v)
	}
	if newest != nil {
		p.add(*newest)
	}
	p.addAll(later)
}

// add puts the firings of a verdict into the plan.
func (p *planner) add(v verdict) {
	w := p.workFor(&v)
	if w.Dismissible && (!p.Latest || v.state == api.RepairEarlier) {
		p.includeInDismissal(v.Span, v.Select((*ledger.Entry).IsLeft))
	}
	w.First = cmp.Or(w.First, api.At(v.First))
	if v.state != api.RepairReady && v.state != api.RepairRepeating {
		p.counts[v.state]++
		w.Count, w.Last = w.Count+int(v.Count), api.At(timing.Later(w.Last.Time, v.Last))
		return
	}
	for firing := range v.All {
		if p.counts[v.state] >= p.room {
			w.More = true
			return
		}
		p.counts[v.state]++
		w.Count, w.Last = w.Count+1, api.At(firing)
		f := api.RepairFiring{Firing: api.At(firing), Fingerprint: p.fingerprint(firing, v.Round)}
		for _, e := range v.stops {
			if e.Run != nil {
				f.RunIDs = append(f.RunIDs, e.Run.ID)
			}
		}
		w.Firings = append(w.Firings, f)
	}
}

// workFor returns the entry of the plan for a verdict, and creates it if necessary.
func (p *planner) workFor(v *verdict) *api.RepairWork {
	work := api.RepairWork{Job: p.Name, Host: p.Host, State: v.state, Action: v.action, Reason: v.reason, Dismissible: p.isDismissible(v)}
	if v.reason != "" {
		work.Action = api.RepairLeftAlone + v.reason
	}
	if !p.Hidden {
		work.Steps = namesOf(v.stops)
	}
	i := slices.IndexFunc(p.work, func(w api.RepairWork) bool { return w.Action == work.Action && slices.Equal(w.Steps, work.Steps) })
	if i < 0 {
		i, p.work = len(p.work), append(p.work, work)
	}
	return &p.work[i]
}

// includeInDismissal extends the dismissal of the chain to some firings. The zero span stands for a failed manual run.
func (p *planner) includeInDismissal(firings history.Span, stops []*ledger.Entry) {
	d := &p.dismissal
	for _, e := range stops {
		d.UpTo = api.At(timing.Later(d.UpTo.Time, e.At.Truncate(time.Millisecond).Add(time.Millisecond))) // JSON drops the nanoseconds.
	}
	if firings.First.IsZero() {
		d.Manual = true
		return
	}
	d.First, d.Last = api.At(timing.Earlier(cmp.Or(d.First.Time, firings.First), firings.First)), api.At(timing.Later(d.Last.Time, firings.Last))
}

// planStartsWithoutFiring adds each job's newest unsuccessful start without a firing, unless the job has succeeded since.
func (p *planner) planStartsWithoutFiring(l *ledger.Ledger) {
	newest := make(map[*ledger.Job]*ledger.Entry)
	for i := range l.WithoutFiring {
		e := &l.WithoutFiring[i]
		p.foundDismissed = p.foundDismissed || e.Dismissal != nil && e.LaterSuccess == nil
		if e.IsProblem && (newest[e.Job] == nil || e.At.After(newest[e.Job].At)) {
			newest[e.Job] = e
		}
	}
	for _, j := range p.Jobs {
		e := newest[j]
		if e == nil {
			continue
		}
		p.addWithoutFiring(e, "a manual run has failed; yacron2 run starts "+j.Name)
	}
}

// planNotices adds the notices in the period, so that they can be dismissed.
func (p *planner) planNotices() {
	for _, n := range p.Notices {
		if at := n.At.Truncate(time.Second); !at.Before(p.Period.First.Truncate(time.Second)) && !at.After(p.Period.Last) {
			p.addWithoutFiring(&ledger.Entry{Job: n.Job, First: n.At, Last: n.At, At: n.At, Standing: ledger.Undone}, n.Reason)
		}
	}
}

// addWithoutFiring adds a problem that has no firing, and that a repair therefore leaves alone.
func (p *planner) addWithoutFiring(e *ledger.Entry, reason string) {
	v := verdict{state: api.RepairManual, reason: reason, stops: []*ledger.Entry{e}}
	if p.Hidden {
		v.state, v.reason = api.RepairNeedsAccess, hiddenText
	}
	w := p.workFor(&v)
	w.Count, w.First, w.Last = 1, api.At(e.First), api.At(e.First)
	if w.Dismissible && !p.Latest {
		p.includeInDismissal(history.Span{}, v.stops)
	}
}

// fingerprint returns api.RepairFiring.Fingerprint. It contains the time of the newest repeat of the firing that this node
// knows, the steps that are done, and the jobs with a successful trial.
func (p *planner) fingerprint(firing time.Time, r *ledger.Round) string {
	hasTrial := func(e *ledger.Entry) bool { return r.Repeats(e) && e.HasSuccessfulTrial() }
	c := scheduler.RepairCondition{PlannedAt: p.Now, KnownUpTo: p.KnownUpTo, Done: keptSteps(r), Trials: namesOf(r.Select(hasTrial))}
	if r.Has(r.HasOlderResult) { // Otherwise the earlier repair would seem to have made these successes obsolete.
		c.Done = namesOf(r.Select(func(e *ledger.Entry) bool { return e.Standing == ledger.Done }))
	}
	for _, repeat := range p.Repeats {
		if !firing.Before(repeat.First) && !firing.After(repeat.Last) {
			c.KnownUpTo = timing.Later(c.KnownUpTo, repeat.At)
		}
	}
	for i := range r.Entries {
		c.KnownUpTo = timing.Later(c.KnownUpTo, r.Entries[i].LastRequest())
	}
	if c.KnownUpTo.Equal(p.KnownUpTo) && len(c.Done)+len(c.Trials) == 0 {
		return p.usualFingerprint
	}
	return Fingerprint(c)
}

func namesOf(entries []*ledger.Entry) (names []string) {
	for _, e := range entries {
		names = append(names, e.Job.Name)
	}
	return names
}
