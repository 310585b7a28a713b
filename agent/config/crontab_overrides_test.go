package config

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// loadOverrides loads one user crontab. overrides is the content of the list in YAML's flow style.
func loadOverrides(t *testing.T, host testHost, crontab, overrides string) (*Config, Diagnostics) {
	t.Helper()
	dir := directoryWith(t, map[string]string{"alice": crontab})
	text := "crontabs: {users: " + dir + ", overrides: [" + overrides + "]}\njobs: [{name: own, command: x, schedule: '@daily'}]\n"
	return Load(Sources{Inline: []Inline{{"a.yaml", text}}, Host: host, Explain: true})
}

func TestOverridesHaveShortKeys(t *testing.T) {
	cfg, diags := loadOverrides(t, berlinRoot, "@daily dump\n", `{jobs: "*", executionTimeout: 1h}, {jobs: "*", timeout: 2h, overlap: skip}`)
	require.Empty(t, diags, "diagnostics")
	dump := jobNamed(t, cfg, "alice:dump")
	assert.Equal(t, 2*time.Hour, dump.ExecutionTimeout, "time limit")
	assert.Equal(t, jobspec.Forbid, dump.ConcurrencyPolicy, "policy")

	_, diags = loadOverrides(t, berlinRoot, "@daily dump\n", `{jobs: "*", retries: 1}`)
	assert.Contains(t, diags.Error(), "an override can set only description, labels, uses, overlap, timeout, failsWhen and sla")
}

func TestOverridesChangeOnlyTheGivenKeys(t *testing.T) {
	const crontab = "@daily dump\n@daily index\n"
	cfg, diags := loadOverrides(t, berlinRoot, crontab, `
  {jobs: ["*"], executionTimeout: 1h, failsWhen: {exceptCodes: [3, 1]}, sla: {maxRuntimeSeconds: 60}},
  {jobs: ["*:dump"], executionTimeout: 2h, failsWhen: {producesStdout: true}, sla: {maxConsecutiveFailures: 2}},
  {jobs: ["alice:dump"], concurrencyPolicy: Forbid, description: See the wiki}`)
	require.Empty(t, diags, "diagnostics")

	dump := jobNamed(t, cfg, "alice:dump")
	assert.Equal(t, 2*time.Hour, dump.ExecutionTimeout, "executionTimeout of the later override should take precedence")
	assert.Equal(t, jobspec.Forbid, dump.ConcurrencyPolicy, "concurrencyPolicy from the third override")
	assert.Equal(t, "See the wiki", dump.Description, "description from the third override")
	assert.Equal(t, []int{1, 3}, dump.FailsWhen.ExceptCodes, "exceptCodes from the first override")
	assert.True(t, dump.FailsWhen.ProducesStdout, "the second override should set producesStdout")
	assert.True(t, dump.FailsWhen.NonzeroReturn, "nonzeroReturn should keep its default")
	if want := (jobspec.SLA{MaxRuntime: time.Minute, MaxConsecutiveFailures: 2}); dump.SLA != want {
		t.Errorf("sla is %+v, want %+v", dump.SLA, want)
	}
	if dump.OnSuccess.CronMail == nil || dump.OnFailure.CronMail == nil {
		t.Error("the entry has lost its mail")
	}
	if index := jobNamed(t, cfg, "alice:index"); index.ExecutionTimeout != time.Hour || index.FailsWhen.ProducesStdout {
		t.Errorf("an entry has the settings of a different entry: %+v", index)
	}
	if plain, _ := loadOverrides(t, berlinRoot, crontab, ""); cfg.JobSetID != plain.JobSetID {
		t.Error("the overrides have changed a job that is not a crontab entry")
	}

	for _, v := range cfg.Explanation.Settings {
		if strings.HasPrefix(v.Key, "crontabs.overrides") && v.Origin.File == "" {
			t.Errorf("config show lists %s, which is not set", v.Key)
		}
	}
	shown, _ := cfg.Definition("alice:dump")
	for _, want := range []Setting{{Key: "executionTimeout", Text: "2h"}, {Key: "failsWhen.exceptCodes", Text: "[3, 1]"}} {
		if !slices.Contains(shown.Settings, want) {
			t.Errorf("the definition lacks %v: %v", want, shown.Settings)
		}
	}
}

func TestOverrideOfAnEntryInTheBackgroundIsNoted(t *testing.T) {
	_, diags := loadOverrides(t, berlinRoot, "@daily dump\n@daily worker &\n", `{jobs: ["*"], concurrencyPolicy: Forbid}`)
	require.Len(t, diags, 1, "diagnostics")
	assert.Equal(t, Note, diags[0].Severity, "severity")
	assert.Equal(t, 2, diags[0].Line, "line of the crontab")
	assert.Contains(t, diags[0].Message, "ends in &", "message")
}

func TestMistakesInOverrides(t *testing.T) {
	for name, c := range map[string]struct {
		override string
		severity Severity
		says     string
	}{
		"misspelled name":        {`{jobs: ["alice:dupm"]}`, Note, "did you mean alice:dump?"},
		"job from a YAML file":   {`{jobs: [own]}`, Note, "does not match any entry"},
		"no patterns":            {`{jobs: []}`, Error, "empty list"},
		"too many patterns":      {`{jobs: [` + strings.Repeat("x,", maxOverridePatterns) + `x]}`, Error, "1,000 patterns"},
		"invalid without match":  {`{jobs: [x], executionTimeout: -1}`, Error, "above 0"},
		"invalid and overridden": {`{jobs: ["*"], failsWhen: {exceptCodes: [0]}}, {jobs: ["*"], failsWhen: {exceptCodes: [1]}}`, Error, "1 to 255"},
		"other job key":          {`{jobs: ["*"], user: root}`, Error, "an override can set only"},
		"standard error":         {`{jobs: ["*"], failsWhen: {producesStderr: true}}`, Warning, "set producesStdout"},
	} {
		t.Run(name, func(t *testing.T) {
			_, diags := loadOverrides(t, berlinRoot, "@daily dump\n", c.override)
			require.Len(t, diags, 1, "diagnostics")
			assert.Equal(t, c.severity, diags[0].Severity, "severity")
			assert.Equal(t, 1, diags[0].Line, "line")
			assert.Contains(t, diags[0].Reason(), c.says, "reason")
		})
	}
}
