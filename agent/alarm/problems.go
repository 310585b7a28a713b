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
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/report"
)

const (
	// listInterval is how often the problems are listed, which reads the status of every job. A change counts once
	// two lists in a row show it.
	listInterval = 3 * checkInterval
	// gatherTime is how long a message waits for others, so that problems which begin together arrive as one list.
	// It also lets a new sender learn what the previous one has sent.
	gatherTime = 2 * listInterval
)

// The record of a problem has problemPrefix and its key in Alarm.Job, which no job can have as its name.
const (
	problemPrefix = "\nproblem "
	problemCheck  = "problem"
)

// ProblemSettings are those of onProblem.
type ProblemSettings struct {
	RemindAfter time.Duration // 0: never
	Except      []string      // patterns of job names
	Group       time.Duration // the shortest time between two lists
}

// sends reports whether a problem is worth a message.
func (s *ProblemSettings) sends(p *health.Problem) bool {
	matchesJob := func(pattern string) bool { return history.Match(pattern, p.Job) }
	excepted := p.Job != "" && slices.ContainsFunc(s.Except, matchesJob)
	return !excepted && !p.Quiet()
}

// Notice is the message that a problem has begun, is still open or is over.
type Notice struct {
	Alarm report.Alarm
	// Problem has only what its record keeps if it is over.
	Problem  health.Problem
	Reminder bool
	// Done must be called once delivery has succeeded or been abandoned.
	Done func()
}

// problemWatch is what a Watcher remembers between two lists. Each node with the setting keeps it, so that a new
// sender does not begin the delays again.
type problemWatch struct {
	sightings map[string]sighting // by key
	gathering time.Time           // since when a message is due; zero: none is
	sent      time.Time           // of the last list
}

// sighting says since when this node has seen a problem, or has been sure that it is over.
type sighting struct {
	problem *health.Problem // nil: it is over
	since   time.Time
	// postponed is set if only ProblemSettings.Group delays its first message. That is sent even if it ends meanwhile.
	postponed bool
}

// problemChange is a sighting with the record that does not reflect it yet.
type problemChange struct {
	sighting
	record history.Alarm
}

// evaluateProblems sends the differences between a list and the records, once they are due.
func (w *Watcher) evaluateProblems(list health.List, now time.Time) {
	isSender := w.ProblemSender() == w.cfg.Node()
	if notices := w.dueNotices(list, isSender, now); len(notices) > 0 {
		w.cfg.Store.AwaitStored() // or a crash would leave a problem without its recovery
		w.cfg.ReportProblems(notices)
	}
}

// dueNotices takes in a list, and records and returns the messages to send now.
func (w *Watcher) dueNotices(list health.List, isSender bool, now time.Time) (notices []Notice) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.settings.Problems == nil { // after a reload
		return nil
	}
	w.updateSightings(list, now)
	changes := w.dueChanges(isSender, now)
	if len(changes) == 0 {
		w.problems.gathering = time.Time{}
		return nil
	}
	w.problems.gathering = cmp.Or(w.problems.gathering, now)
	if now.Sub(w.problems.gathering) < gatherTime {
		return nil
	}
	if now.Sub(w.problems.sent) < w.settings.Problems.Group {
		w.postpone(changes, now)
		return nil
	}

	w.problems.gathering = time.Time{}
	for _, change := range changes {
		notices = append(notices, w.recordChange(change, now)...)
	}
	if len(notices) > 0 {
		w.problems.sent = now
	}
	return notices
}

// postpone marks the new problems that have lasted long enough for a message. mu is held.
func (w *Watcher) postpone(changes []problemChange, now time.Time) {
	for _, c := range changes {
		isNew := c.problem != nil && !c.record.Open()
		if isNew && now.Sub(c.since) > c.problem.Grace+gatherTime {
			c.postponed = true
			w.problems.sightings[c.problem.Key] = c.sighting
		}
	}
}

// updateSightings notes the problems of a list, and the recorded ones that are over. mu is held.
func (w *Watcher) updateSightings(list health.List, now time.Time) {
	sightings := make(map[string]sighting)
	for _, r := range w.cfg.Store.Alarms.Select(isUnfinishedProblem) {
		if key := strings.TrimPrefix(r.Job, problemPrefix); list.IsOver(key) {
			sightings[key] = sighting{since: now}
		}
	}
	for key, old := range w.problems.sightings {
		if old.postponed { // for one more list; postpone renews the mark
			sightings[key] = sighting{problem: old.problem}
		}
	}
	for _, p := range list.Problems {
		sightings[p.Key] = sighting{problem: &p, since: now}
	}
	for key, s := range sightings {
		if old, ok := w.problems.sightings[key]; ok && (old.problem == nil) == (s.problem == nil) {
			s.since = old.since
			sightings[key] = s
		}
	}
	w.problems.sightings = sightings
}

