package main

// notifyByFile is the value of each hook in jobExamples.
const notifyByFile = "{notify: {fromFile: /etc/yacron2/notify-url}}"

// jobExamples has one line of YAML for each key of a job, as it would be written in the job. TestJobExamples loads them.
//
//nolint:gosec // The examples have no real credentials.
var jobExamples = map[string]string{
	"name":        "name: backup",
	"forEach":     "forEach: {REGION: [eu, us]}",
	"renamedFrom": "renamedFrom: nightly-dump",
	"description": "description: Owned by the database team",
	"labels":      "labels: {team: billing}",

	"command": "command: pg_dump app | gzip >app.gz",
	"script":  "script: [export.py, --full]",
	"files":   `files: ["sql/*.sql"]`,
	"if":      "if: mountpoint -q /mnt/usb",
	"finally": "finally: systemctl start app",
	"shell":   "shell: /bin/bash",

	"container": "container: shop/app",
	"image":     "image: postgres:18",
	"network":   "network: shop_default",
	"volumes":   `volumes: ["/srv/backup:/backup", "shop_uploads:/uploads:ro"]`,

	"schedule":   `schedule: "30 2 * * mon-fri"`,
	"except":     `except: ["*-12-25", "2030-08-01..2030-08-14"]`,
	"workingDay": "workingDay: previous",
	"utc":        "utc: false",
	"timezone":   "timezone: Europe/Berlin",
	"dayMatch":   "dayMatch: or",
	"enabled":    "enabled: false",
	"overlap":    "overlap: skip",

	"after":       "after: [dump]",
	"triggerRule": "triggerRule: all_done",
	"approval":    "approval: true",
	"onReject":    "onReject: skip",

	"clusterPolicy": "clusterPolicy: EveryNode",
	"splay":         "splay: 10m",
	"distribution":  "distribution: spread",
	"nodes":         `nodes: [web, "!web3"]`,
	"uses":          "uses: [db]",

	"captureStdout": "captureStdout: true",
	"captureStderr": "captureStderr: false",
	"saveLimit":     "saveLimit: 200",
	"maxLineLength": "maxLineLength: 65536",
	"maskSecrets":   "maskSecrets: false",
	"streamPrefix":  `streamPrefix: "{job_name}: "`,

	"env":            `env: {LANG: C.UTF-8, PATH: "/srv/tools/bin:$PATH"}`,
	"env.key":        "env: [{key: LANG, value: C.UTF-8}]",
	"env.value":      "env: {LANG: {value: C.UTF-8}}",
	"env.fromEnvVar": "env: {TENANT: {fromEnvVar: SHOP_TENANT}}",
	"env.default":    "env: {TENANT: {fromEnvVar: SHOP_TENANT, default: demo}}",
	"env.fromFile":   "env: {PGPASSWORD: {fromFile: /etc/yacron2/db-password}}",
	"env.secret":     "env: {LICENCE: {fromEnvVar: SHOP_LICENCE, secret: true}}",
	"env_file":       "env_file: app.env",

	"parameters":             "parameters: [{name: REGION, default: all}, {name: CUSTOMER}]",
	"parameters.name":        "parameters: [{name: CUSTOMER}]",
	"parameters.default":     "parameters: [{name: REGION, default: all}]",
	"parameters.description": "parameters: [{name: CUSTOMER, description: Export only this customer}]",
	"parameters.pattern":     `parameters: [{name: DAYS, default: "7", pattern: "[0-9]+"}]`,
	"parameters.values":      "parameters: [{name: REGION, default: all, values: [all, eu, us]}]",
	"parameters.from":        "parameters: [{name: ROWS, from: dump}]",
	"parameters.required":    "parameters: [{name: ROWS, from: dump, required: true}]",

	"poll":       "poll: {every: 1m, for: 2h}",
	"poll.every": "poll: {every: 30s, for: 1h}",
	"poll.for":   "poll: {every: 5m, for: 6h}",
	"poll.codes": "poll: {every: 1m, for: 2h, codes: [1, 22]}",

	"user":        "user: www-data",
	"group":       "group: backup",
	"workdir":     "workdir: /srv/app",
	"nice":        "nice: 10",
	"memoryLimit": "memoryLimit: 512M",
	"cpuLimit":    "cpuLimit: 1.5",

	"startingDeadline":        "startingDeadline: 2m",
	"onMissed":                "onMissed: run-once",
	"startingDeadlineSeconds": "startingDeadlineSeconds: 12h",
	"catchupJitterSeconds":    "catchupJitterSeconds: 5m",
	"onlyIfLastSucceeded":     "onlyIfLastSucceeded: true",
	"timeout":                 "timeout: 2h",
	"killTimeout":             "killTimeout: 2m",
	"lostAfter":               "lostAfter: 5m",

	"failsWhen":                "failsWhen: {producesStderr: true, exceptCodes: [24]}",
	"failsWhen.producesStdout": "failsWhen: {producesStdout: true}",
	"failsWhen.producesStderr": "failsWhen: {producesStderr: true}",
	"failsWhen.nonzeroReturn":  "failsWhen: {nonzeroReturn: false, producesStderr: true}",
	"failsWhen.always":         "failsWhen: {always: true}",
	"failsWhen.exceptCodes":    "failsWhen: {exceptCodes: [24]}",

	"retries":                           "retries: 3",
	"retryDelay":                        "retryDelay: 1m",
	"onFailure.retry.maximumDelay":      "onFailure: {retry: {maximumDelay: 1h}}",
	"onFailure.retry.backoffMultiplier": "onFailure: {retry: {backoffMultiplier: 1}}",
	"onFailure.retry.jitter":            "onFailure: {retry: {jitter: 0.2}}",
	"onFailure.retry.exceptCodes":       "onFailure: {retry: {exceptCodes: [2]}}",
	"onFailure.retry.elsewhere":         "onFailure: {retry: {elsewhere: true}}",
	"onFailure.retry.interrupted":       "onFailure: {retry: {interrupted: true}}",

	"onFailure.notify":          "onFailure: " + notifyByFile,
	"onPermanentFailure.notify": "onPermanentFailure: " + notifyByFile,
	"onSuccess.notify":          "onSuccess: " + notifyByFile,
	"onMiss.notify":             "onMiss: " + notifyByFile,
	"onLate.notify":             "onLate: " + notifyByFile,
	"onApproval.notify":         "onApproval: " + notifyByFile,

	"alertAfter":                     "alertAfter: 3d",
	"sla.maxTimeSinceSuccessSeconds": "sla: {maxTimeSinceSuccessSeconds: 36h}",
	"sla.lateAfterSeconds":           "sla: {lateAfterSeconds: 10m}",
	"sla.maxRuntimeSeconds":          "sla: {maxRuntimeSeconds: 30m}",
	"sla.maxChainRuntimeSeconds":     "sla: {maxChainRuntimeSeconds: 5h}",
	"sla.maxConsecutiveFailures":     "sla: {maxConsecutiveFailures: 2}",

	"statsd.prefix":    "statsd: {prefix: cron.backup, host: localhost, port: 8125}",
	"statsd.host":      "statsd: {prefix: cron.backup, host: statsd.example.org, port: 8125}",
	"statsd.port":      "statsd: {prefix: cron.backup, host: localhost, port: 9125}",
	"healthchecks.url": "healthchecks: {url: {fromFile: /etc/yacron2/backup-ping-url}}",
}
