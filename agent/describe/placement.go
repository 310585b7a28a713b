package describe

import (
	"slices"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// Gets reports whether a host is known to be among those of a shared job. perHost is as in health.Policy.
func Gets(host *health.Host, job *jobspec.Job, perHost bool) bool {
	if host.Confined {
		return job.RefusesConfined(host.Name, host.Tags) == ""
	}
	return host.Matches(job.Nodes, perHost)
}

// Withheld returns those of some hosts that would get a job if they were not confined, by reason.
func Withheld(hosts []health.Host, job *jobspec.Job) (list []api.Withheld) {
	for _, host := range hosts {
		if !host.Confined || !host.Matches(job.Nodes, job.ClusterPolicy == election.EveryNode) {
			continue
		}
		reason := job.RefusesConfined(host.Name, host.Tags)
		i := slices.IndexFunc(list, func(w api.Withheld) bool { return w.Reason == reason })
		switch {
		case reason == "":
		case i < 0:
			list = append(list, api.Withheld{Nodes: []string{host.Name}, Reason: reason})
		default:
			list[i].Nodes = append(list[i].Nodes, host.Name)
		}
	}
	return list
}
