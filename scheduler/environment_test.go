package scheduler

import (
	"os"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/valuefile"
)

func TestEnvironment(t *testing.T) {
	h := newHarness(t, me, history.NewMemory())
	uid := uint32(1000)
	at := time.Date(2031, 2, 3, 4, 5, 6, 0, time.UTC)
	h.cfg.Environ = inheritedEnvironment([]string{"A=1", "B=2", "A=3", "HOME=/root", "LOGNAME=root", "SHELL=/bin/sh", "HOSTNAME=box", "NOTHING", "=x",
		"NOTIFY_SOCKET=/run/x", "WATCHDOG_USEC=1", "WATCHDOG_PID=1", "LISTEN_FDS=1", "LISTEN_PID=1", "LISTEN_FDNAMES=x",
		"INVOCATION_ID=1", "JOURNAL_STREAM=8:1",
		"YACRON2_FIRING=old", "YACRON2_OUTPUT=/old", "YACRON2_FENCING_TOKEN=9", "YACRON2_HTTP_TOKEN=kept"})
	for name, c := range map[string]struct {
		job    jobspec.Job
		active *activeRun
		want   []string
	}{
		"manual": {jobspec.Job{Name: "j"}, &activeRun{record: history.Run{ID: "r1", Attempt: 1}}, []string{
			"A=3", "B=2", "HOME=/root", "LOGNAME=root", "SHELL=/bin/sh", "HOSTNAME=box", "YACRON2_HTTP_TOKEN=kept",
			"YACRON2_JOB_NAME=j", "YACRON2_ATTEMPT=1", "YACRON2_RUN_ID=r1", "YACRON2_NODE=b", "YACRON2_DATE=2031-02-05", "YACRON2_OUTPUT=" + valuefile.Unavailable}},
		"everything": {jobspec.Job{Name: "j", RunAs: &jobspec.RunAs{UID: &uid, Login: "joe", Home: "/home/joe", Shell: "/bin/zsh"},
			Environment: []jobspec.EnvVar{{Key: "B", Value: "5"}, {Key: "C", Value: "x=y"}, {Key: "HOME", Value: "/srv"}, {Key: "YACRON2_NODE", Value: "forged"}}},
			&activeRun{record: history.Run{ID: "r1", Attempt: 3, Token: 12, Firing: at}}, []string{
				"A=3", "B=5", "HOME=/srv", "LOGNAME=joe", "SHELL=/bin/zsh", "HOSTNAME=box", "YACRON2_HTTP_TOKEN=kept", "USER=joe",
				"C=x=y", "YACRON2_NODE=b", "YACRON2_JOB_NAME=j", "YACRON2_ATTEMPT=3", "YACRON2_RUN_ID=r1",
				"YACRON2_DATE=2031-02-03", "YACRON2_OUTPUT=" + valuefile.Unavailable, "YACRON2_FIRING=2031-02-03T04:05:06Z", "YACRON2_FENCING_TOKEN=12"}},
		"no account": {jobspec.Job{Name: "j", RunAs: &jobspec.RunAs{UID: &uid}}, &activeRun{record: history.Run{ID: "r1", Attempt: 1}}, []string{
			"A=3", "B=2", "HOME=/root", "LOGNAME=root", "SHELL=/bin/sh", "HOSTNAME=box", "YACRON2_HTTP_TOKEN=kept",
			"YACRON2_JOB_NAME=j", "YACRON2_ATTEMPT=1", "YACRON2_RUN_ID=r1", "YACRON2_NODE=b", "YACRON2_DATE=2031-02-05", "YACRON2_OUTPUT=" + valuefile.Unavailable}},
		"secrets of the agent": {jobspec.Job{Name: "j", WithheldEnv: []string{"A", "YACRON2_HTTP_TOKEN"}}, &activeRun{record: history.Run{ID: "r1", Attempt: 1}}, []string{
			"B=2", "HOME=/root", "LOGNAME=root", "SHELL=/bin/sh", "HOSTNAME=box",
			"YACRON2_JOB_NAME=j", "YACRON2_ATTEMPT=1", "YACRON2_RUN_ID=r1", "YACRON2_NODE=b", "YACRON2_DATE=2031-02-05", "YACRON2_OUTPUT=" + valuefile.Unavailable}},
		"a secret that the job lists": {jobspec.Job{Name: "j", WithheldEnv: []string{"A", "B"}, Environment: []jobspec.EnvVar{{Key: "A", Value: "9"}}}, &activeRun{record: history.Run{ID: "r1", Attempt: 1}}, []string{
			"HOME=/root", "LOGNAME=root", "SHELL=/bin/sh", "HOSTNAME=box", "A=9",
			"YACRON2_JOB_NAME=j", "YACRON2_ATTEMPT=1", "YACRON2_RUN_ID=r1", "YACRON2_NODE=b", "YACRON2_DATE=2031-02-05", "YACRON2_OUTPUT=" + valuefile.Unavailable}},
	} {
		t.Run(name, func(t *testing.T) {
			c.active.job = &c.job
			got := c.active.environment(h.runs.runHost(), at.AddDate(0, 0, 2))
			equal(t, "environment", got, c.want)
		})
	}
	account, err := user.LookupId(strconv.Itoa(os.Geteuid()))
	must(t, err)
	host, _ := os.Hostname()
	equal(t, "of nothing", inheritedEnvironment(nil), []string{"SHELL=/bin/sh", "HOME=" + account.HomeDir, "LOGNAME=" + account.Username, "HOSTNAME=" + host})
}

