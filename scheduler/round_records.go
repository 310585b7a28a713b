package scheduler

import (
	"cmp"
	"time"

	"github.com/yacron2/yacron2/scheduler/display"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// recentOf returns the recent records of a chain, and their node filter; see history.PassesNodeFilter.
func (p *jobTable) recentOf(c *jobChain) (records display.History, nodeFilter string) {
	if c.lane == sharedLane {
		return p.history, ""
	}
	return p.history.Host(p.node()), p.node()
}

// recordsAt returns the records of one round as the input of a ledger. older has records that the history may have dropped.
func (p *jobTable) recordsAt(c *jobChain, at time.Time, older []history.Record) *ledger.Chain {
	recent, nodeFilter := p.recentOf(c)
	chain, jobs := &ledger.Chain{Now: p.now()}, make(map[string]*ledger.Job, len(c.members))
	for _, e := range c.members {
		j := &ledger.Job{Job: e.job, Skips: outcome.ReadSkips(nodeFilter, recent.Annotations(SkipKind, e.name))}
		p.history.VisitRuns(e.name, nodeFilter, func(run *history.Run) {
			if run.Firing.Equal(at) {
				j.Runs = append(j.Runs, new(*run))
			}
		})
		for _, m := range recent.ClusterMissed(e.name, history.DefaultLimits().MissedPerJob) {
			if m.Covers(at) && (nodeFilter != "" || !m.HostJob) {
				j.Misses = append(j.Misses, &m)
			}
		}
		chain.Jobs, jobs[e.name] = append(chain.Jobs, j), j
	}
	for _, record := range older {
		j := jobs[p.history.JobOf(record)]
		if j == nil || !history.PassesNodeFilter(nodeFilter, record.Node(), record.IsOfHostJob()) {
			continue
		}
		if record.Run == nil || cmp.Or(j.Run(record.Run.ID), new(history.Run)).Outcome == "" {
			j.Add(record)
		}
	}
	return chain
}
