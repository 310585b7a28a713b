package display

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// History provides the recent records. It is a history.DB for the cluster, or a history.Host for one node.
type History interface {
	Attempt(job string, firing time.Time, node string) *history.Run
	ClusterRuns(job string, n int) []history.Run
	Running(job string) []history.Run
	RunsSince(job string) time.Time
	ClusterMissed(job string, n int) []history.Missed
	Annotations(kind, job string) []history.Annotation
	Names() core.Names
}

// entry returns what the ledger says about a job in a round, including its trials.
func (c *Chain) entry(job string, at time.Time) *ledger.Entry {
	firing := core.TimeOf(at)
	if c.rounds[firing] == nil {
		if c.rounds == nil {
			c.rounds = make(map[core.Time]*ledger.Round)
		}
		records := c.Records(at)
		records.ShowsTrials = true
		c.rounds[firing] = ledger.ReadRound(records, at)
	}
	return c.rounds[firing].Of(job)
}

// mayLackRuns reports whether the recent history may have dropped a job's runs in a round.
func (c *Chain) mayLackRuns(job string, at time.Time) bool {
	return !c.Recent.RunsSince(job).Before(at)
}

// closedByMove returns the rounds in which a step was waiting when it moved to a different chain.
// If the step's first job was replaced, no other record of the chain shows these rounds.
func (c *Chain) closedByMove(job *Definition) (closed []time.Time) {
	if !job.isStep() {
		return nil
	}
	for _, m := range c.Recent.ClusterMissed(job.Name, history.DefaultLimits().MissedPerJob) {
		if m.Doubt == history.Moved && !(c.Shared && m.HostJob) {
			closed = append(closed, m.Firing)
		}
	}
	return closed
}

// movedDuring reports whether a round is one of closedByMove.
func (c *Chain) movedDuring(job *Definition, at time.Time) bool {
	return slices.ContainsFunc(c.closedByMove(job), at.Equal)
}

func isReplacement(s *outcome.Skip) bool { return s.Code == outcome.CodeReplaced }

// wasSkipped reports whether a first job has a record that it did not start in a round.
func wasSkipped(e *ledger.Entry) bool {
	return !e.Job.IsStep() && e.HasSkip(func(s *outcome.Skip) bool { return !isReplacement(s) })
}

// replacedRounds returns the rounds in which a job was replaced. They may have no record of a run.
func (c *Chain) replacedRounds(j *Job) (rounds []time.Time) {
	if !j.Replaces {
		return nil
	}
	nodeFilter := c.Node.Name
	if c.Shared {
		nodeFilter = ""
	}
	for _, skip := range outcome.ReadSkips(nodeFilter, c.Recent.Annotations(outcome.SkipKind, j.Name)) {
		if isReplacement(&skip) {
			rounds = append(rounds, skip.Firing)
		}
	}
	return rounds
}
