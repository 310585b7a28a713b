//go:build unix

package command

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// typist is a terminal whose user does something before each answer.
type typist struct {
	io.Writer
	answer func() string
}

func (u typist) Read(p []byte) (int, error) { return copy(p, u.answer()+"\n"), nil }

func TestApproveAsksAgainIfTheValuesChange(t *testing.T) {
	dir := t.TempDir()
	version := filepath.Join(t.TempDir(), "version")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "jobs.yaml"), []byte(fmt.Sprintf(`dataDir: %s
jobs:
  - {name: build, schedule: manual, command: 'cat %s >"$YACRON2_OUTPUT"'}
  - {name: review, after: build, approval: true}
  - {name: deploy, after: review, command: "true", parameters: [{name: VERSION, from: build}]}
`, t.TempDir(), version)+apiWithTokens), 0o600))
	env := agentIn(t, dir)
	build := func(value string, args ...string) {
		require.NoError(t, os.WriteFile(version, []byte("VERSION="+value+"\n"), 0o600))
		run(t, env, args...).requireCode(t, base.ExitOK)
		testutil.Await(t, "the round waits with "+value, func() bool {
			out := run(t, env, "chain", "show", "build").out
			return strings.Contains(out, value) && strings.Contains(out, "chain approve review")
		})
	}
	build("2.3.0", "chain", "run", "build")

	var out, questions bytes.Buffer
	asked := 0
	user := typist{answer: func() string {
		if asked++; asked > 1 {
			return "n"
		}
		build("9.9.9", "chain", "retry", "build", "-from", "build")
		return "y"
	}}
	code := Run([]string{"chain", "approve", "review"}, base.Env{
		Stdin: user, Stdout: &out, Stderr: &questions,
		Getenv: func(name string) string { return env[name] }, Terminal: func(io.Writer) bool { return true },
	})
	assert.NotEqual(t, base.ExitOK, code, "exit code")
	assert.Regexp(t, `(?s)deploy  VERSION=2\.3\.0.*has changed.*deploy  VERSION=9\.9\.9.*nothing was approved`, questions.String())
	assert.Contains(t, run(t, env, "chain", "show", "build").out, "chain approve review", "the round should still wait")
}
