package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

// captured is the key that keeps a job's standard output.
const captured = "captureStdout: true\n"

// A background process that holds the job's output open does not prolong the run or block the next
// one, and it is not killed.
func TestJobWithBackgroundProcess(t *testing.T) {
	testutil.Long(t, "each run waits 5 s for its output")
	t.Parallel()
	pid := filepath.Join(t.TempDir(), "pid")
	a := startAlone(t, testcluster.Job{Name: "leaves-helper", Schedule: manualOnly,
		Command: "sleep 300 & echo $! > " + pid + "; echo work done", More: captured + "concurrencyPolicy: Forbid\n"})
	for range 2 {
		r := a.run("leaves-helper")
		if r.Outcome != api.OutcomeSuccess || !strings.Contains(strings.Join(r.Notes, "; "), "another process held it open") {
			t.Errorf("the run: %+v", r)
		}
		if lines := a.output("leaves-helper"); !slices.Equal(lines, []string{"work done"}) {
			t.Errorf("output %q", lines)
		}
		helper, err := os.ReadFile(pid)
		if err != nil {
			t.Fatal(err)
		}
		if out, err := exec.Command("kill", strings.TrimSpace(string(helper))).CombinedOutput(); err != nil {
			t.Errorf("the helper is gone: %v %s", err, out)
		}
	}
}

// A job does not inherit the agent's standard input.
func TestJobHasNoStandardInput(t *testing.T) {
	t.Parallel()
	jobs := []testcluster.Job{
		{Name: "reads", Schedule: manualOnly, Command: `cat; echo "cat ended with $?"`, More: captured},
		{Name: "asks", Schedule: manualOnly, Command: `read -r answer && echo "got $answer" || echo "end of input"`, More: captured},
		{Name: "looks", Schedule: manualOnly, Command: `test -t 0 && echo "a terminal" || echo "no terminal"`, More: captured},
	}
	for name, words := range map[string][]string{
		"nothing": nil,
		"closed":  {"sh", "-c", `exec "$@" <&-`, "sh"},
		"a pipe":  {"sh", "-c", `mkfifo "$0"; exec "$@" <>"$0"`, filepath.Join(t.TempDir(), "pipe")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := testcluster.Options{}
			if words != nil {
				o.Places = func(string) testcluster.Place { return testcluster.Place{Prefix: words} }
			}
			a := newAlone(t, o, jobs...)
			a.begin()
			for job, want := range map[string]string{"reads": "cat ended with 0", "asks": "end of input", "looks": "no terminal"} {
				a.runSuccessfully(job)
				if got := a.output(job); !slices.Equal(got, []string{want}) {
					t.Errorf("%s wrote %q, want %q", job, got, want)
				}
			}
		})
	}
}

// A string is passed to the shell; a list is used as the argument vector.
func TestJobCommands(t *testing.T) {
	t.Parallel()
	a := newAlone(t, testcluster.Options{})
	a.WriteFile("jobs.yaml", `defaults: {captureStdout: true}
jobs:
  - {name: pipe,     schedule: "`+manualOnly+`", command: "printf a | tr a b"}
  - {name: and,      schedule: "`+manualOnly+`", command: "cd .. && cd - >/dev/null && echo ok"}
  - {name: nice,     schedule: "`+manualOnly+`", command: "while [ $(nice) != 7 ] && kill -0 $PPID; do sleep 0.1; done; nice", nice: 7}
  - {name: subshell, schedule: "`+manualOnly+`", command: "echo \"$(printf 'hi there')\""}
  - {name: argv,     schedule: "`+manualOnly+`", command: ["printf", "[%s]\n", "two words", "", "$HOME", "*"]}
  - name: quotes
    schedule: "`+manualOnly+`"
    command: |-
      printf '%s\n' "a'b\"c"
  - name: multi
    schedule: "`+manualOnly+`"
    command: |
      x=1
      echo "x is $x"
      echo done
`)
	a.begin()
	for job, want := range map[string][]string{
		"pipe": {"b"}, "nice": {"7"}, "and": {"ok"}, "subshell": {"hi there"}, "argv": {"[two words]", "[]", "[$HOME]", "[*]"},
		"quotes": {`a'b"c`}, "multi": {"x is 1", "done"},
	} {
		a.runSuccessfully(job)
		if got := a.output(job); !slices.Equal(got, want) {
			t.Errorf("%s wrote %q, want %q", job, got, want)
		}
	}
}

