package config

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// foreignKeys says what to write in a job instead of a key of a different scheduler, such as a Kubernetes CronJob or a
// systemd timer. A key with an exact equivalent can be an alias in keys.go instead.
var foreignKeys = []struct{ keys, hint string }{
	{"OnCalendar", `write schedule, with the fields of cron, such as "15 3 * * mon-fri"`},
	{"OnUnitActiveSec OnUnitInactiveSec interval every", `write a schedule such as "@every 90s", which fires at fixed instants`},
	{"OnBootSec OnStartupSec", `write the schedule "@reboot", which has no delay`},
	{"Persistent catchup", "to catch up after an outage, set onMissed to run-once"},
	{"RandomizedDelaySec FixedRandomDelay randomDelay jitter", "to spread the starts, write H in the schedule, or set splay for a job that runs on each host"},
	{"AccuracySec", "remove this key: a job starts at its scheduled second"},
	{"suspend disabled paused", "to switch the job off, set enabled to false"},

	{"ExecStart args", "write the program and its arguments in command"},
	{"ExecStartPre ExecStartPost initContainers", "add the step to command, or make it a separate job and connect the jobs with after"},
	{"jobTemplate template spec containers image", "write command, which runs as a child process of the agent and can start a container"},
	{"After Before Requires Wants", "a job can follow other jobs with after, but cannot depend on systemd units"},
	{"EnvironmentFile envFrom", "write env_file for a file of variables"},
	{"LoadCredential", "add a variable with fromFile to environment"},
	{"params arguments", "write parameters for variables that a manual run can set"},
	{"runAsUser", "write user"},
	{"runAsGroup", "write group"},
	{"securityContext", "write user and group"},
	{"nodeSelector nodeName affinity tags host hosts", "to choose where the job runs, write nodes"},
	{"resources", "write memoryLimit and cpuLimit"},
	{"MemoryMax", "write memoryLimit"},
	{"CPUQuota", "write cpuLimit, in cores: 150% is 1.5"},
	{"StandardOutput StandardError", "captureStdout and captureStderr choose the output that the agent stores"},

	{"activeDeadlineSeconds TimeoutStartSec TimeoutSec RuntimeMaxSec timeoutSeconds", "to limit the duration of a run, write executionTimeout"},
	{"terminationGracePeriodSeconds TimeoutStopSec", "write killTimeout"},
	{"deadline", "write executionTimeout to limit the duration of a run, or startingDeadline to limit how late it may start"},
	{"backoffLimit restartPolicy Restart StartLimitBurst", "to retry a failed run, set onFailure.retry.maximumRetries"},
	{"RestartSec retryDelay", "write onFailure.retry.initialDelay"},
	{"SuccessExitStatus successExitCodes", "list the exit codes that count as a success in failsWhen.exceptCodes"},
	{"overlap", "to skip a firing while the job is running, set concurrencyPolicy to Forbid"},
	{"lock mutex pool", "to keep jobs from running at the same time, define a limit in limits, and name it in uses"},
	{"parallelism completions", "remove this key: a firing starts one run, or one on each node if clusterPolicy is EveryNode"},

	{"successfulJobsHistoryLimit failedJobsHistoryLimit ttlSecondsAfterFinished", "remove this key: history.maxAge and history.maxSize at the top level apply to all jobs"},
	{"notify alerts notifications", onProblemHint},
	{"owner notes comment annotations", "write free text in description"},
	{"metadata namespace apiVersion kind", "remove this key: a job is identified by its name alone"},
}

// camelCase matches the keys in a hint that HCL spells differently.
var camelCase = lazyregexp.New(`\b[a-z]+(?:[A-Z][a-z]+)+\b`)

// foreignKeyHint returns the hint for a key in a job or in defaults, or "".
func foreignKeyHint(key string, src *source) string {
	plain := plainWord(key)
	for _, row := range foreignKeys {
		if slices.ContainsFunc(strings.Fields(row.keys), func(k string) bool { return strings.EqualFold(k, plain) }) {
			return camelCase().ReplaceAllStringFunc(row.hint, src.spell)
		}
	}
	return ""
}
