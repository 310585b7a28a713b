package agent

import (
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/scheduler"
)

// summarizer provides the job summaries that this node sends to its peers, every few seconds. Its cost does not
// grow with the number of jobs.
type summarizer struct {
	config func() *config.Config
	status func(job string) (scheduler.JobStatus, bool)

	mu    sync.Mutex
	of    *config.Config
	names []string // the jobs whose summaries are sent
}

func (z *summarizer) summaries() map[string]api.JobSummary {
	z.mu.Lock()
	defer z.mu.Unlock()
	if cfg := z.config(); cfg != z.of {
		z.of, z.names = cfg, gossip.Summarized(summarizedJobs(cfg))
	}
	now := time.Now()
	out := make(map[string]api.JobSummary, len(z.names))
	for _, name := range z.names {
		s, ok := z.status(name)
		if !ok {
			continue
		}
		j := api.JobSummary{Running: s.Running, Enabled: s.Job.Enabled}
		if !s.Running {
			j.ScheduledIn = countdown(s.NextAt, now)
		}
		if last := s.LastRun; last != nil {
			j.Last = &api.LastSummary{Outcome: api.NullString(last.Outcome), FinishedAt: api.NullString(api.At(last.FinishedAt).String()), ExitCode: last.ExitCode}
			if took, ok := last.Duration(); ok {
				j.Last.Duration = new(took.Seconds())
			}
		}
		out[s.Job.Name] = j
	}
	return out
}

// countdown returns the seconds until a firing, or nil if there is no firing.
func countdown(firing, now time.Time) *float64 {
	if firing.IsZero() {
		return nil
	}
	return new(max(firing.Sub(now), 0).Seconds())
}

// summarizedJobs is like jobNames, but omits the jobs that a confined worker does not get.
func summarizedJobs(cfg *config.Config) (names []string) {
	if cfg == nil || !cfg.Confined {
		return jobNames(cfg)
	}
	for _, job := range cfg.Jobs {
		if !job.Excluded {
			names = append(names, job.Name)
		}
	}
	return names
}

// Fleet completes the summaries of confined workers. To save traffic, these workers omit the jobs that they do not get,
// but the API lists the cluster's jobs for every node.
func (b *gossipBackend) Fleet() []gossip.FleetNode {
	nodes, view := b.Manager.Fleet(), b.View()
	idle := sync.OnceValue(b.summarizer.idleSummaries)
	for i, node := range nodes {
		if node.Jobs != nil && view.IsConfined(node.NodeName) {
			nodes[i].AddMissing(idle())
		}
	}
	return nodes
}

// idleSummaries returns the summaries that the cluster's jobs have on a node that never runs them.
func (z *summarizer) idleSummaries() map[string]api.JobSummary {
	var shared []string
	for _, job := range z.config().Jobs {
		if !job.Local {
			shared = append(shared, job.Name)
		}
	}
	now := time.Now()
	idle := make(map[string]api.JobSummary)
	for _, name := range gossip.Summarized(shared) {
		if s, ok := z.status(name); ok {
			idle[name] = api.JobSummary{Enabled: !s.Job.SwitchedOff(), ScheduledIn: countdown(s.NextAt, now)}
		}
	}
	return idle
}
