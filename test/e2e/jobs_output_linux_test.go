package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// killJob kills the job that has written its process ID to pidFile. It waits for the end of that process, because the
// next agent would adopt a job that is still running.
func killJob(t *testing.T, pidFile string) {
	t.Helper()
	text, err := os.ReadFile(pidFile)
	testutil.Must(t, err)
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	testutil.Must(t, err)
	testutil.Must(t, syscall.Kill(-pid, syscall.SIGKILL))
	testutil.Await(t, "the end of the job", func() bool {
		stat := testutil.ProcStat(pid)
		return len(stat) == 0 || stat[0] == "Z"
	})
}

// What a job has printed survives a kill of its agent, whether the job survives it too or is lost. The next
// agent masks the same secrets.
func TestOutputSurvivesACrash(t *testing.T) {
	testutil.Long(t, "its work could outlast the time limit on a slow machine")
	t.Parallel()
	dir := t.TempDir()
	script := "cd " + dir + "; echo $$ >$YACRON2_JOB_NAME; seq 2000; until [ -e go ]; do sleep 0.05; done; echo $API_TOKEN; exit 1"
	more := captured + "parameters: [{name: API_TOKEN}]\n"
	a := newAlone(t, testcluster.Options{Durable: true},
		testcluster.Job{Name: "adopted", Schedule: manualOnly, Command: script, More: more},
		testcluster.Job{Name: "lost", Schedule: manualOnly, Command: script, More: more})
	a.begin()
	var before strings.Builder
	for n := 1; n <= 2000; n++ {
		fmt.Fprintln(&before, n)
	}
	ids := map[string]string{}
	prints := func(job, want string, options ...string) func() error {
		return func() error {
			out, hint, code := a.Command(append([]string{"job", "logs", job}, options...)...)
			if code != 0 || !strings.HasSuffix(out, want) || len(options) > 0 && out != want {
				return fmt.Errorf("exit status %d, %d bytes: %s", code, len(out), hint)
			}
			return nil
		}
	}
	for _, name := range []string{"adopted", "lost"} {
		started, hint, _ := a.Command("job", "run", name, "-set", "API_TOKEN=only-for-this-run")
		if ids[name] = regexp.MustCompile(`[0-9a-f]{32}`).FindString(started); ids[name] == "" {
			t.Fatalf("%s did not start: %s%s", name, started, hint)
		}
		testcluster.Eventually(t, "the output so far", prints(name, before.String(), "-run", ids[name]))
		awaitStored(t, a.Node, name)
	}
	a.Kill()
	killJob(t, filepath.Join(dir, "lost"))
	a.restart()
	write(t, filepath.Join(dir, "go"), "", 0o600)
	for name, want := range map[string]string{"adopted": before.String() + "***\n", "lost": before.String()} {
		assert.NoError(t, prints(name, want, "-run", ids[name], "-f")(), "output of %s after the crash", name)
		testcluster.Eventually(t, "the last lines of "+name, prints(name, want[len(want)-400:]))
	}
}

// A job that prints more than the disk holds leaves room for the journal and the history.
func TestOutputDoesNotFillTheDisk(t *testing.T) {
	testutil.Long(t, "its work could outlast the time limit on a slow machine")
	t.Parallel()
	testutil.Namespaces(t)
	// $4 is the agent's configuration directory.
	const smallDisk = `d=$4/../data; mkdir -p "$d" && mount -t tmpfs -o size=40m none "$d" && head -c 36M /dev/zero >"$d/other" && exec "$@"`
	a := newAlone(t, testcluster.Options{Durable: true, OmitLogs: true, Places: func(string) testcluster.Place {
		return testcluster.Place{Prefix: []string{"unshare", "-m", "sh", "-c", smallDisk, "sh"}}
	}},
		testcluster.Job{Name: "loud", Schedule: manualOnly, Command: "head -c 5000000 /dev/urandom | base64; echo last", More: captured},
		testcluster.Job{Name: "next", Schedule: manualOnly, Command: "true"})
	a.begin()
	loud := a.run("loud")
	if next := a.run("next"); loud.Outcome != api.OutcomeSuccess || next.Outcome != api.OutcomeSuccess {
		t.Errorf("the runs are %+v and %+v", loud, next)
	}
	awaitStored(t, a.Node, "next")
	out, notes, code := a.Command("job", "logs", "loud", "-run", loud.ID)
	assert.Zero(t, code, "exit code of job logs: %s", notes)
	assert.Regexp(t, `\nlast\n$`, out[max(0, len(out)-80):], "end of the output")
	assert.Contains(t, notes, "lines left out: not kept", "standard error of job logs")
	if log := a.Log(); strings.Contains(log, "no space left") || !strings.Contains(log, "output of jobs is not stored") {
		t.Error("the disk was full, or the log has no warning")
	}
}
