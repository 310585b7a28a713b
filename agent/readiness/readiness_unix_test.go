//go:build unix

package readiness

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func newJob() *jobspec.Job {
	return &jobspec.Job{
		Name: "j", Enabled: true, ClusterPolicy: election.Leader, Nodes: election.Selector{"web"},
		Command: jobspec.Command{Line: "true"},
	}
}

// newMonitor returns a Monitor, and what its backend gets after Attach.
func newMonitor(t *testing.T, obstacle func(run.Spec) string) (*Monitor, <-chan election.Lacks) {
	m := &Monitor{Obstacle: obstacle, Logger: hclog.NewNullLogger()}
	t.Cleanup(m.Stop)
	results := make(chan election.Lacks, 10)
	m.Attach(func(lacks election.Lacks) { results <- lacks })
	<-results
	return m, results
}

func TestNodeBecomesReadyWithoutAReload(t *testing.T) {
	for name, need := range map[string]func(j *jobspec.Job, path string){
		"secret":    func(j *jobspec.Job, path string) { j.Environment = []jobspec.EnvVar{{Key: "DB", FromFile: path}} },
		"directory": func(j *jobspec.Job, path string) { j.WorkingDirectory = filepath.Dir(path) },
		"shell":     func(j *jobspec.Job, path string) { j.Shell = path },
		"script":    func(j *jobspec.Job, path string) { j.Command.Line = path + " --all | cat" },
		"program": func(j *jobspec.Job, path string) {
			j.Command = jobspec.Command{Argv: []string{filepath.Base(path)}}
			j.Environment = []jobspec.EnvVar{{Key: "PATH", Value: filepath.Dir(path)}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				path := filepath.Join(t.TempDir(), "needed", "needed")
				job := newJob()
				need(job, path)
				m, results := newMonitor(t, run.Obstacle)
				m.Apply([]*jobspec.Job{job})
				if len(results) != 1 || !strings.Contains((<-results)["j"], "needed") {
					t.Fatal("the backend does not know what is missing")
				}

				testutil.Must(t, os.Mkdir(filepath.Dir(path), 0o700))
				testutil.Must(t, os.WriteFile(path, []byte("content"), 0o700))
				<-time.After(checkEvery + time.Second)
				if len(results) != 1 || len(<-results) > 0 {
					t.Error("the backend does not know of the repair")
				}
			})
		})
	}
}

func TestWhatIsNoLack(t *testing.T) {
	for name, change := range map[string]func(*jobspec.Job){
		"a word for the shell": func(j *jobspec.Job) { j.Command.Line = "cd /missing" },
		"a variable in a path": func(j *jobspec.Job) { j.Command.Line = "/missing/$APP" },
		"a fallback":           func(j *jobspec.Job) { j.Command.Line += " || true" },
		"the home of a crontab": func(j *jobspec.Job) {
			j.Command.Line = "true"
			j.Crontab = &jobspec.Crontab{}
			j.WorkingDirectory = "/missing"
		},
		"an approval":          func(j *jobspec.Job) { j.Approval = true },
		"a disabled job":       func(j *jobspec.Job) { j.Enabled = false },
		"a job of other nodes": func(j *jobspec.Job) { j.Excluded = true },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				job := newJob()
				job.Command.Line = "/missing/program"
				change(job)
				m, results := newMonitor(t, run.Obstacle)
				m.Apply([]*jobspec.Job{job})
				if len(results) > 0 {
					t.Errorf("the monitor reported %v, want no report", <-results)
				}
			})
		})
	}
}

// The list for the other nodes is limited, so such a job could move jobs with nodes to different owners.
func TestLackOfAJobWithoutNodesIsNotAnnounced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		job := newJob()
		job.Nodes = nil
		job.Retry = jobspec.Retry{Maximum: 1, Elsewhere: true}
		m, results := newMonitor(t, func(run.Spec) string { return "missing" })
		m.Apply([]*jobspec.Job{job})
		assert.True(t, m.Lacks("j"), "the node should know that it cannot take over a retry")
		assert.Empty(t, results, "results for the other nodes")
	})
}

func TestCheckThatHangsBlocksNoReload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mount := make(chan string)
		m, results := newMonitor(t, func(run.Spec) string { return <-mount })
		m.Apply([]*jobspec.Job{newJob()})
		m.Apply(nil)
		mount <- "missing"
		synctest.Wait()
		if len(results) > 0 {
			t.Errorf("the result for the previous jobs was published: %v", <-results)
		}
	})
}
