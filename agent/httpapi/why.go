package httpapi

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// why explains the firings of a job, or the one at the instant in the parameter at: what this
// node has decided, and their outcomes on this node or on all.
func (h *jobRoutes) why(w response, r *http.Request, job scheduler.JobStatus) error {
	p := paramsOf(r)
	at := p.time("at", time.Time{})
	if p.err != nil {
		return p.err
	}
	why, err := h.firingRecords(r, job, at)
	if err != nil {
		return err
	}
	delayed, delayNode := h.withSplayOfNode(r, job, time.Now())
	why.Delay, why.DelayNode = delayed.Delay.Seconds(), delayNode
	why.Dismissals, why.Standings = h.dismissalsOf(&why, &job, at), h.catalog.Standings(&job, why.OnNode, at)
	why.Placements = placements(&why, job.Job)
	if !at.IsZero() {
		return w.json(why)
	}

	why.Now = h.whyNow(job, h.catalog.Runs(h.aboutCluster(r)).Shown(job))
	described := h.describer(r, false)(job)
	why.Health, why.Waiting = described.Health, described.Waiting
	if len(why.Runs) == 0 {
		why.RecordsFrom = h.catalog.RecordsFrom(why.Name)
	}
	why.FailsSince = h.failsSince(r, job.Job, why.Runs)
	return w.json(why)
}

// firingRecords returns the runs, misses and decisions of the firing at a time, or of the recent firings if the time is zero.
func (h *jobRoutes) firingRecords(r *http.Request, job scheduler.JobStatus, at time.Time) (api.Why, error) {
	j := job.Job
	runs := h.catalog.Runs(h.aboutCluster(r)).Shown(job)
	why := api.Why{Name: j.Name, Labels: j.Labels, Node: h.local.Name(), Owed: inspect.APIOwed(job.Owed), Retry: inspect.APIRetry(job.Retry), Running: runs.RunningOn(j.Name)}
	why.Host = runs.HostOf(job)
	why.Runs, why.Missed = runs.Recorded(j.Name)
	if node := h.selectedNode(r, job); node != "" {
		h.narrowWhy(&why, job, node)
	}
	for _, v := range h.decisions(deciderOf(&why, job), at) {
		d := apiDecision(v)
		if runs.Cluster {
			d.Node = cmp.Or(v.Node, why.Node)
		}
		why.Decisions = append(why.Decisions, d)
	}
	if at.IsZero() {
		if len(why.Runs) == 0 && why.OnNode == "" {
			why.Runs = h.archivedRuns(job, runs)
		}
		return why, nil
	}

	outside := func(first, last api.Instant) bool { return at.Before(first.Time) || at.After(last.Time) }
	if why.Owed != nil && outside(why.Owed.First, why.Owed.Last) {
		why.Owed = nil
	}
	if why.Retry != nil && !why.Retry.Firing.Equal(at) {
		why.Retry = nil
	}
	why.Decisions = slices.DeleteFunc(why.Decisions, func(d api.Decision) bool { return outside(d.First, d.Firing) })
	why.Running = slices.DeleteFunc(why.Running, func(r api.RunningRun) bool { return !r.Firing.Equal(at) })
	why.Runs = slices.DeleteFunc(why.Runs, func(r api.Run) bool { return !r.Firing.Equal(at) })
	why.Missed = slices.DeleteFunc(why.Missed, func(m api.Missed) bool {
		return !m.Firing.Equal(at) && (m.Count == 0 || outside(m.First, m.Firing))
	})
	if len(why.Running)+len(why.Runs)+len(why.Missed) == 0 {
		if err := h.addArchived(&why, job, at, runs.Cluster); err != nil {
			return why, err
		}
	}
	// An instant on an excepted date is not a firing, so nothing is recorded for it.
	if len(why.Decisions)+len(why.Running)+len(why.Runs)+len(why.Missed) == 0 && j.Schedule.Excludes(at, j.Location) {
		why.Decisions = []api.Decision{apiDecision(scheduler.Decided{First: at, Firing: at, At: at, Count: 1,
			Trigger: scheduler.TriggerSchedule, Outcome: scheduler.DecidedSkipped, Code: codeExcept, Reason: exceptReason(j, at)})}
	}
	return why, nil
}

// deciderOf returns job with Host set to the node that the request asks about, if that is a different node. The response then
// shows the decisions of that node.
func deciderOf(why *api.Why, job scheduler.JobStatus) scheduler.JobStatus {
	if why.OnNode != "" && why.OnNode != why.Node {
		job.Host = why.OnNode
	}
	return job
}

// decisions returns this node's decisions on a job, with the stored skips. Of another host's job, only those are known.
func (h *jobRoutes) decisions(job scheduler.JobStatus, at time.Time) []scheduler.Decided {
	var own []scheduler.Decided
	if job.Host == "" {
		own = h.dispatcher.Decisions(job.Job.Name)
	}
	return withSkips(own, h.skipsOf(job, h.skipAnnotations(job, at)), at)
}

