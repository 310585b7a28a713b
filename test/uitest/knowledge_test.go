package uitest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// This file checks that the page says only what it knows.

func TestPauseWithoutAQuorumIsNoSuccess(t *testing.T) {
	t.Parallel()
	c := three(t, testcluster.Job{Name: "backup", Schedule: never, Policy: "Leader", Command: "true"})
	p := openAt(t, c.Nodes[2], "/#pause/backup", browser.Options{})
	for _, n := range c.Nodes[:2] { // To the third node, this looks like a partition.
		n.Pause()
		defer n.Resume()
	}
	p.See(banner("quorum"))
	p.Click(pauseSubmit)
	p.SeeText(toast+".bad", "Not in effect on these nodes: yacron-a, yacron-b")
	p.Gone(toast + ".good")
}

func TestLostResponseIsAnUnknownResult(t *testing.T) {
	t.Parallel()
	n := durable(t, `jobs: [{name: backup, schedule: manual, command: "true"}]`)
	p := openAt(t, n, "/#pause/backup", browser.Options{})
	browser.Eval[bool](p, loseResponses+", true")
	planPause(p)
	p.Click(pauseSubmit + ":enabled")
	p.SeeText(toast, "The result is unknown")
	assert.NotContains(t, p.Text(toast), "not planned")
	p.SeeText(browser.TestID("planned"), "backup will be paused")
}

func TestRunsStayCurrentAfterATap(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "first", Schedule: never, Command: "true"}, testcluster.Job{Name: "second", Schedule: never, Command: "true"})
	command(t, n, "job", "run", "-wait", "first")
	p := openAt(t, n, "/#runs/all/job=s", browser.Options{Size: browser.Phone, Touch: true})
	p.Tap(".all-runs td")
	p.Await("the row counts as hovered", "one('.all-runs tbody tr').matches(':hover')")
	command(t, n, "job", "run", "-wait", "second")
	p.SeeText(".all-runs", "second")
}

func TestOutputSearchIsCurrentAndOpensItsLine(t *testing.T) {
	t.Parallel()
	n := durable(t, `jobs: [{name: talk, schedule: manual, command: "echo $((40 + 2))nd needle; seq 500", captureStdout: true}]`)
	awaitReady(t, n)
	p := open(t, n, browser.Options{})
	p.Type(filterBox, "42nd")
	p.SeeText("output-search", "Not found")
	command(t, n, "job", "run", "-wait", "talk")
	p.Click("output-search a")
	p.SeeText(logView+" .current", "42nd needle")
	assert.Equal(t, "42nd", browser.Eval[string](p, "one('[data-testid=log-search]').value"), "search text")
}

func TestUpcomingShowsTheDayOfAFrequentJob(t *testing.T) {
	t.Parallel()
	day := time.Now().AddDate(0, 0, 3).Day()
	n := durable(t, fmt.Sprintf(`jobs:
  - {name: closing, schedule: "*/10 * %d * *", utc: false, command: "true"}
  - {name: always, schedule: "*/10 * * * *", command: "true"}
  - {name: publish, after: closing, command: "true"}
`, day))
	p := openAt(t, n, "/#upcoming", browser.Options{})
	week := browser.TestID("week")
	p.SeeText(week, "not listed by day: always", "Only the first jobs of a chain")
	p.SeeText(week+" section", "closing", "more than 24 times")
	seeCount(p, week+" section:not(:first-child) li", 1)
	// In the evening, today lists the few firings that remain.
	assert.NotContains(t, p.Text(week+" section:first-child"), "more than 24 times", "the column of today")
	examineEverywhere(t, p, "upcoming-frequent")
}

func TestStartOfAPlannedPauseIsAnEvent(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "backup", Schedule: never, Command: "true"})
	p := openAt(t, n, "/#nodes", browser.Options{})
	command(t, n, "pause", "backup", "-from", time.Now().Add(5*time.Second).Format(time.RFC3339), "-for", "1h", "-note", "new disks")
	p.SeeText("recent-events", "backup paused", "new disks")
	p.See(pauseIndicator)
}
