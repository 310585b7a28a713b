package agentsim

import (
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// One of these begins the text of a condition or a cleanup. The rest is as in a command; see process.
const ifPart, finallyPart = ":if", ":finally"

// cutPart splits the text of a process into its part and its description.
func cutPart(text string) (part, description string) {
	if first, rest, _ := strings.Cut(text, " "); first == ifPart || first == finallyPart {
		return first, rest
	}
	return "", text
}

// addParts adds jobs with the keys if, finally and alertAfter. Their parts last long enough to meet faults. After the
// faults, all conditions hold.
func (e edition) addParts() {
	const condition, cleanup = ifPart + " 400 3", finallyPart + " 2000 0"
	e["guarded"] = job{
		"clusterPolicy": leader, "schedule": every(10), "if": condition, "finally": cleanup, "alertAfter": "1m",
		"lasts": 2000, "fails": 3, "onFailure": retries(1, 1),
	}
	e["guarded-every"] = job{"clusterPolicy": everyNode, "schedule": every(10), "if": condition, "finally": cleanup, "lasts": 4000}
	e["swept"] = job{"clusterPolicy": prefer, "schedule": every(10), "finally": finallyPart + " 2000 4", "lasts": 3000}
}

// partsWhere returns the matching conditions or cleanups, oldest first.
func (w *world) partsWhere(part string, match func(*process) bool) (list []*process) {
	w.locked(func() { list = slices.Clone(w.parts) })
	list = slices.DeleteFunc(list, func(p *process) bool { return p.part != part || !match(p) })
	for _, p := range list {
		<-p.done
	}
	return list
}

// unmetConditions returns the conditions that have skipped a firing, or were cancelled.
func (w *world) unmetConditions(job string, firing time.Time) []*process {
	conditions := w.partsWhere(ifPart, func(p *process) bool { return p.job == job && p.firing.Equal(firing) })
	return slices.DeleteFunc(conditions, func(p *process) bool { return p.result.ExitCode == 0 || p.killed })
}

// checkParts checks the condition and the cleanup of each command. checkCalm and checkFirings demand the commands.
func (w *world) checkParts(commands []*process) {
	for _, command := range commands {
		isOfRun := func(p *process) bool { return p.id == command.id }
		if w.editions[0][command.job]["if"] != nil {
			w.checkCondition(command, w.partsWhere(ifPart, isOfRun))
		}
		if w.editions[0][command.job]["finally"] != nil {
			w.checkCleanups(command, w.partsWhere(finallyPart, isOfRun), commands)
		}
	}
}

func (w *world) checkCondition(command *process, conditions []*process) {
	if len(conditions) != 1 || conditions[0].result.ExitCode != 0 || conditions[0].result.FinishedAt.After(command.result.StartedAt) {
		w.broken("started although its condition has not held", command, conditions)
	}
}

func (w *world) checkCleanups(command *process, cleanups, commands []*process) {
	previous := command
	for _, cleanup := range cleanups {
		switch {
		case cleanup.on.node != command.on.node, cleanup.result.StartedAt.Before(previous.result.FinishedAt):
			w.broken("misplaced cleanup", previous, cleanup)
		case previous != command && !w.crashedDuring(previous):
			w.broken("cleanup repeated without a crash", previous, cleanup)
		case cleanup.result.Cancelled && !cleanup.killed:
			w.broken("cancelled cleanup", cleanup)
		case !w.mayBeTold(command, cleanup.told):
			w.broken("wrong result for the cleanup", cleanup, cleanup.told, command.result.ExitCode)
		}
		previous = cleanup
	}
	isComplete := previous != command && !previous.killed
	if !isComplete && !w.mayLoseCleanup(previous) {
		w.broken("no cleanup", command, cleanups)
	}
	overtakes := func(next *process) bool {
		return next.job == command.job && next.on == previous.on && next.result.StartedAt.Before(previous.result.FinishedAt)
	}
	if isInherited := previous.on != command.on; isInherited && slices.ContainsFunc(commands, overtakes) {
		w.broken("a run has not waited for the cleanup of the earlier agent", previous)
	}
}

// crashedDuring reports whether the agent has died during a process, or before it could store the end.
func (w *world) crashedDuring(p *process) bool {
	isCrash := func(f fault) bool { return f.kind == "crash" || f.kind == "power" || f.kind == "outage" }
	return p.killed || w.hit(p.on.node, p.result.FinishedAt, p.result.FinishedAt.Add(time.Second), isCrash)
}

// mayBeTold reports whether a value of YACRON2_RESULT is true for a command.
func (w *world) mayBeTold(command *process, result string) bool {
	switch result {
	case api.OutcomeSuccess:
		return command.result.ExitCode == 0
	case api.OutcomeFailure:
		return command.result.ExitCode == 1
	case api.OutcomeLost:
		return w.crashedDuring(command)
	}
	return (result == api.OutcomeCancelled || result == "shutdown") && command.cancelled.Load()
}

// mayLoseCleanup reports whether the agent has died during a process, and the next one may lack its disk or the job.
func (w *world) mayLoseCleanup(last *process) bool {
	keepsJob := w.always(last.job, "absent", nil) && w.always(last.job, "nodes", nil)
	return w.crashedDuring(last) && (!keepsJob || w.hit(last.on.node, last.result.StartedAt, time.Now(), wipe))
}
