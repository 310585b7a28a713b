package httpapi

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Limits of the lists in answers.
const (
	shownHistory = 20 // entries of history in /jobs
	shownRuns    = 50 // runs of all nodes in /jobs/{name}/runs
	shownMissed  = 50 // missed firings in /jobs/{name}/runs
)

// jobName returns the segment {name} of the path, or the parameter name if the segment is
// "-". Jobs named "." or ".." need the parameter: clients and proxies remove such segments.
func jobName(r *http.Request) string {
	name := r.PathValue("name")
	if name == "-" {
		name = cmp.Or(r.URL.Query().Get("name"), name)
	}
	return name
}

func (h *handler) status(w http.ResponseWriter, r *http.Request) {
	list := func() []api.JobStatus {
		now := time.Now()
		jobs := h.Dispatcher.Jobs()
		list := make([]api.JobStatus, len(jobs))
		for i, j := range jobs {
			list[i] = jobStatus(j, now)
		}
		return list
	}
	if wantsJSON(r) {
		h.largeJSON(w, r, func() any { return list() })
		return
	}
	h.large(w, r, contentTypeText, func() ([]byte, error) { return []byte(api.StatusText(list())), nil })
}

// jobStatus returns the state of a job. Running takes precedence over disabled.
func jobStatus(j scheduler.JobStatus, now time.Time) api.JobStatus {
	s := api.JobStatus{Job: j.Job.Name, Status: api.StatusScheduled}
	switch {
	case j.Running:
		s.Status, s.PIDs = api.StatusRunning, j.PIDs
	case !j.Job.Enabled:
		s.Status = api.StatusDisabled
	case j.Job.Schedule.Reboot():
		s.Reboot = true
	default:
		s.ScheduledIn = scheduledIn(&j, now)
	}
	if j.Pause != nil {
		s.Paused = new(apiPause(*j.Pause))
	}
	return s
}

// scheduledIn returns the seconds to the next firing. There is none while the job runs, is
// disabled, or never fires again.
func scheduledIn(j *scheduler.JobStatus, now time.Time) *float64 {
	if j.Running || !j.Job.Enabled || j.NextAt.IsZero() {
		return nil
	}
	return new(max(j.NextAt.Sub(now), 0).Seconds())
}

// job serves one entry of GET /jobs.
func (h *handler) job(w http.ResponseWriter, r *http.Request, job scheduler.JobStatus) {
	cluster, ok := h.scope(w, r)
	if ok {
		h.json(w, apiJob(job, time.Now(), h.elects(), h.view(), h.runsOf(cluster)))
	}
}

