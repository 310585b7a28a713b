package main

const head = `<!-- Written by "go generate ./internal/confdoc" from the schema. Do not edit. -->

# Reference of all keys

This page lists each key with its type, default and range. Unknown keys are errors. See also
[configuration files](configuration.md), [HCL](hcl.md) and [crontab files](crontab.md).

- A *string* is used as written, quoted or not. *True or false* also accepts yes, on, 1, y
  and no, off, 0, n, in any case. Numbers may contain ` + "`_`" + ` between digits.
- Times are in seconds, and the type *number* allows fractions.
- *Required* keys must be set if their parent mapping is present.
- *id* shows whether a key affects the [job-set ID](configuration.md#the-job-set-id). With *names* or
  *source*, only the names or the source of a secret do. Keys in tables without this column do not.
`

const tail = `
## Secrets

A key of the type *secret* takes exactly one of these keys. A job's secret replaces
the one in ` + "`defaults`" + ` as a whole:

| key | in HCL | meaning |
| --- | --- | --- |
| ` + "`value`" + ` | ` + "`value`" + ` | the secret itself |
| ` + "`fromFile`" + ` | ` + "`from_file`, or `KEY = file(\"PATH\")`" + ` | file that contains it; read on use, with surrounding whitespace removed |
| ` + "`fromEnvVar`" + ` | ` + "`from_env_var`, or `KEY = env(\"NAME\")`" + ` | the agent's environment variable that contains it |

Secrets never appear in logs, errors, API responses or the job-set ID.
`

const reportPath = "jobs.onFailure.report"

var parts = []part{
	{title: "Top level", path: "", skip: map[string]string{
		"defaults": "", "jobs": "See [jobs](#jobs).", "web": "See [web](#web).",
		"cluster": "See [cluster](#cluster).", "logging": "See [logging](#logging).", "crontabs": "See [crontabs](#crontabs).",
	}},
	{title: "Jobs", path: "jobs", id: true, skip: map[string]string{
		"onFailure.report": "See [reports](#reports).", "onPermanentFailure": "Its only key is `report`.",
		"onSuccess": "Its only key is `report`.", "onMiss": "Its only key is `report`.", "onLate": "Its only key is `report`.",
	}, intro: "The keys of a job. All but `name`, `command` and `schedule` can also be set in `defaults`."},
	{title: "Reports", path: reportPath, id: true,
		intro: "The keys of `report`, which is the same in `onFailure`, `onPermanentFailure`, `onSuccess`, `onMiss`, `onLate` and `cluster.onTrouble`. Templates are Jinja2; they are compiled when the files are read."},
	{title: "web", path: "web"},
	{title: "cluster", path: "cluster", skip: map[string]string{
		"onTrouble": "Its only key is `report`.", "kubernetes": "See [below](#clusterkubernetes).", "etcd": "See [below](#clusteretcd).", "consul": "See [below](#clusterconsul).",
	}},
	{title: "cluster.kubernetes", path: "cluster.kubernetes"},
	{title: "cluster.etcd", path: "cluster.etcd"},
	{title: "cluster.consul", path: "cluster.consul"},
	{title: "crontabs", path: "crontabs",
		intro: "Reads cron's own crontabs in place, with [cron's rules](from-cron.md#replace-cron-in-place). Their jobs belong to this machine: they run on every node that has them, and are not part of the job-set ID."},
	{title: "logging", path: "logging",
		intro: "Either the keys below, or with `version: 1` a Python dictConfig as in yacron2 1.2, of which level, stream and file are used."},
}
