package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/lists"
)

// maxPause is the limit of the API.
const maxPause = 30 * 24 * time.Hour

// pauseTarget holds the options that select the jobs and nodes of a pause.
type pauseTarget struct {
	hasPatterns bool // the selection has more than names of jobs
	all         bool
	everywhere  bool
	node        string // "": the connected one
}

func pauseFlags(c *command) *pauseTarget {
	t, flags := &pauseTarget{}, c.flags
	c.addSelection()
	flags.toggle("all", "All jobs, on all nodes of the cluster.", func(all bool) {
		if t.all = all; all {
			c.selecting.patterns = append(c.selecting.patterns, "*")
		}
	})
	flags.list(&c.selecting.patterns, "match", "All jobs whose names match the `PATTERN`, on all nodes; * stands for any text. Can be repeated.")
	flags.toggle("cluster", "Apply to all nodes, including those that are down and return later. This is the default; -cluster=false means the connected node only.", func(on bool) { t.everywhere = on })
	flags.StringVar(&t.node, "node", "", "Apply to this `NODE` only.")
	return t
}

// locate points the client to the node that has the selected job.
func (t *pauseTarget) locate(ctx context.Context, c *command) (err error) {
	if t.node == "" && !c.flags.given("cluster") {
		t.everywhere = true
	}
	switch {
	case t.node == "" && c.flags.given("node"): // An unset shell variable must not widen the change.
		return usagef("-node is empty")
	case t.node != "" && (t.everywhere || t.hasPatterns):
		return usagef("-node cannot be combined with -cluster, -all, -label or a pattern")
	case c.job == "":
	case !t.everywhere:
		t.node, err = c.chooseNamedNode(ctx, t.node)
	default: // the pause covers all jobs of that name, so any host that has one will do
		if jobs := c.namesakes(ctx, ""); len(jobs) > 0 {
			c.client = c.client.OnNode(jobs[0].Host)
		}
	}
	return err
}

// warnOtherNodes warns if a job that the nodes share was paused on only one of them.
func (t *pauseTarget) warnOtherNodes(ctx context.Context, c *command) {
	cluster, _ := c.client.Cluster(ctx) // the job is paused in any case
	job, _ := c.client.Job(ctx, c.job)
	if cluster.Enabled && job.Host == "" {
		c.warnf("the other nodes are not paused, only %s: %s pauses the job on all nodes", cmp.Or(t.node, cluster.NodeName), c.lineFor("pause"))
	}
}

// forEach returns an action that calls change for each pattern, and with the pattern "" for each name of a job, which is
// then in c.job. jobs describes the name or the pattern.
func (t *pauseTarget) forEach(c *command, change func(ctx context.Context, pattern, jobs string) error) action {
	return func(ctx context.Context) error {
		switch {
		case slices.Contains(c.selecting.patterns, ""):
			return usagef("-match is empty")
		case t.all && len(c.args) > 0:
			return usagef("a job name cannot be combined with -all")
		case c.selection.IsAll():
			return usagef("specify a job, a pattern, -label or -all")
		}
		names := make(map[string]bool)
		for _, text := range c.targetPatterns() {
			names[text] = c.namesOneJob(ctx, text)
			t.hasPatterns = t.hasPatterns || !names[text]
		}
		given := *t
		return c.changeEach(c.targetPatterns(), func(text string) error {
			*t, c.job = given, ""
			if !names[text] {
				return change(ctx, text, plain(matchText(targetOf(text, c.labels()))))
			}
			c.job = text
			err := change(ctx, "", plain(c.job))
			if api.CodeOf(err) == api.CodeAskVoter && t.everywhere {
				return c.explain(err).withHint("to act only on this worker, give its name with -node")
			}
			return err
		})
	}
}