// A failed start is retried and reported like any failure. Its reason does not reveal the agent's
// environment.
func TestJobsThatCannotStart(t *testing.T) {
	t.Parallel()
	const secret = "hunter2-visible"
	got := webhooktest.New(t, nil)
	dir := t.TempDir()
	write(t, filepath.Join(dir, "noperm.sh"), "#!/bin/sh\necho must not run\n", 0o644)
	write(t, filepath.Join(dir, "noexec.bin"), "ELF broken\n", 0o755)
	jobs := map[string]struct{ keys, code, says string }{
		"missing":        {`command: ["./no-such-program", "--x"]`, "127", "program ./no-such-program not found"},
		"not-executable": {`command: ["./noperm.sh"]`, "126", "./noperm.sh is not executable"},
		"wrong-format":   {`command: ["./noexec.bin"]`, "126", "./noexec.bin is not in a format that can be executed"},
		"bad-shell":      {"command: echo hi\n    shell: ./no-such-shell", "127", "program ./no-such-shell not found"},
		"too-long":       {`command: ["sh", "-c", "true", "` + strings.Repeat("a", 200_000) + `"]`, "126", "argument list too long"},
	}
	text := `logLevel: trace
defaults:
  concurrencyPolicy: Replace
  workingDirectory: ` + dir + `
  onFailure:
    retry: {maximumRetries: 1, initialDelay: 0, maximumDelay: 1, backoffMultiplier: 1}
    report: {webhook: {url: {value: "` + got.URL + `"}}}
  onPermanentFailure:
    report: {webhook: {url: {value: "` + got.URL + `"}, body: "{{ name }} {{ exit_code }} permanently"}}
jobs:
  - {name: healthy, command: "true", concurrencyPolicy: Allow, onMissed: run-all, schedule: "` + testcluster.EverySecond + `"}
`
	for name, job := range jobs {
		text += "  - name: " + name + "\n    schedule: \"@reboot\"\n    " + job.keys + "\n"
	}
	a := newAlone(t, testcluster.Options{Places: func(string) testcluster.Place {
		return testcluster.Place{Prefix: []string{"env", "SECRET_TOKEN=" + secret}}
	}})
	a.WriteFile("jobs.yaml", text)
	a.begin()
	for name, job := range jobs {
		for i, r := range a.awaitRuns(name, 2) {
			assert.Equal(t, api.OutcomeFailure, r.Outcome, "outcome of %s, run %d", name, i+1)
			assert.Equal(t, job.code, exitCode(r), "exit code of %s, run %d", name, i+1)
			assert.Equal(t, i+1, r.Attempt, "attempt of %s", name)
			require.Len(t, r.Notes, 1, "notes of %s, run %d", name, i+1)
			assert.Contains(t, r.Notes[0], job.says, "note of %s, run %d", name, i+1)
		}
	}
	reports := got.Await(t, 3*len(jobs))
	for name, job := range jobs {
		if !slices.Contains(reports, name+" "+job.code+" permanently") {
			t.Errorf("%s: no report of its permanent failure in %q", name, reports)
		}
	}
	outputs := map[string]string{"log": a.Log(), "reports": strings.Join(reports, "\n")}
	for _, path := range []string{"/jobs", "/status", "/metrics", "/config/status"} {
		outputs[path] = a.MustGet(path)
	}
	for name := range jobs {
		for _, of := range []string{"", "/runs", "/why", "/next"} {
			outputs[name+of] = a.MustGet("/jobs/" + name + of)
		}
	}
	for where, text := range outputs {
		if strings.Contains(text, secret) {
			t.Errorf("the environment shows in %s", where)
		}
	}
	for _, r := range a.runs("healthy") {
		if r.Outcome != api.OutcomeSuccess {
			t.Errorf("healthy: %+v", r)
		}
	}
	why, err := a.Why("healthy")
	if err != nil || len(why.Missed) > 0 {
		t.Errorf("healthy missed %+v, %v", why.Missed, err)
	}
}
