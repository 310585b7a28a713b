package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

// The tests of this file are about firings that run later than they were due, or not at all.

var oneNode = []string{"yacron-a"}

// A backfill is not repeated without -again, even if it has more firings than the history keeps.
func TestLongBackfillRunsOnce(t *testing.T) {
	testutil.Long(t, "its work could outlast the time limit on a slow machine")
	t.Parallel()
	const firings = 60
	c := newTicking(t, oneNode, testcluster.Job{Name: "hourly", Schedule: "0 * * * *", More: "timezone: UTC\n"})
	startTicking(t, c)
	from := time.Now().Truncate(time.Hour).Add(-10 * 24 * time.Hour)
	to := from.Add((firings - 1) * time.Hour)
	fill := []string{"job", "run", "hourly", "-from", from.Format(time.RFC3339), "-to", to.Format(time.RFC3339)}
	mustSucceed(t, c.Nodes[0], fill...)
	c.Nodes[0].Command(fill...) // it may skip the firings or refuse them
	if ran := c.Entries().Of("hourly").Between(from, to); len(ran) != firings || len(ran.Duplicates()) > 0 {
		t.Errorf("%d runs; twice: %v", len(ran), ran.Duplicates())
	}
}

// A new cluster runs a firing from before its first start, once.
func TestNewClusterBackfills(t *testing.T) {
	t.Parallel()
	c := newTicking(t, nil, testcluster.Job{Name: "hourly", Schedule: "0 * * * *", More: "timezone: UTC\n"})
	startTicking(t, c)
	at := time.Now().Truncate(time.Hour).Add(-24 * time.Hour)
	mustSucceed(t, c.Nodes[1], "run", "hourly", "-node", c.Nodes[1].NodeName, "-at", at.Format(time.RFC3339))
	awaitRun(t, c, "hourly", at)
	if started, err := c.Nodes[2].Client.StartFiring(t.Context(), "hourly", at, false); err == nil {
		t.Errorf("it was started again: %+v", started)
	}
}

// The firings of a downtime are caught up although an unrelated date was excepted meanwhile.
func TestNewHolidayKeepsTheBacklog(t *testing.T) {
	testutil.Long(t, "it counts the firings of real seconds")
	t.Parallel()
	c := newTicking(t, oneNode, testcluster.Job{Name: "job", More: "onMissed: run-all\nexcept: holidays.txt\n"})
	n := c.Nodes[0]
	n.WriteFile("holidays.txt", "2090-05-01\n")
	startTicking(t, c)
	n.Stop()
	first := testcluster.NextSecond()
	last := first.Add(2 * time.Second)
	n.WriteFile("holidays.txt", "2090-05-01\n2091-05-01\n")
	testcluster.SleepUntil(last)
	startAll(n)
	testcluster.Eventually(t, "the firings of the downtime", func() error { return c.Entries().Of("job").Each(first, last, 1, nil) })
}

// The rounds of a paused step wait and run later, as the answer to the pause says.
func TestPausedStepWaits(t *testing.T) {
	t.Parallel()
	c := newTicking(t, oneNode, testcluster.Job{Name: "step", After: "tick"})
	startTicking(t, c)
	mustPrint(t, c.Nodes[0], "the chain waits at this step", "job", "pause", "step")
	first := testcluster.NextSecond()
	last := awaitRun(t, c, "tick", first.Add(2*time.Second)).Firing
	if ran := c.Entries().Of("step").Between(first, time.Now()); len(ran) > 0 {
		t.Errorf("ran during the pause: %v", ran)
	}
	mustSucceed(t, c.Nodes[0], "job", "resume", "step")
	awaitRun(t, c, "step", last)
	rounds, ran := c.Entries().Of("tick").Between(first, last), c.Entries().Of("step").Between(first, last)
	slices.SortFunc(rounds, func(a, b testcluster.Entry) int { return a.Firing.Compare(b.Firing) }) // after a stall, ticks start together
	if !slices.EqualFunc(ran, rounds, func(a, b testcluster.Entry) bool { return a.Firing.Equal(b.Firing) }) {
		t.Errorf("the step ran %v for the rounds %v", ran, rounds)
	}
}

// A start that waits for a slot runs when a reload raises the limit, before a later one.
func TestRaisedLimitWakesWaiters(t *testing.T) {
	t.Parallel()
	hold, wait := untilGone(t)
	defer remove(t, hold)
	c := newTicking(t, oneNode, limited("long", wait), limited("earlier", wait), limited("later", ""))
	startTicking(t, c)
	n := c.Nodes[0]
	for _, job := range []string{"long", "earlier", "later"} {
		mustSucceed(t, n, "job", "run", job)
	}
	n.WriteFile("limits.yaml", "limits: {db: 2}\n")
	mustSucceed(t, n, "reload")
	awaitRun(t, c, "earlier", time.Time{})
	if ran := c.Entries().Of("later"); len(ran) > 0 {
		t.Errorf("the later start did not wait: %v", ran)
	}
	n.WriteFile("limits.yaml", "limits: {db: 3}\n")
	mustSucceed(t, n, "reload")
	awaitRun(t, c, "later", time.Time{})
}

// The firings of a suspension get one report, whether or not they are past their deadline.
func TestSuspensionIsReportedOnce(t *testing.T) {
	testutil.Long(t, "TestFrozenAgent also freezes an agent")
	t.Parallel()
	missed := webhooktest.New(t, nil)
	c := newTicking(t, oneNode, testcluster.Job{Name: "job", More: "startingDeadline: 3\n" + reportTo(missed, "onMiss")})
	startTicking(t, c)
	c.Nodes[0].Pause()
	first := testcluster.NextSecond()
	last := first.Add(5 * time.Second)
	testcluster.SleepUntil(last)
	c.Nodes[0].Resume()
	missed.Await(t, 1)
	awaitTicks(t, c)
	reports := slices.DeleteFunc(missed.Bodies(), func(r string) bool { return firingOf(t, r).Before(first) || firingOf(t, r).After(last) })
	if len(reports) > 1 {
		t.Errorf("reports:\n%s", strings.Join(reports, "\n"))
	}
}
