package httpapi

import (
	"crypto/rand"
	"net/http"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/describe"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// definitions serves the keys of the jobs. The sum of a secret allows guessing it, so tokens that may only read
// or approve get none.
func (h *jobRoutes) definitions(w response, r *http.Request) error {
	secrets := tokenOf(r).scope >= scopeOperate
	return h.answers.send(w, r, contentTypeJSON, func() ([]byte, error) {
		cfg := h.local.Config()
		list, diags := cfg.Definitions()
		if diags.HasErrors() {
			return nil, diags
		}
		out := api.Definitions{Node: h.local.Name(), Now: api.At(time.Now()), Salt: rand.Text(), Apply: cfg.Apply != nil, Jobs: make([]api.Definition, len(list))}
		out.Timezone, _ = config.System{}.LocalZone() // if it has no name, no job uses it
		out.Members = each(h.catalog.Members(), func(m health.Host) api.TaggedNode {
			return api.TaggedNode{Name: m.Name, Tags: m.Tags, Worker: m.Worker, Confined: m.Confined}
		})
		out.OlderMembers = h.catalog.MembersBefore(version.Source)
		out.Project = cfg.Project()
		out.Alerts = &api.Alerts{Sections: describe.AlertSections(cfg.Alerts, out.Salt, secrets), Jobs: h.labelledJobs(cfg)}
		for _, j := range cfg.Jobs {
			if out.Apply && j.Version == 0 {
				out.HostJobs = append(out.HostJobs, j.Name)
			}
		}
		for i, d := range list {
			out.Jobs[i] = describe.Definition(d, out.Now.Time, out.Salt, secrets)
			if s, ok := h.dispatcher.Job(d.Job.Name); ok {
				out.Jobs[i].Chain, out.Jobs[i].Work = s.Chain, api.Work{Retries: s.Retries, Rounds: s.OpenRounds}
				if s.Owed != nil && len(d.Job.After) == 0 {
					out.Jobs[i].Backlog = s.Owed.Count
				}
			}
		}
		return api.Marshal(out)
	})
}

// labelledJobs returns the value of api.Alerts.Jobs.
func (h *jobRoutes) labelledJobs(cfg *config.Config) []api.LabelledJob {
	jobs := each(cfg.Jobs, func(j *jobspec.Job) api.LabelledJob { return api.LabelledJob{Name: j.Name, Labels: j.Labels} })
	listed := make(map[string]bool)
	for _, other := range h.catalog.OfOtherHosts() {
		j := other.Job
		if key := strings.Join(append(jobset.Pairs(j.Labels), j.Name), "\n"); !listed[key] {
			listed[key] = true
			jobs = append(jobs, api.LabelledJob{Name: j.Name, Labels: j.Labels, Remote: true})
		}
	}
	return jobs
}

// definition serves the keys of one job. A token for some jobs gets no values of reports: they often come from
// defaults that all teams share, and a command or a body may have a receiver's key in it.
func (h *jobRoutes) definition(w response, r *http.Request) error {
	limited := tokenOf(r).jobs != ""
	return h.answers.send(w, r, contentTypeJSON, func() ([]byte, error) {
		d, ok := h.local.Config().Definition(jobName(r))
		if !ok {
			return nil, errNotFound
		}
		out := api.JobDefinition{Name: d.Job.Name, File: d.Origin.File, Line: d.Origin.Line, Version: d.Job.Version, RunsWith: d.Job.ShellText()}
		out.Values = each(d.Settings, func(s config.Setting) api.DefinedValue {
			if limited && strings.Contains(s.Key, ".report.") {
				return api.DefinedValue{Key: s.Key, Text: run.MaskText, Secret: true}
			}
			return api.DefinedValue{Key: s.Key, Text: s.Text, Secret: s.Secret}
		})
		return api.Marshal(out)
	})
}
