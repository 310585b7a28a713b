package command

import (
	"strings"
	"testing"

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
