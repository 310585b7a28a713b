package config

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

const longExample = `
onProblem: {report: {urls: [{fromEnvVar: URL}]}}
jobs:
  - name: backup
    schedule: "30 2 * * *"
    command: x
    workingDirectory: /srv/backup
    environment: [{key: A, value: b}]
    executionTimeout: 2h
    onFailure: {retry: {maximumRetries: 3, initialDelay: 30}}
    concurrencyPolicy: Forbid
`

// namedJob returns a file whose mapping of jobs has one job with further keys.
func namedJob(keys string) string { return "jobs: {a: {command: x, schedule: '@daily', " + keys + "}}" }

// assertSameMeaning compares what plan, the API and the other nodes see of two files.
func assertSameMeaning(t *testing.T, long, short goldenFile) {
	t.Helper()
	want, got := mustLoad(t, testHost{}, long), mustLoad(t, testHost{}, short)
	assert.Equal(t, want.JobSetID, got.JobSetID, "job-set ID of %s", short.text)
	assert.Equal(t, want.OnProblem, got.OnProblem, "onProblem of %s", short.text)
	assert.Equal(t, want.Heartbeat, got.Heartbeat, "heartbeat of %s", short.text)
	assert.Equal(t, want.Alerts, got.Alerts, "settings for alerts in %s", short.text)
	settings := func(f goldenFile) [][]Setting {
		definitions, diags := Define(Sources{Inline: []Inline{{f.name, f.text}}, Host: testHost{}})
		require.Empty(t, diags.Errors(), "errors in %s", f.text)
		return lists.Map(definitions, func(d Definition) []Setting { return d.Settings })
	}
	assert.Equal(t, settings(long), settings(short), "definitions of %s", short.text)
}

func TestShortKeysMeanTheSameAsLongOnes(t *testing.T) {
	const hook = "{slack: {url: {value: 'https://h/x'}}}"
	check := schemaCheck(t)
	for short, long := range map[string]string{
		`notify: {fromEnvVar: URL}
jobs:
  backup:
    schedule: "30 2 * * *"
    command: x
    workdir: /srv/backup
    env: {A: b}
    timeout: 2h
    retries: 3
    overlap: skip`: longExample,

		"jobs: {z: &j {command: z, schedule: manual}, a: *j}": "jobs: [{name: z, command: z, schedule: manual}, {name: a, command: z, schedule: manual}]",

		namedJob("overlap: replace"): namedJob("concurrencyPolicy: Replace"),
		namedJob("retries: 0"):       namedJob("enabled: true"),

		namedJob("retries: 2, retryDelay: 1, onFailure: {retry: {jitter: 1}, notify: " + hook + "}"): namedJob("onFailure: {retry: {maximumRetries: 2, jitter: 1}, report: " + hook + "}"),

		"defaults: {executionTimeout: 1h, concurrencyPolicy: Forbid, environment: {A: 1, B: 1}}\n" + namedJob("timeout: 2h, overlap: allow, env: {B: 2}"): namedJob("executionTimeout: 2h, environment: {A: 1, B: 2}"),
		"defaults: {timeout: 1h, workdir: /a}\n" + namedJob("executionTimeout: 2h"):                                                                       namedJob("executionTimeout: 2h, workingDirectory: /a"),

		namedJob("onMiss: {notify: {slack: 'https://h/x'}}"):        namedJob("onMiss: {report: " + hook + "}"),
		namedJob("onMiss: {report: {slack: {url: 'https://h/x'}}}"): namedJob("onMiss: {report: " + hook + "}"),
		namedJob("healthchecks: {fromEnvVar: A}"):                   namedJob("healthchecks: {url: {fromEnvVar: A}}"),

		"notify: ntfy://h/a?tags=a,b":           "onProblem: {report: {urls: [{value: 'ntfy://h/a?tags=a,b'}]}}",
		"notify: [ntfy://h/a, {fromEnvVar: A}]": "onProblem: {report: {urls: [{value: 'ntfy://h/a'}, {fromEnvVar: A}]}}",
		"notify: {webhook: 'https://h/x'}":      "onProblem: {report: {webhook: {url: {value: 'https://h/x'}}}}",
		"heartbeat: {url: 'https://h/x'}":       "heartbeat: {url: {value: 'https://h/x'}}",

		"onProblem: {notify: ntfy://h/a, routes: [{name: r, jobs: a, notify: " + hook + "}]}": "onProblem: {report: {urls: ntfy://h/a}, routes: [{name: r, jobs: a, report: " + hook + "}]}",

		"dags: [{name: d, executionTimeout: 1h, tasks: [{id: a, command: x, timeout: 2h, retries: 1}]}]": "dags: [{name: d, tasks: [{id: a, command: x, executionTimeout: 2h, retries: 1}]}]",
	} {
		assertSameMeaning(t, yamlFile(long), yamlFile(short))
		assert.NoError(t, check(short), "the editor's schema should accept %s", short)
	}
}

