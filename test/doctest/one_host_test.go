package doctest

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/test/lib/smtptest"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

// host is the machine of the pages about one host.
const host = "web1"

// newHost follows install.md on a machine on which the program is already installed.
func newHost(t *testing.T, binary string) *machines {
	m := newStoppedHost(t, binary)
	m.follow(host, readSection(t, "install.md", "2. Start the agent")...)
	return m
}

// newStoppedHost is like newHost, but does not start the agent.
func newStoppedHost(t *testing.T, binary string) *machines {
	t.Parallel()
	m := newMachines(t, binary, host)
	m.agentOptions = []string{"-node-name", host}
	return m
}

func TestPagesThatRunAsPrinted(t *testing.T) {
	t.Parallel()
	for _, example := range []struct{ page, first, last string }{
		{"history.md", "Find out what happened", "Search old output"},
		{"run-by-hand.md", "Run a job with a parameter", "Run past dates"},
		{"schedules.md", "Run a job once", "Run a job once"},
		{"schedules.md", "Skip holidays", "Skip holidays"},
		{"jobs.md", "Change a job", "Delete a job"},
		{"secrets.md", "1. Put the secret into a file", "3. Run the job"},
		{"chains.md", "Write the chain", "Approvals"},
		{"chains.md", "Wait for a file", "Run last night's round again"},
		{"limits.md", "Limit the load", "Limit the load"},
		{"repair.md", "Repair an outage", "3. Dismiss what nobody will repair"},
	} {
		t.Run(example.first, func(t *testing.T) {
			testutil.Long(t, "it follows a page with a real agent")
			newHost(t, testcluster.Binary(t)).follow(host, readSections(t, example.page, example.first, example.last)...)
		})
	}
}

func TestQuickStartAndGoProgram(t *testing.T) {
	m := newHost(t, testcluster.Binary(t))
	m.follow(host, readBlocks(t, "quickstart.md")...)

	program := m.path(workstation, "status.go")
	testutil.Must(t, os.WriteFile(program, []byte(readSection(t, "http-api.md", "The Go client")[0].text), 0o600))
	cmd := exec.Command("go", "run", program)
	cmd.Env = append(os.Environ(), "YACRON2_HTTP_ADDR="+m.client(host).Address())
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "the program of http-api.md: %s", out)
	assert.Contains(t, string(out), "disk-usage: success on ")
}

func TestReplaceCron(t *testing.T) {
	testutil.Root(t)
	m := newHost(t, testcluster.Binary(t))
	program := m.path(host, "/usr/bin/send-orders")
	require.NoError(t, os.WriteFile(program, []byte("#!/bin/sh\n"), 0o700))
	entry := "10,40 * * * * root " + program + "\n"
	require.NoError(t, os.WriteFile(m.path(host, "/etc/cron.d/shop"), []byte(entry), 0o600))
	m.follow(host, readSection(t, "from-cron.md", "2. Tell the agent where the crontabs are")...)
	m.follow(host, readSection(t, "from-cron.md", "3. Watch the first day")...)
}

func TestRetriesAndTimeLimit(t *testing.T) {
	testutil.Long(t, "it waits for retries and a time limit")
	blocks := readSections(t, "retries.md", "Retry a job that fails", "Never run a job twice at the same time")
	replaceText(blocks, `"* * * * *"`, `"*/15 * * * * * *"`)
	newHost(t, testcluster.Binary(t)).follow(host, blocks...)
}

func TestBackupIsSkippedWithoutItsDisk(t *testing.T) {
	testutil.Long(t, "it follows a page with a real agent")
	blocks := readSection(t, "conditions.md", "Back up to a disk that is not always there")
	replaceText(blocks, "/mnt/usb", t.TempDir())
	newHost(t, testcluster.Binary(t)).follow(host, blocks...)
}

// The blocks of text on the page are the messages in Slack.
func TestNotifications(t *testing.T) {
	testutil.Long(t, "the agent delays an alert")
	m := newHost(t, testcluster.Binary(t))
	slack := webhooktest.New(t, func(w http.ResponseWriter, _ int) { _, _ = io.WriteString(w, "ok") })
	blocks := append(readSections(t, "alerts.md", "1. Send all problems", "3. Notice a total outage"), readSection(t, "alerts.md", "Hooks")...)
	replaceText(blocks, "https://hooks.slack.com", slack.URL)
	replaceText(blocks, "https://hc-ping.com", webhooktest.New(t, nil).URL)
	for _, b := range blocks {
		if b.language != "text" {
			m.follow(host, b)
			continue
		}
		m.await(b.heading, func() error { return shownOutput(b.text).check(m.withPathsOfPages(slackText(t, slack))) })
	}
}