// isUnfinishedProblem reports whether a record is that of a problem whose end has not been delivered.
func isUnfinishedProblem(r *history.Alarm) bool {
	return strings.HasPrefix(r.Job, problemPrefix) && (r.Open() || !r.Told)
}

// dueChanges returns the sightings for which this node has to send a message, sorted by key. mu is held.
func (w *Watcher) dueChanges(isSender bool, now time.Time) (changes []problemChange) {
	for _, key := range slices.Sorted(maps.Keys(w.problems.sightings)) {
		c := problemChange{w.problems.sightings[key], w.cfg.Store.Alarms.Get(problemPrefix+key, problemCheck, "")}
		w.observe(c.record, c.problem != nil)
		var due bool
		if c.problem == nil {
			due = w.endIsDue(c, isSender, now)
		} else {
			due = isSender && w.problemIsDue(c, now)
		}
		if due {
			changes = append(changes, c)
		}
	}
	return changes
}

// problemIsDue reports whether the sender has to send a current problem, for the first time or again. mu is held.
func (w *Watcher) problemIsDue(c problemChange, now time.Time) bool {
	p := c.problem
	// A node without a majority lacks the runs of the nodes that it does not reach.
	knowsEnough := w.role.Majority || p.Kind == api.KindTrouble || p.Node != "" && w.cfg.Reaches(p.Node)
	switch {
	case !knowsEnough, !w.settings.Problems.sends(p):
		return false
	case p.Code == NoQuorum && now.Sub(w.began) < quorumGrace:
		return false
	case !c.record.Open():
		return now.Sub(c.since) >= max(p.Grace, listInterval)
	case !c.record.Told:
		return c.record.By != w.cfg.Process
	}
	remindAfter := w.settings.Problems.RemindAfter
	return remindAfter > 0 && !isEvent(p.Code) && now.Sub(c.record.At) >= remindAfter
}

// isEvent reports whether a code is that of something that has happened once. It has no reminder and no recovery.
func isEvent(code string) bool { return code == api.CodeMemberRemoved }

// endIsDue reports whether this node has to send the end of a problem. mu is held.
func (w *Watcher) endIsDue(c problemChange, isSender bool, now time.Time) bool {
	ownRecord := c.record.By == w.cfg.Process
	switch lasted := now.Sub(c.since); {
	case ownRecord && c.record.Over: // the message is on its way
		return false
	case !isSender:
		return ownRecord && lasted >= lateRecoveryDelay
	case w.role.reachesOnlyThroughPeers(c.record.By): // that process is a sender too, and sees other problems
		return false
	default:
		return lasted >= listInterval
	}
}

// recordChange stores a change and returns its message, after those that another process has left unsent. mu is held.
func (w *Watcher) recordChange(c problemChange, now time.Time) (notices []Notice) {
	r := c.record
	if c.problem == nil && isEvent(r.Subject.Code) {
		r.Over = true
		r.Told = true
		w.cfg.Store.Alarms.Set(r)
		return nil
	}

	reminder := c.problem != nil && r.Open() && r.Told
	if reminder {
		r.Over = true // so that it begins anew, with another ID
	}
	about := recordedProblem(r)
	var current *problem
	if c.problem != nil {
		about = *c.problem
		current = &problem{id: fmt.Sprint("revision ", r.Revision+1, " ", about.RunID)}
		r.Subject = history.AlarmSubject{
			Kind: about.Kind, Code: about.Code, Job: about.Job, Node: about.Node, Cause: fmt.Sprintf("%.200s", about.Cause),
		}
	}
	r, changed := w.transition(r, current, now)
	if !changed {
		return nil
	}
	for _, m := range w.store(r, report.Alarm{Check: about.Key}, "") {
		notices = append(notices, Notice{Alarm: m.what, Problem: about, Reminder: reminder, Done: m.done})
	}
	return notices
}

// recordedProblem returns what a record keeps of its problem. Version 0.4 drops the subject of the records that it
// passes on, so the key may have to describe the problem.
func recordedProblem(r history.Alarm) health.Problem {
	key := strings.TrimPrefix(r.Job, problemPrefix)
	s := r.Subject
	return health.Problem{OpenProblem: api.OpenProblem{Key: key, Kind: s.Kind, Code: s.Code, Job: s.Job, Node: s.Node, Cause: cmp.Or(s.Cause, key)}}
}
