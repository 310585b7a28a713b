package alarm

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/scheduler/history"
)

// With onProblem.fold, each host's problem still has its own record, to which the usual delays,
// silences and routes apply. That record does not cause messages itself. Instead, it names the
// folded alert of which it is a member. The alert has a record too, and is open as long as any
// member is open. All of this state is in the records, so any sender can continue an alert.
//
// This file decides which alert a problem belongs to. fold_news.go opens further alerts when a problem gets worse, and
// fold_message.go decides when an alert sends a message, and what the message says.

const (
	// foldPrefix begins the key of a folded alert. No kind of problem has this name.
	foldPrefix = "folded"
	// joinWindow is how long after its start an alert accepts further members.
	joinWindow = time.Hour
)

func (id recordID) isFold() bool { return strings.HasPrefix(id.key, health.Key(foldPrefix, "")) }

func isMember(r *history.Alarm) bool { return r.Fold.Into != "" }

// fold is a folded alert with the records of its members.
type fold struct {
	id             recordID
	record         history.Alarm
	open, resolved []history.Alarm
	ending         health.Ending // ending belongs to the member that this process has just resolved.
}

func (f *fold) isInUse() bool { return f.record.Open() || len(f.open) > 0 }

// messages returns how many messages the alert has had since it was opened.
func (f *fold) messages() int {
	if !f.record.Open() {
		return 0
	}
	return f.record.Fold.Messages
}

// remove takes a record out of the open members.
func (f *fold) remove(member history.Alarm) {
	f.open = slices.DeleteFunc(f.open, func(other history.Alarm) bool { return other.Job == member.Job })
}

// series holds the alerts of one route whose members have the same health.Problem.FoldKey, including resolved alerts.
type series struct {
	id     recordID // The key of an alert is this key with one more part.
	alerts []*fold
}

// folds holds all series.
type folds map[recordID]*series

// loadFolds reads the folded alerts from the records. mu is held.
func (w *problemWatcher) loadFolds() folds {
	return w.loadSeries(func(recordID) bool { return true })
}

// loadSeries is like loadFolds, but reads only the series with a matching ID. mu is held.
func (w *problemWatcher) loadSeries(matches func(recordID) bool) folds {
	all := make(folds)
	isFolded := func(r *history.Alarm) bool {
		id, ok := recordIDOf(r)
		return ok && (isMember(r) || id.isFold()) && matches(alertIDOf(r).series())
	}
	for _, r := range w.cfg.History.Alarms.Select(isFolded) {
		f := w.foldOf(all, alertIDOf(&r))
		switch {
		case !isMember(&r):
		case r.Open():
			f.open = append(f.open, r)
		case !r.ResolvedAt.Before(f.record.Since): // Older members belong to an earlier alert with the same key.
			f.resolved = append(f.resolved, r)
		}
	}
	return all
}

// alertIDOf returns the ID of a folded alert, given its own record or the record of a member.
func alertIDOf(r *history.Alarm) recordID {
	id, _ := recordIDOf(r)
	id.key = cmp.Or(r.Fold.Into, id.key)
	return id
}

// series returns a series, and adds it to the others if necessary.
func (all folds) series(id recordID) *series {
	if all[id] == nil {
		all[id] = &series{id: id}
	}
	return all[id]
}

// seriesOf returns the series that an alert belongs to.
func (all folds) seriesOf(alert recordID) *series { return all.series(alert.series()) }

// series returns the ID of an alert's series.
func (id recordID) series() recordID {
	end := max(0, strings.LastIndex(id.key, health.Key("", "")))
	return recordID{id.key[:end], id.route}
}

// foldOf returns an alert, and adds it to its series if necessary. mu is held.
func (w *problemWatcher) foldOf(all folds, id recordID) *fold {
	s := all.seriesOf(id)
	if i := slices.IndexFunc(s.alerts, func(f *fold) bool { return f.id == id }); i >= 0 {
		return s.alerts[i]
	}
	f := &fold{id: id, record: w.problemRecord(id.key, id.route)}
	s.alerts = append(s.alerts, f)
	return f
}

// unusedFold returns an alert of a series that is not in use. No other route has the alert's key, because routes may
// send to the same PagerDuty service. mu is held.
func (w *problemWatcher) unusedFold(all folds, s *series) *fold {
	for number := 0; ; number++ {
		name := strconv.Itoa(number)
		if s.id.route != defaultRoute {
			name += "@" + s.id.route
		}
		f := w.foldOf(all, recordID{health.Key(s.id.key, name), s.id.route})
		if !f.isInUse() && !w.hasOpenRecord(f.id.key) {
			return f
		}
	}
}

