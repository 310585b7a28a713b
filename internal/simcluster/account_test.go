package simcluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// launch is one start of a job.
type launch struct {
	job      string
	firing   time.Time // zero for @reboot
	attempt  int
	instance string
	machine  int
	handed   time.Duration // when the dispatcher handed it over
	at       time.Duration // when it was started
	until    time.Duration // when it ends, unless it is cancelled
	wall     time.Time     // by the machine's clock, when it was handed over
	code     int           // with which it ends
}

// record is one firing that a process recorded as missed.
type record struct {
	instance     string
	code, reason string
	at           time.Duration
	stopping     bool // so it was recorded without a claim
}

// crossed reports whether a stopping node wrote one of two records before it could know of the other.
func crossed(r []record) bool {
	return len(r) == 2 && (r[0].stopping || r[1].stopping) && r[1].at-r[0].at < time.Second/2
}

// life is the time in which a process could act.
type life struct {
	machine  int
	instance string
	from, to time.Duration // to is 0 while it lives
	stop     time.Duration // when it was told to stop; 0: never
	idle     []span        // when it was frozen
	set      bool          // its clock was set
	version  []change
}

type span struct{ from, to time.Duration }

type change struct {
	at      time.Duration
	version int
}

// account is what happened in a run. The world's mu guards it.
type account struct {
	w        *world
	problems []string

	launches  map[election.Firing][]launch // first attempts
	retries   map[string]launch            // by firing and attempt
	boots     map[string][]launch          // by job-set id
	losses    map[election.Firing][]record
	requests  map[string]bool                    // by instance and firing
	votes     map[election.Firing]map[string]int // holders, and by how many machines
	majority  map[election.Firing]majority
	refused   map[election.Firing]map[election.Refusal]uint // machines, the newest answer of each
	final     map[string]map[election.Firing]election.Outcome
	cancelled map[launch]time.Duration // when
	lives     []*life
	decided   map[string]int   // by outcome and code
	story     []string         // all events, if the world is verbose
	views     []*election.View // at the end; nil for what is down
}

func newAccount(w *world) *account {
	return &account{
		w: w, launches: map[election.Firing][]launch{}, retries: map[string]launch{}, boots: map[string][]launch{},
		requests: map[string]bool{}, losses: map[election.Firing][]record{}, votes: map[election.Firing]map[string]int{},
		majority: map[election.Firing]majority{}, cancelled: map[launch]time.Duration{},
		refused: map[election.Firing]map[election.Refusal]uint{},
		final:   map[string]map[election.Firing]election.Outcome{}, decided: map[string]int{},
	}
}

// majority is who has got enough votes for a firing, and when.
type majority struct {
	instance string
	at       time.Duration
}

// traced adds an event to the story of the run. Events at one instant have no order.
func (l *account) traced(format string, args ...any) {
	if l.w.verbose {
		l.story = append(l.story, fmt.Sprintf("%012d ", l.w.elapsed())+fmt.Sprintf(format, args...))
	}
}

func (l *account) lifeOf(p *process) *life {
	i := slices.IndexFunc(l.lives, func(x *life) bool { return x.instance == p.instance })
	return l.lives[i]
}

func (l *account) started(p *process) {
	l.lives = append(l.lives, &life{machine: p.m.index, instance: p.instance, from: l.w.elapsed(),
		version: []change{{l.w.elapsed(), p.m.version}}})
	l.traced("start %s", p.instance)
}

func (l *account) died(p *process) {
	l.lifeOf(p).to = l.w.elapsed()
	l.traced("end %s", p.instance)
}

func (l *account) froze(m *machine, d time.Duration) {
	if p := m.proc; p != nil {
		x := l.lifeOf(p)
		x.idle = append(x.idle, span{l.w.elapsed(), l.w.elapsed() + d})
	}
}

func (l *account) reloaded(p *process, version int) {
	x := l.lifeOf(p)
	x.version = append(x.version, change{l.w.elapsed(), version})
}

// replaced reports whether another agent has started on the machine of a run. Simulated agents adopt no
// processes: they record the run as lost, which ends it for a chain.
func (l *account) replaced(x *launch) bool {
	return slices.ContainsFunc(l.lives, func(next *life) bool { return next.machine == x.machine && next.from > x.at })
}

