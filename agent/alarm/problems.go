package alarm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler/history"
)

const (
	// listInterval is how often the problems are listed. A change counts once
	// two lists in a row show it.
	listInterval = 3 * checkInterval
	// gatherTime is how long a message waits for others, so that problems which begin together arrive as one list.
	// It also lets a new sender learn what the previous one has sent.
	gatherTime = 2 * listInterval
	// relapseWindow is how soon after its recovery a problem must return for its next recovery to be held back.
	relapseWindow = time.Hour
)

// ProblemSettings holds the configuration of onProblem.
type ProblemSettings struct {
	RemindAfter time.Duration // 0: never
	Except      []string      // patterns of job names
	Group       time.Duration // the shortest time between two lists
	HoldBack    time.Duration // how long a problem that has returned must be gone before its recovery is sent
	Fold        bool          // the same problem of several hosts is one alert
	Routes      []Route
}

// sends reports whether a problem should trigger a notification.
func (s *ProblemSettings) sends(p *health.Problem) bool {
	return !p.Quiet() && !matchesAny(s.Except, p.Job)
}

// problemWatch is what a Watcher remembers between two lists. Every node with onProblem keeps this state, so that the
// delays do not restart when a different node becomes the sender.
type problemWatch struct {
	alerts    map[string]alert       // by key
	suspended map[string]time.Time   // see suspendedAlerts
	routes    map[string]*routeState // by name
	transfers map[messageID]*transfer
	steady    steadyState
	inherited progress // from the previous process
}

// routeState is what a Watcher remembers about the messages of one route.
type routeState struct {
	gathering   time.Time // when the first waiting message became due; zero if no message is due
	sent        time.Time // when the last list was sent
	acceptances int       // how often a receiver has accepted a message from this process
}

func (p *problemWatch) route(name string) *routeState {
	if p.routes == nil {
		p.routes = make(map[string]*routeState)
	}
	if p.routes[name] == nil {
		p.routes[name] = new(routeState)
	}
	return p.routes[name]
}

// alert is a problem as this node observes it. An alert is pending until it has lasted long enough for a notification.
type alert struct {
	problem *health.Problem // nil if the problem is resolved
	since   time.Time       // when this node first saw the problem, or its resolution
	ending  health.Ending   // why the problem is resolved
	routes  []string        // the routes whose records of a resolved problem are still open
	// postponed is set if only ProblemSettings.Group delays the alert's first message. The message is then sent even if
	// the problem is resolved in the meantime.
	postponed bool
}

// problemChange is an alert with the record that does not reflect it yet.
type problemChange struct {
	alert
	record history.Alarm
}

// evaluateProblems sends the differences between a list and the records, once they are due.
func (w *Watcher) evaluateProblems(list health.List, now time.Time) {
	position := slices.Index(w.senders(), w.cfg.Node())
	notices, takenOver := w.dueNotices(list, position, now)
	if takenOver {
		w.yieldSending(now)
	}
	if len(notices) > 0 {
		w.cfg.Store.AwaitStored() // otherwise a crash could leave a problem without its recovery
		w.cfg.ReportProblems(notices)
	}
}

// dueNotices processes a list of problems, and returns the messages to send now and the result of wasTakenOver.
// position is this node's index in the order of senders.
func (w *Watcher) dueNotices(list health.List, position int, now time.Time) (notices []Notice, takenOver bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.settings.Problems == nil { // after a reload
		return nil, false
	}
	if now.Sub(w.began) < startGrace && (list.Partial || !w.role.Majority) { // another node may be the sender
		return nil, false
	}
	if len(w.settings.Problems.Routes) > 0 {
		list.AddBlockedSteps(health.Routing{RouteOf: w.settings.Problems.RouteOf, IsMuted: w.isMuted})
	}
	current, before := w.inputsOf(list, position), w.problems.steady
	if current == before.inputs && w.cfg.Clock.Now().Before(before.until) {
		return nil, false
	}
	w.updateAlerts(list, now)
	changes := w.dueChanges(position == 0, now)
	folded := w.loadFolds()
	w.keepNewErrors(folded, changes)
	for _, route := range w.settings.Problems.allRoutes() {
		for _, change := range w.gatheredChanges(route, changes[route.Name], now) {
			w.record(folded, change, now)
		}
	}
	w.recordFolds(folded, position == 0, now)
	w.saveProgress(now)
	w.problems.steady = steadyState{inputs: current}
	if current == before.inputs && len(changes) == 0 {
		w.problems.steady.until = w.steadyUntil(now)
	}
	takenOver = w.wasTakenOver(now)
	return w.startTransfers(position, now), takenOver
}

