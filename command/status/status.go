package status

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

// ExitTrouble is the exit code of status if the cluster or the agent is in trouble.
const ExitTrouble = 3

// statusTimeout is how long status waits for the agent before it reports trouble. Monitoring systems do not wait much
// longer.
const statusTimeout = 20 * time.Second

// Command defines "yacron2 status".
func Command(c *base.Command) base.Action {
	c.Describe("Show whether everything is all right", base.SelectionUsage, `
Shows the quorum, the nodes, the jobs that are stopped, failing, missed or
overdue on any node, pauses, waiting approvals and certificates, and the command
that repairs each problem. It also shows what each node says about itself: its
disk, lost reports, and files or settings that are not in effect.
Pauses, approvals, polls and drained nodes are not problems. Silenced problems,
long runs and unstable networks are shown, but do not change the exit code.

Names, patterns and -label limit the jobs that are shown and judged. The
problems of the cluster and its nodes are always shown.

Exit codes: 0 all is well, 1 jobs have problems, 3 the cluster or the agent is
in trouble or can't be asked, or no job matches, 2 invalid usage.`)
	c.NamesOtherAgents = true
	c.OnUnreachable = func(err error) error { return statusUnavailable(c, err) }
	c.AddSelection()
	c.FormatFlag()
	return func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, statusTimeout)
		defer cancel()
		s, err := fetchStatus(ctx, c)
		if err != nil {
			return statusUnavailable(c, err)
		}
		if err := c.CheckSelection(ctx, s.selected, s.RemovedRuns); err != nil {
			return statusUnavailable(c, err)
		}
		if !c.Selection.IsAll() && len(s.selected)+len(s.RemovedRuns) == 0 { // A check of jobs that are gone must not pass.
			return statusUnavailable(c, base.Failf("there is no job to check").WithHint("yacron2 jobs shows all jobs"))
		}
		if err := c.Show(s.forJSON(), nil, func() { printStatus(c, s) }); err != nil {
			return err
		}
		return s.exitCode()
	}
}

// statusUnavailable reports a failed query of the agent as trouble. With -format=json, it also prints the failure as
// JSON for monitoring systems.
func statusUnavailable(c *base.Command, err error) error {
	f := c.Explain(err)
	f.Code = ExitTrouble
	if c.Format == base.FormatJSON {
		_ = c.JSON(Overall{State: stateTrouble, Troubles: []string{f.Text}}, "  ") // the failure is printed too
	}
	return f
}

// The values of overall.State.
const (
	stateOK      = "ok"
	stateJobs    = "job-problems"
	stateTrouble = "trouble"
)

// Overall is the JSON output of status.
type Overall struct {
	State    string   `json:"state"`
	Troubles []string `json:"troubles,omitempty"` // of the cluster and the agent, with what to do
	Notes    []string `json:"notes,omitempty"`    // advice that does not affect State

	Silences         []api.Silence `json:"silences,omitempty"`
	SilencedTroubles []string      `json:"silenced_troubles,omitempty"`

	Planned []api.PlannedPeriod `json:"planned,omitempty"` // the pauses and silences that begin within a week

	Jobs        int          `json:"jobs"`
	Running     int          `json:"running"`
	Stopped     []statusItem `json:"stopped,omitempty"`
	Failing     []statusItem `json:"failing,omitempty"`
	Missed      []statusItem `json:"missed,omitempty"`
	Overdue     []statusItem `json:"overdue,omitempty"`
	LongRunning []statusItem `json:"long_running,omitempty"`
	Paused      []statusItem `json:"paused,omitempty"`
	Skipped     []statusItem `json:"skipped,omitempty"`     // jobs that their condition keeps skipping
	NodePauses  []statusItem `json:"node_pauses,omitempty"` // of jobs that run on another node
	Approvals   []statusItem `json:"approvals,omitempty"`
	Waiting     []statusItem `json:"waiting,omitempty"` // jobs that poll

	RemovedRuns []api.RemovedRun `json:"removed_runs,omitempty"` // in progress; Running does not count them
	Orders      []api.Order      `json:"orders,omitempty"`       // the repairs and backfills that are in progress, or are reported

	Node    *api.Node    `json:"node,omitempty"`
	Cluster *api.Cluster `json:"cluster,omitempty"`

	isAlone    bool               // the agent is not part of a cluster
	selected   []api.Job          // nil without a selection
	pausedHere []statusItem       // the NodePauses of the connected node
	subjects   map[string]subject // of the troubles and notes, by text
	// absenceGroups has the api.OpenProblem.Group of each missing host. A voter shares its group with no other host.
	absenceGroups map[string]string
}

func (s *Overall) exitCode() base.ExitCode {
	switch s.State {
	case stateTrouble:
		return ExitTrouble
	case stateJobs:
		return base.ExitFailed
	}
	return base.ExitOK
}

// forJSON returns a copy in which Paused has all pauses of the connected node, even if another node runs the job.
func (s Overall) forJSON() Overall {
	s.Paused = slices.Concat(s.Paused, s.pausedHere)
	return s
}
