package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestHeartbeatRequiresDeliveryByDefault(t *testing.T) {
	for setting, want := range map[string]Heartbeat{
		"":                       {RequireDelivery: true},
		"requireDelivery: true":  {RequireDelivery: true, RequireReceiver: true},
		"requireDelivery: false": {},
	} {
		got := mustLoad(t, testHost{}, yamlFile("heartbeat:\n  url: {fromEnvVar: URL}\n  "+setting)).Heartbeat
		want.URL = got.URL
		assert.Equal(t, want, *got, "with %q", setting)
	}
}

func TestMailOfACopiedCrontabKeepsTheJobSetID(t *testing.T) {
	mailed := mustLoad(t, testHost{sendmail: true}, goldenFile{"a.crontab", "MAILTO=ops\n@daily true\n"})
	unmailed := mustLoad(t, testHost{}, goldenFile{"a.crontab", "MAILTO=\n@daily true\n"})
	assert.NotNil(t, mailed.Jobs[0].OnSuccess, "hooks with a recipient")
	assert.Nil(t, unmailed.Jobs[0].OnSuccess, "hooks without a recipient")
	assert.Equal(t, unmailed.JobSetID, mailed.JobSetID)
}

func TestShellHookDoesNotCountAsAReport(t *testing.T) {
	const shell, slack = "shell: {command: rm lock}", "slack: {url: {value: 'https://chat.example/hook'}}"
	for receivers, isReported := range map[string]bool{shell: false, slack: true, shell + ", " + slack: true} {
		hook := "{report: {" + receivers + "}}"
		cfg, ds := loadFiles(t, testHost{}, yamlFile(oneJob(plainJob+", onFailure: "+hook+", onMiss: "+hook)))
		requireLoaded(t, cfg, ds)
		assert.Equal(t, isReported, cfg.Jobs[0].Reported.Failures, "failures count as reported with %s", receivers)
		assert.Equal(t, isReported, cfg.Jobs[0].Reported.Misses, "misses count as reported with %s", receivers)
	}
}