func apiJob(j scheduler.JobStatus, now time.Time, elect bool, view *election.View, runs jobRuns) api.Job {
	on := runs.RunningOn(j.Job.Name)
	j.Running = j.Running || slices.ContainsFunc(on, func(r api.RunningRun) bool { return !r.Unreachable })
	out := api.Job{
		Name:          j.Job.Name,
		Enabled:       j.Job.Enabled,
		Schedule:      j.Job.ScheduleText,
		Command:       commandText(j.Job.Command),
		CaptureStdout: j.Job.CaptureStdout,
		CaptureStderr: j.Job.CaptureStderr,
		UTC:           j.Job.UTC,
		Overdue:       j.Late,
		Timezone:      api.NullString(j.Job.Timezone),
		Nodes:         j.Job.Nodes,
		Waiting:       j.Waiting,
		DAG:           j.Job.DAG,
		After:         j.Job.After,
		Running:       j.Running,
		PIDs:          append([]int{}, j.PIDs...),
		ScheduledIn:   scheduledIn(&j, now),
		History:       []api.HistoryEntry{},
		RunningOn:     on,
		Owed:          apiOwed(j.Owed),
		Parameters:    apiParameters(j.Job.Parameters),

		ConcurrencyPolicy: string(j.Job.ConcurrencyPolicy),
	}
	for _, l := range j.Job.Uses {
		out.Uses = append(out.Uses, l.Name)
	}
	recent := runs.RecentRuns(j.Job.Name, shownHistory)
	if n := len(recent); n > 0 {
		out.LastRun = new(apiRun(recent[n-1]))
		out.History = make([]api.HistoryEntry, n)
		for i, r := range recent {
			out.History[i] = api.HistoryEntry{Outcome: string(r.Outcome), Duration: duration(r)}
		}
	}
	runs.Troubles(&out, !elect || j.Job.ClusterPolicy == election.EveryNode)
	if j.Pause != nil {
		out.Paused = new(apiPause(*j.Pause))
	}
	if elect {
		out.ClusterPolicy = string(j.Job.ClusterPolicy)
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

// duration returns how long a run took in seconds, nil if that is unknown.
func duration(r history.Run) *float64 {
	if took, ok := r.Duration(); ok {
		return new(took.Seconds())
	}
	return nil
}

func apiRun(r history.Run) api.Run {
	out := api.Run{
		Outcome:    string(r.Outcome),
		ExitCode:   r.ExitCode,
		StartedAt:  api.At(r.StartedAt),
		FinishedAt: api.At(r.FinishedAt),
		Duration:   duration(r),
		FailReason: api.NullString(r.FailReason),
		ID:         r.ID,
		Firing:     api.At(r.Firing),
		Trigger:    r.Trigger,
		Attempt:    r.Attempt,
		Node:       r.Node,
		By:         r.By,
		Notes:      r.Notes,

		RetryAt:     api.At(r.RetryAt),
		MaxRSSBytes: r.MaxRSS,
	}
	if cpu := r.UserCPU + r.SystemCPU; cpu > 0 {
		out.CPUSeconds = new(cpu.Seconds())
	}
	return out
}

func (h *handler) runs(w http.ResponseWriter, r *http.Request, job scheduler.JobStatus) {
	cluster, ok := h.scope(w, r)
	if !ok {
		return
	}
	answer := api.Runs{Name: job.Job.Name}
	answer.Runs, answer.Missed = h.recorded(answer.Name, cluster)
	answer.Stats = answer.Sum()
	h.json(w, answer)
}

func apiMissed(m history.Missed) api.Missed {
	return api.Missed{Firing: api.At(m.Firing), At: api.At(m.At), Code: m.Code, Reason: m.Reason, First: api.At(m.First), Count: m.Count}
}

func apiParameters(list []scheduler.Parameter) []api.Parameter {
	var out []api.Parameter
	for _, p := range list {
		out = append(out, api.Parameter{Name: p.Name, Default: p.Default, Description: p.Description, Pattern: p.Expression(), Values: p.Values})
	}
	return out
}

func apiOwed(o *scheduler.OwedStatus) *api.Owed {
	if o == nil {
		return nil
	}
	return &api.Owed{Count: o.Count, First: api.At(o.First), Last: api.At(o.Last), Waits: o.Waits}
}

// How long a start may keep its caller waiting.
const (
	startWatch = 300 * time.Millisecond // to see whether the command exists
	startLimit = 5 * time.Second        // until the instances that it replaces have ended
)

// start starts a job. Clients that ask for JSON get the result, others only learn that the
// request was valid.
func (h *handler) start(w http.ResponseWriter, r *http.Request) {
	h.startAll(w, r, Order{Job: jobName(r)})
}

// startFiring runs a firing of the past.
func (h *handler) startFiring(w http.ResponseWriter, r *http.Request) {
	at, err := time.Parse(time.RFC3339, r.PathValue("at"))
	again := r.URL.Query().Get("again")
	switch {
	case err != nil || at.IsZero():
		h.refuse(w, r, http.StatusBadRequest, "the firing must be an instant such as 2026-01-31T06:00:00Z")
		return
	case again != "" && again != "true" && again != "false":
		h.refuse(w, r, http.StatusBadRequest, "again must be true or false, not "+quoteName(again))
		return
	}
	h.startAll(w, r, Order{Job: jobName(r), Firing: at, Again: again == "true"})
}

// startAll carries out orders to start jobs. It answers with the result of the first one that failed, or
// else of the first one. Each job with parameters gets those of the request.
func (h *handler) startAll(w http.ResponseWriter, r *http.Request, orders ...Order) {
	body := sync.OnceValues(func() (api.StartRequest, string) { return readBody[api.StartRequest](r.Body, "parameters, or empty") })
	for i := range orders {
		job, ok := h.Dispatcher.Job(orders[i].Job)
		if !ok || len(job.Job.Parameters) == 0 {
			continue
		}
		request, problem := body()
		if problem != "" {
			h.refuse(w, r, http.StatusBadRequest, problem)
			return
		}
		orders[i].Parameters = request.Parameters
	}
	answers, errs := make([]api.Start, len(orders)), make([]error, len(orders))
	var placed sync.WaitGroup
	for i, o := range orders {
		placed.Go(func() { answers[i], errs[i] = h.place(r, o) })
	}
	placed.Wait()
	failed := slices.IndexFunc(answers, func(a api.Start) bool { return a.State == api.StartFailed })
	h.ordered(w, r, answers[max(0, failed)], cmp.Or(errs...))
}

// ordered answers with the result of an order. A request that names no node gets a body only if it asks for JSON.
func (h *handler) ordered(w http.ResponseWriter, r *http.Request, answer api.Start, err error) {
	wrong, invalid := errors.AsType[*scheduler.ParameterError](err)
	switch {
	case invalid:
		h.refuse(w, r, http.StatusBadRequest, wrong.Reason)
	case errors.As(err, new(unavailableError)):
		h.refuse(w, r, http.StatusServiceUnavailable, err.Error())
	case err != nil, !wantsJSON(r) && r.URL.Query().Get("node") == "":
		h.acted(w, r, jobName(r), err)
	default:
		h.logRequest(r, jobName(r))
		h.json(w, answer)
	}
}

func (h *handler) cancel(w http.ResponseWriter, r *http.Request) {
	name := jobName(r)
	if r.URL.Query().Get("node") != "" {
		answer, err := h.place(r, Order{Job: name, Cancel: true})
		h.ordered(w, r, answer, err)
		return
	}
	h.acted(w, r, name, h.Dispatcher.CancelJob(r.Context(), name, origin(r)))
}

// acted responds to a mutating request with an empty 200 or the reason for refusal.
func (h *handler) acted(w http.ResponseWriter, r *http.Request, name string, err error) {
	switch {
	case err == nil:
		h.logRequest(r, name)
		h.send(w, http.StatusOK, "application/octet-stream", nil)
	case errors.Is(err, scheduler.ErrUnknownJob):
		plainStatus(w, r, http.StatusNotFound)
	case errors.Is(err, scheduler.ErrDisabled):
		h.refuse(w, r, http.StatusConflict, "job "+quoteName(name)+" is disabled")
	case errors.Is(err, scheduler.ErrNoFiring):
		h.refuse(w, r, http.StatusConflict, "job "+quoteName(name)+" was not due at that instant")
	case errors.Is(err, scheduler.ErrNoApproval), errors.Is(err, scheduler.ErrNotWaiting):
		h.refuse(w, r, http.StatusConflict, quoteName(name)+": "+err.Error())
	case errors.Is(err, scheduler.ErrUnconfirmed):
		h.refuse(w, r, http.StatusServiceUnavailable, quoteName(name)+": "+err.Error())
	case errors.Is(err, scheduler.ErrNoChain):
		h.refuse(w, r, http.StatusConflict, "no chain begins with job "+quoteName(name))
	case errors.Is(err, scheduler.ErrRan):
		h.refuse(w, r, http.StatusConflict, "that firing of job "+quoteName(name)+" has run, or another node is running it")
	case errors.Is(err, scheduler.ErrNotRunning):
		h.refuse(w, r, http.StatusConflict, "job "+quoteName(name)+" is not running")
	case errors.Is(err, scheduler.ErrNotPaused):
		h.refuse(w, r, http.StatusConflict, "job "+quoteName(name)+" is not paused")
	case errors.Is(err, scheduler.ErrPausedEverywhere):
		h.refuse(w, r, http.StatusConflict, "job "+quoteName(name)+" is paused on all nodes: resume it on all of them, with scope=cluster or yacron2 job resume -cluster")
	case errors.Is(err, scheduler.ErrStopping):
		h.refuse(w, r, http.StatusServiceUnavailable, "the agent is stopping: start the job on another node")
	default:
		h.Logger.Error("manual request failed", "job", name, "error", err)
		h.refuse(w, r, http.StatusInternalServerError, err.Error())
	}
}

// quoteName puts a name into single quotes, or into double quotes if it has a single one and
// no double one.
func quoteName(name string) string {
	if strings.Contains(name, "'") && !strings.Contains(name, `"`) {
		return `"` + name + `"`
	}
	return "'" + name + "'"
}
