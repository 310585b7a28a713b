package config

import (
	"fmt"
	"slices"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/shelltext"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// parts reads the keys if and finally.
func (b *jobBuilder) parts() {
	j := b.job
	j.Condition, j.Cleanup = b.part("if"), b.part("finally")
	if j.HasCondition() {
		b.refuseIn("if", "poll", j.Poll != nil, "remove if, and let the command exit with one of poll.codes")
		b.refuseIn("if", "concurrencyPolicy", j.ConcurrencyPolicy == jobspec.Replace,
			"use overlap: skip, because a run would be replaced by one that may have nothing to do")
	}
	if j.HasCleanup() {
		b.refuseIn("finally", "lostAfter", j.LostAfter != 0, "remove lostAfter: the cleanup could still be running when a different node repeats the job")
	}
}

// part returns the shell line of the key if or finally, or the zero Command.
func (b *jobBuilder) part(key string) (c jobspec.Command) {
	n := b.own.Get(key)
	switch {
	case !n.Is(tree.Scalar):
		return c
	case n.Blank():
		b.Fail(n.Pos, key, key+" is empty", "write a shell command, or remove the key")
		return c
	case b.job.Approval:
		b.Fail(n.Pos, key, "an approval runs no command, so it cannot have "+key, "remove this key")
		return c
	}
	b.noNUL(n, key)
	b.refuseIn("image", key, b.job.Image != "", "move it into the command, because each run has only one new container")
	c.Line = n.Text
	if !b.usesShellRules() {
		return c
	}
	a := shelltext.Analyze(c.Line, true)
	if a.Err != nil && key == "if" { // The shell would exit with 2, which skips every run.
		b.Fail(n.Pos, key, "the condition cannot be parsed: "+a.Err.Error(), "write a shell command, such as: test -e /srv/ready")
	} else {
		b.reportAnalysis(a, key, "correct it, or move it to a script file")
	}
	c.Options = a.Options
	c.Options.CanStop = false // Only the command's record says in which line it has stopped.
	return c
}

// noteSkippedSteps notes each step that the condition of only one of several earlier jobs would skip.
func (jr *jobReader) noteSkippedSteps(r *rawJob, byName map[string]*rawJob) {
	step := r.job
	if len(step.After) < 2 || step.TriggerRule == jobspec.AllDone {
		return
	}
	i := slices.IndexFunc(step.After, func(name string) bool { return byName[name] != nil && byName[name].job.HasCondition() })
	if i >= 0 {
		jr.Add(r.own.Get("after").Pos, Diagnostic{
			Severity: Note, Job: step.Name, Key: "after",
			Message: fmt.Sprintf("the job is skipped whenever the condition of %s is not met, even if the other jobs before it succeed", step.After[i]),
			Hint:    "to run it anyway, also after a failure, set triggerRule: all_done",
		})
	}
}
