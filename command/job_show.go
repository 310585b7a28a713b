package command

import (
	"context"
	"flag"
	"fmt"
	"strings"

	"github.com/yacron2/yacron2/api"
)

// jobShowCommand shows one job.
type jobShowCommand struct{ Meta }

func (c *jobShowCommand) flags(fs *flag.FlagSet) {
	c.clusterFlag(fs)
	c.formatFlag(fs)
}

func (c *jobShowCommand) about() (synopsis, usage, text string) {
	return "Show one job", "[options] JOB", `
Shows a job with its current runs and latest result on all nodes. With
-format=json, prints the response of GET /jobs/JOB, which covers other nodes
only with -cluster.`
}

func (c *jobShowCommand) run(ctx context.Context) int {
	found, err := ask(&c.Meta, func(a *api.Client) (api.Job, error) { return a.Job(ctx, c.args[0]) })
	switch {
	case err != nil:
		return c.failJob(ctx, err)
	case c.format == formatJSON:
		return c.json(found)
	}
	job := &found
	captured := "nothing"
	if streams := capturedStreams(job); len(streams) > 0 {
		captured = strings.Join(streams, ", ")
	}
	rows := [][2]string{
		{"Job", job.Name},
		{"Schedule", scheduleText(job)},
		{"Command", job.Command},
		{"Captures", captured},
		{"State", stateText(job)},
	}
	rows = append(rows, runningRows(job.RunningOn)...)
	if len(job.Overdue) > 0 {
		rows = append(rows, [2]string{"Overdue", strings.Join(job.Overdue, ", ")})
	}
	if job.Paused != nil {
		rows = append(rows, [2]string{"Paused", pauseText(job.Paused)})
	}
	for _, p := range job.Parameters {
		text := fmt.Sprintf("%s=%s", p.Name, p.Default)
		if p.Description != "" {
			text += ": " + p.Description
		}
		rows = append(rows, [2]string{"Parameter", text})
	}
	if job.Owed != nil {
		name := "Owed"
		if len(job.After) > 0 {
			name = "Rounds"
		}
		rows = append(rows, [2]string{name, owedText(job.Owed)})
	}
	if job.ClusterPolicy != "" {
		rows = append(rows, [2]string{"Policy", job.ClusterPolicy})
	}
	if job.Waiting != "" && job.Owed == nil {
		rows = append(rows, [2]string{"Waiting", job.Waiting})
	}
	if len(job.Uses) > 0 {
		rows = append(rows, [2]string{"Uses", strings.Join(job.Uses, ", ")})
	}
	if len(job.Nodes) > 0 {
		rows = append(rows, [2]string{"Nodes", strings.Join(job.Nodes, ", ")})
	}
	if job.ClusterOwner != nil {
		owner := string(*job.ClusterOwner)
		if owner == "" {
			owner = "none"
		}
		rows = append(rows, [2]string{"Owner", owner})
	}
	if last := job.LastRun; last == nil {
		rows = append(rows, [2]string{"Last run", "none yet"})
	} else {
		text := runText(last, c.Now())
		if took := secondsText(last.Duration); took != "" {
			text += ", took " + took
		}
		rows = append(rows, [2]string{"Last run", text})
		if last.FailReason != "" {
			rows = append(rows, [2]string{"Reason", string(last.FailReason)})
		}
	}
	pairs(c.Stdout, rows)
	return exitOK
}

// runningRows returns the node and start time of each active run.
func runningRows(runs []api.RunningRun) [][2]string {
	rows := make([][2]string, len(runs))
	for i, r := range runs {
		text := fmt.Sprintf("on %s since %s, trigger %s", r.Node, instantText(r.StartedAt), triggerText(r.Trigger, r.Attempt))
		if r.Unreachable {
			text += "; the node can't be reached, so the run may have ended"
		}
		rows[i] = [2]string{"Runs now", text}
	}
	return rows
}

func capturedStreams(j *api.Job) []string {
	var list []string
	if j.CaptureStdout {
		list = append(list, "standard output")
	}
	if j.CaptureStderr {
		list = append(list, "standard error")
	}
	return list
}
