package scheduler

import (
	"cmp"
	"os"
	"os/user"
	"path"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/scheduler/container"
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/valuefile"
)

// cronShell is the value that cron gives to SHELL.
const cronShell = "/bin/sh"

// usableShell replaces the shell of an account that cannot log in, because programs such as flock and ssh run their
// commands with $SHELL.
func usableShell(shell string) string {
	if name := path.Base(shell); name == "nologin" || name == "false" {
		return cronShell
	}
	return shell
}

// inheritedEnvironment returns what every job inherits. It adds HOSTNAME if that is missing. It also adds
// HOME, LOGNAME and SHELL, which systemd does not set for a service without a user. If the agent was itself started as a job,
// the variables of that run do not apply to the agent's own jobs.
func inheritedEnvironment(environ []string) []string {
	env := slices.DeleteFunc(slices.Clone(environ), func(pair string) bool { return strings.Index(pair, "=") <= 0 })
	env = mergeVariables(withoutVariables(env, slices.Concat(jobspec.AgentVariables, run.ServiceVariables(env))))
	missing := func(name string) bool { return !hasVariable(env, name) }
	setDefault := func(name, value string) {
		if missing(name) {
			env = append(env, name+"="+value)
		}
	}
	if runtime.GOOS != "windows" {
		setDefault("SHELL", cronShell)
		for i, pair := range env {
			if shell, ok := strings.CutPrefix(pair, "SHELL="); ok {
				env[i] = "SHELL=" + usableShell(shell)
			}
		}
		if missing("HOME") || missing("LOGNAME") {
			if account, err := user.LookupId(strconv.Itoa(os.Geteuid())); err == nil {
				// The user of a container may have no account.
				setDefault("HOME", account.HomeDir)
				setDefault("LOGNAME", account.Username)
			}
		}
	}
	if host, err := os.Hostname(); err == nil {
		setDefault("HOSTNAME", host)
	}
	return env
}

// withDirectory returns env with PWD set to dir, or else to the working directory of this process. An inherited PWD is
// out of date if a program other than a shell has changed the directory.
func withDirectory(env []string, dir string) []string {
	if dir == "" {
		dir, _ = os.Getwd() // The result is "" if the directory was removed.
	}
	env = withoutVariables(env, []string{"PWD"})
	for _, v := range directoryVariables(dir) {
		env = append(env, v.Key+"="+v.Value)
	}
	return env
}

func variableName(pair string) string {
	name, _, _ := strings.Cut(pair, "=")
	return name
}

func hasVariable(env []string, name string) bool {
	return slices.ContainsFunc(env, func(pair string) bool { return variableName(pair) == name })
}

// withoutVariables removes the named variables, in place.
func withoutVariables(env, names []string) []string {
	return slices.DeleteFunc(env, func(pair string) bool { return len(names) > 0 && slices.Contains(names, variableName(pair)) })
}

// mergeVariables keeps the first position and the last value of each variable, in place.
func mergeVariables(env []string) []string {
	merged, index := env[:0], make(map[string]int, len(env))
	for _, pair := range env {
		name := variableName(pair)
		if runtime.GOOS == "windows" { // PATH and Path are the same variable there.
			name = strings.ToUpper(name)
		}
		if i, ok := index[name]; ok {
			merged[i] = pair
		} else {
			index[name] = len(merged)
			merged = append(merged, pair)
		}
	}
	return merged
}

