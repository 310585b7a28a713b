package agent

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestReportsWaitForTheirJob(t *testing.T) {
	for _, then := range []string{"reload", "restart", "reload during the run"} {
		t.Run(then, func(t *testing.T) {
			dir, now := t.TempDir(), time.Now()
			config, sent := filepath.Join(dir, "agent.yaml"), filepath.Join(dir, "sent")
			process := run.Start(run.Spec{JobName: "j", Argv: []string{"/bin/sh", "-c", "until [ -e go ]; do sleep 0.01; done; exit 3"}, Dir: dir, Env: os.Environ()})
			end := func() {
				testutil.Must(t, os.WriteFile(filepath.Join(dir, "go"), nil, 0o600))
				<-process.Done()
			}
			defer end()
			file, err := history.OpenFile(history.DefaultFileConfig(filepath.Join(dir, "history.db")))
			testutil.Must(t, err)
			testutil.Must(t, file.AddStarted(history.Run{ID: "adopted", Job: "j", Attempt: 1, StartedAt: now, Process: new(process.Identity())}))
			for id, at := range map[string]time.Time{"stored": now, "old": now.Add(-25 * time.Hour)} {
				testutil.Must(t, file.AddRun(history.Run{ID: id, Job: "j", Outcome: history.Failure, FinishedAt: at, Unreported: true}))
			}
			file.AddMissed(history.Missed{Job: "j", Firing: now, At: now, Unreported: true})
			testutil.Must(t, file.Close())
			configure := func(job string) {
				hook := `{report: {shell: {command: 'echo "run=$YACRON2_RUN_ID" >>` + sent + `'}}}`
				testutil.Must(t, os.WriteFile(config, []byte("jobs: [{name: "+job+", command: x, schedule: '@yearly', onFailure: "+hook+", onMiss: "+hook+"}]"), 0o600))
			}
			configure("other")
			options := Options{ConfigFiles: []string{config}, DataDir: dir, Stdout: io.Discard, Stderr: io.Discard}
			a := launch(t, options)
			if n := a.reports.Reporter.Failed(); n != 1 {
				t.Errorf("%d reports count as failed, want the old one", n)
			}
			if then != "reload during the run" {
				end()
				testutil.Await(t, "the end of the run", func() bool { return !a.dispatcher.IsRunning("j") })
			}
			if then != "restart" {
				configure("j")
				testutil.Must(t, a.reloadFor(t.Context(), TriggerFile))
				testutil.Must(t, a.reloadFor(t.Context(), TriggerFile))
			}
			end()
			testutil.Must(t, a.Stop(t.Context()))
			if configure("j"); then == "restart" {
				testutil.Must(t, launch(t, options).Stop(t.Context()))
			}
			for range 2 {
				text, _ := os.ReadFile(sent)
				if got := slices.Sorted(strings.FieldsSeq(string(text))); !slices.Equal(got, []string{"run=", "run=adopted", "run=stored"}) {
					t.Fatalf("sent %q", got)
				}
				testutil.Must(t, launch(t, options).Stop(t.Context()))
			}
		})
	}
}
