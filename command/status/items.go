package status

import (
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
)

// statusItem says why status lists a job.
type statusItem struct {
	Job     string `json:"job"`
	Host    string `json:"host,omitempty"` // as in api.Job
	Detail  string `json:"detail"`
	Chain   bool   `json:"in_chain,omitempty"`
	Command string `json:"command"` // that ends the condition

	// These are as in api.Condition.
	Code      string   `json:"code,omitempty"`
	Node      string   `json:"node,omitempty"`
	RunID     string   `json:"run_id,omitempty"`
	Blocks    []string `json:"blocks,omitempty"`
	ErrorLine string   `json:"error_line,omitempty"`

	Failures int         `json:"failures,omitempty"`
	Since    api.Instant `json:"since,omitzero"`

	Silenced bool `json:"silenced,omitempty"` // all of the job's conditions of this kind are silenced

	text          string // Detail for people
	repair        string // Command with the words before it
	cause         string // Detail without times
	hosts         int    // how many hosts the item covers after foldJobs; 0 for a single one
	advisesRepair bool   // the remedy is a repair
	failsStatus   bool   // one of the conditions affects the exit code

	group       string       // as in api.Condition
	parts       []statusItem // one for each condition
	otherErrors []statusItem // the further rows of the job after foldJobs
}

// affectsExitCode reports whether a condition of a job makes status fail.
func affectsExitCode(c *api.Condition) bool {
	return c.IsProblem() && !c.Silenced && c.Kind != api.ConditionLongRunning
}

// itemList is the jobs with one kind of condition.
type itemList struct {
	kind  string
	items *[]statusItem
}

func (l itemList) label() string { return strings.ToLower(view.ConditionLabels[l.kind]) }

// bySilence separates the silenced items from the others.
func (l itemList) bySilence() (open, silenced []statusItem) {
	for _, item := range *l.items {
		if item.Silenced {
			silenced = append(silenced, item)
		} else {
			open = append(open, item)
		}
	}
	return open, silenced
}

// lists returns the lists in the order in which they are printed.
func (s *Overall) lists() []itemList {
	return []itemList{
		{api.ConditionStopped, &s.Stopped},
		{api.ConditionFailing, &s.Failing},
		{api.ConditionMissed, &s.Missed},
		{api.ConditionOverdue, &s.Overdue},
		{api.ConditionLongRunning, &s.LongRunning},
		{api.ConditionApproval, &s.Approvals},
		{api.ConditionWaiting, &s.Waiting},
		{api.ConditionSkipped, &s.Skipped},
		{api.ConditionPaused, &s.Paused},
		{api.ConditionNodePause, &s.NodePauses},
	}
}

// problems returns the items that affect the exit code.
func (s *Overall) problems() []statusItem {
	all := slices.Concat(s.Stopped, s.Failing, s.Missed, s.Overdue)
	return slices.DeleteFunc(all, func(n statusItem) bool { return !n.failsStatus })
}

// itemFor joins the conditions of one kind that a job has.
func (s *Overall) itemFor(j *api.Job, zone view.JobZone, kind string, now time.Time) (item statusItem, found bool) {
	var parts []statusItem
	for _, c := range view.HealthOf(j).Conditions {
		if c.Kind == kind {
			part := itemForCondition(j, &c, now)
			part.text = zone.Convert(view.ConditionText(c, now, s.isAlone))
			parts = append(parts, part)
		}
	}
	if len(parts) == 0 {
		return item, false
	}
	item = parts[0]
	item.parts = parts
	for _, part := range parts[1:] {
		item.Detail = render.Join("; ", item.Detail, part.Detail)
		item.Silenced = item.Silenced && part.Silenced
		item.failsStatus = item.failsStatus || part.failsStatus
	}
	return item, true
}

func itemForCondition(j *api.Job, c *api.Condition, now time.Time) statusItem {
	return statusItem{
		Job: j.Name, Host: j.Host, Detail: detailOf(*c, now), Command: c.Command,
		Code: c.Code, Node: c.Node, RunID: c.RunID, Blocks: c.Blocks, Failures: c.Failures, Since: c.Since, Silenced: c.Silenced,
		repair: view.RepairText(*c), cause: c.Detail, failsStatus: affectsExitCode(c), group: c.Group, ErrorLine: c.ErrorLine,
		advisesRepair: c.Remedy.Is(api.RemedyRepair),
	}
}

// detailOf returns statusItem.Detail, whose wording programs may rely on.
func detailOf(c api.Condition, now time.Time) string {
	failures := render.If(c.Failures > 1, "; "+render.Count(c.Failures, "failure")+" since "+render.Instant(c.Since))
	return render.Join(" ", render.Ago(c.At.Time, now), c.Detail) + failures + render.Prefixed("; ", view.BlocksText(c))
}

// causes returns the lines below the name of the job: each condition, and the line of output that explains it.
func (n statusItem) causes() []string {
	lines := []string{n.text, n.ErrorLine}
	for _, part := range n.parts[min(1, len(n.parts)):] {
		lines = append(lines, part.text, part.ErrorLine)
	}
	return slices.DeleteFunc(lines, func(line string) bool { return line == "" })
}

func (n statusItem) jobOnHost() string {
	if n.hosts > 0 {
		return n.Job + " on " + render.Count(n.hosts, "host")
	}
	return n.Job + render.Prefixed(" on ", n.Host)
}
