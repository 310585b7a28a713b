package config

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// loadCase loads one file of testdata/cases.
func loadCase(t *testing.T, name string) (*Config, Diagnostics) {
	t.Helper()
	cases := testutil.CopyDir(t, filepath.Join(testdata, "cases"))
	return Load(Sources{Files: []string{filepath.Join(cases, name)}, Host: testHost{}})
}

func mustLoadCase(t *testing.T, name string) *Config {
	t.Helper()
	cfg, ds := loadCase(t, name)
	require.NotNil(t, cfg, "%s should load:\n%v", name, ds)
	return cfg
}

func TestMergeKeyOverridden(t *testing.T) {
	j := mustLoadCase(t, "merge-key-override.yaml").Jobs[0]
	assert.True(t, j.CaptureStdout, "captureStdout should be set")
	assert.Equal(t, 20*time.Second, j.ExecutionTimeout, "executionTimeout")
}

// TestCrontabDetails covers variables, quotes, zones and a missing final newline.
func TestCrontabDetails(t *testing.T) {
	type job struct {
		name, command, zone string
		environment         []jobspec.EnvVar
	}
	abc := []jobspec.EnvVar{{Key: "A", Value: "1"}, {Key: "B", Value: "two words "}, {Key: "C", Value: "x # not a comment"}}
	with := func(base []jobspec.EnvVar, more ...jobspec.EnvVar) []jobspec.EnvVar {
		return append(append([]jobspec.EnvVar(nil), base...), more...)
	}
	late := with(abc, jobspec.EnvVar{Key: "D", Value: "late"})
	kolkata := with(late, jobspec.EnvVar{Key: "CRON_TZ", Value: "Asia/Kolkata"})
	berlin := with(late, jobspec.EnvVar{Key: "CRON_TZ", Value: "Europe/Berlin"})
	mailto := with(berlin, jobspec.EnvVar{Key: "MAILTO"})
	want := []job{
		{"variables.crontab:5", `printf "[%s]" "$A" "$B" "$C" "$D"`, "UTC", abc},
		{"variables.crontab:7", "./run --out=file.json --level=3", "UTC", late},
		{"variables.crontab:9", "echo six in Kolkata", "Asia/Kolkata", kolkata},
		{"variables.crontab:11", "echo six in Berlin", "Europe/Berlin", berlin},
		{"variables.crontab:13", "echo once a day", "Europe/Berlin", mailto},
		{"variables.crontab:14", `printf "[%s]" last`, "Europe/Berlin", mailto},
	}
	var got []job
	cfg := mustLoadCase(t, "variables.crontab")
	for _, j := range cfg.Jobs {
		got = append(got, job{j.Name, j.Command.Line, j.Timezone, j.Environment})
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	at := time.Date(2026, 5, 1, 0, 0, 0, 0, time.UTC)
	if next := cfg.Jobs[2].Schedule.Next(at, cfg.Jobs[2].Location); !next.Equal(at.Add(30 * time.Minute)) {
		t.Errorf("six in Kolkata is %v", next)
	}
}

func TestCrontabShell(t *testing.T) {
	cfg := mustLoad(t, testHost{}, goldenFile{"c.cron", "SHELL=\n@daily a\nSHELL=/bin/bash\n@daily b\nSHELL=/bin/dash\n@daily c\n"})
	var shells []string
	for _, j := range cfg.Jobs {
		shells = append(shells, j.Shell)
	}
	if got := strings.Join(shells, " "); got != "/bin/sh /bin/bash /bin/dash" {
		t.Errorf("shells: %s", got)
	}
}

// Shell syntax in HCL reaches the job unchanged.
func TestShellTextInHCL(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(testdata, "cases", "shell-text.hcl"))
	if err != nil {
		t.Fatal(err)
	}
	blocks := strings.Split(string(text), "job ")
	kept := []string{blocks[0]}
	for _, b := range blocks[1:] {
		if !strings.HasPrefix(b, `"braces"`) && !strings.HasPrefix(b, `"percent"`) {
			kept = append(kept, b)
		}
	}
	cfg := mustLoad(t, testHost{}, goldenFile{"a.hcl", strings.Join(kept, "job ")})
	got := map[string]string{}
	for _, j := range cfg.Jobs {
		got[j.Name] = j.Command.Line
	}
	want := map[string]string{
		"home":    "echo home is $HOME",
		"escaped": "echo home is ${HOME} and %{http_code}",
		"heredoc": "for f in a b; do\n  echo \"${f}\"\ndone\n",
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %q", got)
	}
}

