package config

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// warnWithheld warns if the command of a job uses one of the agent's secrets, which the job does not inherit.
func (b *jobBuilder) warnWithheld() {
	for _, name := range b.missingVariables(b.withheldEnv) {
		b.warn(b.all.get("command").pos, "command", "the job runs as another account and does not inherit "+name+", which contains one of the agent's secrets",
			"pass it on in environment: {key: "+name+", fromEnvVar: "+name+"}")
	}
}

// warnServiceVariables warns if the command of a job uses a variable that the agent has, but removes for its jobs.
func (b *jobBuilder) warnServiceVariables() {
	if b.inheritsNothing || b.job.Excluded {
		return
	}
	for _, name := range b.missingVariables(b.serviceEnv) {
		b.warn(b.all.get("command").pos, "command", "the job does not inherit "+name+", which belongs to the agent's systemd service",
			"set it in environment: {key: "+name+", value: ...}")
	}
}

// missingVariables returns those of the sorted names that the command uses, and that the job does not set.
func (b *jobBuilder) missingVariables(names []string) []string {
	command := b.job.Command.Line + strings.Join(b.job.Command.Argv, " ") // A list can call a shell.
	return slices.DeleteFunc(usedVariables(command, names), func(name string) bool {
		return slices.ContainsFunc(b.job.Environment, func(v jobspec.EnvVar) bool { return v.Key == name })
	})
}

// variableUse matches $NAME and ${NAME.
var variableUse = lazyregexp.New(`\$\{?(\w+)`)

// usedVariables returns those of the sorted names that follow $ or ${ in a command.
func usedVariables(command string, names []string) (used []string) {
	if len(names) == 0 || !strings.Contains(command, "$") {
		return nil
	}
	for _, match := range variableUse().FindAllStringSubmatch(command, -1) {
		if _, found := slices.BinarySearch(names, match[1]); found {
			used = append(used, match[1])
		}
	}
	slices.Sort(used)
	return slices.Compact(used)
}
