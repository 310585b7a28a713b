package config

import (
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// YAML and HCL refer to the agent's environment variables in the same way. Jobs of other users do not
// inherit variables that hold secrets.
func TestVariablesOfTheAgent(t *testing.T) {
	t.Setenv("DB_PASSWORD", "hunter2")
	t.Setenv("LANG", "C.UTF-8") // not a secret, so other users' jobs still inherit it
	yaml := yamlFile(`
web: {listen: ["http://127.0.0.1:1"], authToken: {fromEnvVar: API_TOKEN}}
defaults: {onFailure: {report: {webhook: {url: {fromEnvVar: HOOK}}}}}
jobs:
  - {name: other, command: x, schedule: "@daily", user: alice, environment: [{key: PW, fromEnvVar: DB_PASSWORD}, {key: L, fromEnvVar: LANG}]}
  - {name: own, command: x, schedule: "@daily"}
`)
	hcl := goldenFile{"a.hcl", `
web {
  listen = ["http://127.0.0.1:1"]
  auth_token = env("API_TOKEN")
}
defaults {
  on_failure {
    report {
      webhook {
        url = env("HOOK")
      }
    }
  }
}
job "other" {
  command = "x"
  schedule = "@daily"
  user = "alice"
  environment {
    PW = env("DB_PASSWORD")
    L  = env("LANG")
  }
}
job "own" {
  command = "x"
  schedule = "@daily"
}
`}
	ids := map[string]bool{}
	for _, f := range []goldenFile{yaml, hcl} {
		cfg := mustLoad(t, testHost{root: true}, f)
		ids[cfg.JobSetID] = true
		other, own := cfg.Jobs[0], cfg.Jobs[1]
		if want := []jobspec.EnvVar{{Key: "PW", Value: "hunter2"}, {Key: "L", Value: "C.UTF-8"}}; !reflect.DeepEqual(other.Environment, want) {
			t.Errorf("%s: environment %v", f.name, other.Environment)
		}
		if want := []string{"API_TOKEN", "DB_PASSWORD", "HOOK", "YACRON2_HTTP_TOKEN"}; !reflect.DeepEqual(other.WithheldEnv, want) {
			t.Errorf("%s: withheld %v", f.name, other.WithheldEnv)
		}
		if own.WithheldEnv != nil {
			t.Errorf("%s: withheld from the agent's own account: %v", f.name, own.WithheldEnv)
		}
	}
	if len(ids) != 1 {
		t.Errorf("job-set ids differ: %v", ids)
	}
}

func TestVariablesThatAreNotSet(t *testing.T) {
	for entry, want := range map[string]string{
		"{key: A, fromEnvVar: NOT_SET_ANYWHERE}":        `warning: job "a": the agent has no variable "NOT_SET_ANYWHERE", so the job cannot start`,
		"{key: A, value: b, default: hunter2}":          `error: job "a": only a variable with fromEnvVar can have a default`,
		`{key: A, fromEnvVar: B, default: "hunter2\0"}`: `the default of this variable contains a NUL character`,
		"{key: A, value: hunter2, fromEnvVar: B}":       `error: job "a": a variable has either value or fromEnvVar, not both`,
		"{key: A}": `error: job "a": this variable is missing the key value`,
	} {
		_, ds := Load(Sources{Inline: []Inline{{Name: "a.yaml", Text: "jobs:\n  - name: a\n    command: x\n    schedule: \"@daily\"\n    environment: [" + entry + "]\n"}}, Host: testHost{}})
		assert.Contains(t, ds.Error(), want, "diagnostics of %s", entry)
		assert.NotContains(t, ds.Error(), "hunter2", "diagnostics of %s", entry)
	}
}

func TestWarnOfWithheldVariables(t *testing.T) {
	for command, warnings := range map[string]int{"a $TOKEN": 1, "a ${TOKEN}": 1, "a TOKEN": 0} {
		_, diags := Load(Sources{Host: testHost{root: true}, Inline: []Inline{{"a.yaml", `
defaults: {onFailure: {report: {webhook: {url: {fromEnvVar: TOKEN}}}}}
jobs: [{name: a, command: "` + command + `", schedule: "@daily", user: alice}]
`}}})
		require.Len(t, diags, warnings, "diagnostics of %q", command)
		if warnings > 0 {
			assert.Contains(t, diags[0].Hint, "TOKEN: {fromEnvVar: TOKEN}", "hint for %q", command)
		}
	}
}

func TestWarnOfWithheldVariableWithASecretName(t *testing.T) {
	t.Setenv("AWS_SECRET_ACCESS_KEY", "x")
	cfg, diags := loadFiles(t, testHost{root: true}, yamlFile(`
defaults: {user: alice}
jobs:
  - {name: a, command: "a $AWS_SECRET_ACCESS_KEY", schedule: "@daily"}
  - {name: b, command: "b $AWS_SECRET_ACCESS_KEY", schedule: "@daily", environment: {AWS_SECRET_ACCESS_KEY: {fromEnvVar: AWS_SECRET_ACCESS_KEY}}}`))
	assert.Contains(t, cfg.Jobs[0].WithheldVariables, "AWS_SECRET_ACCESS_KEY", "withheld variables")
	assert.NotContains(t, cfg.Jobs[1].WithheldVariables, "AWS_SECRET_ACCESS_KEY", "withheld variables of the job that passes it on")
	require.Len(t, diags, 1, "diagnostics")
	assert.Contains(t, diags[0].Message, "does not inherit AWS_SECRET_ACCESS_KEY", "warning")
}

// A long default loads. It gets a warning only if the job could not start.
func TestLongParameterDefault(t *testing.T) {
	for length, warnings := range map[int]int{maxVariable - 3: 0, maxVariable - 2: 1} {
		cfg, ds := loadFiles(t, testHost{}, yamlFile(oneJob(plainJob+", parameters: [{name: A, default: "+strings.Repeat("x", length)+"}]")))
		if cfg == nil || len(ds.Warnings()) != warnings {
			t.Errorf("%d bytes: %.300v", length, ds)
		}
	}
}

func TestEnvFileWithExport(t *testing.T) {
	cfg := mustLoad(t, testHost{},
		yamlFile(oneJob("name: a, schedule: manual, command: x, env_file: vars.env, environment: {OWN: job}, parameters: [{name: P, default: p}]")),
		goldenFile{"vars.env", `export A=1
export  B="two words" # comment
export C='$c'
export D=
export PATH=$PATH:/opt
export E=1 F=2
export OWN=file
export P=file
G="plain"
`})
	got := variablesOf(t, cfg, "a")
	assert.Equal(t, map[string]string{"A": "1", "B": "two words", "C": "$c", "D": "", "OWN": "job", "P": "p", "G": "plain"}, got, "variables")
	assert.Equal(t, "v1:832dd47ed41a9779fd07066e629f50311e021ae3e0d3d2b96f20c0db464e3b6f", cfg.JobSetID, "the ID that 0.10.0 prints")
}

func TestDefaultOfAVariableInHCL(t *testing.T) {
	cfg := mustLoad(t, testHost{}, goldenFile{"a.hcl", `job "a" {
  command  = "x"
  schedule = "manual"
  environment {
    A = { value = env("NOT_SET_ANYWHERE"), default = "" }
    B = env("NOT_SET_ANYWHERE")
  }
}`})
	assert.Equal(t, []jobspec.EnvVar{{Key: "A"}, {Key: "B", MissingSource: "NOT_SET_ANYWHERE"}}, cfg.Jobs[0].Environment)
}

func TestEnvFileWithQuotes(t *testing.T) {
	for text, c := range map[string]struct {
		value   string
		isNoted bool
	}{
		`"db.internal"`:      {"db.internal", false},
		` ' a "b" ${C} \n' `: {` a "b" ${C} \n`, false},
		`""`:                 {"", false},
		`"a # b" # "c"`:      {"a # b", false},
		`"\"\\n\${A}\d"`:     {`"\n${A}\d`, false},
		`{"a": "b"}`:         {`{"a": "b"}`, false},
		`"a\nb"`:             {`a\nb`, true},
		`"${A}"`:             {"${A}", true},
		`"a" "b"`:            {`"a" "b"`, true},
		`"a\"`:               {`"a\"`, true},
	} {
		dir := directoryWith(t, map[string]string{"env": "A=" + text + "\r\n", "a.yaml": "jobs: [{name: a, command: x, schedule: manual, env_file: env}]"})
		cfg, diags := Load(Sources{Files: []string{filepath.Join(dir, "a.yaml")}, Host: testHost{}})
		requireLoaded(t, cfg, diags)
		assert.Equal(t, []jobspec.EnvVar{{Key: "A", Value: c.value}}, cfg.Jobs[0].Environment, "variables for %s", text)
		assert.Equal(t, c.isNoted, len(diags) > 0, "a note for %s: %v", text, diags)
	}
}
