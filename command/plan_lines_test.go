package command

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/command/base"
)

func TestPlanShowsChangedLines(t *testing.T) {
	t.Parallel()
	jobs := func(command, key string) string {
		return fmt.Sprintf("jobs: [{name: j, schedule: manual, command: %s, environment: [{key: KEY, value: %s}]}]\n", command, key)
	}
	const script = `"a\nb\nc\nd\nget https://ann:hunter2@example.com\ne\n"`
	const key = `"top\nsecret"`
	env := runningAgent(t, jobs(script, key))
	edited := func(from, to string) string { return jobs(strings.Replace(script, from, to, 1), key) }
	for name, test := range map[string]struct{ jobs, want string }{
		"a line": {edited(`\nd`, `\nD`), `command:
      @ line 2
        b
        c
      - d
      + D
        get https://***@example.com
        e`},
		"invisible characters": {edited(`a\n`, `a \n\e[2J\n`), `command:
      - a
      + "a "
      + \x1b[2J
        b
        c`},
		"a password":       {edited("hunter2", "hunter3"), "command: (changed in a masked value)"},
		"the last newline": {edited(`e\n`, "e"), "command: (changed in the final line break)"},
		"a variable":       {jobs(script, `"top\nsecrets"`), "environment.KEY: *** (changed)"},
	} {
		want := "~ j\n    " + test.want + "\n\nPlan: 0 to add, 1 to change, 0 to remove.\n"
		assert.Equal(t, want, run(t, env, "plan", jobsDir(t, test.jobs)).out, "plan after a change of %s", name)
	}
	added := jobsDir(t, `jobs: [{name: new, schedule: manual, command: [sh, -c, "a\nprintf 'b\\n'"]}]`)
	run(t, env, "plan", added).expect(t, base.ExitOK, []string{`+ new
    command:
      + [sh, -c, "a\n
      + printf 'b\\n'"]
`}, nil)
}
