package notifier

import (
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/report"
)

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
		hooks := r.problemReceivers()
		if hooks == nil { // A reload has removed the setting. The notices remain undelivered.
			return
		}
		if onlyResolves(list[0]) {
			hooks = &report.Hooks{PagerDuty: hooks.PagerDuty}
		}
		r.Reporter.ReportProblems(hooks, reports)
		for _, out := range reports {
			out.Receipt.Release()
		}
	}
}

// problemReceivers returns the receivers of onProblem, or nil.
func (r Sender) problemReceivers() *report.Hooks {
	if section := r.Config().OnProblem; section != nil {
		return section.Hooks
	}
	return nil
}

// onlyResolves reports whether a notice is no news to people, and only serves to resolve a PagerDuty alert.
func onlyResolves(n alarm.Notice) bool { return n.Alarm.Resolved && n.Problem.IsEvent() }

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

func alike(a, b alarm.Notice) bool {
	return a.List == b.List && a.Alarm.Resolved == b.Alarm.Resolved && a.Reminder == b.Reminder && onlyResolves(a) == onlyResolves(b)
}

// aboutProblem returns the report of a notice. job is this node's job with the name in the notice, or nil. The caller must
// release the receipt.
func (r Sender) aboutProblem(n alarm.Notice, job *scheduler.Job) *report.Report {
	p := n.Problem
	out := &report.Report{
		Hook: report.OnProblem, Job: p.Job, Node: r.Node(), RanOn: p.Node, RunID: p.RunID, URL: r.problemLink(n),
		Success: n.Alarm.Resolved, FailReason: report.SingleLine(p.Cause), FinishedAt: time.Now(), Alarm: &n.Alarm, Receipt: report.NewReceipt(n.Done),
		Stderr: report.Output{Captured: len(p.LastLines) > 0, Text: strings.Join(p.LastLines, "\n")},
		Problem: &report.Problem{
			Title: report.SingleLine(problemTitle(n)), Kind: p.Kind, Code: p.Code, Jobs: p.Jobs, Repair: report.SingleLine(p.Repair),
			Reminder: n.Reminder, ListURL: r.link(), Tracker: n.Tracker,
		},
	}
	ofOtherHost := p.HostJob && p.Node != r.Node()
	if job != nil && !ofOtherHost && !n.Alarm.Resolved {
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
	switch {
	case n.Alarm.Resolved:
		return n.Problem.EndTitle(n.Ending)
	case n.Reminder:
		return report.ReminderPrefix + n.Problem.Title()
	}
	return n.Problem.Title()
}
