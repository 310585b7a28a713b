//go:build unix

package command

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/internal/shell"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// completions asks the program as a shell does, for the completions of line.
func completions(t *testing.T, address, line string) []string {
	t.Helper()
	p := startWith(t, []string{"COMP_LINE=" + line, base.EnvAddress + "=" + address}, "yacron2", "", "")
	list := strings.Fields(p.exits(base.ExitOK).out)
	slices.Sort(list)
	return list
}

func TestCompletion(t *testing.T) {
	address := serve(t, map[string]any{"/jobs": someJobs()[2:5]})
	for line, want := range map[string]string{
		"yacron2 mem":                       "members",
		"yacron2 job ":                      "cancel history list logs pause resume run show try",
		"yacron2 tls c":                     "ca cert",
		"yacron2 run ":                      "digest epoch feed",
		"yacron2 job logs f":                "feed",
		"yacron2 leader -s":                 "-self",
		"yacron2 members -format ":          "json table",
		"yacron2 agent -log-level ":         "debug error info trace warn",
		"yacron2 tls cert create -d":        "-days -dir -dns",
		"yacron2 version ":                  "",
		"yacron2 job history -n 5 ep":       "epoch",
		"yacron2 completion ":               "bash fish zsh",
		"yacron2 validate testdata/help/le": "testdata/help/leader.txt",
	} {
		// A shell waits for the names of jobs for a second, and then offers none.
		testutil.Await(t, fmt.Sprintf("way that %q goes on with %q", line, want), func() bool {
			got := strings.Join(completions(t, address, line), " ")
			if got != want && got != "" {
				t.Fatalf("%q can go on with %q, want %q", line, got, want)
			}
			return got == want
		})
	}
	if got := completions(t, nobody, "yacron2 run "); len(got) > 0 {
		t.Errorf("without an agent there are jobs: %q", got)
	}
}

func TestCompletionScripts(t *testing.T) {
	for _, shell := range []string{"bash", "zsh", "fish"} {
		r := run(t, nil, "completion", shell)
		r.expect(t, base.ExitOK, []string{os.Args[0], "complete "}, nil)
		if strings.Contains(r.out, "PATH") {
			t.Errorf("%s: the program's path is missing: %s", shell, r.out)
		}
	}
	if r := run(t, nil, "completion", "bash"); r.out != "complete -C "+shell.Join(os.Args[0])+" yacron2\n" {
		t.Errorf("bash: %s", r.out)
	}
	run(t, nil, "completion", "csh").expect(t, base.ExitMisuse, nil, []string{"specify a shell: bash, zsh or fish"})
	run(t, nil, "completion").expect(t, base.ExitMisuse, nil, []string{"specify a shell: bash, zsh or fish"})
}

func TestCompletionWithSpaceInPath(t *testing.T) {
	program := filepath.Join(t.TempDir(), "my program")
	if err := os.WriteFile(program, []byte("#!/bin/sh\necho members\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	script := `complete() { compgen "$1" "$2"; }; ` + completionScript("bash", program) // compgen runs what complete would register
	out, err := exec.CommandContext(t.Context(), testutil.Program(t, "bash", "bash"), "-c", script).CombinedOutput()
	assert.Regexp(t, `members\n$`, string(out), "completions; error of bash: %v", err)
}

// A .zshrc need not load the completion system before.
func TestCompletionLoadsInZsh(t *testing.T) {
	testutil.Costly(t)
	zsh := testutil.Program(t, "zsh", "zsh")
	script := run(t, nil, "completion", "zsh").out + `print -r -- "$_comps[yacron2]"`
	command := exec.CommandContext(t.Context(), zsh, "-f", "-c", script)
	command.Env = []string{"PATH=/usr/bin:/bin", "HOME=" + t.TempDir()}
	out, err := command.CombinedOutput()
	require.NoError(t, err, "zsh printed: %s", out)
	assert.Contains(t, string(out), "-C "+os.Args[0], "registered completion")
}