func TestShortKeysInHCL(t *testing.T) {
	const keys = `
  schedule = "30 2 * * *"
  command = "x"
  workdir = "/srv/backup"
  timeout = "2h"
  retries = 3
  retry_delay = 30
  overlap = "skip"
`
	for _, text := range []string{
		`notify = env("URL")` + "\njob \"backup\" {" + keys + "env { A = \"b\" }\n}",
		`notify = [env("URL")]` + "\njobs = { backup = {" + keys + "env = { A = \"b\" }\n} }",
		`on_problem { notify = { from_env_var = "URL" } }` + "\njob \"backup\" {" + keys + "env = { A = \"b\" }\n}",
	} {
		assertSameMeaning(t, yamlFile(longExample), goldenFile{"a.hcl", text})
	}
	assertSameMeaning(t, yamlFile("notify: {slack: {url: {fromEnvVar: A}}}"), goldenFile{"a.hcl", `notify { slack = env("A") }`})
}

func TestFirstDelayOfRetries(t *testing.T) {
	const long = "onFailure: {retry: {maximumRetries: 2}}"
	for text, want := range map[string]time.Duration{
		namedJob("retries: 3"):                30 * time.Second,
		namedJob("retries: -1"):               30 * time.Second,
		namedJob("retries: 3, retryDelay: 5"): 5 * time.Second,
		namedJob(long):                        time.Second,

		"defaults: {retries: 3}\n" + namedJob("enabled: true"):    30 * time.Second,
		"defaults: {retries: 3}\n" + namedJob(long):               time.Second,
		"defaults: {" + long + "}\n" + namedJob("retries: 3"):     30 * time.Second,
		"defaults: {retryDelay: 5}\n" + namedJob("retries: 3"):    5 * time.Second,
		"defaults: {retryDelay: 5}\n" + namedJob("enabled: true"): 5 * time.Second,
	} {
		cfg, diags := Load(Sources{Inline: []Inline{{"a.yaml", text}}, Host: testHost{}, RefuseAmbiguous: true})
		require.Empty(t, diags, "diagnostics of %s", text)
		assert.Equal(t, want, cfg.Jobs[0].Retry.InitialDelay, "first delay in %s", text)
	}
}

func TestErrorsNameTheWrittenKey(t *testing.T) {
	for text, want := range map[string]string{
		namedJob("timeout: soon"):   `timeout must be a duration such as 90s, 1h30m or 7d, not "soon"`,
		namedJob("timeout: 0"):      "timeout must be above 0 seconds",
		namedJob("retries: -2"):     "retries must be -1 (unlimited) or more",
		namedJob("retryDelay: -1"):  "retryDelay must be at least 0 seconds",
		namedJob("workdir: here"):   "workdir must be an absolute path",
		namedJob("env: A=b"):        "env must be a mapping or a list",
		namedJob("overlap: Forbid"): `overlap must be allow, skip or replace, not "Forbid" (write skip)`,
		namedJob("overlap: queue"):  "name it in uses",
		namedJob("name: b"):         "this job already has a name",

		namedJob("retries: 1, poll: {every: 1, for: 9}"):                "poll and retries are mutually exclusive",
		namedJob("timeout: 1, executionTimeout: 1"):                     "timeout is the short name of executionTimeout, which is already set at a.yaml:1",
		namedJob("retries: 1, onFailure: {retry: {maximumRetries: 1}}"): "retries is the short name of onFailure.retry.maximumRetries",
		namedJob("onMiss: {notify: {}, report: {}}"):                    "notify is the short name of report",
		namedJob("sla: {maxAge: 1d}"):                                   "write maxTimeSinceSuccessSeconds",

		"defaults: {timeout: 0}\n" + namedJob("enabled: true"): "timeout must be above 0 seconds",

		"jobs: {a: x}":                      "a job must be a mapping, not a string",
		"jobs: {name: a, command: x}":       "jobs has the keys of a single job",
		"jobs:\n  a:\n    command: x":       `a.yaml:2:3: error: job "a": this job is missing the key "schedule"`,
		"notify: ntfy://h/a\nonProblem: {}": "onProblem cannot be combined with notify at a.yaml:1 (move notify into the section: onProblem: {notify: ...})",
		"notify:":                           "notify must be a URL or a mapping, not nothing",
		"notify: [[a]]":                     "entry 1 of notify must be a URL or a mapping",
		"notify: {fromfile: /f}":            "did you mean fromFile?",
		"onProblem: {report: ntfy://h/a}":   "write notify in place of report",
		"web: {authToken: text}":            "authToken must be a mapping, not a string",

		"notify: {sentry: {dsn: 'https://k@h/1', env: x}}":            `unknown key "env" in sentry`,
		"dags: [{name: d, retries: 1, tasks: [{id: a, command: x}]}]": "set retries and retryDelaySeconds in each task",
	} {
		cfg, diags := Load(Sources{Inline: []Inline{{"a.yaml", text}}, Host: testHost{}})
		assert.Nil(t, cfg, "%s should be refused", text)
		assert.Contains(t, diags.Error(), want, "errors in %s", text)
		assert.Len(t, diags.Errors(), 1, "errors in %s", text)
	}
}

