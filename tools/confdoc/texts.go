package main

import "strings"

const head = `<!-- Written by "go generate ./tools/confdoc" from the schema. Do not edit. -->

# Configuration keys

This page lists each key with its type, range and default. Unknown keys are errors. For the spelling of keys in HCL files,
see [HCL](configuration.md#hcl).

- A *string* is used as written, quoted or not.
- A *boolean* also accepts yes, on, 1, y and no, off, 0, n, in upper or lower case.
- A *duration* is a number of seconds, or a value with units such as ` + "`90s`, `1h30m`, `7d`" + `. A *number* allows fractions, and ` + "`_`" + ` between digits.
- A *secret* is [read from a file, a variable or the configuration](configuration.md#secrets). A secret that is a URL can be a plain string.
- *Required* keys must be set if their parent mapping is present.
- The keys of jobs and their reports make up the [job-set ID](configuration.md#the-job-set-id).
`

// longNames is the last section of the page.
var longNames = strings.ReplaceAll(`
## Long names

These settings also have a long name, which is that of the Python daemon. 'config show', 'plan', 'job show' and the HTTP API show the long names.
Both names give the same [job-set ID](configuration.md#the-job-set-id), and a job can override a setting of 'defaults' under either name.
It is an error to write both in one place.

| Key | Long name |
| --- | --- |
| 'timeout' | 'executionTimeout' |
| 'env' | 'environment' |
| 'workdir' | 'workingDirectory' |
| 'overlap', with 'allow', 'skip' or 'replace' | 'concurrencyPolicy', with 'Allow', 'Forbid' or 'Replace' |
| 'retries' | 'onFailure.retry.maximumRetries'. With the long name, the first delay is 1 second by default |
| 'retryDelay' | 'onFailure.retry.initialDelay' |
| 'notify' in 'onProblem', a route or a hook | 'report', which takes only the mapping. URLs go into 'report.urls' |
| 'notify' at the top level | 'onProblem.report' |
`, "'", "`")

const reportPath = "jobs.onFailure.notify"

var parts = []part{
	{title: "Top level", path: "", skip: map[string]string{"defaults": "", "notify": "At the top level, it is short for `onProblem: {notify: …}`, and a configuration has only one of the two"}, omit: []string{"jobs", "web", "cluster", "logging", "crontabs"},
		intro: "Besides these keys, a file can have [`jobs`](#jobs) and the sections below. Any file can have `include`, `defaults`, `jobs`, `dags`, `limits` and `project`. Several files can set `dataDir` to the same path, and any other key can appear in only one file."},
	{title: "Jobs", path: "jobs", skip: map[string]string{
		"schedule":         "A mapping has `second`, `minute`, `hour`, `dayOfMonth`, `month`, `dayOfWeek` and `year`",
		"onFailure.notify": "A report is sent for each failed attempt, including the last one",
	}, examples: jobExamples, plain: []string{"onFailure", "onFailure.retry", "sla", "statsd"}, intro: "`jobs` maps the name of each job to its keys, or is a list of jobs that each have the key `name`. All job keys except `name`, `forEach`, `renamedFrom`, `command`, `script`, `schedule`, `after`, `approval`, `onReject` and `poll` can also be set in `defaults`."},
	{title: "Reports", path: reportPath, prefix: "notify.", plain: []string{"mail", "sentry", "shell", "webhook", "ntfy", "pagerduty"},
		intro: "`notify` takes a URL, a [secret](configuration.md#secrets) that contains a URL, a list of these, or a mapping with the keys below. A receiver that needs only its URL can be written as that URL or secret, as in `notify: {webhook: URL}`. Templates are [Jinja2](receivers.md#templates-and-variables)."},
	{title: "web", path: "web", prefix: "web.", omit: []string{"tokens.value", "tokens.fromFile", "tokens.fromEnvVar"}},
	{title: "cluster", path: "cluster", prefix: "cluster.", omit: []string{"kubernetes", "etcd", "consul"}},
	{title: "cluster.kubernetes", path: "cluster.kubernetes", prefix: "cluster.kubernetes."},
	{title: "cluster.etcd", path: "cluster.etcd", prefix: "cluster.etcd.", plain: []string{"tls"}},
	{title: "cluster.consul", path: "cluster.consul", prefix: "cluster.consul.", plain: []string{"tls"}},
	{title: "crontabs", path: "crontabs", prefix: "crontabs.",
		skip: map[string]string{"overrides": "Each override lists names under `jobs`, in which `*` matches any text, and sets any of the " +
			"[job keys](#jobs) `description`, `labels`, `uses`, `overlap`, `timeout`, `failsWhen` and `sla`"},
		intro: "This section makes the agent run the machine's crontabs [in place](from-cron.md)."},
	{title: "logging", path: "logging", prefix: "logging.",
		omit:  []string{"version", "incremental", "disable_existing_loggers", "formatters", "filters", "handlers", "loggers", "root"},
		intro: "With `version: 1`, this section is a [Python dictConfig](../example/migrate-from-yacron2/README.md#changed-behaviour) instead."},
}
