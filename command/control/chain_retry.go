package control

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/shell"
)

// ChainRetryCommand defines "yacron2 chain retry".
func ChainRetryCommand(c *base.Command) base.Action {
	c.Describe("Repeat part of a round of a chain", "[options] JOB", `
Repeats the jobs that are failed, lost, missed or unknown in the newest round of a
chain, and all jobs after them. An unknown job may still be running on its node,
so the command prints a warning and, on a terminal, asks for confirmation. It also
names the other recent rounds that have failed.

A job gets the values that it was started with. If one of them is secret or no
longer known, the command asks for it with -set.

Exit codes: 0 started or nothing to do, 1 a job did not start or the round is not
known, 2 invalid usage. With -wait, also 1 if the round does not succeed.`)
	at := c.Flags.Bound("at", "Repeat the round that began at this `TIME`."+lookup.DateHelp)
	var from []string
	c.Flags.List(&from, "from", "Repeat this `JOB` and all jobs after it, even if they have succeeded or an earlier job has failed. Can be repeated.")
	wait := c.Flags.Bool("wait", false, "Follow the round until all its jobs have ended, as with chain run.")
	set := c.Flags.Parameters("Set a parameter of the jobs at which the repeat begins, as `NAME=VALUE`. Can be repeated.")
	return func(ctx context.Context) error {
		from = slices.DeleteFunc(from, func(name string) bool { return name == "" })
		target := lookup.RecordedRound
		if len(from) > 0 {
			target = lookup.StartableRound
		}
		round, err := lookup.ResolveAt(ctx, c, *at, target)
		if err != nil {
			return err
		}
		chain, err := c.Client.ChainWithArchive(ctx, c.Job, round)
		steps := startingPoints(&chain, from...)
		unknown := slices.IndexFunc(from, func(name string) bool { return !hasJob(&chain, name) })
		switch {
		case err != nil:
			return err
		case chain.Firing.IsZero():
			return base.Failf("the chain has no round yet")
		case unknown >= 0:
			return base.Failf("%s is not a job of this chain", from[unknown])
		case len(steps) == 0:
			if err := explainNoRetry(ctx, c, &chain); err != nil || !*wait {
				return err
			}
			return followRound(ctx, c, "", chain.Firing)
		}
		values, err := valuesForRepeat(ctx, c, steps, set)
		if err != nil {
			return err
		}
		firsts := lists.Map(steps, func(s api.Step) string { return s.Name })
		if err := printLaterInheritances(ctx, c, &chain, firsts, []time.Time{chain.Firing.Time}); err != nil {
			return err
		}
		if err := confirmSecondCopy(c, &chain, steps); err != nil {
			return err
		}
		defer noteFailedRounds(ctx, c, &chain)
		code := base.ExitOK
		var names []string
		for _, s := range steps {
			if s.Approval {
				code = c.Report(base.Failf("%s is an approval, and has no command to repeat", s.Name).WithHint("%s continues the round",
					inRound(chain.Firing, "approve", s.Name, "-again")))
			} else {
				names = append(names, s.Name)
			}
		}
		code = max(code, repeatJobs(ctx, c, chain.Firing.Time, names, values))
		if code != base.ExitOK || !*wait {
			return base.ExitCode(code)
		}
		return followRound(ctx, c, "", chain.Firing, steps...)
	}
}

// confirmSecondCopy warns if a job that is about to be repeated may still be running. It checks the jobs in firsts
// and the steps that depend on them. After such a warning on a terminal, it returns an error unless the user
// confirms.
func confirmSecondCopy(c *base.Command, chain *api.Chain, firsts []api.Step) error {
	repeated, risky := make(map[string]bool), false
	for _, s := range firsts {
		repeated[s.Name] = true
	}
	for _, s := range chain.Steps {
		repeated[s.Name] = repeated[s.Name] || slices.ContainsFunc(s.After, func(name string) bool { return repeated[name] })
		if repeated[s.Name] && s.State == api.StepUnknown {
			c.Warnf("%s may still be running%s: its node does not answer, and repeating the job could start a second copy", s.Name, render.Prefixed(" on ", s.Node))
			risky = true
		}
		continuesAfter := func(first api.Step) bool {
			return first.State == api.StepMissed && !first.Approval && slices.Contains(first.After, s.Name)
		}
		if s.State == api.StepSkipped && slices.ContainsFunc(firsts, continuesAfter) {
			c.Warnf("the round continues without %s: if that job was renamed without renamedFrom, yacron2 runs shows its result under the old name", s.Name)
		}
	}
	if !risky || !c.Interactive() {
		return nil
	}
	if !c.Agrees("Repeat it anyway?") {
		return base.Failf("nothing was repeated").WithHint("check on that node that the process has ended")
	}
	return nil
}

