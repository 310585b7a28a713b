//go:build unix

package scheduler

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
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
		{Key: "DATABASE_URL", Value: "postgres://app:third-one@db"},
		{Key: "PIN_KEY", Value: "guessed"},
		{Key: "DSN", Value: "pg://app:part@db", Secrecy: jobspec.SecretAlways},
	}}}
	got := active.secrets([]string{"PWD=/shown", "SORT_KEY=shown", "MYSQL_PWD=first-one", "DB_PASS=short"})
	assert.Equal(t, []string{"first-one", "two", "third-one", "pg://app:part@db", ":part@"}, got, "secrets")
}

// Only a run with a secret loses the direct connection to the agent's output.
func TestUncapturedOutputIsMaskedOnlyWithASecret(t *testing.T) {
	hook := &report.Hooks{Webhook: &report.Webhook{URL: report.Secret{FromFile: "/run/hook"}}}
	for name, c := range map[string]struct {
		job       jobspec.Job
		inherited string
		want      bool
	}{
		"nothing":          {jobspec.Job{}, "LANG=en_GB.UTF-8", false},
		"a doubtful name":  {jobspec.Job{}, "KEYSTORE_TYPE=long-enough", false},
		"a clear name":     {jobspec.Job{}, "PGPASSWORD=long-enough", true},
		"a source":         {jobspec.Job{SecretEnv: map[string]jobspec.Secrecy{"A": jobspec.SecretAlways}}, "A=x", true},
		"a withheld value": {jobspec.Job{WithheldEnv: []string{"PGPASSWORD"}}, "PGPASSWORD=long-enough", false},
		"a file":           {jobspec.Job{Environment: []jobspec.EnvVar{{Key: "A", FromFile: "/nonexistent", Secrecy: jobspec.SecretAlways}}}, "B=x", true},
		"a receiver":       {jobspec.Job{OnFailure: hook}, "B=x", true},
	} {
		c.job.MaskSecrets = true
		active := activeRun{job: &c.job, record: history.Run{Token: 123456789}}
		assert.Equal(t, c.want, active.spec(runHost{environ: []string{c.inherited}}, time.Time{}).MaskUncaptured, "masking with %s", name)
	}
}

func TestOtherAccountInheritsNoSecret(t *testing.T) {
	host := runHost{environ: []string{"AWS_SECRET_ACCESS_KEY=a", "DATABASE_URL=pg://app:b@db", "API_TOKEN=c", "AWS_REGION=d"}}
	active := activeRun{job: &jobspec.Job{WithheldEnv: []string{"YACRON2_HTTP_TOKEN"}, Environment: []jobspec.EnvVar{{Key: "API_TOKEN", Value: "c"}}}}
	got := withoutVariables(active.environment(host, time.Time{}), jobspec.AgentVariables)
	assert.Equal(t, []string{"AWS_REGION=d", "API_TOKEN=c"}, got, "environment")
}