// slackText returns the title and the details of each message.
func slackText(t *testing.T, slack *webhooktest.Server) string {
	var text strings.Builder
	for _, body := range slack.Bodies() {
		var message struct {
			Text   string
			Blocks []struct {
				Elements []struct{ Elements []struct{ Text string } }
			}
		}
		require.NoError(t, json.Unmarshal([]byte(body), &message))
		details := message.Blocks[1].Elements[0].Elements[0].Text
		text.WriteString(message.Text + "\n" + details + "\n")
	}
	return text.String()
}

func TestOpenTheDashboard(t *testing.T) {
	m := newHost(t, testcluster.Binary(t))
	address := fmt.Sprintf("localhost:%d", testcluster.FreePorts(t, 1)[0])
	blocks := readSections(t, "dashboard.md", "1. Create a token", "Renew the certificate")
	replaceText(blocks, "0.0.0.0:8443", address)
	replaceText(blocks, "cron.example.org:8443", address)
	m.follow(host, blocks...)
}

func TestUpgradeOneHost(t *testing.T) {
	testutil.Long(t, "it builds the previous release")
	m := newStoppedHost(t, testcluster.PreviousBinary(t))
	m.start(host) // install.md shows the output of the current version.
	m.unpackArchive(host)
	m.follow(host, readSections(t, "upgrade.md", "1. Check the configuration with the new version", "3. Check the result")...)
	client := m.client(host)
	m.await("the new version", func() error {
		got, err := client.Version(t.Context())
		if err != nil {
			return err
		}
		return testcluster.Expect("the version", got, version.Version)
	})
}

func TestPlanMaintenance(t *testing.T) {
	m := newHost(t, testcluster.Binary(t))
	m.follow(host, readSection(t, "quickstart.md", "1. Write the job")[0], block{text: "yacron2 reload"})
	blocks := readSections(t, "pause.md", "Pause a job now", "Announce next Saturday's maintenance")
	replaceText(blocks, "2027-03-06T", time.Now().AddDate(0, 1, 0).Format(time.DateOnly)+"T")
	m.follow(host, blocks...)
}

// The page shows only the commands, so the test causes the problems.
func TestOnCall(t *testing.T) {
	const jobs = "# /etc/yacron2.d/jobs.yaml\njobs:\n"
	m := newHost(t, testcluster.Binary(t))
	m.configure(block{text: jobs + `  - {name: backup, schedule: "@every 2s", command: ./dump-database}`})
	m.follow(host, block{text: "yacron2 reload"})
	m.follow(host, readSection(t, "troubleshooting.md", "A job has failed")...)

	m.configure(block{text: jobs + "  - name: cleanup\n    schedule: '@daily'\n    timezon: UTC\n    command: 'true'\n"})
	m.follow(host, readSection(t, "troubleshooting.md", "A configuration change has no effect")...)
}

func TestDeadline(t *testing.T) {
	testutil.Long(t, "it waits for a deadline")
	m := newHost(t, testcluster.Binary(t))
	blocks := readSection(t, "health.md", "Be told if a job has not finished by 07:00")
	replaceText(blocks, `"0 2 * * *"`, "\"*/5 * * * * * *\"\n    concurrencyPolicy: Forbid")
	replaceText(blocks, "Seconds: 5h", "Seconds: 2s")
	m.follow(host, blocks...)
}

func TestWeeklySummary(t *testing.T) {
	m := newHost(t, testcluster.Binary(t))
	m.follow(host, readSection(t, "quickstart.md", "1. Write the job")[0], block{text: "yacron2 reload; yacron2 run -wait disk-usage"})
	server := new(smtptest.Server)
	blocks := readSection(t, "recipes.md", "Send a weekly summary")
	replaceText(blocks, "smtpPort: 25", "smtpPort: "+strconv.Itoa(server.Start(t)))
	replaceText(blocks, "mail.example.org", "127.0.0.1")
	m.follow(host, blocks...)
	m.await("the mail", func() error { return testcluster.Expect("mails", len(server.Mails()), 1) })
	assert.Contains(t, server.Mails()[0].Data, "disk-usage", "the mail should contain the table")
}
