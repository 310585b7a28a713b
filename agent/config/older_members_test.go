package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFirstSettingAfterARelease(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ file, text, release, want string }{
		"a key of a job":         {"a.yaml", "jobs:\n- {name: a, script: a.sh}", "0.11", "script (a.yaml:2)"},
		"a key in the defaults":  {"a.yaml", "defaults: {files: [a.sql]}", "0.11", "files (a.yaml:1)"},
		"a key in HCL":           {"a.hcl", "job \"a\" {\n  script = \"a.sh\"\n}", "0.11", "script (a.hcl:2)"},
		"a short key":            {"a.yaml", "defaults: {timeout: 1h}", "0.12", "timeout (a.yaml:1)"},
		"a short key in HCL":     {"a.hcl", "defaults { retry_delay = 1 }", "0.12", "retry_delay (a.hcl:1)"},
		"a short key of a task":  {"a.yaml", "dags: [{name: d, tasks: [{id: a, command: x, env: {}}]}]", "0.12", "env (a.yaml:1)"},
		"the retries of a task":  {"a.yaml", "dags: [{name: d, tasks: [{id: a, command: x, retries: 1}]}]", "0.12", ""},
		"notify":                 {"a.yaml", "notify: {fromFile: /f}", "0.12", "notify (a.yaml:1)"},
		"notify in a section":    {"a.yaml", "onProblem: {notify: {shell: {command: x}}}", "0.12", "notify (a.yaml:1)"},
		"a mapping of jobs":      {"a.yaml", "jobs: {}", "0.12", "jobs as a mapping (a.yaml:1)"},
		"a plain URL":            {"a.yaml", "defaults: {healthchecks: {url: 'https://h/'}}", "0.12", "the short form of url (a.yaml:1)"},
		"a plain URL in HCL":     {"a.hcl", "defaults { healthchecks = { url = \"https://h/\" } }", "0.12", ""},
		"a receiver as a secret": {"a.yaml", "heartbeat: {fromFile: /f}", "0.12", "the short form of heartbeat (a.yaml:1)"},
		"a reference to PATH":    {"a.yaml", "defaults: {environment: {PATH: '/a:$PATH'}}", "0.12", "$PATH in PATH (a.yaml:1)"},
		"PATH in a crontab":      {"a.crontab", "PATH=/a:$PATH\n@daily x\n", "0.12", ""},
		"a key of that release":  {"a.yaml", "jobs: [{name: a, script: a.sh}]", "0.12", ""},
		"a key without a number": {"a.yaml", "jobs: [{name: a, command: x}]", "0.1", ""},
	} {
		t.Run(name, func(t *testing.T) {
			b := &Bundle{Files: map[string][]byte{c.file: []byte(c.text)}}
			assert.Equal(t, c.want, b.firstSettingAfter(c.release))
		})
	}
}