// environmentOf returns the variables of a job under an agent with the given environment and working directory.
func environmentOf(t *testing.T, job jobspec.Job, dir string, environ ...string) []string {
	t.Helper()
	env, err := Trial{Job: &job, Environ: environ, Dir: dir}.Environment(t.Context())
	must(t, err)
	return env
}

func TestOnlyTheDirectoriesOfTheAgentsOwnServiceAreRemoved(t *testing.T) {
	ownService := "SYSTEMD_EXEC_PID=" + strconv.Itoa(os.Getpid())
	otherService := "SYSTEMD_EXEC_PID=" + strconv.Itoa(os.Getppid())
	for _, kind := range []string{"RUNTIME", "STATE", "CACHE", "LOGS", "CONFIGURATION"} {
		pair := kind + "_DIRECTORY=/x"
		assert.Contains(t, inheritedEnvironment([]string{pair}), pair, "without systemd")
		assert.Contains(t, inheritedEnvironment([]string{pair, "INVOCATION_ID=1", otherService}), pair, "below a different service")
		assert.NotContains(t, inheritedEnvironment([]string{pair, "INVOCATION_ID=1", ownService}), pair, "as a service")
	}
}

func TestShellVariableCanRunCommands(t *testing.T) {
	for _, shell := range []string{"/usr/sbin/nologin", "/sbin/nologin", "/bin/false"} {
		asService := jobspec.Job{RunAs: &jobspec.RunAs{Login: "www-data", Shell: shell}}
		assert.Contains(t, environmentOf(t, asService, "", "SHELL=/bin/zsh"), "SHELL=/bin/sh", "the job's account has %s", shell)
		assert.Contains(t, environmentOf(t, jobspec.Job{}, "", "SHELL="+shell), "SHELL=/bin/sh", "the agent's account has %s", shell)

		asService.Environment = []jobspec.EnvVar{{Key: "SHELL", Value: shell}}
		assert.Contains(t, environmentOf(t, asService, ""), "SHELL="+shell, "the job sets %s", shell)
	}
}

func TestPWDNamesTheWorkingDirectory(t *testing.T) {
	assert.Contains(t, environmentOf(t, jobspec.Job{WorkingDirectory: "/srv/shop"}, "/", "PWD=/old"), "PWD=/srv/shop", "with workingDirectory")
	assert.Contains(t, environmentOf(t, jobspec.Job{}, "/", "PWD=/old"), "PWD=/", "in the directory of a service")

	dir := t.TempDir()
	t.Chdir(dir)
	env := environmentOf(t, jobspec.Job{}, "", "PWD=/old")
	assert.Contains(t, env, "PWD="+dir, "in the agent's directory")
	assert.NotContains(t, env, "PWD=/old", "in the agent's directory")
}

func TestArgvAndCredential(t *testing.T) {
	argv := func(j *jobspec.Job) []string {
		argv, _ := j.Argv(nil)
		return argv
	}
	equal(t, "line", argv(&jobspec.Job{Command: jobspec.Command{Line: "a | b"}, Shell: "/bin/bash"}), []string{"/bin/bash", "-c", "a | b"})
	equal(t, "default shell", argv(&jobspec.Job{Command: jobspec.Command{Line: ""}}), []string{"/bin/sh", "-c", ""})
	equal(t, "list", argv(&jobspec.Job{Command: jobspec.Command{Argv: []string{"a b", "$c"}}, Shell: "/bin/bash"}), []string{"a b", "$c"})
	uid, gid := uint32(7), uint32(8)
	if credential(nil) != nil || credential(&jobspec.RunAs{}) != nil {
		t.Error("a credential for nobody")
	}
	got := credential(&jobspec.RunAs{UID: &uid, GID: &gid, Groups: []uint32{9}})
	assert.Equal(t, &run.Credential{UID: 7, GID: 8, Groups: []uint32{9}}, got, "credential")
}