// skipsOf decodes the stored skips of a job.
func (h *jobRoutes) skipsOf(job scheduler.JobStatus, annotations []history.Annotation) []scheduler.Decided {
	if job.Host != "" {
		return scheduler.SkipsOn(job.Host, annotations)
	}
	return h.dispatcher.Skips(job.Job.Name, annotations)
}

// searchLimit is after how many records of other firings a search ends. It is well above how many firings can wait.
const searchLimit = 5000

// archived returns the records that match, oldest first, for a firing at q.From. The archive has no index of firings,
// and a record can be much later than its firing. So this searches the first day, and then ever longer periods.
func (h *jobRoutes) archived(q archive.Query, match func(history.Record) bool) (found []history.Record, err error) {
	const day = 24 * time.Hour
	for period, seen := day, 0; len(found) == 0 && seen < searchLimit && period < 1000*day; period *= 2 {
		q.To = q.From.Add(period)
		for r, err := range h.archive.All(q) {
			if err != nil {
				return nil, err
			}
			if seen++; match(r) {
				found = append(found, r)
			} else if seen > searchLimit && period > day {
				break
			}
		}
		q.From = q.To
	}
	slices.Reverse(found)
	return found, nil
}

// isSingleAgent reports whether no cluster is configured. Records with other node names are then from earlier host names.
func (h *jobRoutes) isSingleAgent() bool { return h.local.Config().Cluster == nil }

// ofOtherHost reports whether a record is a run or a miss of a job that only another node has.
func (h *jobRoutes) ofOtherHost(r history.Record, node string) bool {
	if h.isSingleAgent() {
		return false
	}
	if r.Run != nil {
		return r.Run.HostJob && r.Run.Node != node
	}
	return r.Missed != nil && r.Missed.HostJob && r.Missed.Node != node
}

// skipAnnotations returns the recent annotations of a job's skips. For an older firing, it adds those that cover it.
func (h *jobRoutes) skipAnnotations(status scheduler.JobStatus, at time.Time) []history.Annotation {
	job, records := status.Job.Name, h.history
	if status.Host != "" {
		records = records.Host(status.Host)
	} else if h.isSingleAgent() {
		records = records.Host(h.local.Name())
	}
	annotations := inspect.Listed(records, status).Annotations(scheduler.SkipKind, job)
	if at.IsZero() || len(annotations) > 0 && at.After(annotations[0].At) { // several nodes can have one for the oldest firing
		return annotations
	}
	q := recordsOf(status)
	q.Node, q.Kind, q.From = status.Host, scheduler.SkipKind, at
	older, _ := h.archived(q, func(r history.Record) bool { // after an error, only recent annotations are shown
		var skip scheduler.Skip
		return json.Unmarshal(r.Annotation.Data, &skip) == nil && !cmp.Or(skip.First, r.Annotation.At).After(at)
	})
	for _, r := range slices.Backward(older) {
		if !slices.ContainsFunc(annotations, func(n history.Annotation) bool { return n.ID == r.Annotation.ID }) {
			annotations = slices.Insert(annotations, 0, *r.Annotation)
		}
	}
	return annotations
}

// archiveQuery selects the archived records of the nodes that an answer covers.
func (h *jobRoutes) archiveQuery(why *api.Why, job scheduler.JobStatus, cluster bool) archive.Query {
	q := recordsOf(job)
	switch {
	case h.isSingleAgent():
	case cluster:
		q.Node = cmp.Or(why.OnNode, why.Host)
	default:
		q.Node = cmp.Or(why.OnNode, why.Node)
	}
	return q
}

// addArchived adds the records of a firing that are no longer among the recent ones.
func (h *jobRoutes) addArchived(why *api.Why, job scheduler.JobStatus, at time.Time, cluster bool) error {
	q, missed := h.archiveQuery(why, job, cluster), apirecord.ClusterMissed
	q.From = at
	if !cluster {
		missed = apirecord.Missed
	}
	records, err := h.archived(q, func(r history.Record) bool {
		isSkipped := r.Run != nil && r.Run.SkippedFiring.Equal(at)
		return (r.IsOfFiring(at) || isSkipped) && (why.Host != "" || !h.ofOtherHost(r, why.Node))
	})
	var runs, polls []*history.Run
	for _, r := range records {
		switch {
		case r.Run == nil:
			why.Missed = append(why.Missed, missed(*r.Missed))
		case r.Run.IsPoll():
			polls = append(polls, r.Run)
		default:
			runs = append(runs, r.Run)
		}
	}
	for _, r := range append(runs, history.OpenPolls(polls, runs)...) {
		why.Runs = append(why.Runs, apirecord.Run(*r))
	}
	return err
}

