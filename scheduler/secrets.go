package scheduler

import (
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/scheduler/report"
)

// secrets returns the values to mask in the output of a run: the secrets of the job's reports, and the variables
// whose names suggest one. Those that the agent sets, such as the fencing token, are not secret. It reads files.
func (inst *instance) secrets(inherited []string) (values []string) {
	job := inst.job
	if !job.MaskSecrets {
		return nil
	}
	if job.Crontab == nil {
		for _, pair := range slices.Concat(inherited, inst.startedWith) {
			if name, value, _ := strings.Cut(pair, "="); report.SecretName(name) || slices.Contains(job.SecretEnv, name) {
				values = append(values, value)
			}
		}
	}
	for _, v := range slices.Concat(job.Environment, inst.parameters) {
		if report.SecretName(v.Key) {
			values = append(values, v.Value)
		}
	}
	for _, hooks := range []*report.Hooks{job.OnFailure, job.OnPermanentFailure, job.OnSuccess, job.OnMiss, job.OnLate, {Healthchecks: job.Healthchecks}} {
		values = append(values, hooks.Secrets()...)
	}
	return values
}

// environOf returns the variables that an earlier agent gave to a process, except those that it set itself; none if
// the system does not show them. A crash loses the parameters of a run, and the configuration may have changed.
func environOf(pid int) []string {
	text, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/environ")
	return withoutVariables(strings.FieldsFunc(string(text), func(r rune) bool { return r == 0 }), ownNames)
}
