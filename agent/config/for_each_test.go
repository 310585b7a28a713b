package config

import (
	"fmt"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

func TestForEachEqualsWrittenJobs(t *testing.T) {
	written := mustLoad(t, testHost{}, yamlFile(`
defaults: {environment: {C: none, D: d}}
jobs:
  - {name: export-b, renamedFrom: dump-b, command: x, schedule: "H 3 * * *", environment: {C: b}}
  - {name: export-a, renamedFrom: dump-a, command: x, schedule: "H 3 * * *", environment: {C: a}}
  - {name: load-a, after: export-a, command: x, environment: {E: e, C: a}, parameters: [{name: F, from: export-a}]}
  - {name: load-b, after: export-b, command: x, environment: {E: e, C: b}, parameters: [{name: F, from: export-b}]}
`))
	for _, file := range []goldenFile{yamlFile(`
defaults: {environment: {C: none, D: d}}
jobs:
  - {name: export, renamedFrom: dump, forEach: {C: [b, a]}, command: x, schedule: "H 3 * * *"}
  - {name: load, after: export, forEach: {C: [a, b]}, command: x, environment: {E: e}, parameters: [{name: F, from: export}]}
`), {"a.hcl", `
defaults {
  environment = { C = "none", D = "d" }
}
job "export" {
  renamed_from = "dump"
  for_each     = { C = ["b", "a"] }
  command      = "x"
  schedule     = "H 3 * * *"
}
job "load" {
  after = ["export"]
  for_each {
    C = ["a", "b"]
  }
  command     = "x"
  environment = { E = "e" }
  parameter "F" {
    from = "export"
  }
}
`}} {
		cfg := mustLoad(t, testHost{}, file)
		assert.Equal(t, written.JobSetID, cfg.JobSetID, "job-set ID")
		require.Len(t, cfg.Jobs, len(written.Jobs), "jobs")
		for i, job := range cfg.Jobs {
			assert.Equal(t, written.Jobs[i].Environment, job.Environment, "environment of %s", job.Name)
		}
	}
}

func TestOtherStepsWaitForAllValues(t *testing.T) {
	cfg := mustLoad(t, testHost{}, yamlFile(`
jobs:
  - {name: export, forEach: {C: [a, b]}, command: x, schedule: "@daily"}
  - {name: sum, after: export, command: x}
  - {name: send, after: export, forEach: {API_TOKEN: [eu]}, command: x}
`))
	require.Len(t, cfg.Jobs, 4, "jobs")
	for _, step := range cfg.Jobs[2:] {
		assert.Equal(t, []string{"export-a", "export-b"}, step.After, "after of %s", step.Name)
	}
	assert.Len(t, jobspec.Chains(cfg.Jobs), 1, "chains")
	assert.Equal(t, jobspec.SecretNever, cfg.Jobs[3].Environment[0].Secrecy, "secrecy of a value")
}

func TestForEachReportsEachProblemOnce(t *testing.T) {
	job := func(name string, values int, keys string) string {
		list := make([]string, values)
		for i := range list {
			list[i] = fmt.Sprint("v", i)
		}
		return fmt.Sprintf("  - {name: %s, command: x, forEach: {C: [%s]}, %s}\n", name, strings.Join(list, ", "), keys)
	}
	const daily, sum = "schedule: '@daily'", "  - {name: sum, command: x, after: e}\n"
	var tooMany string
	for i := range MaxJobs/maxForEachValues + 1 {
		tooMany += job(fmt.Sprint("e", i), maxForEachValues, daily)
	}
	for want, jobs := range map[string]string{
		"C has 1001 values":           job("e", 1001, daily),
		"can wait for at most 100":    job("e", 101, daily) + sum,
		"different values of C":       job("e", 2, daily) + job("f", 3, "after: e"),
		"H gives each":                job("d", 3, "schedule: 'H 3 * * *'") + job("e", 3, "after: d") + sum,
		"cannot have healthchecks":    job("e", 3, daily+", healthchecks: {url: {fromEnvVar: PATH}}"),
		"is disabled":                 job("e", 3, daily+", enabled: false") + job("f", 3, "after: e"),
		"dependency cycle":            job("e", 3, "after: e"),
		"also defined at":             job("e", 3, daily) + "  - {name: e, command: x, schedule: manual}\n",
		"first defined at":            job("e", 3, daily) + "  - {name: e-v1, command: x, schedule: manual}\n",
		"defines several jobs":        job("e", 3, daily) + "  - {name: s, command: x, after: e, parameters: [{name: F, from: e}]}\n",
		"is also a parameter":         job("e", 3, daily+", parameters: [{name: C}]"),
		"more jobs than the limit of": tooMany,
	} {
		t.Run(want, func(t *testing.T) {
			_, problems := Define(Sources{Inline: []Inline{{Name: "a.yaml", Text: "jobs:\n" + jobs}}})
			require.Len(t, problems.Errors(), 1, "errors")
			assert.Contains(t, problems.Errors()[0].Message, want, "message")
		})
	}
}

func TestForEachSubstitutesItsVariable(t *testing.T) {
	cfg, diags := loadFiles(t, testHost{}, yamlFile(`
defaults: {environment: {TARGET: "out/${C}.sql", OTHER: "$C_2 ${C:-x} $D"}}
jobs:
  - name: dump
    forEach: {C: [a, b]}
    schedule: manual
    command: [dump, $C, "${C}_$C.x", $CC, "pg://u:p$C@db/${C}"]
    environment:
      URL: "pg://u:p$C@db/${C}"
      PASSWORD: p$C
      DECLARED: {value: p$C, secret: true}
      S3_KEY: {value: $C, secret: false}
`))
	requireLoaded(t, cfg, diags)
	job := jobNamed(t, cfg, "dump-b")
	assert.Equal(t, []string{"dump", "b", "b_b.x", "$CC", "pg://u:p$C@db/b"}, job.Command.Argv, "command")
	variables := map[string]string{}
	for _, v := range job.Environment {
		variables[v.Key] = v.Value
	}
	assert.Equal(t, map[string]string{
		"C": "b", "TARGET": "out/b.sql", "OTHER": "$C_2 ${C:-x} $D", "URL": "pg://u:p$C@db/b", "PASSWORD": "p$C", "DECLARED": "p$C", "S3_KEY": "b",
	}, variables, "variables")
	assert.Contains(t, fmt.Sprint(diags), "C is not substituted in a secret", "notes")
}

// 0.11 substitutes nothing, and its nodes must not drift from upgraded ones.
func TestJobSetIDHasTheCommandAsWritten(t *testing.T) {
	family := mustLoad(t, testHost{}, yamlFile(`jobs: [{name: j, forEach: {C: [a]}, schedule: manual, command: [x, $C], environment: {D: $C}}]`))
	written := mustLoad(t, testHost{}, yamlFile(`jobs: [{name: j-a, schedule: manual, command: [x, $C], environment: {D: $C, C: a}}]`))
	assert.Equal(t, written.JobSetID, family.JobSetID)
}

func TestForEachIsCheckedForMemory(t *testing.T) {
	values := make([]string, maxForEachValues)
	for i := range values {
		values[i] = fmt.Sprint(i)
	}
	text := "jobs:\n"
	for i := range 30 {
		text += fmt.Sprintf("- {name: j%d, forEach: {C: [%s]}, schedule: manual, command: x}\n", i, strings.Join(values, ","))
	}
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(64 << 20))
	_, diags := loadFiles(t, testHost{}, yamlFile(text))
	require.Len(t, diags, 1, "diagnostics")
	assert.Contains(t, diags[0].Message, "MiB of memory")
}
