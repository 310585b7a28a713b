package httpapi

import (
	"net/http"
	"time"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// jobRoutes show the jobs and their schedules.
type jobRoutes struct {
	local      localNode
	catalog    catalog
	dispatcher *scheduler.Dispatcher
	history    inspect.History
	archive    *archive.Archive
	versions   *apply.Node
	peers      *peer.Client
	answers    throttle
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
	s := api.JobStatus{Job: j.Job.Name, Status: api.StatusScheduled, Paused: inspect.APIPause(j.Pause)}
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
		s.ScheduledIn = inspect.ScheduledIn(&j, now)
	}
	return s
}

// job serves one entry of GET /jobs.
func (h *jobRoutes) job(w response, r *http.Request, job scheduler.JobStatus) error {
	answer, now := h.describer(r, false)(job), time.Now()
	if delayed, node := h.withSplayOfNode(r, job, now); node != "" {
		answer.Delay, answer.DelayNode = delayed.Delay.Seconds(), node
		delayed.Running = answer.Running // which may include other nodes
		answer.ScheduledIn, answer.NextIn = inspect.ScheduledIn(&delayed, now), inspect.NextIn(&delayed, now)
	}
	section := h.local.Config().Alerts.Effective("onProblem")
	if route, isSent := section.RouteOf(job.Job); isSent && len(section.Routes) > 0 {
		answer.Route = &route
	}
	answer.Files, answer.Container, answer.Image = apiFiles(job.Job), job.Job.Container, job.Job.Image
	if !answer.Remote {
		answer.Checksum = apirecord.Checksum(job.Job.Checksum())
	}
	return w.json(answer)
}

// visibleStatus returns the state of the jobs that the token of a request may see.
func (h *jobRoutes) visibleStatus(r *http.Request) []scheduler.JobStatus {
	return visible(r, h.catalog.OfThisNode(), func(j scheduler.JobStatus) string { return j.Job.Name })
}

func (h *jobRoutes) runs(w response, r *http.Request, job scheduler.JobStatus) error {
	answer := api.Runs{Name: job.Job.Name}
	scope := h.catalog.Runs(clusterScope(r) || job.Host != "").Shown(job)
	if answer.OnNode = h.selectedNode(r, job); answer.OnNode != "" {
		answer.Runs, answer.Missed = h.recordedOn(answer.OnNode, job)
	} else {
		answer.Runs, answer.Missed = scope.Recorded(answer.Name)
		if len(answer.Runs) == 0 {
			answer.Runs = h.archivedRuns(job, scope)
		}
	}
	if scope.Cluster && len(answer.Runs)+len(answer.Missed) == 0 {
		answer.RecordsFrom = h.catalog.RecordsFrom(answer.Name)
	}
	answer.Stats = answer.Sum()
	return w.json(answer)
}

// visibleOfOtherHosts is like visibleStatus for the jobs that belong to other hosts.
func (h *jobRoutes) visibleOfOtherHosts(r *http.Request) []scheduler.JobStatus {
	return visible(r, h.catalog.OfOtherHosts(), func(j scheduler.JobStatus) string { return j.Job.Name })
}
