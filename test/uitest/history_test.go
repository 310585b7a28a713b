package uitest

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// pastRuns writes a snapshot with 960 runs of the job "export", one every two hours, so that they cover 80 days. The
// newest has the ID old-0, and is a day and a half old. Each hundredth timed out. One more firing was missed.
func pastRuns(t *testing.T) string {
	t.Helper()
	const runs = 960
	var data bytes.Buffer
	zip := gzip.NewWriter(&data)
	text := func(at time.Time) string { return at.UTC().Format(time.RFC3339) }
	newest := time.Now().Add(-36 * time.Hour).Truncate(time.Minute)
	fmt.Fprintln(zip, `{"yacron2_snapshot":1}`)
	for i := range runs {
		at := newest.Add(time.Duration(-2*i) * time.Hour)
		took, result := time.Duration(200-i/8+i*7%40)*time.Second, `"outcome":"success","exit_code":0`
		if i%100 == 99 {
			took, result = 5*time.Minute, `"outcome":"failure","exit_code":-100,"notes":["ended by its executionTimeout of 5m0s"],"fail_reason":"failsWhen=nonzeroReturn and retcode=-100"`
		}
		fmt.Fprintf(zip, `{"run":{"id":"old-%d","job":"export","node":"yacron-a","trigger":"schedule","attempt":1,"firing":%q,"started":%[2]q,"finished":%q,%s}}`+"\n", i, text(at), text(at.Add(took)), result)
	}
	fmt.Fprintf(zip, `{"missed":{"job":"export","node":"yacron-a","firing":%q,"at":%[1]q,"code":"down","reason":"the agent was not running"}}`+"\n", text(newest.Add(-5*time.Hour)))
	fmt.Fprintf(zip, `{"end":{"records":%d,"at":%q,"began":%q}}`+"\n", runs+1, text(time.Now()), text(newest.Add(-2*runs*time.Hour)))
	if err := zip.Close(); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "snapshot")
	if err := os.WriteFile(file, data.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// The history of a job is plotted, paged and filtered, and the URL of an old run outlives the job.
func TestHistory(t *testing.T) {
	t.Parallel()
	c := start(t, testcluster.Options{Interval: 1, Durable: true}, testcluster.Job{Name: "export", Schedule: never, Command: "true"})
	c.AwaitAgreement("yacron-a")
	n := c.Nodes[0]
	command(t, n, "snapshot", "restore", pastRuns(t))
	p := openAt(t, n, "/#job/export", browser.Options{})
	const tab = "job-firings"
	plot := browser.TestID("plot")
	rows := func(want int, first string) {
		t.Helper()
		p.Await(fmt.Sprintf("%d rows from %s", want, first), fmt.Sprintf("all('job-firings tbody tr').length === %d && one('job-firings tbody a').hash.endsWith('/%s')", want, first))
	}
	p.Click(browser.TestID("tab-firings"))
	p.SeeText(plot, "No runs in this period")
	rows(50, "old-0")
	p.SeeText(tab+" tbody", "Missed", "the agent was not running")
	p.ClickButton(tab, "90 days")
	p.SeeText(plot, "951 succeeded", "9 failed", "1 missed", "5 min")

	p.ClickButton(tab, "Older")
	rows(50, "old-49")
	p.ClickButton(tab, "Older")
	rows(50, "old-99")
	p.ClickButton(tab, "Newer")
	rows(50, "old-49")

	p.Choose(tab+" [name=status]", "failure")
	rows(9, "old-99")
	p.Await("the plot follows the filter", "all('.plot g').length === 9")
	p.Click(plot + " g") // the day of the oldest failure
	rows(1, "old-899")
	p.Reload()
	rows(1, "old-899")
	p.Click(tab + " tbody a")
	p.SeeText(jobPage, "Failed at", "timed out after 5 m")
	browser.Eval[bool](p, "history.back(), true")
	rows(1, "old-899")
	p.ClickButton(tab, "Clear")
	rows(50, "old-0")

	// New runs appear.
	command(t, n, "job", "run", "export")
	p.SeeText(plot, "952 succeeded")
	p.SeeText(jobPage, "Done at")
	browser.Eval[bool](p, "scrollTo(0, 268), true") // The picture shows the calendar and the first rows.
	examineEverywhere(t, p, "history")

	p.Expect("status 404|status of 404")
	p.Visit(n.API() + "/?again#job/export/run/none")
	p.SeeText(jobPage, "This run is not stored")
	n.WriteJobs(testcluster.Job{Name: "other", Schedule: never, Command: "true"})
	n.Reload()
	p.Visit(n.API() + "/#job/export/run/old-899")
	p.SeeText(jobPage, "There is no such job", "Failed at", "timed out after 5 m")
	p.Click(jobPage + " a[href^='#runs']")
	p.SeeText(".all-runs tbody", "export", "Succeeded")
}

// The search and the download of a run's page cover the whole output, also from another node.
func TestWholeOutput(t *testing.T) {
	t.Parallel()
	c := start(t, testcluster.Options{Interval: 1, Durable: true},
		testcluster.Job{Name: "talk", Schedule: never, More: "captureStdout: true", Command: "seq 6; echo 'the <b>cause</b>'; seq 8 20000"})
	c.AwaitAgreement("yacron-a")
	b := c.Nodes[1]
	command(t, b, "run", "-node", b.NodeName, "talk")
	testcluster.Eventually(t, "the run", lastOutcome(b, "talk", "success"))
	b.Stop() // so that the output is read from the disk
	b.Start()
	c.AwaitAgreement("yacron-a")
	p := openAt(t, c.Nodes[0], "/#job/talk", browser.Options{})
	excerpt := browser.TestID("log-excerpt")
	p.SeeText(logView, "20000", "19,900 earlier lines not shown")
	p.Await("lines have their numbers in the whole output", "all('.line').every((e) => e.firstChild.dataset.n === e.lastChild.textContent)")

	p.Type(browser.TestID("log-search"), "CAUSE")
	p.SeeText(logView, "1 match in the whole output")
	p.Await("the match has its context", "all("+browser.Quote(excerpt+" .line")+").map((e) => e.firstChild.dataset.n + ' ' + e.lastChild.textContent).join() === '5 5,6 6,7 the <b>cause</b>,8 8,9 9'")
	examineEverywhere(t, p, "whole-output")
	p.Type(browser.TestID("log-search"), "000")
	p.SeeText(logView, "29 matches in the whole output")
	p.Press("\r")
	p.SeeText(logView, "1 of 29")
	p.SeeText(".line.current", "1000")

	p.Reload()
	p.ClickButton(logView, "Show the beginning")
	p.SeeText(excerpt, "the <b>cause</b>")

	browser.Eval[bool](p, "(URL.createObjectURL = (blob) => { blob.text().then((text) => { window.saved = text; }); return '#'; }, HTMLAnchorElement.prototype.click = () => {}, true)")
	fromOutputMenu(p, "Download")
	p.Await("the file has every line", `window.saved?.startsWith('1\n2\n') && saved.endsWith('\n20000\n') && saved.split('\n').length === 20001`)
}

// The list of actions names the token, and links to the run.
func TestActions(t *testing.T) {
	t.Parallel()
	hello := testcluster.Job{Name: "hello", Schedule: never, Command: "echo hi there", More: "captureStdout: true"}
	n := start(t, testcluster.Options{
		Names: []string{"solo"}, Durable: true, Token: "secret", Web: "tokens:\n  - {name: deploy, scope: operate, value: secret}",
	}, hello).Nodes[0]
	command(t, n, "job", "run", "-token", "secret", "hello")
	command(t, n, "job", "pause", "-token", "secret", "-match", "h*", "-for", "1h", "-note", "<b>disks")
	p := browser.Open(t, browser.Options{})
	p.Inject("sessionStorage.setItem('yacron2.token', 'secret')")
	p.Visit(n.API() + "/#actions")
	const list = "action-list"
	p.SeeText(list, "deploy", "start hello", "pause h*", "<b>disks", "command line")
	n.WriteJobs(hello, testcluster.Job{Name: "newer", Schedule: never, Command: "true"})
	n.Reload()
	p.SeeText(list, "added newer")
	examineEverywhere(t, p, "actions")
	p.Type(list+" [name=who]", "depl\r")
	p.Choose(list+" [name=action]", "start")
	p.Await("one action", "all('action-list tbody tr').length === 1")
	p.Click(list + " tbody a")
	p.SeeText(logView, "hi there")
}

// A * in the name of a job is not a pattern for its history.
func TestHistoryOfNameWithStar(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "ex*", Schedule: never, Command: "true"}, testcluster.Job{Name: "export", Schedule: never, Command: "true"})
	_, err := n.Client.StartRun(t.Context(), "ex*") // For the command, this name is a pattern.
	require.NoError(t, err)
	command(t, n, "job", "run", "-wait", "export")
	p := openAt(t, n, "/#job/ex*/history", browser.Options{})
	p.SeeText(".plot .totals", "1 succeeded")
	p.Await("one run", "all('job-firings tbody tr').length === 1")
}
