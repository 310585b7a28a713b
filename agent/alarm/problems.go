package alarm

import (
	"cmp"
	"fmt"
	"maps"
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

// The record of a problem has problemPrefix and its key in Alarm.Job, which no job can have as its name.
// Alarm.Since is when the record was last opened.
const (
	problemPrefix = "\nproblem "
	problemCheck  = "problem"
)

// ProblemSettings are those of onProblem.
type ProblemSettings struct {
	RemindAfter time.Duration // 0: never
	Except      []string      // patterns of job names
	Group       time.Duration // the shortest time between two lists
	HoldBack    time.Duration // how long a problem that has returned must be gone before its recovery is sent
}

// sends reports whether a problem is worth a message.
func (s *ProblemSettings) sends(p *health.Problem) bool {
	matchesJob := func(pattern string) bool { return history.Match(pattern, p.Job) }
	excepted := p.Job != "" && slices.ContainsFunc(s.Except, matchesJob)
	return !excepted && !p.Quiet()
}

// problemWatch is what a Watcher remembers between two lists. Each node with the setting keeps it, so that a new
// sender does not begin the delays again.
type problemWatch struct {
	alerts    map[string]alert     // by key
	suspended map[string]time.Time // see suspendedAlerts
	gathering time.Time            // since when a message is due; zero: none is
	sent      time.Time            // of the last list
	transfers map[messageID]*transfer
	inherited progress // from the previous process
}

// alert is a problem as this node observes it. An alert is pending until it has lasted long enough for a notification.
type alert struct {
	problem *health.Problem // nil if the problem is resolved
	since   time.Time       // when this node first saw the problem, or its resolution
	ending  health.Ending   // why the problem is resolved
	// postponed is set if only ProblemSettings.Group delays its first message. That is sent even if it ends meanwhile.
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
	notices, overtaken := w.dueNotices(list, position, now)
	if overtaken {
		w.yieldSending(now)
	}
	if len(notices) > 0 {
		w.cfg.Store.AwaitStored() // or a crash would leave a problem without its recovery
		w.cfg.ReportProblems(notices)
	}
}

// dueNotices takes in a list, and returns the messages to send now and the result of wasOvertaken. position is this
// node's index in the order of senders.
func (w *Watcher) dueNotices(list health.List, position int, now time.Time) (notices []Notice, overtaken bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.settings.Problems == nil { // after a reload
		return nil, false
	}
	if now.Sub(w.began) < startGrace && (list.Partial || !w.role.Majority) { // another node may be the sender
		return nil, false
	}
	w.updateAlerts(list, now)
	w.recordChanges(w.dueChanges(position == 0, now), now)
	w.saveProgress(now)
	overtaken = w.wasOvertaken(now)
	return w.startTransfers(position, now), overtaken
}

// recordChanges stores the changes as one list of messages, unless they should wait for further changes. mu is held.
func (w *Watcher) recordChanges(changes []problemChange, now time.Time) {
	if len(changes) == 0 {
		if len(w.problems.suspended) == 0 {
			w.problems.gathering = time.Time{}
		}
		return
	}
	gather, group := gatherTime, w.settings.Problems.Group
	if w.inRestartLoop(now) {
		gather, group = 0, max(group, loopGroup)
	}
	w.problems.gathering = cmp.Or(w.problems.gathering, now)
	if now.Sub(w.problems.gathering) < gather {
		return
	}
	if now.Sub(w.problems.sent) < group {
		w.postpone(changes, now)
		return
	}
	w.problems.gathering = time.Time{}
	for _, change := range changes {
		w.recordChange(change, now)
	}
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

// updateAlerts notes the problems of a list, and the recorded ones that are over. mu is held.
func (w *Watcher) updateAlerts(list health.List, now time.Time) {
	alerts := make(map[string]alert)
	for _, r := range w.cfg.Store.Alarms.Select(isUnfinishedProblem) {
		if p := recordedProblem(r); list.IsOver(p.Key) && now.Sub(w.began) >= startGrace {
			alerts[p.Key] = alert{since: now, ending: list.EndingOf(&p)}
		}
	}
	for key, old := range w.problems.alerts {
		if old.postponed { // for one more list; postpone renews the mark
			alerts[key] = alert{problem: old.problem}
		}
	}
	for _, p := range list.Problems {
		since := cmp.Or(w.problems.suspended[p.Key], now)
		if waited, ok := w.problems.inherited.Waited[p.Key]; ok {
			since = w.began.Add(-waited)
		}
		alerts[p.Key] = alert{problem: &p, since: since}
	}
	w.problems.suspended = w.suspendedAlerts(list, alerts)
	w.problems.inherited.Waited = nil
	for key, s := range alerts {
		if old, ok := w.problems.alerts[key]; ok && (old.problem == nil) == (s.problem == nil) {
			s.since = old.since
			alerts[key] = s
		}
	}
	w.problems.alerts = alerts
}

// suspendedAlerts returns when each unreported overdue job was first seen, if the list neither confirms nor ends it.
// Otherwise every brief outage of a node would restart the delay, and an unstable cluster would never send the message.
// mu is held.
func (w *Watcher) suspendedAlerts(list health.List, current map[string]alert) map[string]time.Time {
	suspended := make(map[string]time.Time)
	add := func(key string, since time.Time) {
		isUnknown := current[key].problem == nil && !list.IsOver(key)
		if isUnknown && strings.HasSuffix(key, api.CodeNoSuccess) && !w.problemRecord(key).Open() {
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

func (w *Watcher) problemRecord(key string) history.Alarm {
	return w.cfg.Store.Alarms.Get(problemPrefix+key, problemCheck, "")
}

// isUnfinishedProblem reports whether a record is that of a problem whose end has not been delivered.
func isUnfinishedProblem(r *history.Alarm) bool {
	return strings.HasPrefix(r.Job, problemPrefix) && (r.Open() || !r.Notified)
}

// dueChanges returns the alerts for which this node has to send a message, sorted by key. mu is held.
func (w *Watcher) dueChanges(isSender bool, now time.Time) (changes []problemChange) {
	for _, key := range slices.Sorted(maps.Keys(w.problems.alerts)) {
		c := problemChange{w.problems.alerts[key], w.problemRecord(key)}
		w.observe(c.record, c.problem != nil)
		var due bool
		if c.problem == nil {
			due = w.resolutionIsDue(c, isSender, now)
		} else {
			due = isSender && w.problemIsDue(c, now)
		}
		if due {
			changes = append(changes, c)
		}
	}
	return changes
}

// knowsEnough reports whether this node can judge a problem. A node without a majority lacks the runs of the nodes
// that it does not reach. mu is held.
func (w *Watcher) knowsEnough(p *health.Problem) bool {
	return w.role.Majority || p.Kind == api.KindTrouble || p.Node != "" && w.cfg.Reaches(p.Node)
}

// delayOf returns how long a problem must be observed before it is sent.
func delayOf(p *health.Problem) time.Duration { return max(p.Grace, listInterval) }

// problemIsDue reports whether the sender has to send a current problem, for the first time or as a reminder. mu is held.
func (w *Watcher) problemIsDue(c problemChange, now time.Time) bool {
	p := c.problem
	switch {
	case !w.knowsEnough(p), !w.settings.Problems.sends(p):
		return false
	case p.Code == NoQuorum && now.Sub(w.began) < quorumGrace:
		return false
	case !c.record.Open():
		isCertain := p.Kind == api.ConditionFailing && p.Grace == 0
		return now.Sub(c.since) >= delayOf(p) || isCertain && w.inRestartLoop(now)
	}
	wall, last := w.cfg.Clock.Now(), w.cfg.Clock.Adjust(c.record.At)
	waited := wall.Sub(last)
	if wallclock.Misdated(last, wall) {
		waited = now.Sub(c.since)
	}
	remindAfter := w.settings.Problems.RemindAfter
	return remindAfter > 0 && !p.IsEvent() && isNotified(c.record) && waited >= remindAfter
}

// resolutionIsDue reports whether this node has to send the end of a problem. mu is held.
func (w *Watcher) resolutionIsDue(c problemChange, isSender bool, now time.Time) bool {
	lasted := now.Sub(c.since)
	if isRelapse(c.record) && !c.ending.JobIsGone() {
		lasted -= w.settings.Problems.HoldBack
	}
	switch {
	case c.record.Resolved: // the message is on its way
		return false
	case !isSender:
		return c.record.By == w.cfg.Process && lasted >= lateRecoveryDelay
	case w.role.reachesOnlyThroughPeers(c.record.By): // that process is a sender too, and sees other problems
		return false
	default:
		return lasted >= listInterval
	}
}

// isRelapse reports whether the problem of an open record began soon after the previous recovery.
func isRelapse(r history.Alarm) bool {
	return r.Since.After(r.ResolvedAt) && r.Since.Sub(r.ResolvedAt) <= relapseWindow
}

// recordChange adds the message about a change to its record. mu is held.
func (w *Watcher) recordChange(c problemChange, now time.Time) {
	r := c.record
	next := message{Reminder: c.problem != nil && r.Open(), Ending: c.ending, List: now.Unix()}
	var current *problem
	if p := c.problem; p != nil {
		current = &problem{id: fmt.Sprint("revision ", r.Revision+1, " ", p.RunID)}
		r.Subject = history.AlarmSubject{Kind: p.Kind, Code: p.Code, Job: p.Job, Node: p.Node, Cause: fmt.Sprintf("%.200s", p.Cause)}
		if next.Reminder {
			r.Resolved = true // so that it is opened again, with a new ID
		} else {
			r.Since = w.cfg.Clock.Now().UTC()
		}
	}
	if w.isDisputed(r, now) {
		return
	}
	r = w.reverse(r, current, now)
	r.By = w.cfg.Process
	next.Problem, next.Resolved = r.Problem, r.Resolved
	w.storeUnsent(r, append(unsentMessages(c.record), next))
	w.problems.sent = now
}

// recordedProblem returns what a record keeps of its problem. Version 0.4 drops the subject of the records that it
// passes on, so the key may have to describe the problem.
func recordedProblem(r history.Alarm) health.Problem {
	key := strings.TrimPrefix(r.Job, problemPrefix)
	s := r.Subject
	return health.Problem{OpenProblem: api.OpenProblem{Key: key, Kind: s.Kind, Code: s.Code, Job: s.Job, Node: s.Node, Cause: cmp.Or(s.Cause, key)}}
}