// namesOneJob reports whether a pause is about one job instead of a pattern. The name of a job can contain *.
func (c *command) namesOneJob(ctx context.Context, text string) bool {
	switch {
	case len(c.selection.Labels) > 0 || !slices.Contains(c.args, text):
		return false
	case !jobset.IsPattern(text):
		return true
	}
	jobs, _ := c.client.AllNodes().QueryJobs(ctx, api.JobQuery{Name: text}) // The next request reports an error.
	return len(jobs) > 0
}

// matchText names the jobs of a pause.
func matchText(target jobset.Target) string {
	if target.Pattern == "*" {
		return "all jobs" + strings.TrimPrefix(target.Text(), "*")
	}
	return "the jobs that match " + target.Text()
}

// planned returns the planned pause of the selected jobs that begins at a time.
func (t *pauseTarget) planned(c *command, pattern string, from time.Time) (api.PlannedPeriod, error) {
	if c.flags.given("node") || c.flags.given("cluster") && !t.everywhere {
		return api.PlannedPeriod{}, usagef("a planned pause applies to all nodes, so -from cannot be limited to one node").
			withHint("to take a node out of service, use yacron2 node drain; to stop its alerts, use yacron2 silence -node")
	}
	return api.PlannedPeriod{Kind: api.PlannedPause, Job: c.job, Match: pattern, Labels: c.labels(), From: api.At(from)}, nil
}

func pauseCommand(c *command) action {
	c.describe("Pause jobs on all nodes", selectionUsage, `
Skips a job's firings until the pause expires or you resume the job. Skipped
firings do not run later. Retries, and the rounds of a step in a chain, wait and
run after the pause. Current runs continue, and yacron2 run still works.
With a data directory, a pause survives restarts.

-from plans a pause that begins later, always on all nodes. yacron2 status lists
the planned pauses that begin within a week.

Each name or pattern is a pause of its own, and -label narrows each of them. A
pause applies to all nodes, unless you set -node. Patterns and labels also cover
jobs that match later; to exempt one, use yacron2 resume JOB.

If the pause has reached no node that can run the job, the command fails, and
says whether the pause will still take effect.

Exit codes: 0 paused, 1 the request failed or has reached no node that can run
the job, 2 invalid usage.`)
	target := pauseFlags(c)
	period := periodFlags(c.flags, api.PlannedPause, maxPause)
	note := c.flags.String("note", "", "`TEXT` that explains the pause, shown by job show and why.")
	by := c.flags.String("by", "", "`NAME` to record as the author of the pause, $USER by default.")
	c.formatFlag()
	return target.forEach(c, func(ctx context.Context, pattern, jobs string) error {
		length, err := period.duration(c.Now())
		if err != nil {
			return err
		}
		author := cmp.Or(*by, c.Getenv("USER"))
		if period.isPlanned() {
			planned, err := target.planned(c, pattern, *period.from)
			if err != nil {
				return err
			}
			planned.Until, planned.Note, planned.By = api.At(period.from.Add(length)), *note, author
			return c.planPeriod(ctx, planned)
		}
		if err := target.locate(ctx, c); err != nil {
			return err
		}
		request := api.PauseRequest{Seconds: new(length.Seconds()), Note: *note, By: author}
		var result api.ClusterPause
		switch {
		case pattern != "":
			result, err = c.client.PauseLabelled(ctx, pattern, c.labels(), request)
		case target.everywhere:
			result, err = c.client.PauseAll(ctx, c.job, request)
		default:
			pause, err := c.client.Pause(ctx, c.job, request)
			if err == nil {
				defer target.warnOtherNodes(ctx, c)
				defer printWarning(c.Env, pause.Warning)
			}
			if err := c.show(pause, err, func() {
				c.printf("Paused %s %s until %s.\n", plain(c.job), c.placeText(target.node), instantText(pause.Until))
				c.explainPause(ctx, target.node)
			}); err != nil {
				return err
			}
			return c.checkNodeCanRun(ctx, target.node)
		}
		defer printWarning(c.Env, result.Warning)
		err = c.show(result, err, func() {
			c.printf("Paused %s %s until %s.\n", jobs, reachText(result.Unreached), instantText(result.Pause.Until))
			if pattern == "" {
				c.explainPause(ctx, "")
			} else {
				c.explainPausedSteps(ctx, pattern)
			}
			warnUnreached(c.Env, result.Unreached)
		})
		return cmp.Or(err, c.checkReach(ctx, pattern, result.Unreached))
	})
}

