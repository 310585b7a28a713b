package config

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
	"mvdan.cc/sh/v3/syntax"

	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The differential tests run a script in a plain shell, and again as a job. If nothing fails except tests by grep and the
// writers before grep or head, both runs must have the same effects.

// effects is what a script leaves behind. Standard error is missing, because its messages differ between shells.
type effects struct {
	Stdout   string
	ExitCode int
	Files    map[string]string
}

func effectsOf(t *testing.T, argv, env []string) effects {
	t.Helper()
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir, cmd.Env = t.TempDir(), env
	out, err := cmd.Output()
	require.NotNil(t, cmd.ProcessState, "start of %s: %v", argv[0], err)
	e := effects{string(out), cmd.ProcessState.ExitCode(), make(map[string]string)}
	files, err := os.ReadDir(cmd.Dir)
	require.NoError(t, err)
	for _, f := range files {
		data, err := os.ReadFile(filepath.Join(cmd.Dir, f.Name()))
		require.NoError(t, err)
		e.Files[f.Name()] = string(data)
	}
	return e
}

// assertSameEffects compares the runs in the system's shell, in bash and in BusyBox. On Debian, the system's shell is dash,
// for which bash may stand in. The job has the text once as its command and once as its script. It returns the exit code.
func assertSameEffects(t *testing.T, script, path string) (exitCode int) {
	t.Helper()
	dir := t.TempDir()
	busyBox, file := filepath.Join(dir, "sh"), filepath.Join(dir, "script")
	require.NoError(t, os.Symlink(testutil.Program(t, "busybox", "busybox"), busyBox))
	options := mustLoad(t, testHost{}, yamlFile(oneJob("name: a, schedule: manual, command: "+strconv.Quote(script)))).Jobs[0].Command.Options
	written := jobfiles.NewFile("script", []byte(script))
	require.NoError(t, os.WriteFile(file, cmp.Or(jobspec.RewrittenScript(written, options), written).Content, 0o600))
	for _, program := range []string{"/bin/sh", "/bin/bash", busyBox} {
		shell := run.Shell{Program: program, ErrExit: options.ErrExit, Pipefail: options.Pipefail, TellsLine: options.CanStop, ErrTrace: options.CanInheritTrap}
		if options.NeedsPipefail && program != busyBox {
			shell = shell.SupportingPipefail()
		}
		env := []string{"PATH=" + path, "YACRON2_OUTPUT=values"}
		plain := effectsOf(t, []string{program, "-c", script}, env)
		argv, fullEnv := shell.Command(cmp.Or(options.Rewritten, script), env)
		assert.Equal(t, plain, effectsOf(t, argv, fullEnv), "effects in %s of the command:\n%s", program, script)
		argv, fullEnv = shell.Script([]string{file}, env)
		assert.Equal(t, plain, effectsOf(t, argv, fullEnv), "effects in %s of the script:\n%s", program, script)
		exitCode = plain.ExitCode
	}
	return exitCode
}

func TestWrittenScriptsKeepTheirEffects(t *testing.T) {
	t.Parallel()
	for _, script := range []string{
		`seq 50000 | grep -qx 7 && exit 3; echo again >charged`,
		`yes | LC_ALL=C /bin/grep -q y && yes | \grep -q y && yes | "head" -n 1 && yes | egrep -q y && echo found`,
		`for word in b a; do echo a | grep $word; done | head`,
		`{ yes; echo ended >file; } | head -n 1`,
		`set -e; { false; echo reached; } | head; yes | head -n 1; echo end`,
		`set -o errexit; { false; echo reached; } | head`,
		`false || echo "code $?" | grep code`,
		`yes | head -n 1 & wait $!; echo "code $?"`,
		`yes | head /proc/self/stat >stat & wait; read -r pid rest <stat; rm stat; [ $pid != $! ] || echo "the reader has this ID"`,
		`if(yes)|grep -q y;then echo é;fi;! (yes)|head -n 1&&echo negated;case a in a)yes|head -n 1;;esac`,
		"yes \\\n | # comment\n head -n 1; echo \"`echo \\`yes | head -n 1\\` | head`\"",
		"yes | grep -c a <<END\na\nEND",
		"cat <<-END\n\té\n\t$(yes | head -n 1) `yes | head -n 1`\n\tEND",
		`time yes | head -n 1`,
		`echo 'a | head' "a | head" # a | head`,
		`set -e; (exit 7) || echo "code $?" | grep code`,
		`sleep 9 >&- & [ -z "$BASH" ] || { jobs | grep -c sleep; jobs -p | cat | grep -c .; }; kill $!`, // dash lists no jobs in a pipeline.
		`if seq 50000 | zgrep -qx 7; then exit 3; fi; echo again >charged`,
		`if (seq 3; exit 9) | grep -v 1; then echo found; fi; ! (seq 3; exit 9) | grep -v 1 || echo found`,
		`f() { false; echo reached; }; f | grep reached; name=f; $name | head`,
		`echo 'f() { false; echo reached; }' >lib; . ./lib; f | head`,
		"trap 'echo \"code $?\"' EXIT; (trap 'echo inner' 0)&&echo \"`trap 'echo quoted' EXIT`\"; exit 3",
		`env | grep -c -i yacron2_; f() { return 3; }; f || echo "code $?"; ! f`,
	} {
		assertSameEffects(t, script+"\n:", "/usr/bin:/bin")
		assertSameEffects(t, script+"\n: | :", "/usr/bin:/bin") // The last line makes the script need pipefail.
	}
}

