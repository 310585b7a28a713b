package scheduler

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/sensitive"
	"github.com/yacron2/yacron2/scheduler/container"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/scheduler/run"
)

// maskedVariable returns NAME=value with the given secrets masked. If the value contains a secret that is too short to
// mask reliably, the whole value is hidden.
func maskedVariable(v jobspec.EnvVar, secrets []string) string {
	if slices.ContainsFunc(v.Secrets(), run.TooShortToMask) {
		return v.Key + "=" + run.MaskText
	}
	return v.Key + "=" + run.Mask(v.Value, secrets)
}

// classifyVariable parses a NAME=value pair and sets its Secrecy from the job's configuration.
func classifyVariable(j *jobspec.Job, pair string) jobspec.EnvVar {
	name, value, _ := strings.Cut(pair, "=")
	v := jobspec.EnvVar{Key: name, Value: value}
	if secrecy, isSource := j.SecretEnv[name]; isSource {
		v.Secrecy = secrecy
		return v
	}
	if i := slices.IndexFunc(j.Environment, func(own jobspec.EnvVar) bool { return own.Key == name }); i >= 0 {
		v.Secrecy = j.Environment[i].Secrecy
	}
	return v
}

// readFileVariables reads the variables that have FromFile into spec. The secrets that it read stay masked
// even if a file changes during the run. If a file cannot be read, spec refuses the start.
func readFileVariables(j *jobspec.Job, spec *run.Spec) {
	var secrets []string
	for _, v := range j.Environment {
		if reason := v.MissingValue(); reason != "" {
			spec.Refusal = reason
			return
		}
		if v.FromFile == "" {
			continue
		}
		value, err := j.ReadVariable(v.FromFile)
		if err != nil {
			spec.Refusal = "variable " + v.Key + ": " + err.Error()
			return
		}
		v.Value = value
		secrets = append(secrets, v.Masked()...)
		// If the variable has no empty entry, the agent has set the variable itself.
		if i := slices.Index(spec.Env, v.Key+"="); i >= 0 {
			spec.Env[i] += value
		}
	}
	if others := spec.Secrets; others != nil {
		spec.Secrets = func() []string { return append(others(), secrets...) }
	}
}

// secrets returns the values to mask in the output of a run: the secrets of the job's command, reports and variables.
// The variables that the agent sets, such as the fencing token, are not secret. It reads files.
func (active *activeRun) secrets(inherited []string) (values []string) {
	job := active.job
	if job.Crontab == nil {
		for _, pair := range slices.Concat(inherited, active.startedWith) {
			values = append(values, classifyVariable(job, pair).Masked()...)
		}
	}
	for _, v := range active.ownVariables() {
		values = append(values, v.Masked()...)
	}
	for _, hooks := range hooksOf(job) {
		values = append(values, hooks.Secrets()...)
	}
	return append(values, job.CommandSecrets()...)
}

// hasSecrets reports whether a run with the environment env has a secret that could appear in its output. It reads no
// files. An inherited variable with a doubtful name does not count, because it would affect every job of the agent.
func (active *activeRun) hasSecrets(env []string) bool {
	job := active.job
	isSecret := func(v jobspec.EnvVar) bool {
		return len(v.Masked()) > 0 || v.FromFile != "" && v.Secrecy == jobspec.SecretAlways
	}
	isClearSecret := func(pair string) bool {
		if slices.Contains(jobspec.AgentVariables, variableName(pair)) {
			return false
		}
		v := classifyVariable(job, pair)
		isDoubtful := v.Secrecy == jobspec.SecretByName && len(sensitive.ClearParts(v.Key, v.Value)) == 0
		return !isDoubtful && isSecret(v)
	}
	return slices.ContainsFunc(active.ownVariables(), isSecret) || slices.ContainsFunc(hooksOf(job), (*report.Hooks).HasSecrets) ||
		slices.ContainsFunc(env, isClearSecret) || len(job.CommandSecrets()) > 0
}

// ownVariables returns the variables that the configuration or the start gives to a run.
func (active *activeRun) ownVariables() []jobspec.EnvVar {
	return slices.Concat(active.job.Environment, active.received, active.parameters)
}

func hooksOf(j *jobspec.Job) []*report.Hooks {
	return []*report.Hooks{j.OnFailure, j.OnPermanentFailure, j.OnSuccess, j.OnMiss, j.OnLate, {Healthchecks: j.Healthchecks}}
}

// environOf returns the environment of an adopted run without jobspec.AgentVariables, or nothing if the
// system does not expose it. It is needed to mask secrets, because a crash loses the run's parameters and the
// configuration may have changed.
func environOf(id *run.Identity, t *run.Termination) []string {
	environ := id.Environ(t)
	return withoutVariables(append(environ, container.JobVariables(environ)...), jobspec.AgentVariables)
}