func TestRunIDsSortByTimeAndAreUnique(t *testing.T) {
	now := time.UnixMilli(1_700_000_000_000)
	var ids []string
	for i := range 1000 {
		ids = append(ids, newRunID(now.Add(time.Duration(i)*time.Millisecond)))
	}
	if !slices.IsSorted(ids) {
		t.Error("not sorted")
	}
	seen := map[string]bool{}
	for range 10000 {
		id := newRunID(now)
		if seen[id] {
			t.Fatalf("the ID %s was generated twice", id)
		}
		if len(id) != 32 {
			t.Fatalf("the ID %s has %d characters, want 32", id, len(id))
		}
		seen[id] = true
	}
}

// In a cluster, the job then moves to a node that has the variable.
func TestNodeWithoutAVariableIsNotReadyForItsJob(t *testing.T) {
	job := &jobspec.Job{Name: "reset", Environment: []jobspec.EnvVar{{Key: "TENANT", MissingSource: "DEMO_TENANT"}}}
	lacks := FindLacks([]*jobspec.Job{job}, run.Obstacle)
	assert.Equal(t, "variable TENANT: DEMO_TENANT is not set in the agent's environment", lacks["reset"])
}

func TestRunThatReadsAWithheldVariableIsRefused(t *testing.T) {
	host := runHost{environ: []string{"CACHE_KEY=shop", "CACHE=/cache"}}
	for name, c := range map[string]struct {
		change    func(*jobspec.Job)
		isRefused bool
	}{
		"withheld":           {func(*jobspec.Job) {}, true},
		"same account":       {func(j *jobspec.Job) { j.WithheldEnv = nil }, false},
		"passed on":          {func(j *jobspec.Job) { j.Environment = []jobspec.EnvVar{{Key: "CACHE_KEY"}} }, false},
		"the agent lacks it": {func(j *jobspec.Job) { j.Command.Line = "x $CACHE $OTHER_KEY" }, false},
		"machine's crontab":  {func(j *jobspec.Job) { j.Crontab = new(jobspec.Crontab) }, false},
	} {
		job := &jobspec.Job{Command: jobspec.Command{Line: "x $CACHE/$CACHE_KEY"}, WithheldEnv: []string{}}
		c.change(job)
		refusal := (&activeRun{job: job}).spec(host, time.Now()).Refusal
		assert.Equal(t, c.isRefused, strings.Contains(refusal, "the command reads CACHE_KEY"), "%s: refusal %q", name, refusal)
	}
}

func TestRunThatReadsASkippedVariableIsRefused(t *testing.T) {
	for name, c := range map[string]struct {
		line      string
		inherited []string
		own       []jobspec.EnvVar
		isRefused bool
	}{
		"skipped":            {line: "rm data/$SUBDIR", isRefused: true},
		"with a default":     {line: "rm data/${SUBDIR-tmp}"},
		"different variable": {line: "rm data/$OTHER"},
		"inherited":          {line: "rm data/$SUBDIR", inherited: []string{"SUBDIR=tmp"}},
		"set by the job":     {line: "rm data/$SUBDIR", own: []jobspec.EnvVar{{Key: "SUBDIR", Value: "tmp"}}},
	} {
		job := &jobspec.Job{Command: jobspec.Command{Line: c.line}, Environment: c.own, EnvFile: "app.env", SkippedVariables: []string{"SUBDIR"}}
		refusal := (&activeRun{job: job}).spec(runHost{environ: c.inherited}, time.Now()).Refusal
		if c.isRefused {
			assert.Contains(t, refusal, "the command reads SUBDIR, whose line in env_file app.env is skipped", name)
		} else {
			assert.Empty(t, refusal, name)
		}
	}
}

func TestPasswordInTheCommandIsMasked(t *testing.T) {
	job := &jobspec.Job{Command: jobspec.Command{Line: "curl https://app:long-password@host"}, MaskSecrets: true}
	spec := (&activeRun{job: job}).spec(runHost{}, time.Now())
	assert.Equal(t, []string{"long-password"}, spec.Secrets(), "secrets")
	assert.True(t, spec.MaskUncaptured, "uncaptured output should be masked too")
}

func TestPathExtendsThatOfTheAgent(t *testing.T) {
	for isLiteral, want := range map[bool]string{false: "PATH=/own:/agent", true: "PATH=/own:$PATH"} {
		job := &jobspec.Job{Name: "j", Environment: []jobspec.EnvVar{{Key: "PATH", Value: "/own:$PATH"}}, LiteralPath: isLiteral}
		active := &activeRun{job: job}
		assert.Contains(t, active.environment(runHost{environ: []string{"PATH=/agent"}}, time.Time{}), want, "environment with LiteralPath %v", isLiteral)
	}
}
