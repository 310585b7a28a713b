package httpapi

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// Limits of the lists in answers.
const (
	shownHistory = 20 // entries of history in /jobs
	shownRuns    = 50 // runs of all nodes in /jobs/{name}/runs
	shownMissed  = 50 // missed firings in /jobs/{name}/runs
)

// jobRoutes show the jobs and their schedules.
type jobRoutes struct {
	local      localNode
	catalog    catalog
	dispatcher *scheduler.Dispatcher
	history    History
	archive    *archive.Archive
	versions   *apply.Node
	answers    throttle
	inspector  *Inspector
}

func (h *jobRoutes) status(w response, r *http.Request) error {
	list := func() []api.JobStatus {
		jobs, now := h.visibleStatus(r), time.Now() // in this order, because the scheduler may be slow to answer
		return each(jobs, func(j scheduler.JobStatus) api.JobStatus { return jobStatus(j, now) })
	}
	if wantsJSON(r) {
		return h.answers.json(w, r, func() any { return append([]api.JobStatus{}, list()...) })
	}
	return h.answers.send(w, r, contentTypeText, func() ([]byte, error) { return []byte(api.StatusText(list())), nil })
}

// jobStatus returns the state of a job. Running takes precedence over disabled.
func jobStatus(j scheduler.JobStatus, now time.Time) api.JobStatus {
	s := api.JobStatus{Job: j.Job.Name, Status: api.StatusScheduled, Paused: apiPause(j.Pause)}
	switch {
	case j.Running:
		s.Status, s.PIDs = api.StatusRunning, j.PIDs
	case !j.Job.Enabled:
		s.Status = api.StatusDisabled
	case j.Job.Schedule.Reboot():
		s.Reboot = true
	case len(j.Job.After) > 0: // its next round
		j.NextAt = j.Job.Schedule.Next(now.Add(-j.Delay), j.Job.Location)
		fallthrough
	default:
		s.ScheduledIn = scheduledIn(&j, now)
	}
	return s
}

// scheduledIn returns the seconds to the next firing. There is none while the job runs, is
// disabled, or never fires again.
func scheduledIn(j *scheduler.JobStatus, now time.Time) *float64 {
	if j.Running || !j.Job.Enabled || j.NextAt.IsZero() {
		return nil
	}
	return new(max(j.NextAt.Add(j.Delay).Sub(now), 0).Seconds())
}

// jobs serves all jobs that the token may see.
func (h *jobRoutes) jobs(w response, r *http.Request) error {
	return h.answers.json(w, r, func() any {
		jobs := h.visibleStatus(r)
		if clusterScope(r) {
			jobs = append(jobs, visible(r, h.catalog.ofOtherHosts(), func(j scheduler.JobStatus) string { return j.Job.Name })...)
		}
		describe := h.describer(r)
		list := make([]api.Job, len(jobs))
		for i, j := range jobs {
			list[i] = describe(j)
		}
		return list
	})
}

// job serves one entry of GET /jobs.
func (h *jobRoutes) job(w response, r *http.Request, job scheduler.JobStatus) error {
	return w.json(h.describer(r)(job))
}

func apiJob(j scheduler.JobStatus, now time.Time, elect bool, view *election.View, runs jobRuns) api.Job {
	runs = runs.of(j)
	on := runs.runningOn(j.Job.Name)
	j.Running = j.Running || slices.ContainsFunc(on, func(r api.RunningRun) bool { return !r.Unreachable })
	out := api.Job{
		Name:          j.Job.Name,
		Enabled:       j.Job.Enabled,
		Schedule:      j.Job.ScheduleText,
		Description:   j.Job.Description,
		Command:       commandText(j.Job.Command),
		CaptureStdout: j.Job.CaptureStdout,
		CaptureStderr: j.Job.CaptureStderr,
		KeepStdout:    j.Job.KeepStdout,
		UTC:           j.Job.UTC,
		Delay:         j.Delay.Seconds(),
		Overdue:       j.Late,
		Timezone:      api.NullString(j.Job.Timezone),
		Nodes:         j.Job.Nodes,
		Waiting:       j.Waiting,
		WaitsFor:      j.WaitsFor,
		Blocked:       j.Blocked,
		DAG:           j.Job.DAG,
		After:         j.Job.After,
		Running:       j.Running,
		PIDs:          append([]int{}, j.PIDs...),
		ScheduledIn:   scheduledIn(&j, now),
		History:       []api.HistoryEntry{},
		Paused:        apiPause(j.Pause),
		RunningOn:     on,
		Owed:          apiOwed(j.Owed),
		Retry:         apiRetry(j.Retry),
		Awaiting:      apiAwaiting(j.Awaiting),

		ConcurrencyPolicy: string(j.Job.ConcurrencyPolicy),
	}
	out.Host, out.Remote = runs.hostOf(j), j.Host != ""
	out.Crontab = out.Host != "" && j.Job.Crontab != nil
	out.Uses = each(j.Job.Uses, func(l scheduler.Limit) string { return l.Name })
	for _, p := range j.Job.Parameters {
		if p.Secret() {
			p.Default = "***"
		}
		out.Parameters = append(out.Parameters, api.Parameter{Name: p.Name, Default: p.Default, Description: p.Description, Pattern: p.Expression(), Values: p.Values})
	}
	if recent := runs.recent(j.Job.Name, shownHistory); len(recent) > 0 {
		out.LastRun = new(apiRun(*recent[len(recent)-1]))
		out.History = each(recent, func(r *history.Run) api.HistoryEntry {
			return api.HistoryEntry{Outcome: string(r.Outcome), Duration: duration(r)}
		})
	}
	if elect {
		out.ClusterPolicy = j.Job.PolicyName()
		out.ClusterOwner = clusterOwner(j.Job, view)
	}
	return out
}

// clusterOwner returns the node that owns a job under spread or among certain nodes, nil otherwise.
func clusterOwner(j *scheduler.Job, view *election.View) *api.NullString {
	if view == nil || j.ClusterPolicy == election.EveryNode || view.Distribution() != election.Spread && len(j.Nodes) == 0 {
		return nil
	}
	return new(api.NullString(j.Decide(true, view).Owner))
}

func commandText(c scheduler.Command) string {
	if c.Argv != nil {
		return strings.Join(c.Argv, " ")
	}
	return c.Line
}

func apiOwed(o *scheduler.OwedStatus) *api.Owed {
	if o == nil {
		return nil
	}
	return &api.Owed{Count: o.Count, First: api.At(o.First), Last: api.At(o.Last), Waits: o.Waits}
}

func apiRetry(r *scheduler.RetryStatus) *api.PendingRetry {
	if r == nil {
		return nil
	}
	return &api.PendingRetry{Attempt: r.Attempt, Firing: api.At(r.Firing), At: api.At(r.At), Waits: r.Deferred}
}

// visibleStatus returns the state of the jobs that the token of a request may see.
func (h *jobRoutes) visibleStatus(r *http.Request) []scheduler.JobStatus {
	return visible(r, h.catalog.ofThisNode(), func(j scheduler.JobStatus) string { return j.Job.Name })
}
