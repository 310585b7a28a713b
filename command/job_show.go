package command

import (
	"cmp"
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

func (c *jobShowCommand) run(ctx context.Context) error {
	found, err := queryScoped(&c.Meta, func(a *api.Client) (api.Job, error) { return a.Job(ctx, c.args[0]) })
	switch {
	case err != nil:
		return err
	case c.format == formatJSON:
		return c.json(found)
	}
	job := &found
	rows := [][2]string{
		{"Job", job.Name},
		{"Schedule", scheduleText(job)},
		{"Command", job.Command},
		{"Captures", cmp.Or(strings.Join(capturedStreams(job), ", "), "nothing")},
		{"State", stateText(job)},
	}
	rows = append(rows, runningRows(job.RunningOn)...)
	add := func(name, value string) {
		if value != "" {
			rows = append(rows, [2]string{name, value})
		}
	}
	add("Overdue", strings.Join(job.Overdue, ", "))
	if job.Paused != nil {
		add("Paused", pauseText(job.Paused))
	}
	for _, p := range job.Parameters {
		add("Parameter", p.Name+"="+p.Default+prefixed(": ", p.Description))
	}
	if job.Owed != nil {
		name := "Owed"
		if len(job.After) > 0 {
			name = "Rounds"
		}
		add(name, owedText(job.Owed))
	}
	add("Policy", job.ClusterPolicy)
	if job.Owed == nil {
		add("Waiting", job.Waiting)
	}
	add("Uses", strings.Join(job.Uses, ", "))
	add("Nodes", strings.Join(job.Nodes, ", "))
	if job.ClusterOwner != nil {
		add("Owner", cmp.Or(string(*job.ClusterOwner), "none"))
	}
	if last := job.LastRun; last == nil {
		add("Last run", "none yet")
	} else {
		text := runText(last, c.Now())
		text += prefixed(", took ", secondsText(last.Duration))
		add("Last run", text)
		add("Reason", string(last.FailReason))
	}
	pairs(c.Stdout, rows)
	return nil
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
