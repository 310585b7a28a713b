package alarm

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler/history"
)

// With onProblem.fold, each host's problem still has its own record, to which the usual delays, silences and routes
// apply. That record sends no messages, but names a folded alert as a member. The alert has a record too, and is open
// as long as any member is. Because everything is in the records, any sender can continue an alert, also after the
// option was turned off.

const (
	// foldPrefix begins the key of a folded alert. No kind of problem has this name.
	foldPrefix = "folded"
	// joinWindow is how long after its newest member an alert accepts further members.
	joinWindow = time.Hour
	// The pause between the messages of an alert starts at firstUpdatePause, and doubles up to longestUpdatePause.
	firstUpdatePause, longestUpdatePause = 5 * time.Minute, time.Hour
)

func (id recordID) isFold() bool { return strings.HasPrefix(id.key, health.Key(foldPrefix, "")) }

func isMember(r *history.Alarm) bool { return r.Fold.Into != "" }

// fold is a folded alert with the records of its members.
type fold struct {
	record         history.Alarm
	open, resolved []history.Alarm
	ending         health.Ending // of the member that this process has just resolved
}

// folds holds the alerts that are open or have an open member.
type folds map[recordID]*fold

// loadFolds reads the folded alerts from the records. mu is held.
func (w *Watcher) loadFolds() folds {
	all := make(folds)
	isFolded := func(r *history.Alarm) bool {
		id, ok := recordIDOf(r)
		return ok && (isMember(r) || id.isFold()) // The key counts, because a node of 0.8.0 relays records without Fold.
	}
	for _, r := range w.cfg.Store.Alarms.Select(isFolded) {
		id, _ := recordIDOf(&r)
		id.key = cmp.Or(r.Fold.Into, id.key)
		f := w.foldOf(all, id)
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

// foldOf returns an alert, and adds it to the others if necessary. mu is held.
func (w *Watcher) foldOf(all folds, id recordID) *fold {
	if all[id] == nil {
		all[id] = &fold{record: w.problemRecord(id.key, id.route)}
	}
	return all[id]
}

func (f *fold) isInUse() bool { return f.record.Open() || len(f.open) > 0 }

// newestMember returns when the latest member was added.
func (f *fold) newestMember() (at time.Time) {
	for _, members := range [][]history.Alarm{f.open, f.resolved} {
		for i := range members {
			at = timing.Later(at, members[i].Since)
		}
	}
	return at
}

// messages returns how many messages the alert has had since it was opened.
func (f *fold) messages() int {
	if !f.record.Open() {
		return 0
	}
	return f.record.Fold.Messages
}

// foldFor returns the alert that a new member joins: one that had a new member recently, or else one that is not in use.
// mu is held.
func (w *Watcher) foldFor(all folds, route, foldKey string) recordID {
	var unused recordID
	for number := 0; ; number++ {
		id := recordID{health.Key(foldPrefix, foldKey, strconv.Itoa(number)), route}
		f, known := all[id]
		switch {
		case !known:
			return cmp.Or(unused, id)
		case !f.isInUse():
			unused = cmp.Or(unused, id)
		case w.cfg.Clock.Now().Sub(f.newestMember()).Abs() <= joinWindow:
			return id
		}
	}
}

// foldsChange reports whether a change concerns a member of a folded alert, and so sends no message. mu is held.
func (w *Watcher) foldsChange(c problemChange) bool {
	if c.record.Open() {
		return isMember(&c.record)
	}
	return w.settings.Problems.Fold && c.problem.FoldKey() != ""
}

// recordMember stores a change of a member. A member whose silence has ended is news again. mu is held.
func (w *Watcher) recordMember(all folds, c problemChange, now time.Time) {
	r, ok := w.changedRecord(c, now)
	if !ok {
		return
	}
	id, _ := recordIDOf(&r)
	if c.record.Open() {
		id.key = r.Fold.Into
		f := w.foldOf(all, id)
		f.open = slices.DeleteFunc(f.open, func(member history.Alarm) bool { return member.Job == r.Job })
	} else {
		id = w.foldFor(all, id.route, c.problem.FoldKey())
	}

	f := w.foldOf(all, id)
	if !f.isInUse() { // A new alert begins.
		f.resolved = nil
	}
	if c.problem == nil {
		f.resolved = append(f.resolved, r)
		f.ending = c.ending
	} else {
		r.Fold = history.AlarmFold{Into: id.key, Messages: f.messages()}
		f.open = append(f.open, r)
	}
	w.storeUnsent(r, unsentMessages(c.record))
}

// recordFolds adds the messages that are due to the records of the folded alerts. mu is held.
func (w *Watcher) recordFolds(all folds, isSender bool, now time.Time) {
	for _, f := range all {
		c := problemChange{record: f.record}
		switch {
		case !f.isInUse():
			continue
		case len(f.open) == 0 && (isSender || f.record.By == w.cfg.Process):
			c.ending = f.ending
		case !isSender:
			continue
		case !f.record.Open() || w.updateIsDue(f):
			c.problem = new(w.foldedProblem(f))
		default:
			continue
		}
		c.record.Fold = history.AlarmFold{Messages: f.messages() + 1, SentAt: w.cfg.Clock.Now().UTC()}
		w.recordChange(c, now)
	}
}

// updateIsDue reports whether an open alert needs an update or a reminder now. mu is held.
func (w *Watcher) updateIsDue(f *fold) bool {
	at := w.nextUpdate(f)
	return !at.IsZero() && !w.cfg.Clock.Now().Before(at) && isNotified(f.record)
}

// nextUpdate returns when an open alert needs an update or a reminder, or the zero time if it needs neither. mu is held.
func (w *Watcher) nextUpdate(f *fold) time.Time {
	settings := w.settings.Problems
	id, _ := recordIDOf(&f.record)
	isNews := func(member history.Alarm) bool { return member.Fold.Messages >= f.messages() }
	hasNews := slices.ContainsFunc(f.resolved, isNews)
	needsReminder := false
	for _, member := range f.open {
		if p := w.problemOf(member); !w.isMuted(&p) {
			hasNews = hasNews || isNews(member)
			needsReminder = needsReminder || settings.RemindAfter > 0 && !p.IsEvent()
		}
	}

	sent := w.cfg.Clock.Adjust(f.record.Fold.SentAt)
	if wallclock.Misdated(sent, w.cfg.Clock.Now()) {
		sent = time.Unix(0, 0)
	}
	switch {
	case hasNews:
		return sent.Add(max(updatePause(f.messages()), settings.groupOf(id.route)))
	case needsReminder:
		return sent.Add(settings.RemindAfter)
	}
	return time.Time{}
}

// updatePause returns the least time between the given number of messages and the next message.
func updatePause(messages int) time.Duration {
	const doublings = 4 // enough to reach longestUpdatePause
	return min(firstUpdatePause<<min(max(messages-1, 0), doublings), longestUpdatePause)
}

// foldedProblem describes an alert. It omits the members that are silenced, unless all are. mu is held.
func (w *Watcher) foldedProblem(f *fold) health.Problem {
	id, _ := recordIDOf(&f.record)
	current, resolved := lists.Map(f.open, w.problemOf), lists.Map(f.resolved, recordedProblem)
	if audible := slices.DeleteFunc(slices.Clone(current), func(p health.Problem) bool { return w.isMuted(&p) }); len(audible) > 0 {
		current = audible
	}
	switch {
	case len(current) > 0:
		return health.Fold(id.key, current, resolved, 0)
	case len(resolved) > 0:
		return health.Fold(id.key, resolved, nil, 0)
	}
	return recordedProblem(f.record)
}
