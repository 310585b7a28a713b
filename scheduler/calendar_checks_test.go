package scheduler

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// facts is what really happened in a calendar.
type facts struct {
	records     *keeper
	starts      []start
	due         []dueFiring
	possible    map[slot]bool           // due by the files, or by the jobs in force
	asked       map[slot]bool           // by a backfill
	split       map[slot]bool           // due for a PreferLeader job while a running node had no majority
	inForce     map[string]*jobspec.Job // when Leader jobs could last run
	decided     time.Time               // when that was
	loaded      map[[2]string]*jobspec.Job
	edits       map[string][]time.Time
	pausedUntil map[string]time.Time
	excursions  []excursion
	apartIn     map[string][]core.Span // by node: when it could not store the end of a run
	wipes       []time.Time
	accepted    []history.Run   // manual starts on nodes that have kept their disks
	replaces    map[string]bool // jobs whose runs may have ended without a record
}

func newFacts() facts {
	return facts{records: &keeper{byJob: map[string][]history.Record{}}, possible: map[slot]bool{}, asked: map[slot]bool{}, split: map[slot]bool{},
		loaded: map[[2]string]*jobspec.Job{}, edits: map[string][]time.Time{}, pausedUntil: map[string]time.Time{},
		replaces: map[string]bool{}, apartIn: map[string][]core.Span{}}
}

// slot is a firing, with its Unix time.
type slot struct {
	job string
	at  int64
}

// dueFiring is a firing that must have a record.
type dueFiring struct {
	*jobspec.Job
	at      time.Time
	paused  bool
	healthy bool // it could start on time
	edited  bool // an edit had yet to take effect
}

type excursion struct {
	from, to time.Time
	by       time.Duration
}

// keeper is a history.Sink that forgets nothing.
type keeper struct {
	sync.Mutex
	byJob map[string][]history.Record
}

func (k *keeper) Evicted(history.Record) {}
func (k *keeper) SetGap(history.Gap)     {}
func (k *keeper) Keep(r history.Record) {
	k.Lock()
	defer k.Unlock()
	k.byJob[r.Job()] = append(k.byJob[r.Job()], r)
}

// pass lets about so much time pass, and notes the firings in it.
func (c *calendar) pass(d time.Duration) {
	from := time.Now()
	wait(time.Until(from.Add(d).Truncate(time.Minute).Add(40 * time.Second)))
	if c.decides() {
		c.endOutage(from)
	}
	for _, h := range c.running() {
		if len(c.agents) > 1 && !c.serves(h) {
			c.apartIn[h.node()] = append(c.apartIn[h.node()], core.Span{First: millis(from), Last: millis(time.Now())})
		}
	}
	for _, name := range calendarJobs {
		for _, h := range c.running() {
			c.loaded[[2]string{h.node(), name}] = c.files[name]
		}
		have := 0 // any node may be the next to decide
		for _, h := range c.agents {
			if c.loaded[[2]string{(*h).node(), name}] == c.files[name] {
				have++
			}
		}
		versions := slices.Compact([]*jobspec.Job{c.inForce[name], c.files[name]})
		for i, j := range versions {
			if j == nil || !j.Enabled {
				continue
			}
			for at := j.Schedule.Next(from, j.Location); at.Before(time.Now()); at = j.Schedule.Next(at, j.Location) {
				alone := len(c.agents) > 1 && j == c.files[name] && j.ClusterPolicy == election.PreferLeader && !j.UsesLimits() &&
					slices.ContainsFunc(c.running(), func(h *harness) bool { return !c.serves(h) })
				c.split[slot{name, at.Unix()}] = alone
				if c.possible[slot{name, at.Unix()}] = true; len(versions) == 1 || have == i*len(c.agents) {
					c.due = append(c.due, dueFiring{j, at.UTC(), at.Before(c.pausedUntil[name]), (c.decides() || alone) && c.wrong == 0, len(versions) > 1})
				}
			}
		}
	}
}

// endOutage puts the files into force. If only the excepted dates of a job differ, the old ones may be forgotten.
func (c *calendar) endOutage(end time.Time) {
	for name, j := range c.files {
		if old := c.inForce[name]; old != nil && j != nil && old != j && old.ScheduleText == j.ScheduleText {
			plain := old.Schedule.Plain()
			for at := plain.Next(c.decided, old.Location); at.Before(end); at = plain.Next(at, old.Location) {
				c.possible[slot{name, at.Unix()}] = true
			}
		}
	}
	c.inForce, c.decided = maps.Clone(c.files), time.Now()
}

