package report

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/lists"
)

// ReminderPrefix begins the title of a reminder.
const ReminderPrefix = "Still open: "

// Problem describes what a report of OnProblem is about. Report.Cause has its cause, and Report.RanOn its node.
type Problem struct {
	Title    string // the default subject
	Kind     string // such as failing or trouble
	Code     string
	Jobs     []string // the jobs that the problem affects
	Repair   string
	Reminder bool
	Route    string  // the name of the route that receives the report; "" for onProblem.report
	ListURL  string  // replaces Report.URL in a list
	Tracker  Tracker // required by ReportProblems

	// FirstErrors is the beginning of the error output. It precedes Report.Stderr, which has the last lines.
	FirstErrors Output

	StillSilenced bool // the problem is over, but its silence is not
	Replaced      bool // the alert is resolved, but the problem continues in newer alerts
}

// ReportProblems queues reports of OnProblem as one list. Receivers that do their own grouping get each report. The
// reports must have the same route, and be all new, all reminders, or all resolved.
func (r *Reporter) ReportProblems(hooks *Hooks, reports []*Report) {
	for _, d := range hooks.deliveries("") {
		if d.group != "" {
			r.post(d, reports)
			continue
		}
		for _, one := range reports {
			r.post(d, []*Report{one})
		}
	}
}

// route returns Problem.Route, or "" for a report of a different hook.
func (r *Report) route() string {
	if r.Problem == nil {
		return ""
	}
	return r.Problem.Route
}

// shownHost returns the node that default messages show as their source. For OnProblem, this is the node with the
// problem, or "" if the message is not about a single node.
func (r *Report) shownHost() string {
	if r.Problem != nil {
		return SingleLine(r.RanOn)
	}
	return printable(r.Node)
}

// problemLine describes a problem in one line.
func (r *Report) problemLine() string {
	title := r.Problem.Title
	if r.Problem.StillSilenced {
		title += " (still silenced)"
	}
	text := title + ": " + first(r.cause(), maxTitle)
	if line := r.errorLineMissingFrom(text); line != "" {
		text += "; output: " + first(line, maxTitle)
	}
	if r.recovered() && r.Problem.Repair != "" { // Nothing else tells the reader about the firings that stay undone.
		text += ". " + r.Problem.Repair
	}
	return oneLine(text)
}

// errorLineMissingFrom returns the line that explains an open problem, unless a text already quotes that line.
func (r *Report) errorLineMissingFrom(text string) string {
	if r.recovered() || strings.Contains(text, r.ErrorLine) {
		return ""
	}
	return SingleLine(r.ErrorLine)
}

// problemText returns the default body of a problem, or that of a list in at most limit bytes.
func (r *Report) problemText(limit int) string {
	if r.Group == nil {
		return r.problemDetails()
	}
	return listText(r.Group, limit)
}

// problemDetails returns the cause, the first and last error lines and the repair of one problem.
func (r *Report) problemDetails() string {
	if r.Problem.Replaced {
		return "The problem is not over. The earlier alert said: " + r.cause()
	}
	if r.recovered() {
		text := "The cause was: " + r.cause()
		if r.Problem.Repair != "" {
			text += "\n" + r.Problem.Repair
		}
		if r.Problem.StillSilenced {
			text += "\nIt is still silenced, so a new problem will not be sent. yacron2 status lists the silence, and yacron2 unsilence ends it."
		}
		return text
	}
	lines := []string{"Cause: " + r.cause()}
	quoted := r.cause() + r.Problem.FirstErrors.plain() + r.Stderr.plain()
	if line := r.errorLineMissingFrom(quoted); line != "" {
		lines = append(lines, "Output: "+line)
	}
	if jobs := r.Problem.Jobs; len(jobs) > 0 {
		lines = append(lines, "Jobs affected: "+SingleLine(shorten(strings.Join(jobs, ", "), maxSlackText/2)))
	}
	if len(r.Labels) > 0 {
		lines = append(lines, "Labels: "+strings.Join(jobset.Pairs(r.Labels), ", "))
	}
	for _, output := range []Output{r.Problem.FirstErrors, r.Stderr} {
		for line := range strings.Lines(printable(unicodeLineBreaks.Replace(output.plain()))) {
			lines = append(lines, "| "+strings.TrimSuffix(line, "\n"))
		}
	}
	lines = append(lines, r.Problem.Repair, r.description())
	return strings.Join(slices.DeleteFunc(lines, func(line string) bool { return line == "" }), "\n")
}

// addProblemVariables adds the template variables of OnProblem.
func (r *Report) addProblemVariables(v templateData) {
	members := r.Group
	if members == nil {
		members = []*Report{r}
	}
	v["problem_title"] = r.Problem.Title
	v["problem_text"] = r.problemText(maxList)
	v["reminder"] = r.Problem.Reminder
	v["problems"] = lists.Map(members, func(one *Report) map[string]any {
		p := one.Problem
		return map[string]any{
			"key": one.Alarm.Check, "kind": p.Kind, "code": p.Code, "job": one.Job, "jobs": append([]string{}, p.Jobs...), "node": one.RanOn,
			"cause": one.cause(), "run_id": one.RunID, "repair": p.Repair, "url": one.URL, "labels": valuesOf(one.Labels),
			"first_lines": p.FirstErrors.plain(), "last_lines": one.Stderr.plain(), "error_line": SingleLine(one.ErrorLine),
		}
	})
}
