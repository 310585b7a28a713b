package config

import (
	"os"
	"slices"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// withholdSecrets keeps the agent's secrets from a job of a different account, and warns if its command needs one.
func (b *jobBuilder) withholdSecrets() {
	b.job.WithheldEnv = b.secretEnv
	if b.inheritsNothing {
		return
	}
	for _, name := range b.withheldEnv {
		if _, isSet := os.LookupEnv(name); isSet && !b.job.SetsVariable(name) {
			b.job.WithheldVariables = append(b.job.WithheldVariables, name)
		}
	}
	for _, name := range b.missingVariables(b.withheldEnv) {
		b.Warn(b.commandValue().Pos, "command", "the job runs as another account and does not inherit "+name+", which contains one of the agent's secrets",
			jobspec.WithheldHint(name))
	}
}

// warnServiceVariables warns if the command of a job uses a variable that the agent has, but removes for its jobs.
func (b *jobBuilder) warnServiceVariables() {
	if b.inheritsNothing || b.job.Excluded || b.job.InContainer() {
		return
	}
	for _, name := range b.missingVariables(b.serviceEnv) {
		b.Warn(b.commandValue().Pos, "command", "the job does not inherit "+name+", which belongs to the agent's systemd service",
			"set "+name+" in environment")
	}
}

// missingVariables returns those of the names that the command requires, and that the job does not set.
func (b *jobBuilder) missingVariables(names []string) []string {
	if len(names) == 0 {
		return nil
	}
	return slices.DeleteFunc(b.job.Command.RequiredVariables(), func(name string) bool {
		return !slices.Contains(names, name) || b.job.SetsVariable(name)
	})
}
