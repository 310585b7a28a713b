package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/yacron2/yacron2/internal/testcluster"
)

// What a job has printed survives a kill of its agent, whether the job survives it too or is lost.
func TestOutputSurvivesACrash(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	script := "cd " + dir + "; echo $$ >$YACRON2_JOB_NAME; seq 2000; until [ -e go ]; do sleep 0.05; done; echo last; exit 1"
	a := newAlone(t, testcluster.Options{Durable: true},
		testcluster.Job{Name: "adopted", Schedule: manualOnly, Command: script, More: captured},
		testcluster.Job{Name: "lost", Schedule: manualOnly, Command: script, More: captured})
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
		start, err := a.Client.StartRun(t.Context(), name)
		if err != nil {
			t.Fatal(err)
		}
		ids[name] = start.RunID
		testcluster.Eventually(t, "the output so far", prints(name, before.String(), "-run", start.RunID))
		awaitStored(t, a.Node, name)
	}
	a.Kill()
	var pid int
	text, _ := os.ReadFile(filepath.Join(dir, "lost"))
	if _, err := fmt.Sscan(string(text), &pid); err != nil || syscall.Kill(-pid, syscall.SIGKILL) != nil {
		t.Fatalf("cannot kill the job %q: %v", text, err)
	}
	a.restart()
	write(t, filepath.Join(dir, "go"), "", 0o600)
	for name, want := range map[string]string{"adopted": before.String() + "last\n", "lost": before.String()} {
		if err := prints(name, want, "-run", ids[name], "-f")(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		testcluster.Eventually(t, "the last lines of "+name, prints(name, want[len(want)-400:]))
	}
}
