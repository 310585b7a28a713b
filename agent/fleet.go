package agent

import (
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/scheduler"
)

// summaries returns the job summaries that this node sends to its peers.
func (a *Agent) summaries() map[string]gossip.JobSummary {
	now := time.Now()
	own := a.dispatcher.Jobs()
	out := make(map[string]gossip.JobSummary, len(own))
	for _, s := range own {
		out[s.Job.Name] = gossipSummary(s, now)
	}
	return out
}

func gossipSummary(s scheduler.JobStatus, now time.Time) gossip.JobSummary {
	out := gossip.JobSummary{Running: s.Running, Enabled: s.Job.Enabled}
	if !s.Running && !s.NextAt.IsZero() {
		out.ScheduledIn = new(max(s.NextAt.Sub(now), 0).Seconds())
	}
	if last := s.LastRun; last != nil {
		out.Last = &gossip.LastRun{
			Outcome:    string(last.Outcome),
			FinishedAt: api.At(last.FinishedAt).String(),
			ExitCode:   last.ExitCode,
		}
		if took, ok := last.Duration(); ok {
			out.Last.Duration = new(took.Seconds())
		}
	}
	return out
}

// Fleet returns the job summaries of all nodes, this one first; false unless gossip is running.
func (c *coordination) Fleet() ([]gossip.FleetNode, bool) {
	b, ok := c.running().(*gossipBackend)
	if !ok {
		return nil, false
	}
	return b.Fleet(), true
}