func TestListsKeepTheirEffects(t *testing.T) {
	t.Parallel()
	for _, script := range []string{
		`echo 'X=$(false); Y=1' >vars && . ./vars && echo "work $Y"`,
		`eval 'false; echo reached' && yes | head -n 1 || echo failed`,
		`seq 3 | cat && yes | grep -q y && false || exit 3`,
	} {
		assertSameEffects(t, script, "/usr/bin:/bin")
	}
}

func TestGeneratedScriptsKeepTheirEffects(t *testing.T) {
	t.Parallel()
	for _, seed := range testutil.Seeds(6) {
		g := scriptGenerator{Rand: rand.New(rand.NewPCG(seed, 0))}
		script := g.pick("", "", "set -e\n") + g.statements(2) + g.statements(2) + "exit 42"
		assert.Equal(t, 42, assertSameEffects(t, script, "/usr/bin:/bin"), "exit code with seed %d of:\n%s", seed, script)
	}
}

// scriptGenerator writes scripts in which only tests by grep and the writers before grep or head fail.
type scriptGenerator struct {
	*rand.Rand
	names int
}

func (g *scriptGenerator) pick(texts ...string) string { return texts[g.IntN(len(texts))] }

// writer returns the first parts of a pipeline. Their output begins with the lines 1, 2 and 3, and is often larger than a pipe.
func (g *scriptGenerator) writer() string {
	return g.pick(
		"seq 3", "seq 40000", "seq 40000 | cat", "(seq 3; exit 9)",
		"(trap '' PIPE; seq 40000)",
		"for i in 1 2 3; do echo $i; echo a | grep b; done",
		"{ seq 40000; echo ended >>writers; }",
	) + g.pick(" | ", "|", " |\n")
}

func (g *scriptGenerator) test() string {
	return g.pick("", "! ") + g.writer() + g.pick("grep -q 1", "grep -qx 1", "grep -q absent", "grep -m 1 1", "grep -c absent", "zgrep -q 1", "grep -vq 1")
}

func (g *scriptGenerator) output() string {
	return g.pick(g.writer()+"head -n 1", g.writer()+"grep 1 | sed -n 1p | head", "seq 40000 | cksum", `echo 'a\tb \u0022' | cat`,
		"seq 3 | grep -v 2")
}

func (g *scriptGenerator) statements(depth int) string {
	return g.statement(depth) + "\n" + g.statement(depth) + "\n"
}

func (g *scriptGenerator) statement(depth int) string {
	g.names++
	name := fmt.Sprint("n", g.names)
	if depth == 0 {
		return g.pick(
			g.output(),
			g.output()+" >>"+name,
			g.test()+" && echo yes || echo no",
			g.test()+` || echo "code $?"`,
			g.test()+` || echo "code $?" | head`,
			"if "+g.writer()+"grep -v 2 >/dev/null; then echo yes; fi",
			"(trap 'echo "+name+"' EXIT; "+g.output()+")",
			name+"=$( "+g.output()+`); echo "$`+name+`"`,
			name+"=`"+g.writer()+"head -n 1`; echo $"+name,
			name+"() { "+g.test()+"; }; if "+name+"; then echo yes; fi",
			"cat <<END | head -n 2\n$(seq 40000 | head -n 1)\n$(seq 40000)\nEND",
			name+"=$(cat <<END | grep a\na | head\nEND\n); echo $"+name,
		)
	}
	body := g.statements(depth - 1)
	return g.pick(
		"if "+g.test()+"; then\n"+body+"else echo no; fi",
		"while "+g.test()+"; do\n"+body+"break; done",
		"for "+name+" in 1 2; do\n"+body+"done",
		name+"() {\n"+body+"}; "+name,
		"(\n"+body+") | sort >>"+name,
		"{\n"+body+"echo last; } | grep .",
	)
}