// The case files are valid configurations.
func TestCasesLoad(t *testing.T) {
	for name, jobs := range map[string]int{
		"reload-1-good.yaml": 1, "reload-3-fixed.yaml": 2, "running-job-present.yaml": 2, "running-job-removed.yaml": 2,
		"both-day-fields.crontab": 1, "never-fires.yaml": 3, "no-run-at-start.yaml": 3, "zones-without-files.yaml": 2,
		"token-variable-unset.yaml": 1, "markup-in-jobs.yaml": 3, "mail-receivers.yaml": 6, "webhook-receivers.yaml": 8,
		"overlapping-retries.yaml": 4, "job-set-before.yaml": 1, "job-set-after.yaml": 2,
	} {
		if cfg := mustLoadCase(t, name); len(cfg.Jobs) != jobs {
			t.Errorf("%s: %d jobs, want %d", name, len(cfg.Jobs), jobs)
		}
	}
	v1, v2 := mustLoadCase(t, "job-set-before.yaml"), mustLoadCase(t, "job-set-after.yaml")
	if v1.JobSetID == v2.JobSetID {
		t.Error("two sets with one id")
	}
}

// A reload error names the job, the key and the file.
func TestBrokenReload(t *testing.T) {
	cfg, ds := loadCase(t, "reload-2-broken.yaml")
	assert.Nil(t, cfg, "the configuration should be rejected")
	require.Len(t, ds, 1, "diagnostics")
	assert.Equal(t, "keep-me", ds[0].Job, "job of the error")
	assert.Equal(t, "schedule", ds[0].Key, "key of the error")
	assert.Equal(t, "reload-2-broken.yaml", filepath.Base(ds[0].File), "file of the error")
	assert.Equal(t, 2, ds[0].Line, "line of the error")
}

func TestZonesWithoutZoneFiles(t *testing.T) {
	t.Setenv("ZONEINFO", filepath.Join(t.TempDir(), "none"))
	cfg := mustLoadCase(t, "zones-without-files.yaml")
	assert.Equal(t, "Europe/Madrid", cfg.Jobs[0].Location.String(), "time zone")
}

func TestReports(t *testing.T) {
	text := func(s string) *string { return &s }
	cfg := mustLoad(t, testHost{}, yamlFile(`
defaults:
  onFailure:
    report:
      mail: {from: cron@x, to: " ops@x ", username: u, password: {value: inherited}}
      webhook: {url: {value: "https://h/x"}, headers: {X-B: b, X-A: a}}
jobs:
  - name: all
    command: x
    schedule: "@daily"
    statsd: {prefix: p, host: h, port: 8125}
    onFailure:
      report:
        mail: {from: job@x, to: ops@x, smtpHost: m, smtpPort: 587, starttls: yes, validate_certs: no, html: yes, subject: s, body: "", password: {fromEnvVar: PW}}
        sentry: {dsn: {fromEnvVar: DSN}, fingerprint: [a], level: warning, environment: prod, extra: {n: 5, t: true, s: yes, z: 007}, maxStringLength: 9, body: b}
        shell: {command: [a, b], shell: ""}
        webhook: {url: {fromEnvVar: URL}, method: PUT, contentType: text/plain, headers: {X-B: c}, timeout: 0.5}
    onPermanentFailure: {report: {shell: {command: tell}}}
    onSuccess: {report: {mail: {from: "", to: ops@x}}}
    onMiss: {report: {sentry: {dsn: {value: "https://k@s/1"}}}}
  - name: off
    command: x
    schedule: "@daily"
    onFailure: {report: {mail: {from: "", to: ""}, webhook: {url: {value: ""}}}}
`))
	j := cfg.Jobs[0]
	want := &report.Hooks{
		Mail: &report.Mail{From: "job@x", To: "ops@x", SMTPHost: "m", SMTPPort: 587, StartTLS: true, Username: "u", Password: Secret{FromEnvVar: "PW"}, HTML: true, Subject: text("s"), Body: text("")},
		Sentry: &report.Sentry{DSN: Secret{FromEnvVar: "DSN"}, Body: text("b"), Fingerprint: []string{"a"}, Level: "warning", OwnLevel: true, Environment: "prod",
			Extra: []report.Extra{{Key: "n", Value: int64(5)}, {Key: "s", Value: "yes"}, {Key: "t", Value: true}, {Key: "z", Value: "007"}}, MaxStringLength: 9},
		Shell: &report.Shell{Argv: []string{"a", "b"}},
		Webhook: &report.Webhook{URL: Secret{FromEnvVar: "URL"}, Method: "PUT", ContentType: "text/plain", Headers: []report.Header{{Name: "X-A", Value: "a"}, {Name: "X-B", Value: "c"}},
			Timeout: 500 * time.Millisecond},
	}
	if !reflect.DeepEqual(j.OnFailure, want) {
		t.Errorf("onFailure: %+v %+v %+v %+v", j.OnFailure.Mail, j.OnFailure.Sentry, j.OnFailure.Shell, j.OnFailure.Webhook)
	}
	if want := (&report.Hooks{Shell: &report.Shell{Line: "tell", Shell: "/bin/sh"}}); !reflect.DeepEqual(j.OnPermanentFailure, want) {
		t.Errorf("onPermanentFailure: %+v", j.OnPermanentFailure)
	}
	if j.OnSuccess != nil {
		t.Errorf("a mail without a sender is active: %+v", j.OnSuccess)
	}
	if want := (&report.Hooks{Sentry: &report.Sentry{DSN: Secret{Value: "https://k@s/1"}, Level: "error", MaxStringLength: 8192}}); !reflect.DeepEqual(j.OnMiss, want) {
		t.Errorf("onMiss: %+v", j.OnMiss.Sentry)
	}
	if want := (&report.Statsd{Prefix: "p", Host: "h", Port: 8125}); !reflect.DeepEqual(j.Statsd, want) {
		t.Errorf("statsd: %+v", j.Statsd)
	}
	if cfg.Jobs[1].OnFailure != nil {
		t.Errorf("blank values do not unset inherited ones: %+v", cfg.Jobs[1].OnFailure)
	}
}

