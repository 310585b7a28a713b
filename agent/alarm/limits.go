package alarm

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
)

// Package health decides whether a job is within the limits of its sla. This file collects the input, stores the
// resulting state, and sends onLate.

// watchedJob is a job with limits.
type watchedJob struct {
	id       core.JobID
	job      *jobspec.Job
	timesSum uint64        // timesSum caches job.TimesSum.
	splay    time.Duration // This is the splay on the node whose runs are checked.
	shared   bool          // One node of the cluster runs each firing.
	elect    bool          // See Settings.Elect.

	state    health.LimitState
	version  [4]uint64 // version is history.DB.RunsVersion from when the runs were last read.
	clockSet time.Time // clockSet is Clock.LastSet from that time. It is zero before the first read.

	added  bool      // A reload has added the job, and it has not been evaluated since.
	loaded time.Time // loaded is when a reload added the job, or zero if the agent started with it.
	edited bool      // A reload has changed the job's limits or schedule, and it has not been evaluated since.

	late   map[string]bool   // late says for each limit whether it is exceeded.
	counts map[string]uint64 // counts says for each limit how many problems this node has reported.
}

// evaluateLimits checks a job's runs on node, or on all nodes if node is "". clockSet is the result of Clock.LastSet
// from before now was read. mu is held.
func (w *hookWatcher) evaluateLimits(j *watchedJob, node string, now, clockSet time.Time) []health.LimitCheck {
	name, store := j.job.Name, w.cfg.History
	if j.added {
		j.added = false
		j.loaded = now
	}
	limits := &health.Limits{Job: j.job, Records: make(map[string]history.Alarm)}
	// The runs in progress are read first, so that a run that ends now is in one of the lists.
	if node == "" {
		limits.Running = store.Running(name)
		limits.Dismissals = history.ReadDismissals(store.Annotations(history.DismissalKind, name))
	} else {
		limits.Running = store.Host(node).Running(name)
		limits.Dismissals = history.ReadDismissals(store.Host(node).Annotations(history.HostDismissalKind, name))
	}
	limits.Reachable = slices.ContainsFunc(limits.Running, func(r history.Run) bool { return node != "" || w.cfg.Reaches(r.Node) })
	version := store.RunsVersion(name)
	if version != j.version || !clockSet.Equal(j.clockSet) {
		j.version, j.clockSet = version, clockSet
		limits.Ended = w.endedRuns(name, node)
		limits.HasNewRuns = true
	}
	if j.job.HasCondition() {
		limits.LastSkip = w.lastSkip(name, node)
	}
	if j.job.SLA.MaxChainRuntime > 0 {
		limits.Round, limits.RoundCause = w.cfg.Unfinished(name)
	}
	if pause, ok := store.Pause(name); ok {
		limits.Pause = &pause
	}
	for _, limit := range health.LimitsOf(j.job) {
		limits.Records[limit] = store.Alarms.Get(name, limit, node)
	}
	return w.checksOf(j, limits, now)
}

// lastSkip returns health.Limits.LastSkip. node is as in evaluateLimits.
func (w *hookWatcher) lastSkip(job, node string) (at time.Time) {
	for _, run := range w.cfg.History.Host(node).Polls(job) {
		if !run.SkippedFiring.IsZero() {
			at = run.FinishedAt
		}
	}
	return at
}

// checksOf evaluates the limits of a job, and keeps the resulting state. mu is held.
func (w *hookWatcher) checksOf(j *watchedJob, limits *health.Limits, now time.Time) []health.LimitCheck {
	limits.TimesSum = j.timesSum
	limits.Loaded = j.loaded
	limits.State = j.state
	timeline := health.Timeline{Limits: limits}
	timeline.Clock = w.cfg.Clock.Corrections(timeline.Timestamps)
	verdict := health.Evaluate(health.Policy{Definition: health.DefinitionOf(j.job), Splay: j.splay, Chained: j.job.Chain != ""}, timeline, now)
	j.state = verdict.LimitState
	return verdict.Limits
}

// endedRuns returns the recent runs of a job on this node, or on all nodes if node is "".
func (w *hookWatcher) endedRuns(job, node string) []*history.Run {
	limit := history.DefaultLimits().RunsPerJob
	if node == "" {
		return w.cfg.History.ClusterRunRefs(job, limit)
	}
	// A run that has a different node name and is not inferred is from an earlier name of this node.
	return slices.DeleteFunc(w.cfg.History.RecentRunRefs(job, limit), func(r *history.Run) bool { return r.Node != node && r.Inferred })
}

// detectedProblemOf returns the problem of a failing check, or nil.
func detectedProblemOf(c *health.LimitCheck) *detectedProblem {
	if c.State != health.Failing {
		return nil
	}
	return &detectedProblem{id: c.ProblemID}
}

// applyCheck stores the result of a check. It returns the functions that report a new or resolved problem. mu is held.
func (w *hookWatcher) applyCheck(j *watchedJob, c *health.LimitCheck, node string, reports bool, now time.Time) []func() {
	before := c.Before
	current := detectedProblemOf(c)
	j.late[c.Name] = current != nil
	w.observe(before, current != nil)
	// If a drifted node reported the problem, the majority relies on that node to report the recovery.
	recovers := w.role.Drifted && before.By == w.cfg.Process && current == nil
	if !reports && !recovers {
		return nil
	}
	after, notify := w.transition(c.After, current, now)
	inMinority := j.shared && !w.role.Majority // The node may lack the latest runs.
	if !notify {
		isStale := !before.At.IsZero() && now.Sub(before.At) >= health.RecordRefresh
		if (after != before || isStale) && !inMinority {
			w.cfg.History.Alarms.Set(after)
		}
		return nil
	}
	if !after.Resolved && !before.Open() {
		j.counts[c.Name]++
	}
	late := report.Alarm{Check: c.Name, Limit: c.Limit, LastSuccess: j.state.LastSuccess, Observed: c.Observed, Run: c.RunID}
	if j.elect {
		late.Node = node
	}
	reason := c.Reason
	if current == nil && j.edited && !j.state.IsSuspended() {
		reason = "its limits or its schedule were changed, and it is within them now"
	}
	if inMinority {
		reason += "; this node sees no majority, so runs on unreachable nodes are unknown"
	}
	return w.send(j.job, after, late, reason)
}

func instant(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// Check is the status of one limit of a job.
type Check struct {
	// Name is maxTimeSinceSuccess, lateAfter, maxRuntime, maxChainRuntime or maxConsecutiveFailures.
	Name     string
	Late     bool   // The limit is exceeded, as far as this node knows.
	Problems uint64 // Problems counts the problems that this process has reported.
}

// exceededLimits implements [Watcher.Late].
func (w *hookWatcher) exceededLimits(job string) (names []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if j := w.byName[job]; j != nil {
		for _, name := range health.LimitsOf(j.job) {
			if j.late[name] {
				names = append(names, name)
			}
		}
	}
	return names
}

// checks implements [Watcher.Checks].
func (w *hookWatcher) checks() map[string][]Check {
	w.mu.Lock()
	defer w.mu.Unlock()
	all := make(map[string][]Check, len(w.jobs))
	for _, j := range w.jobs {
		for _, name := range health.LimitsOf(j.job) {
			all[j.job.Name] = append(all[j.job.Name], Check{name, j.late[name], j.counts[name]})
		}
	}
	return all
}