// environment returns the full environment of a run, layered in this order: inherited variables, account
// variables and PWD, configured variables, and variables set by the agent.
func (active *activeRun) environment(host runHost, started time.Time) []string {
	job, r := active.job, &active.record
	inherited := host.environ
	implied := append(accountVariables(job.RunAs), directoryVariables(job.WorkingDirectory)...)
	if job.Files != nil { // Python would add __pycache__ to the copy, which the agent would then have to keep.
		implied = append(implied, jobspec.EnvVar{Key: "PYTHONDONTWRITEBYTECODE", Value: "1"})
	}
	if job.Crontab != nil || job.InContainer() {
		inherited, implied = nil, nil
	}
	configured := slices.Concat(implied, job.Variables(host.environ), active.received, active.parameters)
	env := make([]string, 0, len(inherited)+len(configured)+len(jobspec.AgentVariables))
	env = append(env, inherited...)
	if job.WithheldEnv != nil {
		env = withoutVariables(env, append(jobspec.SecretNames(inherited), job.WithheldEnv...))
	}
	for _, v := range configured {
		env = append(env, v.Key+"="+v.Value)
	}
	env = append(env, "YACRON2_JOB_NAME="+job.Name, "YACRON2_ATTEMPT="+strconv.Itoa(r.Attempt),
		run.IDVariable+"="+r.ID, "YACRON2_NODE="+host.node)
	date := cmp.Or(r.Firing, started).In(cmp.Or(job.Location, time.UTC)).Format(time.DateOnly)
	env = append(env, "YACRON2_DATE="+date, valuefile.Variable+"="+active.valueFile())
	if !r.Firing.IsZero() {
		env = append(env, "YACRON2_FIRING="+r.Firing.Format(time.RFC3339))
	}
	if active.files != nil {
		env = append(env, jobfiles.Variable+"="+active.files.Dir())
	}
	if r.Token != 0 {
		env = append(env, "YACRON2_FENCING_TOKEN="+strconv.FormatUint(r.Token, 10))
	}
	if job.InContainer() {
		return mergeVariables(append(env, container.Paths(job)...))
	}
	if len(configured) == 0 {
		return env // No name can occur twice.
	}
	return mergeVariables(env)
}

// withheldRefusal returns why a run with the environment env must not start, or "". A shell would replace a withheld
// variable by nothing, which can turn the path of one directory into the path of its parent.
func withheldRefusal(j *jobspec.Job, inherited, env []string) string {
	if j.WithheldEnv == nil || j.Crontab != nil {
		return ""
	}
	for _, name := range j.Command.RequiredVariables() {
		if hasVariable(inherited, name) && !hasVariable(env, name) {
			return "the command reads " + name + ", which counts as a secret of the agent and is withheld from other accounts: " + jobspec.WithheldHint(name)
		}
	}
	return ""
}

// skippedRefusal is like withheldRefusal, for the variables in the skipped lines of the job's env_file.
func skippedRefusal(j *jobspec.Job, env []string) string {
	if len(j.SkippedVariables) == 0 {
		return ""
	}
	for _, name := range j.Command.RequiredVariables() {
		if slices.Contains(j.SkippedVariables, name) && !hasVariable(env, name) {
			return j.SkippedText(name) + ": " + jobspec.SkippedHint(name)
		}
	}
	return ""
}

// reportedEnvironment returns Event.Environ.
func (active *activeRun) reportedEnvironment(host runHost) []string {
	if !hasRunReports(active.job) || len(active.job.Environment) == 0 {
		return nil
	}
	return active.environment(host, active.record.StartedAt)
}

// hasRunReports reports whether any outcome of a run is reported anywhere.
func hasRunReports(j *jobspec.Job) bool {
	return j.OnFailure != nil || j.OnPermanentFailure != nil || j.OnSuccess != nil
}

// accountVariables returns HOME and the related variables of the user that a job runs as.
func accountVariables(as *jobspec.RunAs) []jobspec.EnvVar {
	if as == nil || as.Login == "" {
		return nil
	}
	vars := []jobspec.EnvVar{{Key: "HOME", Value: as.Home}, {Key: "USER", Value: as.Login}, {Key: "LOGNAME", Value: as.Login}}
	if as.Shell != "" {
		vars = append(vars, jobspec.EnvVar{Key: "SHELL", Value: usableShell(as.Shell)})
	}
	return vars
}

// directoryVariables returns PWD for a working directory, which may be "". Some programs prefer this variable to the
// actual directory.
func directoryVariables(dir string) []jobspec.EnvVar {
	if dir == "" || runtime.GOOS == "windows" {
		return nil
	}
	return []jobspec.EnvVar{{Key: "PWD", Value: dir}}
}