// explainPause says if a job still runs despite its pause, and what a pause does to a step of a chain.
func (c *command) explainPause(ctx context.Context, node string) {
	job, err := c.client.AllNodes().Job(ctx, c.job)
	if job.Health != nil { // the agent may not have heard of that node's pause yet
		job.Health.RunsOn = slices.DeleteFunc(job.Health.RunsOn, func(runner string) bool { return runner == node })
	}
	switch {
	case err != nil: // the job is paused in any case
	case job.Health != nil && len(job.Health.RunsOn) > 0:
		c.printf("It still runs on %s.\n", plain(strings.Join(job.Health.RunsOn, ", ")))
		if len(job.After) > 0 {
			c.printf("The job is a step of a chain: the chain waits at this step on the nodes where the job is paused.\n")
		}
	case len(job.After) > 0:
		c.printf("The job is a step of a chain: the chain waits at this step, and continues after the pause.\n")
	}
}

// explainPausedSteps names the steps of chains that a pattern covers. They have no firings to skip.
func (c *command) explainPausedSteps(ctx context.Context, pattern string) {
	jobs, _ := c.client.QueryJobs(ctx, api.JobQuery{Match: pattern, Labels: c.labels()}) // they are paused in any case
	var steps []string
	for _, j := range jobs {
		if len(j.After) > 0 {
			steps = append(steps, j.Name)
		}
	}
	if len(steps) > 0 {
		c.printf("The pause includes steps of chains (%s): the chains wait at these steps, and continue after the pause.\n", plain(namesText(steps, 3)))
	}
}

// reachText says where a change for all nodes is in effect.
func reachText(unreached []string) string {
	if len(unreached) > 0 {
		return "on the nodes that were reached"
	}
	return "on all nodes"
}

func resumeCommand(c *command) action {
	c.describe("End the pauses of jobs", selectionUsage, `
Ends a job's pauses on all nodes, and names any that it could not end. The job
runs again at its next scheduled time.

A pattern, -label or -all ends the pause that was created with the same pattern
and labels, and lists the other pauses of these jobs, which remain.

A planned pause that has begun ends like any other pause on all nodes. To
withdraw a later one, give its start with -from.

Exit codes: 0 resumed, 1 the request failed or has reached no node that can run
the job, or there was no pause to end on a single node or with -from, 2 invalid
usage.`)
	target := pauseFlags(c)
	from := withdrawFlag(c.flags, api.PlannedPause)
	return target.forEach(c, func(ctx context.Context, pattern, jobs string) error {
		if !from.IsZero() {
			planned, err := target.planned(c, pattern, *from)
			if err != nil {
				return err
			}
			return c.withdrawPeriod(ctx, planned)
		}
		switch err := target.locate(ctx, c); {
		case err != nil:
			return err
		case pattern != "":
			return c.resumeMatching(ctx, pattern, jobs)
		case target.everywhere:
			return c.resumeEverywhere(ctx)
		}
		if err := c.client.Resume(ctx, c.job); err != nil {
			return err
		}
		c.printf("Resumed %s %s.\n", jobs, c.placeText(target.node))
		return c.checkNodeCanRun(ctx, target.node)
	})
}

// resumeMatching ends the pause of a pattern. jobs describes the pattern.
func (c *command) resumeMatching(ctx context.Context, pattern, jobs string) error {
	result, err := c.client.ResumeLabelled(ctx, pattern, c.labels())
	if err != nil {
		return err
	}
	err = c.printRemainingPauses(ctx, pattern, jobs, reachText(result.Unreached))
	warnUnreached(c.Env, result.Unreached)
	printWarning(c.Env, result.Warning)
	c.noteLaterPeriods(ctx, api.PlannedPeriod{Kind: api.PlannedPause, Match: pattern, Labels: c.labels()})
	return cmp.Or(err, c.checkReach(ctx, pattern, result.Unreached))
}

