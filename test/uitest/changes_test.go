package uitest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

var about = browser.TestID("about")

func TestRunSaysWhetherItsScriptHasChanged(t *testing.T) {
	t.Parallel()
	browser.Require(t)
	n := testcluster.New(t, testcluster.Options{
		Names: []string{"solo"}, Durable: true, Token: "admin",
		Web: "tokens:\n  - {name: a, scope: admin, value: admin}\n  - {name: b, scope: operate, value: operate}",
	}).Nodes[0]
	n.WriteFile("load.sh", "#!/bin/sh\ncat ordres.sql\n")
	n.WriteFile("jobs.yaml", `jobs: [{name: load, schedule: "`+yearly+`", script: load.sh}]`)
	n.Start()
	command(t, n, "run", "load", "-token", "admin", "-at", firingOf(2024))
	openWith := func(token string) *browser.Page {
		p := browser.Open(t, browser.Options{})
		p.Inject("sessionStorage.setItem('yacron2.token', " + browser.Quote(token) + ")")
		p.Visit(n.API() + "/#job/load")
		p.SeeText(jobPage+" .lead", "Failed")
		p.SeeText(about, "Show 1 file")
		return p
	}
	p := openWith("admin")
	assert.NotContains(t, p.Text(about), "present text", "before the edit")

	n.WriteFile("load.sh", "#!/bin/sh\ncat orders.sql\n")
	command(t, n, "reload", "-token", "admin")
	p.SeeText(about, "have changed since this run")
	p.Click(about + " summary")
	p.SeeText(about, "cat orders.sql")
	examineEverywhere(t, p, "changed-script")
	p.Click(button(jobPage, "repair-button"))
	p.SeeText(repairDialog, "have changed since the failure")

	p = openWith("operate")
	p.Expect(`status (of )?403`)
	p.Click(about + " summary")
	p.SeeText(about, `needs the scope "admin"`)
}

func TestRunWithoutAChecksumMayHaveChanged(t *testing.T) {
	t.Parallel()
	p := openAt(t, afterAMonth(t), "/#job/backup-database/run/backup-database-0-0", browser.Options{})
	p.Expect(`/logs: status 503|status of 503.*/logs`) // The restored run has no output.
	p.SeeText(about, "It is not known whether it has changed")
}

func TestFailingJobNamesTheDeploymentThatBrokeIt(t *testing.T) {
	t.Parallel()
	key, signers, dir := testutil.SSHKey(t, "ann"), filepath.Join(t.TempDir(), "signers"), t.TempDir()
	require.NoError(t, os.WriteFile(signers, []byte(testutil.PublicKeys(t, key)), 0o600))
	n := durable(t, "apply: {signers: "+signers+"}")
	apply := func(note string, commands ...string) {
		jobs := "jobs:\n  - {name: report, schedule: manual, command: REPORT}\n  - {name: other, schedule: manual, command: OTHER}\n"
		jobs = strings.NewReplacer("REPORT", commands[0], "OTHER", commands[1]).Replace(jobs)
		require.NoError(t, os.WriteFile(filepath.Join(dir, "jobs.yaml"), []byte(jobs), 0o600))
		command(t, n, "apply", "-auto-approve", "-key", key, "-m", note, dir)
		n.Command("run", "-wait", "report")
	}
	apply("first", "exit 0", "exit 0")
	apply("<b>tidy up", "exit 1", "exit 0")
	apply("unrelated", "exit 1", "exit 2")
	p := openAt(t, n, "/#job/report", browser.Options{})
	p.SeeText(browser.TestID("broken-by"), "ever since version 2 changed its command", "ann", "<b>tidy up")
	examineEverywhere(t, p, "broken-by")
	p.Visit(n.API() + "/#actions/job=report")
	p.SeeText("action-list", "version 2; changed report")
}
