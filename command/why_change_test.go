package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestWhyNamesTheVersionSinceWhichAJobFails(t *testing.T) {
	key := testutil.SSHKey(t, "ann")
	env, _ := applyingAgent(t, key)
	apply := func(note, keys string) {
		t.Helper()
		dir := jobsDir(t, "jobs: [{name: j, schedule: manual, parameters: [{name: CODE, default: '0'}], "+keys+"}]")
		runApply(env, "", "-auto-approve", "-key", key, "-m", note, dir).expect(t, base.ExitOK, []string{"Applied"}, nil)
	}
	whyAfterRun := func(options ...string) result {
		run(t, env, append([]string{"job", "run", "-wait", "j"}, options...)...)
		return run(t, env, "why", "j")
	}
	blamesNone := func(why result) {
		t.Helper()
		if why.code != base.ExitOK || strings.Contains(why.out, "ever since") {
			t.Errorf("got %+v, want no version", why)
		}
	}

	apply("works", "command: exit $CODE")
	blamesNone(whyAfterRun())
	apply("harmless", "command: exit $CODE, description: text")
	apply("breaks it", "command: exit 1")
	blamed := []string{"ever since version 3 changed its command", "ann applied that", "breaks it"}
	whyAfterRun().expect(t, base.ExitOK, blamed, nil)
	apply("does not help", "command: exit 2")
	whyAfterRun().expect(t, base.ExitOK, blamed, nil)

	apply("repairs it", "command: exit $CODE")
	blamesNone(whyAfterRun())
	blamesNone(whyAfterRun("-set", "CODE=1"))
	apply("follows the failure", "command: exit 3")
	blamesNone(whyAfterRun())
}

func TestWhyNamesTheReloadSinceWhichAJobFails(t *testing.T) {
	config := func(command string) string {
		return "jobs: [{name: j, schedule: manual, parameters: [{name: CODE, default: '0'}], command: " + command + "}]" + apiWithTokens
	}
	dir := jobsDir(t, config("exit $CODE"))
	env := agentIn(t, dir)
	reload := func(command string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, "jobs.yaml"), []byte(config(command)), 0o600))
		runNow(env, "reload").requireCode(t, base.ExitOK)
	}
	whyAfterRun := func(options ...string) string {
		runNow(env, append([]string{"run", "-wait", "j"}, options...)...)
		return runNow(env, "why", "j").out
	}
	const blame = "ever since a reload"

	assert.NotContains(t, whyAfterRun(), blame, "after a success")
	reload("exit 1")
	assert.Contains(t, whyAfterRun(), blame, "after the change")
	reload("exit 2")
	assert.Contains(t, whyAfterRun(), blame, "after a change that does not help")

	reload("exit $CODE")
	assert.NotContains(t, whyAfterRun(), blame, "after the repair")
	assert.NotContains(t, whyAfterRun("-set", "CODE=1"), blame, "after a failure without a change")
	reload("exit 3")
	assert.NotContains(t, whyAfterRun(), blame, "after a change that follows the failure")
}