// repeatJobs repeats jobs of a round, and returns the exit code. That takes one request, unless a job has values or is
// refused. values is the result of valuesForRepeat.
func repeatJobs(ctx context.Context, c *base.Command, at time.Time, names []string, values map[string]map[string]string) (code int) {
	for i, name := range names {
		c.Job = name // for the messages
		var start api.Start
		var err error
		if len(values) > 0 {
			start, err = c.Client.StartFiringWith(ctx, name, at, true, values[name])
		} else {
			start, err = c.Client.RepeatJobs(ctx, at, name, names[i+1:]...)
		}
		if code = max(code, c.Report(printRound(c, start, err))); start.Together {
			c.Printf("Also repeated, unless disabled: %s.\n", render.Plain(strings.Join(names[i+1:], ", ")))
			break
		}
		if err != nil && api.StatusOf(err) != http.StatusConflict || start.Code == api.StartUnconfirmed {
			break // the request may have repeated the others
		}
	}
	return code
}

// explainNoRetry says why a round has nothing to repeat.
func explainNoRetry(ctx context.Context, c *base.Command, chain *api.Chain) error {
	if name, ok := stepIn(chain, ""); ok {
		return base.Failf("the agent has no record of %s in the round of %s", name, render.Instant(chain.Firing)).
			WithHint("yacron2 runs lists the records; -from JOB repeats a job that has none")
	}
	c.Printf("No job of the round of %s has failed. -at selects another round.\n", render.Instant(chain.Firing))
	if name, ok := stepIn(chain, api.StepRetrying); ok {
		c.Hintf("%s waits for a retry; %s starts it now", name, inRound(chain.Firing, "retry", name, "-from", name))
	}
	// An earlier job may have succeeded after it counted as lost. But an edit may also have removed a failed job or a
	// rejected approval from the chain, so the user must decide whether the step may run.
	if name, ok := stepIn(chain, api.StepBlocked); ok {
		c.Hintf("%s was blocked; if the work before it is done, %s starts it", name, inRound(chain.Firing, "retry", name, "-from", name))
	}
	noteFailedRounds(ctx, c, chain)
	return nil
}

// inRound returns the command line of a chain command for a round, or for the newest one if at is zero.
func inRound(at api.Instant, subcommand, job string, options ...string) string {
	if !at.IsZero() {
		options = append(options, "-at", at.UTC().Format(time.RFC3339))
	}
	return shell.Command("chain "+subcommand, job, options...)
}

// startingPoints returns the jobs named in from or, without names, the jobs that failed. It omits those that follow
// another of these jobs, because they start automatically.
func startingPoints(chain *api.Chain, from ...string) (steps []api.Step) {
	repeated := make(map[string]bool)
	for _, s := range chain.Steps {
		isSelected := slices.ContainsFunc(from, func(name string) bool { return isNamed(chain, &s, name) })
		switch {
		case slices.ContainsFunc(s.After, func(name string) bool { return repeated[name] }):
			repeated[s.Name] = true
		case isSelected, len(from) == 0 && s.NeedsRepeat():
			steps, repeated[s.Name] = append(steps, s), true
		}
	}
	return steps
}

// isTrial reports whether the state of a job is that of a trial, and not the round's own result.
func isTrial(s *api.Step) bool { return s.Run != nil && s.Run.Trial }

// isNamed reports whether a name refers to a job of a chain. The name of a task may omit its DAG.
func isNamed(chain *api.Chain, s *api.Step, name string) bool {
	return s.Name == name || chain.DAG != "" && s.Name == chain.DAG+"."+name
}

func hasJob(chain *api.Chain, name string) bool {
	return slices.ContainsFunc(chain.Steps, func(s api.Step) bool { return isNamed(chain, &s, name) })
}
