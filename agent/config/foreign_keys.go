package config

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// foreignKeys says what to write in a job instead of a key of a different scheduler, such as a Kubernetes CronJob or a
// systemd timer. A key with an exact equivalent can be an alias in keys.go instead.
var foreignKeys = []struct{ keys, hint string }{
	{"OnCalendar", `write schedule, with the fields of cron, such as "15 3 * * mon-fri"`},
	{"OnUnitActiveSec OnUnitInactiveSec interval every", `write a schedule such as "@every 90s", which fires at fixed instants`},
	{"OnBootSec OnStartupSec bootDelay", `write the schedule "@reboot", and begin the command with sleep for a delay`},
	{"Persistent catchup", "to catch up after an outage, set onMissed to run-once"},
	{"RandomizedDelaySec FixedRandomDelay randomDelay jitter", "to spread the starts, write H in the schedule, or set splay for a job that runs on each host"},
	{"AccuracySec", "remove this key: a job starts at its scheduled second"},
	{"suspend disabled paused", "to switch the job off, set enabled to false"},

	{"ExecStart args", "write the program and its arguments in command"},
	{"ExecStartPre ExecStartPost initContainers", "add the step to command, or make it a separate job and connect the jobs with after"},
	{"jobTemplate template spec containers", "write command, and image to run it in a container"},
	{"Before", "to prepare each run, begin command with that step; to order two jobs, set after in the later one"},
	{"watch onChange debounce", "jobs do not react to changes: look for the change in command, or let a different program call yacron2 run"},
	{"external", "a job always runs its own command, which can check the result of work that runs elsewhere"},
	{"After Requires Wants", "a job can follow other jobs with after, but cannot depend on systemd units"},
	{"EnvironmentFile envFrom", "write env_file for a file of variables"},
	{"LoadCredential", "add a variable with fromFile to env"},
	{"params arguments", "write parameters for variables that a manual run can set"},
	{"runAsUser", "write user"},
	{"runAsGroup", "write group"},
	{"securityContext", "write user and group"},
	{"nodeSelector nodeName affinity tags host hosts runOn", "to choose where the job runs, write nodes"},
	{"resources", "write memoryLimit and cpuLimit"},
	{"MemoryMax", "write memoryLimit"},
	{"CPUQuota", "write cpuLimit, in cores: 150% is 1.5"},
	{"StandardOutput StandardError", "captureStdout and captureStderr choose the output that the agent stores"},

	{"activeDeadlineSeconds TimeoutStartSec TimeoutSec RuntimeMaxSec timeoutSeconds", "to limit the duration of a run, write timeout"},
	{"stopAt", "write timeout, which ends a run after a duration, as a failure"},
	{"onTimeout", "a run that exceeds its timeout has failed, so retries and onFailure apply to it"},
	{"terminationGracePeriodSeconds TimeoutStopSec", "write killTimeout"},
	{"deadline", "write timeout to limit the duration of a run, or startingDeadline to limit how late it may start"},
	{"backoffLimit restartPolicy Restart StartLimitBurst attempts", "to retry a failed run, set retries"},
	{"retry", "write retries and retryDelay; the other settings of retries belong to onFailure.retry"},
	{"RestartSec", "write retryDelay"},
	{"SuccessExitStatus successExitCodes", "list the exit codes other than 0 that count as a success in failsWhen.exceptCodes"},
	{"policy", "overlap says what happens if the job is still running, and clusterPolicy says where it runs"},
	{"lock mutex pool limit maxParallel", "to keep jobs from running at the same time, define a limit in limits, and name it in uses"},
	{"parallelism completions", "remove this key: a firing starts one run, or one on each node if clusterPolicy is EveryNode"},

	{"successfulJobsHistoryLimit failedJobsHistoryLimit ttlSecondsAfterFinished", "remove this key: history.maxAge and history.maxSize at the top level apply to all jobs"},
	{"notify", "notify at the top level reports all jobs, unless onProblem.except lists them; " +
		"for this job's own results, write onPermanentFailure: {notify: URL} or onSuccess: {notify: URL}"},
	{"alerts notifications", onProblemHint},
	{"severity", "give the job labels, by which onProblem.routes can choose its receivers"},
	{"remindEvery", "write onProblem.remindAfter at the top level"},
	{"quietHours", quietHoursHint},
	{"quiet", "to keep successful runs out of the agent's log, set logLevel to warn at the top level"},
	{"expectSuccessEvery", "write sla.maxTimeSinceSuccessSeconds, which takes a duration such as 26h"},
	{"owner notes comment annotations", "write free text in description"},
	{"metadata namespace apiVersion kind", "remove this key: a job is identified by its name alone"},
}

// sectionHints is like foreignKeys, for keys outside a job or further down in one, as parent.key.
var sectionHints = map[string]string{
	"sla.maxAge":           "write maxTimeSinceSuccessSeconds, which takes a duration such as 26h",
	"onProblem.quietHours": quietHoursHint,
	"routes.quietHours":    quietHoursHint,
}

const quietHoursHint = "alerts are sent at all hours, but yacron2 silence holds them back for a time"

// overlapHints says what to write instead of a value of overlap or concurrencyPolicy.
var overlapHints = map[string]string{
	"overlap.forbid": "write skip",
	"overlap.queue":  queueHint,

	"concurrencyPolicy.skip":  "write overlap: skip",
	"concurrencyPolicy.queue": queueHint,
}

const queueHint = "to let a firing wait for the previous run, define a limit of 1 in limits, and name it in uses"

// foreignValueHint returns the hint for an invalid value of an enumeration, or "".
func foreignValueHint(f *field, value string) string {
	return overlapHints[f.name+"."+diag.PlainWord(value)]
}

// camelCase matches the keys in a hint that HCL spells differently.
var camelCase = lazyregexp.New(`\b[a-z]+(?:[A-Z][a-z]+)+\b`)

// foreignKeyHint returns the hint for a key in a job or in defaults, or "".
func foreignKeyHint(key string, src *tree.Source) string {
	plain := diag.PlainWord(key)
	for _, row := range foreignKeys {
		if slices.ContainsFunc(strings.Fields(row.keys), func(k string) bool { return strings.EqualFold(k, plain) }) {
			return camelCase().ReplaceAllStringFunc(row.hint, src.Spell)
		}
	}
	return ""
}