func (c *calendar) check() {
	ran := make(map[slot]time.Time)
	seen := make(map[[3]string]bool)
	for _, s := range c.starts {
		if s.firing == "" { // a manual run
			continue
		}
		at, err := time.Parse(time.RFC3339, s.firing)
		must(c.t, err)
		key, first := [3]string{s.job, s.firing, s.attempt}, slot{strings.TrimSuffix(s.job, "-step"), at.Unix()}
		c.expect(!seen[key] || c.split[first], "twice", key)
		if seen[key] = true; s.attempt == "1" {
			ran[slot{s.job, at.Unix()}] = earliest(ran[slot{s.job, at.Unix()}], s.at)
		}
		if s.attempt == "1" && s.job == first.job && s.at.Before(time.Now().Add(-2*time.Minute)) {
			c.expect(c.possible[first] && !s.at.Before(at) || c.asked[first] || c.duringExcursion(s.at), "never due", key, s.at)
		}
	}
	for _, f := range c.due {
		c.checkFiring(f, ran[slot{f.Name, f.at.Unix()}])
	}
	for _, asked := range c.accepted {
		c.expect(c.replaces[asked.Job] || c.hasRun(asked.Job, func(r *history.Run) bool { return r.ID == asked.ID }), "manual run without a record", asked.Job, asked.ID)
	}
	for _, records := range c.records.byJob {
		for _, r := range records {
			if r.Run != nil {
				c.checkRun(r.Run, seen)
			} else if r.Missed != nil && r.Missed.Code != CodeRunning { // that is a backfill which was refused
				c.checkMissed(r.Missed, ran)
			}
		}
	}
}

// checkIdle checks that no work is left, apart from that of the last minutes.
func (c *calendar) checkIdle() {
	for _, h := range c.running() {
		h.Dispatcher.mu.Lock()
		for _, key := range h.loop.Keys() {
			s := h.loop.State(key)
			expired := millis(time.Now().Add(-calendarCalm/4)) > s.Furthest()+core.Retention && h.plan.named(key) == nil
			old := func(r core.Round) bool { return time.Since(timeOf(r.Firing)).Abs() > 2*time.Minute }
			c.expect(len(s.Backlog.Firings) == 0 && (s.Progress.Timetable != core.Never.Sum || !expired) && !slices.ContainsFunc(s.Rounds, old), "work is left", h.node(), key, fmt.Sprintf("%+v", s))
		}
		h.Dispatcher.mu.Unlock()
	}
}

func (c *calendar) hasRun(job string, match func(*history.Run) bool) bool {
	return slices.ContainsFunc(c.records.byJob[job], func(r history.Record) bool { return r.Run != nil && match(r.Run) })
}

func (c *calendar) expect(ok bool, rule string, about ...any) {
	if !ok {
		c.t.Errorf("BROKEN %s: %s", rule, fmt.Sprintln(about...))
	}
}

func (c *calendar) duringExcursion(at time.Time) bool {
	return slices.ContainsFunc(c.excursions, func(e excursion) bool { return !at.Before(e.from) && !at.After(e.to) })
}

func (c *calendar) recorded(job string, at time.Time) bool {
	return slices.ContainsFunc(c.records.byJob[job], func(r history.Record) bool { return accountsFor(r, job, at) })
}

// editedWhileAhead reports whether a firing is in a time that the clocks had reached before its job was edited.
func (c *calendar) editedWhileAhead(f dueFiring) bool {
	return slices.ContainsFunc(c.excursions, func(e excursion) bool {
		return f.at.Before(e.to.Add(e.by)) && slices.ContainsFunc(c.edits[f.Name], func(at time.Time) bool { return at.After(e.from) && at.Before(f.at) })
	})
}

// dropped reports whether a firing was granted to an agent in the moment in which that was told to cancel its runs, or
// was pushed out of the backlog by those of a fast clock.
func (c *calendar) dropped(f dueFiring) bool {
	return slices.ContainsFunc(c.records.byJob[f.Name], func(r history.Record) bool {
		m := r.Missed
		return m != nil && (m.Code == election.CodeStopping && m.Firing.Equal(f.at) || m.Code == CodeOwed && m.Covers(f.at) && !f.healthy)
	})
}

