package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/lists"
)

// maxDetailed is how many problems of a list come with their error lines and repair. Chats cut long messages.
const maxDetailed = 5

// Problem describes what a report of OnProblem is about. Report.Cause has its cause, and Report.RanOn its node.
type Problem struct {
	Title    string // the default subject
	Kind     string // such as failing or trouble
	Code     string
	Jobs     []string // that it holds up
	Repair   string
	Reminder bool
}

// ReportProblems queues reports of OnProblem as one list. Receivers that do their own grouping get each report. The
// reports must be alike: all new, all reminders, or all over.
func (r *Reporter) ReportProblems(hooks *Hooks, reports []*Report) {
	list := reports[0]
	if len(reports) > 1 {
		list = listOfProblems(reports)
		defer list.Receipt.Release()
	}
	for _, d := range hooks.deliveries("") {
		// No other report may announce these problems, and a recovery must not overtake its problem.
		d.persistent = true
		d.width = 1
		d.stage = " problems"
		if d.group != "" {
			r.queue(d, list)
			continue
		}
		for _, one := range reports {
			r.queue(d, one)
		}
	}
}

// listOfProblems returns one report for several. The caller must release its receipt.
func listOfProblems(reports []*Report) *Report {
	head := reports[0]
	title := fmt.Sprint(len(reports), " problems")
	if head.recovered() {
		title += " are over"
	} else if head.Problem.Reminder {
		title += " are still open"
	}
	var jobs []string
	for _, one := range reports {
		one.Receipt.hold()
		if one.Job != "" && len(jobs) < maxGroup && !slices.Contains(jobs, one.Job) {
			jobs = append(jobs, one.Job)
		}
	}
	return &Report{
		Hook: OnProblem, Node: head.Node, Success: head.Success, FinishedAt: head.FinishedAt,
		Job: strings.Join(jobs, ", "), FailReason: strings.Join(problemLines(reports), "\n"),
		Problem: &Problem{Title: title, Reminder: head.Problem.Reminder}, Group: reports, Receipt: sharedReceipt(reports),
	}
}

// problemLines returns a line for each of the first problems.
func problemLines(reports []*Report) []string {
	lines := lists.Map(reports[:min(len(reports), maxGroup)], func(one *Report) string {
		return oneLine(one.Problem.Title + ": " + first(one.cause(), maxTitle))
	})
	if more := len(reports) - maxGroup; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more: run yacron2 status", more))
	}
	return lines
}

// problemText returns the default body of a problem, or of a list.
func (r *Report) problemText() string {
	if r.Group == nil {
		return r.problemDetails()
	}
	detailed := min(len(r.Group), maxDetailed)
	var paragraphs []string
	for _, one := range r.Group[:detailed] {
		paragraphs = append(paragraphs, strings.TrimSpace(one.Problem.Title+"\n"+one.problemDetails()+"\n"+one.URL))
	}
	if rest := problemLines(r.Group[detailed:]); len(rest) > 0 {
		paragraphs = append(paragraphs, strings.Join(rest, "\n"))
	}
	return strings.Join(paragraphs, "\n\n")
}

// problemDetails returns the cause, the last error lines and the repair of one problem.
func (r *Report) problemDetails() string {
	if r.recovered() {
		return "The cause was: " + r.cause()
	}
	lines := []string{"Cause: " + r.cause()}
	if jobs := r.Problem.Jobs; len(jobs) > 0 {
		lines = append(lines, "Jobs affected: "+shorten(strings.Join(jobs, ", "), maxSlackText/2))
	}
	for line := range strings.Lines(r.Stderr.plain()) {
		lines = append(lines, "| "+strings.TrimSuffix(line, "\n"))
	}
	lines = append(lines, r.Problem.Repair, r.Description)
	return strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" }), "\n")
}

// addProblemVariables adds the template variables of OnProblem.
func (r *Report) addProblemVariables(v templateData) {
	members := r.Group
	if members == nil {
		members = []*Report{r}
	}
	v["problem_title"] = r.Problem.Title
	v["problem_text"] = r.problemText()
	v["reminder"] = r.Problem.Reminder
	v["problems"] = lists.Map(members, func(one *Report) map[string]any {
		p := one.Problem
		return map[string]any{
			"key": one.Alarm.Check, "kind": p.Kind, "code": p.Code, "job": one.Job, "jobs": append([]string{}, p.Jobs...), "node": one.RanOn,
			"cause": one.cause(), "run_id": one.RunID, "last_lines": one.Stderr.plain(), "repair": p.Repair, "url": one.URL,
		}
	})
}
