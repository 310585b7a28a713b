package main

const head = `<!-- Written by "go generate ./tools/confdoc" from the schema. Do not edit. -->

# Configuration keys

This page lists each key with its type, range and default. Unknown keys are errors. For the spelling of keys in HCL files,
see [HCL](configuration.md#hcl).

- A *string* is used as written, quoted or not.
- A *boolean* also accepts yes, on, 1, y and no, off, 0, n, in upper or lower case.
- A *duration* is a number of seconds, or a value with units such as ` + "`90s`, `1h30m`, `7d`" + `. A *number* allows fractions, and ` + "`_`" + ` between digits.
- A *secret* is [read from a file, a variable or the configuration](configuration.md#secrets).
- *Required* keys must be set if their parent mapping is present.
- The keys of jobs and their reports make up the [job-set ID](configuration.md#the-job-set-id).
`

const reportPath = "jobs.onFailure.report"

var parts = []part{
	{title: "Top level", path: "", skip: map[string]string{"defaults": "", "onProblem.report": "See [reports](#reports)", "onProblem.routes.report": "See [reports](#reports)"}, omit: []string{"jobs", "web", "cluster", "logging", "crontabs"},
		intro: "Besides these keys, a file can have [`jobs`](#jobs) and the sections below. Any file can have `include`, `defaults`, `jobs`, `dags`, `limits` and `project`. Several files can set `dataDir` to the same path, and any other key can appear in only one file."},
	{title: "Jobs", path: "jobs", skip: map[string]string{
		"onFailure.report": "See [reports](#reports)",
		"schedule":         "A mapping has `second`, `minute`, `hour`, `dayOfMonth`, `month`, `dayOfWeek` and `year`",
	}, plain: []string{"onFailure", "onFailure.retry", "sla", "statsd"}, intro: "All job keys except `name`, `forEach`, `renamedFrom`, `command`, `script`, `schedule`, `after`, `approval`, `onReject` and `poll` can also be set in `defaults`."},
	{title: "Reports", path: reportPath, prefix: "report.", plain: []string{"mail", "sentry", "shell", "webhook", "ntfy", "pagerduty"},
		intro: "These keys are valid under `report` in `onProblem` and in every hook. Templates are [Jinja2](receivers.md#templates-and-variables)."},
	{title: "web", path: "web", prefix: "web.", omit: []string{"tokens.value", "tokens.fromFile", "tokens.fromEnvVar"}},
	{title: "cluster", path: "cluster", prefix: "cluster.", omit: []string{"kubernetes", "etcd", "consul"}},
	{title: "cluster.kubernetes", path: "cluster.kubernetes", prefix: "cluster.kubernetes."},
	{title: "cluster.etcd", path: "cluster.etcd", prefix: "cluster.etcd.", plain: []string{"tls"}},
	{title: "cluster.consul", path: "cluster.consul", prefix: "cluster.consul.", plain: []string{"tls"}},
	{title: "crontabs", path: "crontabs", prefix: "crontabs.",
		skip: map[string]string{"overrides": "Each override lists names under `jobs`, in which `*` matches any text, and sets any of the " +
			"[job keys](#jobs) `description`, `labels`, `uses`, `concurrencyPolicy`, `executionTimeout`, `failsWhen` and `sla`"},
		intro: "This section makes the agent run the machine's crontabs [in place](from-cron.md)."},
	{title: "logging", path: "logging", prefix: "logging.",
		omit:  []string{"version", "incremental", "disable_existing_loggers", "formatters", "filters", "handlers", "loggers", "root"},
		intro: "With `version: 1`, this section is a [Python dictConfig](../example/migrate-from-yacron2/README.md#changed-behaviour) instead."},
}