// resumeEverywhere ends the pauses of a job on all nodes, and names the pauses that remain.
func (c *command) resumeEverywhere(ctx context.Context) error {
	before := c.pausesOfJob(ctx)
	result, err := c.client.ResumeAll(ctx, c.job)
	if err != nil {
		return err
	}
	c.printf("Resumed %s %s.\n", plain(c.job), reachText(result.Unreached))
	warnUnreached(c.Env, result.Unreached)
	printWarning(c.Env, result.Warning)
	unaware := slices.DeleteFunc(before, func(p api.Pause) bool { return !slices.Contains(result.Unreached, p.Node) })
	remaining := each(append(unaware, c.pausesOfJob(ctx)...), func(p api.Pause) string { return health.PauseText(&p) })
	for _, pause := range lists.Distinct(remaining) {
		c.warnf("%s is still paused %s", c.job, pause)
	}
	c.noteLaterPeriods(ctx, api.PlannedPeriod{Kind: api.PlannedPause, Job: c.job})
	return c.checkReach(ctx, "", result.Unreached)
}

// pausesOfJob returns the pauses of all jobs that have the name in the arguments. It returns none after an error.
func (c *command) pausesOfJob(ctx context.Context) (pauses []api.Pause) {
	jobs, _ := c.client.AllNodes().QueryJobs(ctx, api.JobQuery{Name: c.job})
	for _, job := range jobs {
		pauses = append(pauses, job.PausedOn...)
		if p := job.Paused; p != nil && (p.Everywhere || len(job.PausedOn) == 0) {
			p.Node = job.Host
			pauses = append(pauses, *p)
		}
	}
	return pauses
}

// printRemainingPauses confirms that the pause of a pattern has ended, and lists the other pauses of its jobs.
func (c *command) printRemainingPauses(ctx context.Context, pattern, selected, where string) error {
	jobs, err := c.client.AllNodes().QueryJobs(ctx, api.JobQuery{Match: pattern, Labels: c.labels()})
	if err != nil {
		return fmt.Errorf("the pause of %s has ended, but other pauses could not be listed: %w", selected, err)
	}
	var rows [][]string
	paused, listed := 0, map[string]bool{}
	for _, j := range jobs {
		pause := j.Paused
		if len(j.PausedOn) > 0 {
			pause = &j.PausedOn[0]
		}
		if pause == nil {
			continue
		}
		paused++
		if end := health.ResumeJob(&j, pause); !listed[end] {
			listed[end] = true
			rows = append(rows, []string{targetOf(cmp.Or(pause.Match, j.Name), pause.Labels).Text() + prefixed(" on ", pausedNodes(&j)), instantText(pause.Until), string(pause.By), end})
		}
	}
	if len(jobs) == 0 {
		c.warnf("no job matches %s", targetOf(pattern, c.labels()).Text())
	}
	if paused == 0 {
		c.printf("Resumed %s %s.\n", selected, where)
		return nil
	}
	c.printf("Resumed %s, except %s still affected by other pauses:\n", selected, count(paused, "job"))
	c.printSection([]string{"PAUSED", "UNTIL", "BY", "TO RESUME"}, rows)
	return nil
}

// printWarning prints a warning, unless it is "".
func printWarning(e Env, warning string) {
	if warning != "" {
		e.warnf("%s", warning)
	}
}

// warnUnreached says which nodes have not yet received the change of a pause or a silence.
func warnUnreached(e Env, nodes []string) {
	if len(nodes) > 0 {
		e.warnf("not in effect yet on %s: nodes apply the change when they reconnect", strings.Join(nodes, ", "))
	}
}
