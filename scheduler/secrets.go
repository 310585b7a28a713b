package scheduler

import (
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/internal/safefile"
	"github.com/yacron2/yacron2/internal/sensitive"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/scheduler/run"
)

// Secrecy says whether the value of a variable is a secret.
type Secrecy uint8

// The values of Secrecy.
const (
	SecretByName Secrecy = iota // package sensitive decides
	SecretAlways
	SecretNever
)

// Secrets returns the parts of the variable's value that must not be shown.
func (v EnvVar) Secrets() []string {
	switch v.Secrecy {
	case SecretNever:
		return nil
	case SecretAlways:
		return append(sensitive.Passwords(v.Value), v.Value)
	}
	return sensitive.Parts(v.Key, v.Value)
}

// masked returns NAME=value with the given secrets masked. If the value contains a secret that is too short to
// mask reliably, the whole value is hidden.
func (v EnvVar) masked(secrets []string) string {
	if slices.ContainsFunc(v.Secrets(), run.TooShortToMask) {
		return v.Key + "=" + run.MaskText
	}
	return v.Key + "=" + run.Mask(v.Value, secrets)
}

// classify parses a NAME=value pair and sets its Secrecy from the job's configuration.
func (j *Job) classify(pair string) EnvVar {
	name, value, _ := strings.Cut(pair, "=")
	v := EnvVar{Key: name, Value: value}
	if slices.Contains(j.SecretEnv, name) {
		v.Secrecy = SecretAlways
		return v
	}
	if i := slices.IndexFunc(j.Environment, func(own EnvVar) bool { return own.Key == name }); i >= 0 {
		v.Secrecy = j.Environment[i].Secrecy
	}
	return v
}

// readFileVariables reads the variables that have FromFile into spec. The secrets that it read stay masked
// even if a file changes during the run. If a file cannot be read, spec refuses the start.
func (j *Job) readFileVariables(spec *run.Spec) {
	var secrets []string
	for _, v := range j.Environment {
		if v.FromFile == "" {
			continue
		}
		value, err := j.ReadVariable(v.FromFile)
		if err != nil {
			spec.Refusal = "variable " + v.Key + ": " + err.Error()
			return
		}
		v.Value = value
		secrets = append(secrets, v.Secrets()...)
		if i := slices.Index(spec.Env, v.Key+"="); i >= 0 { // otherwise the agent sets this variable itself
			spec.Env[i] += value
		}
	}
	if others := spec.Secrets; others != nil {
		spec.Secrets = func() []string { return append(others(), secrets...) }
	}
}

// ReadVariable reads a variable's value from a file. For unprivileged jobs, links are restricted, so that the
// job's user cannot read root's files by replacing the file with a link.
func (j *Job) ReadVariable(path string) (string, error) {
	open := safefile.OpenReadable
	unprivileged := j.RunAs != nil && j.RunAs.UID != nil && *j.RunAs.UID != 0
	if unprivileged {
		open = safefile.Open
	}
	text, err := readfile.RegularWith(open, path, readfile.MaxCredential)
	if err != nil {
		return "", err
	}
	value := readfile.Value(text)
	if value == "" {
		return "", fmt.Errorf("file %s is empty", path)
	}
	return value, nil
}

// secrets returns the values to mask in the output of a run: the secrets of the job's reports and variables. The
// variables that the agent sets, such as the fencing token, are not secret. It reads files.
func (inst *instance) secrets(inherited []string) (values []string) {
	job := inst.job
	if job.Crontab == nil {
		for _, pair := range slices.Concat(inherited, inst.startedWith) {
			values = append(values, job.classify(pair).Secrets()...)
		}
	}
	for _, v := range slices.Concat(job.Environment, inst.parameters) {
		values = append(values, v.Secrets()...)
	}
	for _, hooks := range []*report.Hooks{job.OnFailure, job.OnPermanentFailure, job.OnSuccess, job.OnMiss, job.OnLate, {Healthchecks: job.Healthchecks}} {
		values = append(values, hooks.Secrets()...)
	}
	return values
}

// environOf returns the environment of an adopted process without the variables in ownNames, or nothing if the
// system does not expose it. It is needed to mask secrets, because a crash loses the run's parameters and the
// configuration may have changed.
func environOf(pid int) []string {
	return withoutVariables(run.Environ(pid), ownNames)
}
