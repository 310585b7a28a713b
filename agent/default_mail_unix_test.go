//go:build unix

package agent

import (
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

// runToEnd starts a job, and waits for its result.
func (a *testAgent) runToEnd(job string) {
	a.t.Helper()
	a.wantStatus("POST", "/jobs/"+job+"/start", 200)
	testutil.Await(a.t, "the end of "+job, func() bool {
		status, _ := a.dispatcher.Job(job)
		return status.LastRun != nil
	})
}

// mailNow sends the open failures and waits for their delivery.
func (a *testAgent) mailNow() {
	a.t.Helper()
	require.NoError(a.t, a.alarms.Stop(a.t.Context()))
	a.alarms.Flush(a.t.Context())
	require.NoError(a.t, a.Stop(a.t.Context()))
}

func (a *testAgent) whyNoAlerts() string {
	a.t.Helper()
	node, err := a.client.Node(a.t.Context())
	require.NoError(a.t, err)
	return node.NoAlerts
}

const failingBackup = `
jobs:
  - {name: backup, schedule: "@yearly", command: "echo no space left >&2; exit 1"}
`

func TestFailureIsMailedByDefault(t *testing.T) {
	mails := testutil.Sendmail(t)
	receiver := webhooktest.New(t, nil)
	a := startAgent(t, failingBackup+`
  - {name: hooked, schedule: "@yearly", command: "exit 1", onFailure: {report: {webhook: {url: {value: "`+receiver.URL+`"}}}}}
`, "")
	assert.Empty(t, a.whyNoAlerts())
	a.runToEnd("backup")
	a.runToEnd("hooked")
	a.mailNow()

	account, err := user.Current()
	require.NoError(t, err)
	assert.Contains(t, mails(), "\nTo: "+account.Username+"\n")
	assert.Contains(t, mails(), "\nSubject: Job backup failed on node-a\n")
	assert.Contains(t, mails(), "\n| no space left\n")
	assert.NotContains(t, mails(), "hooked", "the job's own hook has reported the failure")
}

func TestShellHookLeavesTheDefaultMailOn(t *testing.T) {
	mails := testutil.Sendmail(t)
	a := startAgent(t, `jobs: [{name: backup, schedule: "@yearly", command: "exit 1", onFailure: {report: {shell: {command: "true"}}}}]`, "")
	a.runToEnd("backup")
	a.mailNow()
	assert.Contains(t, mails(), "\nSubject: Job backup failed on node-a\n")
}

func TestMailAboutATimeLimitQuotesNoStandardOutput(t *testing.T) {
	mails := testutil.Sendmail(t)
	a := startAgent(t, `jobs: [{name: export, schedule: "@yearly", executionTimeout: 0.5, command: "echo 1,ann@example.org; exec sleep 60"}]`, "")
	a.runToEnd("export")
	a.mailNow()
	assert.Contains(t, mails(), "timed out")
	assert.NotContains(t, mails(), "ann@example.org")
}

func TestDefaultMailDoesNotRepeatCronMail(t *testing.T) {
	testutil.Root(t)
	mails := testutil.Sendmail(t)
	crontab := filepath.Join(t.TempDir(), "crontab")
	require.NoError(t, os.WriteFile(crontab, []byte("@yearly root ls /missing\n@yearly root false\n"), 0o600))
	a := startAgent(t, "crontabs: {system: ["+crontab+"]}\n", "")
	a.runToEnd("crontab:ls")
	testutil.Await(t, "cron mail", func() bool { return mails() != "" })
	a.runToEnd("crontab:false")
	a.mailNow()

	assert.Contains(t, mails(), "Job crontab:false failed", "cron mail is not sent without output")
	assert.NotContains(t, mails(), "crontab:ls")
}

func TestCopiedCrontabMailsItsOutputToMAILTO(t *testing.T) {
	mails := testutil.Sendmail(t)
	crontab := "@yearly echo before\nMAILTO=ops@example.org\n@yearly echo out; echo err >&2; exit 1\n"
	a := startNode(t, "node-a", "history: {keepStdout: false}", "", map[string]string{"a.crontab": crontab})
	assert.Empty(t, a.loaded.Load().Problems.Warnings())
	a.runToEnd("a.crontab:1")
	a.runToEnd("a.crontab:3")
	testutil.Await(t, "cron mail", func() bool { return mails() != "" })
	a.mailNow()

	assert.Contains(t, mails(), "\nTo: ops@example.org\n")
	assert.Contains(t, mails(), "\n\nout\nerr\n")
	assert.Equal(t, 1, strings.Count(mails(), "\nSubject: "), "the number of mails")
}

func TestEmptyOnProblemTurnsTheMailOff(t *testing.T) {
	mails := testutil.Sendmail(t)
	a := startAgent(t, "onProblem: {}"+failingBackup, "")
	assert.Empty(t, a.loaded.Load().Problems.Warnings())
	assert.Equal(t, "onProblem has no receivers on node-a", a.whyNoAlerts())
	a.runToEnd("backup")
	a.mailNow()
	assert.Empty(t, mails())
}

func TestSendmailThatIsInstalledLaterIsUsed(t *testing.T) {
	a := startAgent(t, failingBackup, "")
	assert.Equal(t, "set onProblem, or install sendmail", a.whyNoAlerts())

	mails := testutil.Sendmail(t)
	a.reloadIfChanged(t.Context(), true)
	assert.Empty(t, a.whyNoAlerts())
	answers, err := a.client.TestOnProblem(t.Context(), "")
	require.NoError(t, err)
	assert.Equal(t, []api.ReportAnswer{{Hook: "onProblem", Reporter: "sendmail", Delivered: true, Answer: "exit code 0"}}, answers)
	assert.Contains(t, mails(), "Problems are reported here")
}

func TestMembersAgreeOnWhoSendsTheDefaultMail(t *testing.T) {
	testutil.Long(t, "nodes publish their settings every five seconds")
	testutil.Sendmail(t)
	agents := startCluster(t, 3, failingBackup, "")
	awaitSender := func(want string, agents ...*testAgent) {
		t.Helper()
		for _, a := range agents {
			testutil.Await(t, "the sender "+want, func() bool { return a.alarms.ProblemSender() == want })
		}
	}
	awaitSender("node-a", agents...)

	c := agents[2]
	c.write("alerts.yaml", "onProblem: {}")
	awaitSender("", agents...)

	c.write("alerts.yaml", `onProblem: {report: {shell: {command: "true"}}}`)
	awaitSender("node-c", agents...)
	testutil.Await(t, "the stored setting of node-c", func() bool {
		report, _ := hostjobs.ReportOf(agents[0].history.Host("node-c"))
		return report.OnProblem == health.SectionWithReceivers
	})
	require.NoError(t, c.Stop(t.Context()))
	awaitSender("", agents[0])
	assert.Contains(t, agents[0].whyNoAlerts(), "node-c has onProblem, but is not available")
}