// foldFor returns the alert that a new member joins. It prefers an alert with the same error, and then the newest
// alert. mu is held.
func (w *problemWatcher) foldFor(all folds, route string, p *health.Problem) *fold {
	s := all.series(recordID{health.Key(foldPrefix, p.FoldKey()), route})
	accepting := slices.DeleteFunc(slices.Clone(s.alerts), func(f *fold) bool { return !w.acceptsMembers(f) })
	if len(accepting) == 0 {
		return w.unusedFold(all, s)
	}
	slices.SortFunc(accepting, func(a, b *fold) int { return b.record.Since.Compare(a.record.Since) })
	same := slices.IndexFunc(accepting, func(f *fold) bool { return slices.Contains(f.errors(), p.Group) })
	return accepting[max(0, same)]
}

// acceptsMembers reports whether an alert has begun recently, or is about to begin. mu is held.
func (w *problemWatcher) acceptsMembers(f *fold) bool {
	if !f.record.Open() {
		return len(f.open) > 0
	}
	age := w.cfg.Clock.Now().Sub(w.cfg.Clock.Adjust(f.record.Since))
	return !f.record.Fold.Replaced && age.Abs() <= joinWindow
}

// foldsChange reports whether a change concerns a member of a folded alert, and so sends no message. mu is held.
func (w *problemWatcher) foldsChange(c problemChange) bool {
	if c.record.Open() {
		return isMember(&c.record)
	}
	return w.settings.Fold && c.problem.FoldKey() != ""
}

// recordMember stores a change of a member. A member whose silence has ended is part of the next update. mu is held.
func (w *problemWatcher) recordMember(all folds, c problemChange, now time.Time) {
	r, ok := w.changedRecord(c, now)
	if !ok {
		return
	}
	if !c.record.Open() {
		id, _ := recordIDOf(&r)
		w.addMember(w.foldFor(all, id.route, c.problem), r, c.problem)
		return
	}

	f := w.foldOf(all, alertIDOf(&r))
	f.remove(r)
	if c.problem == nil {
		f.resolved = append(f.resolved, r)
		f.ending = c.ending
	} else {
		r.Fold.Messages = f.messages()
		f.open = append(f.open, r)
	}
	w.storeUnsent(r, unsentMessages(c.record))
}

// addMember stores the open record of a problem as a member of an alert. mu is held.
func (w *problemWatcher) addMember(f *fold, r history.Alarm, p *health.Problem) {
	r.Fold = history.AlarmFold{
		Into: f.id.key, Messages: f.messages(), Joined: f.record.Open(),
		Error: p.Group, Line: shortened(p.ErrorLine()),
	}
	f.open = append(f.open, r)
	id, _ := recordIDOf(&r)
	w.storeUnsent(r, unsentMessages(w.problemRecord(id.key, id.route)))
}

// moveOut removes a member that a newer alert covers. mu is held.
func (w *problemWatcher) moveOut(f *fold, member history.Alarm) {
	f.remove(member)
	if len(f.open) == 0 && f.record.Open() {
		f.record.Fold.Replaced = true
		w.cfg.History.Alarms.Set(f.record)
	}
}

// unfold opens a separate alert for each member that must no longer be folded. mu is held.
func (w *problemWatcher) unfold(f *fold, now time.Time) {
	for _, member := range slices.Clone(f.open) {
		p := w.problemOf(member)
		if !w.needsOwnAlert(&p, now) || w.conflictsWithAuthor(member, now) {
			continue
		}
		own := member
		own.Fold = history.AlarmFold{}
		own.Resolved = true // This prevents the message from counting as a reminder.
		w.recordChange(problemChange{observation{problem: &p}, own}, now)
		w.moveOut(f, member)
	}
}

// needsOwnAlert reports whether a member's problem must no longer be folded: the option was turned off, or its host
// has become a voter. A problem that is about to be resolved stays in its alert. mu is held.
func (w *problemWatcher) needsOwnAlert(p *health.Problem, now time.Time) bool {
	settings := w.settings
	if settings.Fold && !p.OfVoter || matchesAny(settings.Except, p.Job) {
		return false
	}
	if a, isKnown := w.observations[p.Key]; isKnown {
		return a.problem != nil
	}
	return now.Sub(w.began) >= startGrace // The host does not answer, so its problem persists.
}

// recordFolds brings the records of the folded alerts up to date with their members. mu is held.
func (w *problemWatcher) recordFolds(all folds, isSender bool, now time.Time) {
	for _, s := range all {
		if isSender {
			for _, f := range s.alerts {
				w.unfold(f, now)
			}
			w.openAlerts(all, s, now)
		}
		for _, f := range s.alerts {
			w.continueAlert(s, f, isSender, now)
		}
	}
}