func TestLogging(t *testing.T) {
	for _, tt := range []struct {
		text string
		want Logging
	}{
		{"", Logging{Level: "info", Format: "text", Stream: "stderr"}},
		{"logging: {level: warn, format: json, stream: stdout}", Logging{Level: "warn", Format: "json", Stream: "stdout"}},
		{"logging: {file: /x.log, rotation: {maxSizeMB: 2}}", Logging{Level: "info", Format: "text", Stream: "stderr", File: "/x.log", MaxSize: 2 << 20, MaxFiles: 5}},
		{"logging: {version: 1, root: {level: WARNING, handlers: [out]}, handlers: {out: {class: logging.StreamHandler, stream: 'ext://sys.stdout', formatter: f}}, formatters: {f: {format: '%(message)s'}}}",
			Logging{Level: "warn", Format: "text", Stream: "stdout"}},
		{"logging: {version: 1, root: {level: WARNING}, loggers: {yacron2: {level: DEBUG, handlers: [f]}, statsd: {level: ERROR}}, handlers: {f: {class: logging.handlers.RotatingFileHandler, filename: /y.log, maxBytes: 1000, backupCount: 3}, g: {class: logging.NullHandler}}}",
			Logging{Level: "debug", Format: "text", Stream: "stderr", File: "/y.log", MaxSize: 1000, MaxFiles: 3}},
		{"logging: {version: 1, root: {level: DEBUG}}\nlogLevel: error", Logging{Level: "error", Format: "text", Stream: "stderr"}},
	} {
		got := mustLoad(t, testHost{}, yamlFile(tt.text+"\n")).Logging
		assert.Equal(t, tt.want, got, "settings from %q", tt.text)
	}
}

// Each template is compiled once, and its errors reject the file.
func TestTemplates(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.yaml")
	if err := os.WriteFile(path, []byte(`
defaults: {onFailure: {report: {webhook: {url: {value: "https://h"}, body: "{{ bad"}}}}
jobs:
  - {name: a, command: x, schedule: "@daily"}
  - {name: b, command: x, schedule: "@daily", onSuccess: {report: {mail: {from: a@x, to: b@x, subject: "{{ name }}"}}}}
`), 0o600); err != nil {
		t.Fatal(err)
	}
	calls := map[string]int{}
	cfg, ds := Load(Sources{Files: []string{path}, Host: testHost{}, CheckTemplate: func(text string) error {
		calls[text]++
		if strings.Count(text, "{{") != strings.Count(text, "}}") {
			return os.ErrInvalid
		}
		return nil
	}})
	assert.Nil(t, cfg, "the configuration should be rejected")
	require.Len(t, ds, 1, "diagnostics")
	assert.Equal(t, "onFailure.report.webhook.body", ds[0].Key, "key of the error")
	assert.Equal(t, 2, ds[0].Line, "line of the error")
	assert.Equal(t, 1, ds[0].More, "further jobs with the same error")
	if want := map[string]int{"{{ bad": 1, "{{ name }}": 1}; !reflect.DeepEqual(calls, want) {
		t.Errorf("compiled: %v", calls)
	}
}

