package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/ssh"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const (
	ambiguousJob = "jobs: [{name: odd, command: exit 0, schedule: '0 3 13 * 5 2098'}]\n"
	bothReadings = "add dayMatch: and; to fire if either matches, as cron does, add dayMatch: or"
)

func TestAmbiguousFileStartsAndIsReported(t *testing.T) {
	dir := configDir(t, map[string]string{"api.yaml": apiWithTokens, "odd.yaml": ambiguousJob})
	write := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	run(t, nil, "validate", dir).expect(t, base.ExitFailed, nil, []string{"odd.yaml:1:", bothReadings})
	run(t, nil, "next", "-n=1", dir).expect(t, base.ExitOK, []string{"2098-06-13"}, nil)
	assert.NoError(t, agent.Check(agent.Options{ConfigDirs: []string{dir}}), "the check before an upgrade in place")

	env := agentIn(t, dir)
	run(t, env, "plan", dir).expect(t, base.ExitFailed, nil, []string{bothReadings})
	run(t, env, "run", "-wait", "odd").requireCode(t, base.ExitOK)
	assert.Contains(t, run(t, env, "status").out, "A setting is ambiguous", "status after the start")

	write("more.yaml", oneJob)
	run(t, env, "reload").expect(t, base.ExitOK, []string{"2 jobs"}, []string{bothReadings})
	write("odd.yaml", strings.Replace(ambiguousJob, "13", "14", 1))
	run(t, env, "reload").expect(t, base.ExitFailed, nil, []string{bothReadings})
	assert.Contains(t, run(t, env, "status").out, "A setting is ambiguous", "status after the refused reload")

	write("odd.yaml", "defaults: {dayMatch: and}\n"+ambiguousJob)
	run(t, env, "reload").requireCode(t, base.ExitOK)
	assert.NotContains(t, run(t, env, "status").out, "ambiguous", "status after the correction")
}

func TestAmbiguousVersionCanBeRolledBackTo(t *testing.T) {
	file := testutil.SSHKey(t, "ann")
	env, _ := applyingAgent(t, file)
	apply := func(args ...string) result { return runApply(env, "", append(args, "-auto-approve", "-key", file)...) }
	dir := jobsDir(t, ambiguousJob)
	apply(dir).expect(t, base.ExitFailed, nil, []string{bothReadings})
	run(t, nil, "validate", "-bundle", dir).expect(t, base.ExitFailed, nil, []string{bothReadings})

	// Sign the files without a check, as the previous release would have.
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	key, err := ssh.ParsePrivateKey(text)
	require.NoError(t, err)
	client, err := api.NewClient(api.ClientConfig{Address: env[base.EnvAddress], Token: env[base.EnvToken]})
	require.NoError(t, err)
	status, err := client.ApplyStatus(t.Context())
	require.NoError(t, err)
	archive, err := bundle.Pack(map[string][]byte{"jobs.yaml": []byte(ambiguousJob)})
	require.NoError(t, err)
	signed, err := bundle.Sign(bundle.Statement{Cluster: status.Cluster, Version: 1, Content: bundle.Hash(archive)}, key, time.Now())
	require.NoError(t, err)
	signed.Content = archive
	first, err := client.Apply(t.Context(), signed)
	require.NoError(t, err)
	require.True(t, first.Applied, "the first version should be applied")

	apply(jobsDir(t, oneJob)).expect(t, base.ExitOK, []string{"- odd", "Applied version 2"}, nil)
	apply("-rollback=1", "-token=admin").expect(t, base.ExitOK, []string{"+ odd", "Applied version 3"}, []string{bothReadings})
	assert.Contains(t, run(t, env, "status").out, "A setting is ambiguous", "status after the rollback")
}