// withSkips adds stored skips to a node's decisions: those from before them, of replaced runs, and of firings that it
// has left to another node. For the firing at an instant, such a skip replaces the decision.
func withSkips(decisions, skips []scheduler.Decided, at time.Time) []scheduler.Decided {
	var earlier, others []scheduler.Decided
	for _, skip := range skips {
		firing := cmp.Or(at, skip.Firing)
		covers := func(v scheduler.Decided) bool { return !firing.Before(v.First) && !firing.After(v.Firing) }
		switch own := slices.IndexFunc(decisions, covers); {
		case !covers(skip):
		case own < 0:
			if !at.IsZero() || len(decisions) == 0 || skip.Firing.Before(decisions[0].First) {
				earlier = append(earlier, skip)
			}
		case decisions[own].Owner == "" && skip.Code != scheduler.CodeReplaced || decisions[own].Code == skip.Code:
		case at.IsZero():
			others = append(others, skip)
		default:
			skip.At = decisions[own].At
			decisions[own] = skip
		}
	}
	all := slices.Concat(earlier, decisions, others)
	if len(others) > 0 {
		slices.SortStableFunc(all, func(a, b scheduler.Decided) int { return a.Firing.Compare(b.Firing) })
	}
	return all
}

// whyNow is the verdict on a firing that is due now. Other nodes can still deny the claim of
// a Leader job.
func (h *jobRoutes) whyNow(job scheduler.JobStatus, runs inspect.Runs) *api.WhyNow {
	skip := func(code, reason string) *api.WhyNow {
		return &api.WhyNow{Action: election.Skip.String(), Code: code, Reason: reason}
	}
	j, now := job.Job, time.Now()
	d := j.Decide(h.local.Elects(), h.local.View())
	leftToOwner := d.Code == election.CodeNotLeader || d.Code == election.CodeNotOwner
	switch {
	case j.DisabledReason != "" && !leftToOwner:
		return skip(scheduler.CodeDisabled, j.DisabledReason+": the job is disabled")
	case j.SwitchedOff():
		return skip("disabled", "the job is disabled")
	case len(j.After) == 0 && j.Schedule.Manual() && j.ScheduleText != hostjobs.UnknownSchedule:
		return skip("on-request", "the job is never due: its schedule is manual, so it runs only on request")
	case len(j.After) == 0 && j.Schedule.Excludes(now, j.Location):
		return skip(codeExcept, exceptReason(j, now))
	case j.Crontab != nil && j.Crontab.Held:
		return skip(scheduler.CodeCron, scheduler.CronText)
	case job.Pause != nil:
		return skip(scheduler.CodePaused, scheduler.PauseText(*job.Pause))
	case job.Host != "" && !runs.Reachable(job.Host):
		return skip(election.CodeNoNode, "its host "+job.Host+" does not answer, and no other node runs it")
	}
	if runs.HostOf(job) != "" {
		d.Reason = "the job belongs to that host"
		job.Running = job.Running || len(runs.RunningOn(j.Name)) > 0
	}
	if d.Code == election.CodeNoNode {
		d.Reason += "; a node whose jobs differ from the leader's is not eligible to run the job"
	}
	if (d.Action == election.Run || leftToOwner) && job.Blocked {
		return skip(scheduler.CodeLastFailed, scheduler.LastFailedText)
	}
	if node := h.silentRunner(job, runs); node != "" && (d.Action == election.Run || leftToOwner || d.Code == election.CodeExcluded) {
		return skip(scheduler.CodeRunningElsewhere, "the run on "+node+" has not been given up, and the job's runs may not overlap")
	}
	if d.Action == election.Run && job.Running {
		switch j.ConcurrencyPolicy {
		case jobspec.Forbid:
			d.Action, d.Code, d.Reason = election.Skip, scheduler.CodeRunning, scheduler.RunningText
		case jobspec.Replace:
			d.Reason += "; it replaces the running instance"
		}
	}
	return &api.WhyNow{Action: d.Action.String(), Code: d.Code, Reason: d.Reason, Owner: api.NullString(d.Owner)}
}

// silentRunner returns the node that does not answer and whose run makes Forbid skip the job's firings, or "".
func (h *jobRoutes) silentRunner(job scheduler.JobStatus, runs inspect.Runs) string {
	view := h.local.View()
	if view == nil || !job.Job.WaitsForSilentRun() {
		return ""
	}
	for _, grant := range job.Grants {
		isOnNode := func(r api.RunningRun) bool { return r.Node == grant.Node }
		// A worker can have an old copy of the state, so it also needs the record of the run.
		if grant.Silent && (!view.Worker() || slices.ContainsFunc(runs.RunningOn(job.Job.Name), isOnNode)) {
			return cmp.Or(grant.Node, "a different node")
		}
	}
	return ""
}

func apiDecision(d scheduler.Decided) api.Decision {
	return api.Decision{
		First: api.At(d.First), Firing: api.At(d.Firing), Count: d.Count, At: api.At(d.At), Trigger: string(d.Trigger),
		Outcome: d.Outcome, Code: d.Code, Reason: d.Reason, Owner: api.NullString(d.Owner),
	}
}

const codeExcept = "except"

func exceptReason(j *jobspec.Job, at time.Time) string {
	return "except leaves out " + at.In(j.Location).Format(time.DateOnly)
}