func TestAppliedNotifyCannotContainItsURL(t *testing.T) {
	for text, want := range map[string]string{
		"notify: ntfy://h/a":                          "notify[0] contains a secret",
		"onProblem: {notify: {slack: 'https://h/a'}}": "onProblem.notify.slack.url contains a secret",
	} {
		_, diags := (&Bundle{Files: map[string][]byte{"a.yaml": []byte(text)}}).Define(Sources{Host: testHost{}})
		assert.Contains(t, diags.Error(), "error: "+want, "errors in %s", text)
	}
}

func TestExcerptsOfNamedJobs(t *testing.T) {
	all := allOutput(t, "a.yaml", "jobs:\n  a b:\n    timeout: soon\n    env:\n      user: [hunter2]\n  c: {overlap: never}\n")
	assert.Contains(t, all, "|     timeout: soon\n")
	assert.Contains(t, all, "|   c: {overlap: never}\n")
	assert.NotContains(t, all, hunter)
}

func TestPathReference(t *testing.T) {
	const own = "env: {PATH: '/own:$PATH', OTHER: $PATH}"
	for want, files := range map[string][]goldenFile{
		"/own:/agent":           {yamlFile(namedJob(own))},
		"/agent:/own:$PATHS":    {yamlFile(namedJob("env: {PATH: '${PATH}:/own:$PATHS'}"))},
		"/own:/fixed":           {yamlFile("defaults: {env: {PATH: /fixed}}\n" + namedJob(own))},
		"/own:/d:/file:/agent":  {yamlFile("defaults: {env: {PATH: '/d:$PATH'}, env_file: e}\n" + namedJob(own)), {"e", "PATH=/file:$PATH\n"}},
		"/own:/tenant/x:/agent": {yamlFile("defaults: {env: {PATH: '/tenant/$T:$PATH'}}\n" + namedJob(own+", forEach: {T: [x]}"))},
		"/second:$PATH":         {{"a.crontab", "PATH=/first\n@daily x\nPATH=/second:$PATH\n@daily y\n"}},
	} {
		jobs := mustLoad(t, testHost{}, files...).Jobs
		variables := lists.Map(jobs[len(jobs)-1].Variables([]string{"PATH=/agent"}), func(v jobspec.EnvVar) string { return v.Key + "=" + v.Value })
		assert.Contains(t, variables, "PATH="+want, "variables of %s", files[0].text)
		if strings.Contains(files[0].text, own) {
			assert.Contains(t, variables, "OTHER=$PATH", "variables of %s", files[0].text)
		}
	}

	cfg, diags := loadFiles(t, testHost{}, yamlFile(namedJob(own)))
	assert.Empty(t, diags, "diagnostics of $PATH")
	assert.Equal(t, "/own:/usr/local/bin:/usr/bin:/bin", cfg.Jobs[0].Variables(nil)[0].Value, "PATH under an agent that has none")
}