// gatheredChanges returns the changes of a route, which become one list of messages. It returns nothing if the changes
// should wait for further changes. mu is held.
func (w *Watcher) gatheredChanges(route Route, changes []problemChange, now time.Time) []problemChange {
	state := w.problems.route(route.Name)
	if len(changes) == 0 {
		if len(w.problems.suspended) == 0 {
			state.gathering = time.Time{}
		}
		return nil
	}
	gather, group := gatherTime, route.Group
	if w.inRestartLoop(now) {
		gather = 0
		group = max(group, loopGroup)
	}
	state.gathering = cmp.Or(state.gathering, now)
	if now.Sub(state.gathering) < gather {
		return nil
	}
	if now.Sub(state.sent) < group {
		w.postpone(changes, now)
		return nil
	}
	state.gathering = time.Time{}
	return changes
}

// postpone marks the new problems that have lasted long enough for a message. mu is held.
func (w *Watcher) postpone(changes []problemChange, now time.Time) {
	for _, c := range changes {
		isNew := c.problem != nil && !c.record.Open()
		if isNew && now.Sub(c.since) > c.problem.Grace+gatherTime {
			c.postponed = true
			w.problems.alerts[c.problem.Key] = c.alert
		}
	}
}

// updateAlerts replaces the alerts with the problems of a list, and the recorded problems that are resolved. mu is held.
func (w *Watcher) updateAlerts(list health.List, now time.Time) {
	alerts := make(map[string]alert, len(list.Problems))
	for i := range list.Problems {
		p := &list.Problems[i]
		alerts[p.Key] = alert{problem: p, since: w.firstSeen(p.Key, now)}
	}
	for key, old := range w.problems.alerts {
		// A postponed alert is kept for one more list, and postpone renews the mark.
		if old.postponed && alerts[key].problem == nil && !w.cfg.Silenced(old.problem) {
			alerts[key] = alert{problem: old.problem, since: old.since}
		}
	}
	if now.Sub(w.began) >= startGrace {
		w.addResolvedAlerts(alerts, list, now)
	}
	w.problems.suspended = w.suspendedAlerts(list, alerts)
	w.problems.inherited.Waited = nil
	w.problems.alerts = alerts
}

// firstSeen returns since when this node has observed a current problem. mu is held.
func (w *Watcher) firstSeen(key string, now time.Time) time.Time {
	if old := w.problems.alerts[key]; old.problem != nil {
		return old.since
	}
	if waited, ok := w.problems.inherited.Waited[key]; ok {
		return w.began.Add(-waited)
	}
	return cmp.Or(w.problems.suspended[key], now)
}

// addResolvedAlerts adds the problems that have an open record, but are resolved according to a list. mu is held.
func (w *Watcher) addResolvedAlerts(alerts map[string]alert, list health.List, now time.Time) {
	isUnlisted := func(r *history.Alarm) bool {
		id, ok := recordIDOf(r)
		return ok && r.Open() && alerts[id.key].problem == nil && !id.isFold()
	}
	for _, r := range w.cfg.Store.Alarms.Select(isUnlisted) {
		id, _ := recordIDOf(&r)
		if !list.IsResolved(id.key) {
			continue
		}
		resolved := alerts[id.key]
		resolved.routes = append(resolved.routes, id.route)
		resolved.ending = list.EndingOf(new(recordedProblem(r)))
		resolved.since = now
		if old, ok := w.problems.alerts[id.key]; ok && old.problem == nil {
			resolved.since = old.since
		}
		alerts[id.key] = resolved
	}
}

// suspendedAlerts returns when each unreported overdue job was first seen, if the list neither confirms nor ends it.
// Otherwise every brief outage of a node would restart the delay, and an unstable cluster would never send the message.
// mu is held.
func (w *Watcher) suspendedAlerts(list health.List, current map[string]alert) map[string]time.Time {
	suspended := make(map[string]time.Time)
	add := func(key string, since time.Time) {
		isUnknown := current[key].problem == nil && !list.IsResolved(key)
		mayHang := strings.HasSuffix(key, api.CodeNoSuccess) || strings.HasPrefix(key, api.ConditionLongRunning)
		if isUnknown && mayHang && !w.hasOpenRecord(key) {
			suspended[key] = since
		}
	}
	for key, waited := range w.problems.inherited.Waited {
		add(key, w.began.Add(-waited))
	}
	for key, since := range w.problems.suspended {
		add(key, since)
	}
	for key, s := range w.problems.alerts {
		if s.problem != nil {
			add(key, s.since)
		}
	}
	return suspended
}

// dueChanges returns the alerts for which this node has to send a message, by route. mu is held.
func (w *Watcher) dueChanges(isSender bool, now time.Time) map[string][]problemChange {
	changes := make(map[string][]problemChange)
	add := func(c problemChange) {
		route := w.settings.Problems.destination(c.record)
		changes[route] = append(changes[route], c)
	}
	for key, a := range w.problems.alerts {
		if a.problem != nil {
			c := problemChange{a, w.currentRecord(a.problem)}
			w.observe(c.record, true)
			switch {
			case !isSender, !w.canEvaluate(a.problem):
			case a.problem.Silenced:
				w.markSilenced(c.record)
			case w.problemIsDue(c, now):
				add(c)
			}
		}
		for _, route := range a.routes {
			c := problemChange{a, w.problemRecord(key, route)}
			w.observe(c.record, false)
			if c.record.Open() && w.resolutionIsDue(c, isSender, now) {
				add(c)
			}
		}
	}
	return changes
}

