package notifier

import (
	"cmp"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
)

// ProblemSettings converts the onProblem section, which must exist, to the settings of an alarm.Watcher.
func ProblemSettings(cfg *config.Config) *alarm.ProblemSettings {
	p := cfg.OnProblem
	settings := &alarm.ProblemSettings{RemindAfter: p.RemindAfter, Except: p.Except, Group: p.Hooks.Group, HoldBack: cfg.Health.MinGrace, Fold: p.Fold}
	settings.IsDefault, settings.HasOnTrouble = p.IsDefault, cfg.OnTrouble.NotifiesPeople()
	for _, route := range p.Routes {
		settings.Routes = append(settings.Routes, alarm.Route{Name: route.Name, Jobs: route.Patterns, Labels: route.Labels, Group: route.Hooks.Group})
	}
	settings.Labels = make(map[string]map[string]string)
	for _, job := range cfg.Jobs {
		if job.Labels != nil {
			settings.Labels[job.Name] = job.Labels
		}
	}
	return settings
}

// Problems sends the messages of onProblem. Each route gets separate lists of new problems, reminders and recoveries.
func (r Sender) Problems(notifications []alarm.Notification) {
	cfg := r.Config()
	jobs := make(map[string]*jobspec.Job, len(cfg.Jobs))
	for _, job := range cfg.Jobs {
		jobs[job.Name] = job
	}
	for _, list := range listsOf(notifications) {
		hooks := cfg.OnProblem.Receivers(list[0].Route)
		if hooks == nil { // A reload has removed the receivers. The notifications remain undelivered.
			continue
		}
		var reports []*report.Report
		for _, n := range list {
			out := r.aboutProblem(n, jobs[n.Problem.Job])
			if out.RunID != "" && hooks.NamesStdout() {
				out.StoredStdout = reportOutput(r.lastOutput(out.Job, out.RunID, history.OutputLines, 0).Stdout)
			}
			reports = append(reports, out)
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

// onlyResolves reports whether a notification is no news to people, and only serves to resolve a PagerDuty alert.
func onlyResolves(n alarm.Notification) bool { return n.Alarm.Resolved && n.Problem.IsEvent() }

// listsOf divides notifications into lists whose members are alike. The notifications of one problem keep their order.
func listsOf(notifications []alarm.Notification) (lists [][]alarm.Notification) {
	earliest := make(map[string]int) // by problem: the first list that its next notification may join
	for _, n := range notifications {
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

func alike(a, b alarm.Notification) bool {
	sameType := a.Alarm.Resolved == b.Alarm.Resolved && a.Reminder == b.Reminder && onlyResolves(a) == onlyResolves(b) && a.IsReplaced() == b.IsReplaced()
	return sameType && a.Route == b.Route && a.List == b.List
}

// aboutProblem returns the report of a notification. job is this node's definition of the job, or nil. The caller must
// release the receipt.
func (r Sender) aboutProblem(n alarm.Notification, job *jobspec.Job) *report.Report {
	p := n.Problem
	out := &report.Report{
		Hook: report.OnProblem, Job: p.Job, FirstJob: p.FirstName(), Node: r.Node(), RanOn: p.Node, RunID: p.RunID, URL: r.problemLink(n),
		Success: n.Alarm.Resolved, FailReason: report.SingleLine(p.Cause), FinishedAt: time.Now(), Alarm: &n.Alarm, Receipt: report.NewReceipt(n.Done),
		Stderr:    report.Output{Captured: len(p.LastLines) > 0, Text: strings.Join(p.LastLines, "\n")},
		ErrorLine: p.ErrorLine(),
		Problem: &report.Problem{
			Title: report.SingleLine(problemTitle(n)), Kind: p.Kind, Code: p.Code, Jobs: p.Jobs, Repair: report.SingleLine(cmp.Or(n.LeftUndone, p.Repair)),
			Reminder: n.Reminder, Replaced: n.IsReplaced(), StillSilenced: n.StillSilenced, Route: n.Route, ListURL: r.link(), Tracker: n.Tracker,
			FirstErrors: report.Output{Captured: len(p.FirstLines) > 0, Text: strings.Join(p.FirstLines, "\n")},
		},
	}
	if p.HostJob && p.Node != r.Node() && r.Config().Cluster != nil {
		published, _ := hostjobs.Find(r.History.Host(p.Node), p.Job, time.Now())
		job = published.Job // nil if the host has not published the job
	}
	if job != nil {
		out.Labels = job.Labels
	}
	if job != nil && !n.Alarm.Resolved {
		out.Description = job.Description
	}
	return out
}

func (r Sender) problemLink(n alarm.Notification) string {
	switch p := n.Problem; {
	case p.Job == "":
		return r.link("nodes")
	case p.RunID != "":
		return r.link("job", p.Job, "run", p.RunID)
	default:
		return r.whyLink(p.Job, p.Node)
	}
}

func problemTitle(n alarm.Notification) string {
	switch {
	case n.Alarm.Resolved:
		return n.Problem.EndTitle(n.Ending)
	case n.Reminder:
		return report.ReminderPrefix + n.Problem.Title()
	}
	return n.Problem.Title()
}
