package notifier

import (
	"cmp"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/report"
)

// jobStates completes "Job NAME" for each kind of problem.
var jobStates = map[string]struct{ open, over string }{
	api.ConditionStopped: {"does not run", "is no longer stopped"},
	api.ConditionFailing: {"failed", "no longer fails"},
	api.ConditionMissed:  {"missed a firing", "no longer misses firings"},
	api.ConditionOverdue: {"is overdue", "is no longer overdue"},
}

// Problems sends the messages of onProblem: a list each of new problems, of reminders and of problems that are over.
func (r Sender) Problems(notices []alarm.Notice) {
	cfg := r.Config()
	jobs := make(map[string]*scheduler.Job, len(cfg.Jobs))
	for _, job := range cfg.Jobs {
		jobs[job.Name] = job
	}
	for _, list := range listsOf(notices) {
		var reports []*report.Report
		for _, n := range list {
			reports = append(reports, r.aboutProblem(n, jobs[n.Problem.Job]))
		}
		if cfg.OnProblem != nil { // a reload may have removed it
			r.Reporter.ReportProblems(cfg.OnProblem.Hooks, reports)
		}
		for _, out := range reports {
			out.Receipt.Release()
		}
	}
}

// listsOf divides notices into lists whose members are alike. The notices of one problem keep their order.
func listsOf(notices []alarm.Notice) (lists [][]alarm.Notice) {
	earliest := make(map[string]int) // by problem: the first list that its next notice may join
	for _, n := range notices {
		i := earliest[n.Problem.Key]
		for i < len(lists) && !alike(lists[i][0], n) {
			i++
		}
		if i == len(lists) {
			lists = append(lists, nil)
		}
		lists[i] = append(lists[i], n)
		earliest[n.Problem.Key] = i + 1
	}
	return lists
}

func alike(a, b alarm.Notice) bool { return a.Alarm.Over == b.Alarm.Over && a.Reminder == b.Reminder }

// aboutProblem returns the report of a notice. job is this node's job with the name in the notice, or nil. The caller must
// release the receipt.
func (r Sender) aboutProblem(n alarm.Notice, job *scheduler.Job) *report.Report {
	p := n.Problem
	out := &report.Report{
		Hook: report.OnProblem, Job: p.Job, Node: r.Node(), RanOn: p.Node, RunID: p.RunID, URL: r.problemLink(n),
		Success: n.Alarm.Over, FailReason: p.Cause, FinishedAt: time.Now(), Alarm: &n.Alarm, Receipt: report.NewReceipt(n.Done),
		Stderr:  report.Output{Captured: len(p.LastLines) > 0, Text: strings.Join(p.LastLines, "\n")},
		Problem: &report.Problem{Title: problemTitle(n), Kind: p.Kind, Code: p.Code, Jobs: p.Jobs, Repair: p.Repair, Reminder: n.Reminder},
	}
	ofOtherHost := p.HostJob && p.Node != r.Node()
	if job != nil && !ofOtherHost && !n.Alarm.Over {
		out.Description = job.Description
	}
	return out
}

func (r Sender) problemLink(n alarm.Notice) string {
	switch p := n.Problem; {
	case p.Job == "":
		return r.link("nodes")
	case p.RunID != "":
		return r.link("job", p.Job, "run", p.RunID)
	default:
		return r.whyLink(p.Job, p.Node)
	}
}

func problemTitle(n alarm.Notice) string {
	p := n.Problem
	place := ""
	if p.Node != "" {
		place = " on " + p.Node
	}
	state, ofJob := jobStates[p.Kind]
	trouble := "Trouble" + place + " (" + cmp.Or(p.Code, "unknown") + ")"
	var title string
	switch {
	case ofJob && n.Alarm.Over:
		title = "Job " + p.Job + " " + state.over + place
	case ofJob:
		title = "Job " + p.Job + " " + state.open + place
	case p.Code == api.CodeMemberRemoved:
		title = "Node " + p.Node + " was removed"
	case n.Alarm.Over:
		title = trouble + " is over"
	default:
		title = trouble
	}
	if n.Reminder {
		return "Still open: " + title
	}
	return title
}
