package query

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/shell"
	"github.com/yacron2/yacron2/internal/timetext"
)

// JobShowCommand defines "yacron2 job show".
func JobShowCommand(c *base.Command) base.Action {
	c.Describe("Show one job", "[options] JOB", `
Shows a job with its current runs and latest result on all nodes, and all keys
that its files set. With -format=json, prints the response of GET /jobs/JOB.`)
	c.ClusterFlag()
	c.FormatFlag()
	return withHostFlag(c, hostFlagUsage, func(ctx context.Context) error {
		job, err := c.ScopedClient().Job(ctx, c.Job)
		return c.Show(&job, err, func() {
			printJob(c.Env, &job)
			if !job.Remote {
				printDefinition(ctx, c)
			}
		})
	})
}

// keysInSummary are the keys of a job that printJob shows, in addition to the labels and the files.
var keysInSummary = []string{"command", "script", "if", "finally", "schedule", "after", "description", "alertAfter"}

// printDefinition prints the other keys of the job in the arguments.
func printDefinition(ctx context.Context, c *base.Command) {
	d, err := c.Client.JobDefinition(ctx, c.Job)
	if err != nil {
		c.Warnf("cannot read the job's definition: %v", err)
		return
	}
	var rows [][2]string
	for _, v := range d.Values {
		isListed := strings.HasPrefix(v.Key, "labels.") || strings.HasPrefix(v.Key, config.FileKeyPrefix)
		if !slices.Contains(keysInSummary, v.Key) && !isListed {
			rows = append(rows, render.LabelledLines("  "+v.Key, cmp.Or(v.Text, `""`))...)
		}
	}
	if d.RunsWith != "" {
		c.Printf("\nRuns with %s", render.Plain(d.RunsWith))
	}
	c.Printf("\nDefined in %s%s\n", render.Plain(d.File), render.If(d.Line > 0, ":"+strconv.Itoa(d.Line)))
	render.Pairs(c.Stdout, rows)
}

func fileText(f api.JobFile) string {
	return fmt.Sprintf("%s (%s, SHA-256 %.12s)", f.Name, render.Count(f.Size, "byte"), f.SHA256)
}

// capturesText names the streams of a job that are stored.
func capturesText(job *api.Job) string {
	stdout := render.If(job.CaptureStdout || job.KeepStdout, "standard output")
	return cmp.Or(render.Join(", ", stdout, render.If(job.CaptureStderr, "standard error")), "nothing")
}

// alertAfterText returns "" if the job's problems are reported at once.
func alertAfterText(job *api.Job) string {
	delay := time.Duration(job.AlertAfter * float64(time.Second))
	return render.If(delay > 0, timetext.FormatDuration(delay))
}

func printJob(e base.Env, job *api.Job) {
	var rows [][2]string
	add := func(label, text string) { rows = append(rows, render.LabelledLines(label, text)...) }
	zone := view.ZoneFor(job)
	add("Job", job.Name)
	add("Formerly", strings.Join(job.FormerNames, ", "))
	add("Schedule", job.Schedule+render.If(len(job.After) == 0, " in zone "+zoneText(job)))
	add("If", job.If)
	label := "Command"
	if slices.ContainsFunc(job.Files, func(f api.JobFile) bool { return f.Script }) {
		label = "Script"
	}
	add(label, cmp.Or(shell.Join(job.Argv...), job.Command, render.If(job.Remote, "(only its host shows it)")))
	add("Finally", job.Finally)
	add("Files", strings.Join(lists.Map(job.Files, fileText), "\n"))
	add("Captures", capturesText(job))
	add("Withheld", strings.Join(job.WithheldVariables, ", "))
	add("State", zone.Convert(stateText(job, e.Now())))
	for _, r := range job.RunningOn {
		r.Trigger = pollTrigger(r.Trigger, job.Polls)
		rows = append(rows, runningRow(r, zone))
	}
	add("Description", job.Description)
	add("Labels", strings.Join(jobset.Pairs(job.Labels), ", "))
	if job.Health != nil {
		rows = append(rows, conditionRows(e, job.Health, zone)...)
	} else {
		add("Overdue", strings.Join(job.Overdue, ", "))
		if job.Paused != nil {
			add("Paused", zone.Convert(health.PauseText(job.Paused)))
		}
	}
	for _, p := range job.Parameters {
		add("Parameter", view.ParameterText(p))
	}
	switch {
	case job.Health.Condition(api.ConditionApproval) != nil: // that has the rounds
	case len(job.After) > 0:
		add("Rounds", zone.Convert(view.OwedText(job.Owed)))
	default:
		add("Owed", zone.Convert(view.OwedText(job.Owed)))
	}
	if job.Route != nil {
		add("Route", cmp.Or(*job.Route, "none, so onProblem.report gets its problems"))
	}
	add("Alert after", alertAfterText(job))
	add("Policy", policyText(job))
	add("Host", job.Host)
	add("Splay", delayText(job.Delay, cmp.Or(job.DelayNode, job.Host)))
	add("Waiting", render.If(job.Owed == nil, job.Waiting))
	add("Uses", strings.Join(job.Uses, ", "))
	add("Nodes", strings.Join(job.Nodes, ", "))
	add("Owner", ownerText(job, "none"))
	if last := job.LastRun; last == nil {
		add("Last run", "no recent record")
	} else {
		add("Last run", runText(last, e.Now())+render.Prefixed(", took ", render.Seconds(last.Duration)))
		add("Reason", view.CauseText(last))
		rows = append(rows, view.ValueRows("Values", last)...)
	}
	add(retryLabel(job.Polls), zone.Convert(retryText(pendingRetry(job.Retry, job.LastRun, e.Now()))))
	render.Pairs(e.Stdout, rows)
}