func TestExplanation(t *testing.T) {
	t.Chdir(directoryWith(t, map[string]string{
		"a.yaml": "include: [b.yaml]\nstartingDeadline: 5\njobs:\n  - name: one\n    command: [echo, hi]\n    schedule: \"@daily\"\n    environment: [{key: A, value: hunter2}]\n" +
			"    onFailure: {report: {webhook: {url: {value: \"https://hunter2\"}, headers: {X: hunter2}}}}\nweb: {listen: [\"http://127.0.0.1:1\"], authToken: {value: hunter2}}\n",
		"b.yaml": "defaults:\n  shell: /bin/bash\n  failsWhen: {producesStdout: yes}\n",
	}))
	cfg, ds := Load(Sources{Files: []string{"a.yaml"}, Host: testHost{}, Explain: true})
	requireLoaded(t, cfg, ds)
	var lines []string
	for _, v := range append(cfg.Explanation.Jobs[0].Values, cfg.Explanation.Settings...) {
		lines = append(lines, v.Key+" = "+v.Text+" ("+v.Origin.String()+")")
	}
	all := strings.Join(lines, "\n")
	if strings.Contains(all, "hunter2") {
		t.Errorf("a secret is shown:\n%s", all)
	}
	for _, want := range []string{
		"command[0] = echo (a.yaml:5)", "schedule = @daily (a.yaml:6)", "shell = /bin/bash (b.yaml:2)", "saveLimit = 4096 (built in)",
		"environment.A = *** (a.yaml:7)", "startingDeadline = 5 (a.yaml:2)", "failsWhen.producesStdout = yes (b.yaml:3)", "failsWhen.always = false (built in)",
		"onFailure.retry.maximumRetries = 0 (built in)", "onFailure.report.webhook.url.value = *** (a.yaml:8)", "onFailure.report.webhook.method = POST (built in)",
		"onFailure.report.webhook.headers.X = *** (a.yaml:8)", "web.authToken.value = *** (a.yaml:9)", "web.ui = true (built in)", "logLevel = info (built in)",
	} {
		if !strings.Contains("\n"+all+"\n", "\n"+want+"\n") {
			t.Errorf("%q is missing in\n%s", want, all)
		}
	}
	if plain, _ := Load(Sources{Files: []string{"a.yaml"}, Host: testHost{}}); plain.Explanation != nil {
		t.Error("an explanation was built without being requested")
	}
}

// Under free-form keys, secrets are recognised by name.
func TestExplanationOfFreeKeys(t *testing.T) {
	text := `logging:
  version: 1
  handlers:
    mail: {class: logging.handlers.SMTPHandler, mailhost: mx, credentials: [user, hunter2], password: hunter2}
    http: {class: logging.handlers.HTTPHandler, url: "https://h/hunter2", secure: {api-key: hunter2}}
jobs:
  - name: a
    command: x
    schedule: "@daily"
    onFailure: {report: {sentry: {dsn: {fromEnvVar: DSN}, extra: {api_token: hunter2, plain: shown}}}}
`
	cfg, ds := Load(Sources{Inline: []Inline{{Name: "a.yaml", Text: text}}, Host: testHost{}, Explain: true})
	requireLoaded(t, cfg, ds)
	shown := map[string]string{}
	for _, v := range append(cfg.Explanation.Jobs[0].Values, cfg.Explanation.Settings...) {
		shown[v.Key] = v.Text
		assert.NotContains(t, v.Text, "hunter2", "value of %s", v.Key)
		assert.Equal(t, v.Text == "***", v.Hidden, "whether %s = %s is marked as hidden", v.Key, v.Text)
	}
	for key, want := range map[string]string{
		"logging.handlers.mail.mailhost": "mx", "logging.handlers.mail.credentials[1]": "***", "logging.handlers.http.secure.api-key": "***",
		"onFailure.report.sentry.extra.api_token": "***", "onFailure.report.sentry.extra.plain": "shown",
	} {
		if shown[key] != want {
			t.Errorf("%s is shown as %q, want %q", key, shown[key], want)
		}
	}
}
