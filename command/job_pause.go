package command

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
)

// maxPause is the limit of the API.
const maxPause = 30 * 24 * time.Hour

// pauseTarget holds the options that select the jobs and nodes of a pause.
type pauseTarget struct {
	match      string // pattern of job names; "": the job in the arguments
	everywhere bool
}

func pauseFlags(flags flagSet) *pauseTarget {
	t := &pauseTarget{}
	flags.toggle("all", "All jobs, on all nodes of the cluster.", func(all bool) {
		if all {
			t.match = "*"
		}
	})
	flags.StringVar(&t.match, "match", "", "All jobs whose names match the `PATTERN`, on all nodes; * stands for any text.")
	flags.toggle("cluster", "Apply to all nodes, including those that are down and return later.", func(on bool) { t.everywhere = on })
	return t
}

// describe names the selected jobs. Either the options or the arguments must select them.
func (t *pauseTarget) describe(c *command) (string, error) {
	switch {
	case t.match == "" && c.job == "":
		return "", usagef("specify a job, -all or -match")
	case t.match == "":
		return plain(c.job), nil
	case len(c.args) > 0:
		return "", usagef("a job name cannot be combined with -all or -match")
	case t.match == "*":
		return "all jobs", nil
	}
	return "the jobs that match " + plain(t.match), nil
}

func jobPauseCommand(c *command) action {
	c.describe("Pause one or more jobs", "[options] [JOB]", `
Skips a job's firings until the pause expires or you resume the job. Skipped
firings do not run later. Retries, and the rounds of a step in a chain, wait and
run after the pause. Current runs continue, and yacron2 job run still works.
With a data directory, a pause survives restarts.

By default, a pause applies to the connected node, and other nodes do not take
over. With -cluster, -all or -match, it applies to all nodes. -all and -match
also cover jobs added later; to exempt one, use job resume -cluster JOB.

Exit codes: 0 paused, 1 the request failed, 2 invalid usage.`)
	var length time.Duration // 0: not given
	c.flags.lifetime(&length, maxPause, "for", "`DURATION` of the pause, such as 90s, 45m, 8h or 7d, an hour by default, 30d at most.")
	until := c.flags.instant("until", "End the pause at this `TIME`, such as 2026-03-29T01:30:00Z, instead of -for.")
	note := c.flags.String("note", "", "`TEXT` that explains the pause, shown by job show and why.")
	by := c.flags.String("by", "", "`NAME` to record as the author of the pause, $USER by default.")
	target := pauseFlags(c.flags)
	c.formatFlag()
	return func(ctx context.Context) error {
		jobs, err := target.describe(c)
		switch {
		case err != nil:
			return err
		case until.IsZero():
			length = cmp.Or(length, time.Hour)
		case length != 0:
			return usagef("-for and -until are mutually exclusive")
		default:
			if length = until.Sub(c.Now()); length < time.Second || length > maxPause {
				return usagef("-until=%s: must be within the next 30 days", until.Format(time.RFC3339))
			}
		}
		request := api.PauseRequest{Seconds: new(length.Seconds()), Note: *note, By: cmp.Or(*by, c.Getenv("USER"))}
		var result api.ClusterPause
		switch {
		case target.match != "":
			result, err = c.client.PauseMatching(ctx, target.match, request)
		case target.everywhere:
			result, err = c.client.PauseAll(ctx, c.job, request)
		default:
			pause, err := c.client.Pause(ctx, c.job, request)
			if cluster, _ := c.client.Cluster(ctx); err == nil && cluster.Enabled { // only for the warning
				defer c.warnf("the other nodes are not paused, only %s: add -cluster to pause the job on all nodes", cluster.NodeName)
			}
			return c.show(pause, err, func() {
				c.printf("Paused %s at %s until %s.\n", plain(c.job), c.client.Address(), instantText(pause.Until))
				if pause.Warning != "" {
					c.warnf("%s", pause.Warning)
				}
				c.explainPausedStep(ctx)
			})
		}
		return c.show(result, err, func() {
			c.printf("Paused %s on all nodes until %s.\n", jobs, instantText(result.Pause.Until))
			c.explainPausedStep(ctx)
			warnUnreached(c.Env, result.Unreached)
		})
	}
}

// explainPausedStep says what a pause does to a step of a chain, which has no firings to skip.
func (c *command) explainPausedStep(ctx context.Context) {
	if c.job == "" {
		return
	}
	if job, err := c.client.Job(ctx, c.job); err == nil && len(job.After) > 0 {
		c.printf("It is a step of a chain: its rounds wait, and run after the pause.\n")
	}
}

func jobResumeCommand(c *command) action {
	c.describe("Resume one or more jobs", "[options] [JOB]", `
Ends a job's pause on the connected node, or all its pauses on all nodes with
-cluster. The job runs again at its next scheduled time.

-all and -match end a pause that was created with the same option. They list
the other pauses of these jobs, which remain.

Exit codes: 0 resumed, 1 the request failed or, without -cluster, the job was
not paused, 2 invalid usage.`)
	target := pauseFlags(c.flags)
	return func(ctx context.Context) error {
		jobs, err := target.describe(c)
		var result api.ClusterPause
		switch {
		case err != nil:
		case target.match != "":
			result, err = c.client.ResumeMatching(ctx, target.match)
		case target.everywhere:
			result, err = c.client.ResumeAll(ctx, c.job)
		default:
			return c.confirm("Resumed", c.client.Resume(ctx, c.job))
		}
		switch {
		case err != nil:
			return err
		case target.match != "":
			err = printRemainingPauses(ctx, c.Env, c.client, target.match, jobs)
		default:
			c.printf("Resumed %s on all nodes.\n", jobs)
		}
		warnUnreached(c.Env, result.Unreached)
		return err
	}
}

// printRemainingPauses confirms that the pause of a pattern has ended, and lists the other pauses of its jobs.
func printRemainingPauses(ctx context.Context, e Env, client *api.Client, pattern, selected string) error {
	jobs, err := client.Jobs(ctx)
	if err != nil {
		return fmt.Errorf("the pause of %s has ended, but other pauses could not be listed: %w", selected, err)
	}
	var rows [][]string
	paused, listed := 0, map[string]bool{}
	for _, j := range jobs {
		if j.Paused == nil || !history.Match(pattern, j.Name) {
			continue
		}
		paused++
		end := shellJoin("yacron2", "job", "resume", "-cluster", j.Name)
		if j.Paused.Match != "" {
			end = shellJoin("yacron2", "job", "resume", "-match", j.Paused.Match)
		}
		if !listed[end] {
			listed[end], rows = true, append(rows, []string{cmp.Or(j.Paused.Match, j.Name), instantText(j.Paused.Until), string(j.Paused.By), end})
		}
	}
	if paused == 0 {
		e.printf("Resumed %s on all nodes.\n", selected)
	} else {
		e.printf("Resumed %s, except %s that other pauses cover:\n", selected, count(paused, "job"))
		e.printSection([]string{"PAUSED", "UNTIL", "BY", "TO RESUME"}, rows)
	}
	if cluster, _ := client.Cluster(ctx); cluster.Enabled { // only for the hint
		e.hintf("a pause that was made on another node without -cluster remains: yacron2 job resume -cluster JOB ends it")
	}
	return nil
}

// warnUnreached says which nodes do not know yet that a job was paused or resumed.
func warnUnreached(e Env, nodes []string) {
	if len(nodes) > 0 {
		e.warnf("not in effect yet on %s: nodes apply the change when they reconnect, if their version supports it", strings.Join(nodes, ", "))
	}
}
