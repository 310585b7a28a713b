package command

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/command/base"
)

func TestAdviceKeepsTheAddress(t *testing.T) {
	env := runningAgent(t, `jobs: [{name: j, schedule: manual, command: "echo try yacron2 reload && exit 1"}]`)
	option := " -address " + env[base.EnvAddress]
	ask := func(args ...string) result { return runNow(env, append(args, "-address", env[base.EnvAddress])...) }
	ask("run", "-wait", "j")

	for _, args := range [][]string{{"why", "j"}, {"status"}, {"job", "show", "j"}} {
		assert.Contains(t, ask(args...).out, "yacron2 run"+option+" j", "advice of %v", args)
		assert.NotContains(t, ask(args...).out, "reload"+option, "the job's own text in %v", args)
		assert.NotContains(t, ask(append(args, "-format=json")...).out, option, "JSON of %v", args)
		assert.NotContains(t, runNow(env, args...).out, option, "%v with the address in a variable", args)
	}
	assert.Contains(t, ask("why", "unknown").err, "yacron2 jobs"+option+" shows", "hint")
	assert.Contains(t, ask("silence", "j").out, "yacron2 unsilence"+option, "advice of silence")
}