// launched notes a start, and complains about one that must not be.
func (l *account) launched(p *process, x launch) {
	w := l.w
	l.traced("launch %s %s %d %s", x.job, x.firing, x.attempt, x.instance)
	if x.job == jobAll {
		return
	}
	if x.job == jobBoot {
		l.boots[p.set.id] = append(l.boots[p.set.id], x)
		return
	}
	f := election.Firing{Job: x.job, At: x.firing}
	earlier := l.launches[f]
	if x.attempt > 1 {
		key := fmt.Sprint(f, x.attempt)
		if y, ok := l.retries[key]; ok && x.job != jobCheap {
			w.complain("attempt %d of %v was started twice: by %s and %s", x.attempt, f, y.instance, x.instance)
		}
		l.retries[key] = x
		// A grant counts even if the view has changed since the claim.
		decided := cmp.Or(p.retryClaims[x.job], time.Now())
		delete(p.retryClaims, x.job)
		if g := p.member; decided.Sub(g.since) > 200*time.Millisecond && w.sc.Free == 0 && !inRandomChain(x.job) {
			policy := election.Leader
			if x.job == jobCheap {
				policy = election.PreferLeader
			}
			if d := election.DecideRetry(policy, true, g.view, x.job); d.Action != election.Run {
				w.complain("%s retries %v although %s", x.instance, f, d.Reason)
			}
		}
		before, known := l.retries[fmt.Sprint(f, x.attempt-1)]
		if !known && len(earlier) > 0 {
			before = earlier[0]
		}
		if q := w.machines[before.machine].proc; q != nil && q.instance == before.instance && before.until > x.at {
			w.complain("%s retries %v while %s still makes the attempt before", x.instance, f, before.instance)
		}
		return
	}
	l.launches[f] = append(earlier, x)
	for _, before := range after[x.job] {
		if y := l.newest(before, x.firing); y != nil && y.until > x.at && !l.replaced(y) || x.job != jobDone && (y == nil || y.code != 0) {
			w.complain("%s starts %v before %s has succeeded: %+v", x.instance, f, before, y)
		}
	}
	if x.job == jobSolo && w.sc.Orderly {
		l.overlapping(x)
	}
	if x.job == jobCheap {
		if slices.ContainsFunc(earlier, func(y launch) bool { return y.instance == x.instance }) && !p.clockSet {
			w.complain("%s runs %v twice", x.instance, f)
		}
	} else if len(earlier) > 0 {
		w.complain("DOUBLED: %v was started by %s at %v and by %s", f, earlier[0].instance, earlier[0].at, x.instance)
	}
	switch {
	case x.wall.Before(x.firing) && !p.clockSet:
		w.complain("%s starts %v %v too early", x.instance, f, x.firing.Sub(x.wall))
	case x.wall.Sub(x.firing) > simDeadline+time.Millisecond && !p.clockSet && !late(x.job):
		w.complain("%s starts %v %v after its instant", x.instance, f, x.wall.Sub(x.firing))
	case !p.stopped.IsZero() && x.firing.After(p.stopped) && !p.clockSet:
		w.complain("%s starts %v although it is stopping", x.instance, f)
	}
	if !p.had(x.job, x.firing) && !p.clockSet && after[x.job] == nil { // a step joins the rounds that other nodes owe
		w.complain("%s starts %v, which was not due while it held the job", x.instance, f)
	}
}

// newest returns the last attempt of a firing.
func (l *account) newest(job string, at time.Time) *launch {
	f := election.Firing{Job: job, At: at}
	if len(l.launches[f]) == 0 {
		return nil
	}
	last := l.launches[f][0]
	for n := last.attempt + 1; ; n++ {
		x, ok := l.retries[fmt.Sprint(f, n)]
		if !ok {
			return &last
		}
		last = x
	}
}

// overlapping complains if a job that must not overlap still runs on another node that
// could have said so.
func (l *account) overlapping(x launch) {
	for f, runs := range l.launches {
		for _, y := range runs {
			if f.Job != x.job || y.machine == x.machine || y.until < x.at || y.at > x.at-500*time.Millisecond {
				continue
			}
			if q := l.w.machines[y.machine].proc; q != nil && q.instance == y.instance {
				l.w.complain("%s starts %s while it runs on %s", x.instance, x.job, y.instance)
			}
		}
	}
}