// checkFiring checks a firing, whose start is zero if it had none.
func (c *calendar) checkFiring(f dueFiring, start time.Time) {
	about := []any{f.Name, f.at, settingsOf(f.Job), "started", start}
	if c.editedWhileAhead(f) {
		return
	}
	c.expect(c.recorded(f.Name, f.at), "no record", about...)
	if c.asked[slot{f.Name, f.at.Unix()}] || c.duringExcursion(start) || c.duringExcursion(f.at) || c.dropped(f) {
		return
	}
	edited := f.edited || slices.ContainsFunc(c.edits[f.Name], f.at.Before)
	switch free := f.ConcurrencyPolicy == jobspec.Allow && !f.UsesLimits(); {
	case f.paused:
		c.expect(start.IsZero(), "ran in a pause", about...)
	case f.healthy && (free || f.at.After(time.Now().Add(-calendarCalm/2))):
		c.expect(start.Sub(f.at).Abs() < 2*time.Second, "not on time", about...)
	case edited:
	case f.OnMissed == jobspec.MissedRunAll && f.MissedWithin == 0 && (!f.healthy || f.ConcurrencyPolicy == jobspec.Allow):
		c.expect(!start.IsZero(), "not caught up", about...)
	case f.OnMissed == jobspec.MissedRunOnce && f.MissedWithin == 0 && !f.healthy && !f.UsesLimits() && start.IsZero():
		next := f.Schedule.Next(f.at, f.Location)
		early := func(r history.Record) bool {
			return r.Missed != nil && r.Missed.Firing.Equal(f.at) && r.Missed.At.Before(next)
		}
		c.expect(c.clocks || !slices.ContainsFunc(c.records.byJob[f.Name], early), "the newest was not caught up", about...)
	case f.MissedWithin != 0 || !queuesFirings(f.Job):
		c.expect(start.Sub(f.at) <= max(f.MissedWithin, f.StartingDeadline), "after the deadline", about...)
	}
}

// checkRun checks that a retry or a step follows a run, or has a record.
func (c *calendar) checkRun(r *history.Run, started map[[3]string]bool) {
	if r.Firing.IsZero() || !r.AloneSince.IsZero() && slices.ContainsFunc(c.wipes, r.StartedAt.Before) { // that round was only in memory
		return
	}
	if r.Outcome == history.Success && slices.Contains(calendarJobs, r.Job) && hasStep(r.Job) && r.FinishedAt.Before(c.calm) {
		c.expect(c.recorded(r.Job+"-step", r.Firing), "step without a record", r.Job, r.Firing)
	}
	if !r.RetryAt.IsZero() && !c.replaces[r.Job] && !slices.ContainsFunc(c.apartIn[r.Node], func(s core.Span) bool { return s.Has(millis(r.FinishedAt)) }) {
		next := func(n *history.Run) bool {
			ends := n.Outcome == history.Cancelled || n.Trigger == string(TriggerManual)
			return n.Firing.Equal(r.Firing) && n.Attempt == r.Attempt+1 || ends && n.FinishedAt.Sub(r.FinishedAt).Abs() < calendarCalm
		}
		c.expect(c.hasRun(r.Job, next), "retry without a record", r.Job, r.Firing, r.Attempt, r.RetryAt)
	}
	if r.Attempt > 1 && !r.StartedAt.IsZero() {
		c.expect(started[[3]string{r.Job, r.Firing.Format(time.RFC3339), strconv.Itoa(r.Attempt - 1)}], "retry without a run", r.Job, r.Firing)
	}
}

// checkMissed checks that a record of missed firings is true, unless it was made by a wrong clock.
func (c *calendar) checkMissed(m *history.Missed, ran map[slot]time.Time) {
	if slices.ContainsFunc(c.excursions, func(e excursion) bool { return c.duringExcursion(m.At.Add(-e.by)) }) || !slices.Contains(calendarJobs, m.Job) {
		return
	}
	var count int64
	for s := range c.possible {
		if s.job == m.Job && m.Covers(time.Unix(s.at, 0)) {
			count++
			c.expect(ran[s].IsZero() || c.asked[s] || c.split[s] || c.duringExcursion(ran[s]), "missed, but ran", *m, ran[s])
		}
	}
	c.expect(count >= max(m.Count, 1), "missed, but not due", *m, count)
}