// canEvaluate reports whether this node can judge a problem. A node without a majority lacks the runs of the nodes
// that it does not reach. mu is held.
func (w *Watcher) canEvaluate(p *health.Problem) bool {
	if w.role.Majority || p.Kind == api.KindTrouble {
		return true
	}
	return p.Node != "" && w.cfg.Reaches(p.Node)
}

// delayOf returns how long a problem must be observed before it is sent.
func delayOf(p *health.Problem) time.Duration { return max(p.Grace, listInterval) }

// problemIsDue reports whether the sender has to send a current problem, for the first time or as a reminder. mu is held.
func (w *Watcher) problemIsDue(c problemChange, now time.Time) bool {
	p := c.problem
	switch {
	case !w.settings.Problems.sends(p):
		return false
	case p.Code == health.CodeNoQuorum && now.Sub(w.began) < quorumGrace:
		return false
	case !c.record.Open():
		isCertain := p.Kind == api.ConditionFailing && p.Grace == 0
		return now.Sub(c.since) >= delayOf(p) || isCertain && w.inRestartLoop(now)
	case p.IsEvent(), !isNotified(c.record):
		return false
	case !c.record.SuspendedAt.IsZero(): // its silence has ended
		return true
	case isMember(&c.record): // The folded alert sends the reminders.
		return false
	}
	wall := w.cfg.Clock.Now()
	last := w.cfg.Clock.Adjust(c.record.At)
	waited := wall.Sub(last)
	if wallclock.Misdated(last, wall) {
		waited = now.Sub(c.since)
	}
	remindAfter := w.settings.Problems.RemindAfter
	return remindAfter > 0 && waited >= remindAfter
}

// resolutionIsDue reports whether this node has to send the end of a problem. mu is held.
func (w *Watcher) resolutionIsDue(c problemChange, isSender bool, now time.Time) bool {
	lasted := now.Sub(c.since)
	if isRelapse(c.record) && !c.ending.JobIsGone() {
		lasted -= w.settings.Problems.HoldBack
	}
	switch {
	case !isSender:
		return c.record.By == w.cfg.Process && lasted >= lateRecoveryDelay
	case w.role.reachesOnlyThroughPeers(c.record.By): // the author is a sender too, and sees different problems
		return false
	default:
		return lasted >= listInterval
	}
}

// isRelapse reports whether the problem of an open record began soon after the previous recovery.
func isRelapse(r history.Alarm) bool {
	return r.Since.After(r.ResolvedAt) && r.Since.Sub(r.ResolvedAt) <= relapseWindow
}

// record stores a change, with its message or as part of a folded alert. mu is held.
func (w *Watcher) record(folded folds, c problemChange, now time.Time) {
	if w.foldsChange(c) {
		w.recordMember(folded, c, now)
		return
	}
	c.record.Fold = history.AlarmFold{} // An earlier problem may have been folded.
	w.recordChange(c, now)
}

// recordChange adds the message about a change to its record, as part of a list. mu is held.
func (w *Watcher) recordChange(c problemChange, now time.Time) {
	if r, ok := w.addMessage(c, now); ok {
		w.problems.route(w.settings.Problems.destination(r)).sent = now
	}
}

// addMessage adds the message about a change to its record. The results are those of changedRecord. mu is held.
func (w *Watcher) addMessage(c problemChange, now time.Time) (r history.Alarm, ok bool) {
	r, ok = w.changedRecord(c, now)
	if !ok {
		return r, false
	}
	next := message{
		Problem: r.Problem, Resolved: r.Resolved,
		Reminder: c.problem != nil && c.record.Open(), Ending: c.ending, List: now.Unix(),
	}
	w.storeUnsent(r, append(unsentMessages(c.record), next))
	return r, true
}

// changedRecord returns the record after a change. ok is false if this process must not change the record. mu is held.
func (w *Watcher) changedRecord(c problemChange, now time.Time) (r history.Alarm, ok bool) {
	r = c.record
	var current *problem
	if p := c.problem; p != nil {
		current = &problem{id: fmt.Sprint("revision ", r.Revision+1, " ", p.RunID)}
		r.Subject = history.AlarmSubject{Kind: p.Kind, Code: p.Code, Job: p.Job, Node: p.Node, Cause: shortened(p.Cause)}
		if r.Open() {
			r.Resolved = true // so that a reminder reopens the record with a new ID
		} else {
			r.Since = w.cfg.Clock.Now().UTC()
		}
	}
	if w.conflictsWithAuthor(r, now) {
		return r, false
	}
	r = w.reverse(r, current, now)
	r.By = w.cfg.Process
	r.SuspendedAt = time.Time{}
	return r, true
}