// asked notes that a process claims, and complains if it had its answer, or asks early.
func (l *account) asked(p *process, firings []election.Firing) {
	if p.dead {
		return
	}
	for _, f := range firings {
		l.traced("%s asks for %v", p.instance, f)
		if f.Reboot() {
			continue
		}
		if key := p.instance + fmt.Sprint(f); !l.requests[key] {
			l.requests[key] = true
			retry := f.At.Nanosecond() > 900                                                          // its instant is that of the attempt
			if !retry && !late(f.Job) && !p.holds(f.Job, f.At.Truncate(time.Second)) && !p.clockSet { // without the number of the claim
				l.w.complain("%s asks for %v, which was due while the job was another one", p.instance, f)
			}
		}
		if outcome, ok := l.final[p.instance][f]; ok && f.At.Nanosecond() < 900 && (outcome == election.Granted || !p.clockSet && !late(f.Job)) {
			l.w.complain("%s asks for %v again, which was %s", p.instance, f, outcome)
		}
		if p.m.wall().Before(f.At) && !p.clockSet {
			l.w.complain("%s asks for %v before its instant", p.instance, f)
		}
	}
}

// answered notes the result of a claim.
func (l *account) answered(p *process, verdicts map[election.Firing]election.Verdict) {
	if p.dead {
		return
	}
	if l.final[p.instance] == nil {
		l.final[p.instance] = map[election.Firing]election.Outcome{}
	}
	for f, v := range verdicts {
		l.traced("%s claimed %v: %s %s", p.instance, f, v.Outcome, v.Reason)
		if v.Outcome != election.Pending && !f.Reboot() {
			l.final[p.instance][f] = v.Outcome
		}
	}
}

// voted notes the votes that were cast and what was refused.
func (l *account) voted(p *process, r election.ClaimRequest, b election.Ballot) {
	if r.Probe {
		return
	}
	for _, v := range b.Cast {
		l.traced("vote %s %v %s", p.instance, v.Firing, v.InstanceID)
		if l.votes[v.Firing] == nil {
			l.votes[v.Firing] = map[string]int{}
		}
		l.votes[v.Firing][v.InstanceID]++
		if l.votes[v.Firing][v.InstanceID] == election.Quorum(l.w.sc.N) {
			l.majority[v.Firing] = majority{v.InstanceID, l.w.elapsed()}
		}
	}
	for i, f := range r.Firings {
		if l.refused[f] == nil {
			l.refused[f] = map[election.Refusal]uint{}
		}
		l.refused[f][b.Answers[i].Refusal] |= 1 << p.m.index
	}
}

// missed notes a firing that a process recorded as missed.
func (l *account) missed(p *process, m history.Missed) {
	l.traced("missed %s %s %s %s", p.instance, m.Job, m.Firing, m.Code)
	at := m.Firing
	if m.Count > 0 {
		at = m.First
	}
	for ; !at.After(m.Firing); at = at.Add(max(period[m.Job], time.Second)) {
		f := election.Firing{Job: m.Job, At: at}
		l.losses[f] = append(l.losses[f], record{p.instance, m.Code, m.Reason, l.w.elapsed(), p.stopping})
	}
}

// event handles a dispatcher event.
func (l *account) event(p *process, e scheduler.Event) {
	if d := e.Decision; e.Kind == scheduler.FiringDecided {
		l.traced("%s decides %s %s: %s %s %s", p.instance, e.Job.Name, e.Firing, d.Outcome, d.Code, d.Reason)
	}
	if e.Kind == scheduler.FiringDecided && e.Decision.Outcome != scheduler.DecidedPending {
		l.decided[e.Decision.Outcome+" "+e.Decision.Code]++
	}
}

// close notes the state of the cluster at the end.
func (l *account) close() {
	for _, m := range l.w.machines {
		var v *election.View
		if m.proc != nil {
			v = m.proc.member.view
		}
		l.views = append(l.views, v)
	}
}

// granted reports whether a claim was granted anything.
func (l *account) granted(verdicts map[election.Firing]election.Verdict) bool {
	for _, v := range verdicts {
		if v.Outcome == election.Granted {
			return true
		}
	}
	return false
}