func TestCommandsOfTheManualKeepTheirEffects(t *testing.T) {
	t.Parallel()
	pages, err := filepath.Glob("../../website/*.md")
	require.NoError(t, err)
	scripts := make(map[string]bool)
	for _, page := range pages {
		text, err := os.ReadFile(page)
		require.NoError(t, err)
		for _, block := range regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllSubmatch(text, -1) {
			var file struct {
				Jobs map[string]struct{ Command any }
			}
			_ = yaml.Unmarshal(block[1], &file) // Some blocks are not job files.
			for _, job := range file.Jobs {
				if line, ok := job.Command.(string); ok {
					scripts[line] = true
				}
			}
		}
	}
	require.NotEmpty(t, scripts, "commands of the manual")
	for script := range scripts {
		// The commands must not touch this machine, so paths become plain names, and each program only prints its arguments.
		script = strings.ReplaceAll(script, "/", "_")
		script = regexp.MustCompile(`<[^ )]+`).ReplaceAllString(script, "</dev/null")
		parsed, err := syntax.NewParser().Parse(strings.NewReader(script), "")
		require.NoError(t, err)
		path := t.TempDir()
		for n := range syntax.Preorder(parsed) {
			if call, ok := n.(*syntax.CallExpr); ok && len(call.Args) > 0 {
				_ = os.Symlink("/bin/echo", filepath.Join(path, call.Args[0].Lit())) // A command may use a program twice.
			}
		}
		assertSameEffects(t, script, path)
	}
}

func TestCommandThatCannotBeParsed(t *testing.T) {
	for line, cause := range map[string]string{
		"a | b 'unclosed":                     "1:7: reached EOF",
		"a | " + strings.Repeat("{ ", 20_000): "nesting is deeper",
	} {
		all, diags := Define(Sources{Inline: []Inline{{"a.yaml", oneJob("name: a, schedule: manual, command: " + strconv.Quote(line))}}})
		require.Len(t, diags, 1, "diagnostics")
		assert.Equal(t, Warning, diags[0].Severity, "severity")
		assert.Contains(t, diags[0].Message, cause, "message")
		assert.Equal(t, "/bin/sh -e", all[0].Job.ShellText(), "shell")
	}
}

func TestFindingsAboutShellText(t *testing.T) {
	for _, c := range []struct {
		text     string
		severity Severity
		message  string
	}{
		{"check\nif [ $? != 0 ]; then restart; fi", Warning, "$? is always 0 in line 2 of the "},
		{"upload 2>&1 | grep -v Progress\nrm file", Note, "the grep -v in line 1 of the "},
	} {
		for key, value := range map[string]string{"command": strconv.Quote(c.text), "script": "a.sh"} {
			dir := directoryWith(t, map[string]string{"a.yaml": oneJob("name: a, schedule: manual, " + key + ": " + value), "a.sh": c.text})
			_, diags := Load(Sources{Host: testHost{}, Dirs: []string{dir}})
			require.Len(t, diags, 1, "diagnostics for the %s %q", key, c.text)
			assert.Equal(t, c.severity, diags[0].Severity, "severity for the %s %q", key, c.text)
			assert.Contains(t, diags[0].Message, c.message+key, "message")
		}
	}
}

func TestTextOfAScriptIsSearched(t *testing.T) {
	const text = "load pg://app:long-password@db $KEY\n"
	for _, c := range []struct {
		script, keys string
		variables    []string
	}{
		{text, "", []string{"KEY"}},
		{"#!/bin/sh\n" + text + "\x00$BINARY", "", []string{"KEY"}},
		{"#!/usr/bin/env -S bash -eu\n" + text, "", []string{"KEY"}},
		{"#!/usr/bin/perl\n" + text, "", nil},
		{text, ", shell: perl", nil},
	} {
		dir := directoryWith(t, map[string]string{"a.yaml": oneJob("name: a, schedule: manual, script: load" + c.keys), "load": c.script})
		command := loadDirectory(t, dir).Jobs[0].Command
		assert.Equal(t, c.variables, command.RequiredVariables(), "variables of %q%s", c.script, c.keys)
		assert.Equal(t, []string{"long-password"}, command.Secrets(), "secrets of %q%s", c.script, c.keys)
	}
}

func TestInterpreterLineOfACommand(t *testing.T) {
	for keys, warns := range map[string]bool{
		`command: "#!/bin/bash\nx"`:                           true,
		`command: "#!/usr/bin/env python3\nx", shell: bash`:   true,
		`command: "#!/usr/bin/env bash\nx", shell: /bin/bash`: false,
		`command: "#!/bin/sh\nx"`:                             false,
	} {
		_, diags := Define(Sources{Inline: []Inline{{"a.yaml", oneJob("name: a, schedule: manual, " + keys)}}})
		if !warns {
			assert.Empty(t, diags, "diagnostics for %s", keys)
			continue
		}
		require.Len(t, diags, 1, "diagnostics for %s", keys)
		assert.Contains(t, diags[0].Message, "the #! line of a command has no effect", "message")
	}
}

func TestErrorsKeepTheirLineNumbers(t *testing.T) {
	const script = "yes |\nhead -n 1\necho a | cat\nno-such-program"
	argv, env := mustLoad(t, testHost{}, yamlFile(oneJob("name: a, schedule: manual, command: "+strconv.Quote(script)))).Jobs[0].Argv(os.Environ())
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Env = env
	out, _ := cmd.CombinedOutput()
	assert.Regexp(t, `\b4: no-such-program`, string(out), "output")
}
