//go:build unix

package scheduler

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// runOnce starts a job by hand, and returns the event of its end.
func (a *agent) runOnce(t *testing.T, job string) Event {
	t.Helper()
	must(t, a.StartJob(t.Context(), job))
	for {
		if e := <-a.events; e.Kind == RunFinished {
			return e
		}
	}
}

func TestVariableFromFile(t *testing.T) {
	a := newAgent(t)
	file := filepath.Join(a.dir, "licence")
	job := a.shell(t, "j", never, `rm licence; echo "$LICENCE ${#LICENCE}"`)
	job.MaskSecrets = true
	job.Environment = []jobspec.EnvVar{{Key: "LICENCE", FromFile: file, Secrecy: jobspec.SecretAlways}}
	a.Apply(Plan{Jobs: []*jobspec.Job{job}})

	for content, want := range map[string]string{"first-value\n": "*** 11", "second-value": "*** 12"} {
		must(t, os.WriteFile(file, []byte(content), 0o600))
		if got := a.runOnce(t, "j").Run.Output; len(got) != 1 || got[0].Text != want {
			t.Errorf("%v, want %q", got, want)
		}
	}
	missing := a.runOnce(t, "j").Run
	cause, _ := missing.Explain()
	assert.Equal(t, history.Failure, missing.Outcome, "outcome without the file")
	assert.Contains(t, cause, "LICENCE", "the cause should name the variable")
	assert.Contains(t, cause, file, "the cause should name the file")
}

func TestMissingSecretFailsEvenIfExitCodesAreIgnored(t *testing.T) {
	a := newAgent(t)
	job := a.shell(t, "j", never, "true")
	job.FailsWhen = jobspec.FailsWhen{}
	job.Environment = []jobspec.EnvVar{{Key: "LICENCE", FromFile: filepath.Join(a.dir, "missing")}}
	a.Apply(Plan{Jobs: []*jobspec.Job{job}})

	record := a.runOnce(t, "j").Run
	cause, notes := record.Explain()
	assert.Equal(t, history.Failure, record.Outcome, "outcome")
	assert.Regexp(t, "^not started: variable LICENCE", cause, "cause")
	assert.Empty(t, notes, "notes")
}

func TestVariableFollowsNoLinkOfAnotherAccount(t *testing.T) {
	testutil.Root(t)
	dir := t.TempDir()
	link := filepath.Join(dir, "link")
	must(t, os.WriteFile(filepath.Join(dir, "private"), []byte("value"), 0o600))
	must(t, os.Symlink("private", link))
	job := jobspec.Job{RunAs: &jobspec.RunAs{UID: new(uint32(1))}, Environment: []jobspec.EnvVar{{Key: "A", FromFile: link}}}
	for owner, want := range map[int]string{0: "A=value", 1: "A="} { // Kubernetes provides secrets through links of root.
		must(t, os.Lchown(link, owner, owner))
		spec := run.Spec{Env: []string{"A="}}
		readFileVariables(&job, &spec)
		if spec.Env[0] != want || (spec.Refusal == "") != (owner == 0) {
			t.Errorf("a link of account %d: %q, refusal %q", owner, spec.Env, spec.Refusal)
		}
	}
}

func TestSecretsOfVariables(t *testing.T) {
	active := activeRun{job: &jobspec.Job{MaskSecrets: true, Environment: []jobspec.EnvVar{
		{Key: "SORT_KEY", Value: "shown", Secrecy: jobspec.SecretNever},
		{Key: "CASSANDRA_KEYSPACE", Value: "shown"},
		{Key: "LICENCE", Value: "two", Secrecy: jobspec.SecretAlways},
		{Key: "DATABASE_URL", Value: "postgres://app:three@db"},
	}}}
	got := active.secrets([]string{"PWD=/shown", "SORT_KEY=shown", "MYSQL_PWD=one"})
	assert.Equal(t, []string{"one", "two", "three"}, got, "secrets")
}
