package config

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	hostAlerts = "onProblem: {report: {slack: {url: {fromEnvVar: HOST_URL}}}}\nheartbeat: {url: {value: 'http://host'}}\n"
	shellAlert = "onProblem: {report: {shell: {command: applied}}}\n"
)

func TestAppliedAlertsTakePrecedence(t *testing.T) {
	t.Parallel()
	cfg, diags := loadApplied(t, hostAlerts, true, map[string]string{"a.yaml": shellAlert})
	require.NotNil(t, cfg, "%v", diags)
	assert.Nil(t, cfg.OnProblem.Hooks.Slack, "the host's receiver")
	assert.NotNil(t, cfg.OnProblem.Hooks.Shell, "the applied receiver")
	assert.Equal(t, "http://host", cfg.Heartbeat.URL.Value, "the host's heartbeat")
	assert.Equal(t, []string{"onProblem"}, cfg.Alerts.Overridden(), "overridden sections")

	host, _ := loadApplied(t, hostAlerts, false, nil)
	kept := host.WithJobsOf(cfg)
	assert.Same(t, cfg.OnProblem, kept.OnProblem, "onProblem after a reload of only the host's settings")
	assert.Equal(t, []string{"onProblem"}, kept.Alerts.Overridden(), "overridden sections after that reload")

	_, diags = loadApplied(t, hostAlerts, false, map[string]string{"a.yaml": shellAlert, "b.yaml": shellAlert})
	wantProblem(t, diags.Errors(), "duplicate key onProblem")
}

func TestAppliedAlertsRefuseWrittenSecrets(t *testing.T) {
	t.Parallel()
	const webhook = "onProblem: {report: {webhook: {url: {fromFile: /url}, headers: "
	for text, key := range map[string]string{
		"heartbeat: {url: {value: 'http://h/hunter2'}}":                                            "heartbeat.url",
		"onProblem: {routes: [{name: r, jobs: [a], report: {ntfy: {token: {value: hunter2}}}}]}":   "onProblem.routes[r].report.ntfy.token",
		webhook + "{Authorization: Bearer hunter2}}}}":                                             "onProblem.report.webhook.headers.Authorization",
		"onProblem: {report: {shell: {command: 'curl https://me:hunter2@h'}}}":                     "onProblem.report.shell.command",
		"onProblem: {report: {sentry: {dsn: {fromFile: /dsn}, extra: {password: hunter2hunter}}}}": "onProblem.report.sentry.extra.password",
	} {
		files := map[string]string{"a.yaml": text, "jobs.yaml": "jobs: []"}
		_, _, diags := Pack([]string{directoryWith(t, files)}, Sources{})
		wantProblem(t, diags.Errors(), key+" contains a secret")
		for _, d := range diags {
			assert.NotContains(t, d.Source+d.Message, "hunter2", "diagnostic of %s", key)
		}
		_, diags = loadApplied(t, "", false, files)
		wantProblem(t, diags.Errors(), key+" contains a secret")
	}
	_, _, diags := Pack([]string{directoryWith(t, map[string]string{"a.yaml": webhook + "{Accept: text/plain}}}}\njobs: []"})}, Sources{})
	assert.Empty(t, diags, "diagnostics of a harmless header")
}

func TestOnlyVotersReadAppliedSecrets(t *testing.T) {
	t.Parallel()
	missing := filepath.Join(t.TempDir(), "url")
	files := map[string]string{"a.yaml": "jobs: [{name: a, command: x, schedule: manual}]\nonProblem: {report: {slack: {url: {fromFile: '" + missing + "'}}}}"}
	_, diags := loadApplied(t, "", true, files)
	wantProblem(t, diags.Errors(), "cannot read the secret of onProblem.report.slack.url")

	cfg, diags := loadApplied(t, "", false, files)
	require.NotNil(t, cfg, "a voter should still load the jobs: %v", diags)
	assert.True(t, slices.ContainsFunc(diags, func(d Diagnostic) bool { return d.Ignored }), "the secret should be reported as a problem: %v", diags)

	cfg, diags = loadApplied(t, "cluster: {nodeName: w, confined: true}", true, files)
	require.NotNil(t, cfg, "a worker should load the files: %v", diags)
	assert.NotContains(t, diags.Error(), "onProblem", "diagnostics of a worker")
	assert.NotContains(t, cfg.Files, missing, "files that a worker reads")
	assert.Nil(t, cfg.OnProblem, "onProblem of a worker")
}

func TestSecretVariableOfAnOverriddenSectionStaysSecret(t *testing.T) {
	t.Parallel()
	cfg, diags := loadApplied(t, hostAlerts, false, map[string]string{"a.yaml": shellAlert + fmt.Sprintf(bundledJob, "")})
	require.NotNil(t, cfg, "%v", diags)
	assert.Contains(t, cfg.Jobs[0].SecretEnv, "HOST_URL", "secret variables of the agent")
}
