package e2e

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The tests of this file let the previous release store data, and the current one continue with it.

// inheritance is a cluster or a single agent in which the previous release has left work of every kind.
type inheritance struct {
	*testcluster.Cluster
	t     *testing.T
	first *testcluster.Node // it leads, and runs the job "long"

	long, broken string // files: "long" runs while the first exists, and "check" and "fetch" fail while the second does

	down, up, held              time.Time // the first and the last firing of a downtime; one after "long" began
	approved, rejected, waiting time.Time // rounds of "prepare"
	check, fetch                time.Time // the rounds in which these jobs are retried
	history                     map[string]api.Runs
	before                      testcluster.Entries // what the old version has run

	rebooted bool // all nodes of a cluster were down at once
}

// frozenJobs are paused on all nodes, which keeps their work pending for as long as the upgrade takes.
var frozenJobs = []string{"backlog", "right", "retry", "boot"}

func newInheritance(t *testing.T, names ...string) *inheritance {
	c := testcluster.New(t, testcluster.Options{Durable: true, Names: names})
	h := &inheritance{Cluster: c, t: t, first: c.Nodes[0], history: make(map[string]api.Runs)}
	record := c.Journal.Write()
	endless, catchUp := retryAfter(1, -1), "onMissed: run-all\nconcurrencyPolicy: Forbid\n"
	configure := func(slow string, more ...testcluster.Job) {
		for _, n := range c.Nodes {
			n.WriteFile("limits.yaml", "limits: {db: 1}\n")
			n.WriteJobs(append(more,
				testcluster.Job{Name: "tick", Command: record},
				testcluster.Job{Name: "backlog", Command: record + "; " + slow, More: catchUp},
				testcluster.Job{Name: "left", Command: record},
				testcluster.Job{Name: "right", Command: record + "; " + slow, More: catchUp})...)
			n.WriteFile("join.yaml", fmt.Sprintf("jobs: [{name: join, after: [left, right], command: %q}]\n", record))
		}
	}
	useVersion(testcluster.PreviousBinary(t), c.Nodes...)
	configure("true")
	h.start()
	awaitTicks(t, h.Cluster)
	stopAll(h.Nodes...)
	h.down = testcluster.NextSecond()

	hold, wait := untilGone(t)
	failsOnce := record + "; test -e " + hold + " || exit 0; " + wait + "; exit 1"
	var long string
	h.long, long = untilGone(t)
	h.broken, _ = untilGone(t)
	configure(wait, []testcluster.Job{
		{Name: "retry", Command: failsOnce, More: endless + "concurrencyPolicy: Forbid\n"},
		{Name: "boot", Schedule: "@reboot", Command: failsOnce, More: endless},
		{Name: "guarded", Command: record + "; exit 1", More: "onlyIfLastSucceeded: true\nconcurrencyPolicy: Forbid\n"},
		{Name: "local", Policy: "EveryNode", Command: record},
		{Name: "long", Schedule: manualOnly, Command: record + "; " + long, More: "uses: [db]\n"},
		{Name: "slot", Command: record, More: "uses: [db]\n"},
		{Name: "dump", Schedule: manualOnly, Command: record},
		{Name: "check", After: "dump", Command: record + "; test ! -e " + h.broken, More: endless},
		{Name: "load", After: "check", Command: record},
		{Name: "fetch", Schedule: manualOnly, Command: record + "; test ! -e " + h.broken, More: endless},
		{Name: "store", After: "fetch", Command: record},
		{Name: "prepare", Schedule: manualOnly, Command: record},
		{Name: "send", After: "ask", Command: record},
	}...)
	for _, n := range c.Nodes {
		n.WriteFile("ask.yaml", "jobs: [{name: ask, after: [prepare], approval: true}]\n")
	}
	h.up = h.down.Add(3 * time.Second)
	testcluster.SleepUntil(h.up)
	h.start()
	for _, job := range frozenJobs {
		testcluster.Eventually(t, "a run of "+job, seesRunning(t, h.first, job))
	}
	for _, job := range frozenJobs {
		h.do("job", "pause", "-cluster", job)
	}
	pauseHere := []string{"job", "pause", "-note", "only here", "local"}
	if len(h.Nodes) > 1 { // a single agent has the name of its host instead
		pauseHere = append(pauseHere, "-node", h.first.NodeName)
	}
	h.do(pauseHere...)
	remove(t, hold)
	h.do("job", "run", "long")
	h.awaitAttempt("long", time.Time{}, 1)
	h.held = testcluster.NextSecond()

	h.check, h.fetch = h.round("dump"), h.round("fetch")
	h.approved = h.round("prepare")
	h.decide(h.approved)
	h.awaitAttempt("send", h.approved, 1)
	h.rejected = h.round("prepare")
	h.decide(h.rejected, "-reject")
	h.waiting = h.round("prepare")
	h.awaitAttempt("check", h.check, 2)
	h.awaitAttempt("fetch", h.fetch, 2)
	for job, runs := range map[string]int{"retry": 1, "boot": 1, "guarded": 1, "prepare": 3, "ask": 2, "send": 1, "tick": 1} {
		testcluster.Eventually(t, "the records of "+job, func() (err error) {
			if h.history[job], err = h.first.Client.AllNodes().Runs(t.Context(), job); err != nil {
				return err
			}
			return testcluster.Expect("enough records", len(h.history[job].Runs) >= runs && (job != "tick" || len(h.history[job].Missed) > 0), true)
		})
	}
	h.history["tick"] = api.Runs{Missed: h.history["tick"].Missed[:1]} // newer runs push out the others
	awaitTicks(t, h.Cluster)
	awaitStored(t, h.first, "long")
	h.before = h.Entries()
	return h
}

func (h *inheritance) start() {
	h.t.Helper()
	h.Start()
	if h.first.AwaitAPI(); len(h.Nodes) > 1 {
		h.AwaitAgreement(h.first.NodeName)
	}
}

func (h *inheritance) do(args ...string) {
	h.t.Helper()
	mustSucceed(h.t, h.first, args...)
}

// round starts a round of a chain and returns its firing.
func (h *inheritance) round(job string) time.Time {
	h.t.Helper()
	started, err := h.first.Client.StartChain(h.t.Context(), job)
	if err != nil {
		h.t.Fatalf("a round of %s: %v", job, err)
	}
	return started.Firing.Time
}

// decide approves or rejects a round as soon as it waits for that.
func (h *inheritance) decide(round time.Time, options ...string) {
	h.t.Helper()
	at := round.Format(time.RFC3339)
	if !slices.Contains(options, "-again") {
		testcluster.Eventually(h.t, "the approval", prints(h.first, "it waits for an approval", "chain", "show", "prepare", "-at", at))
	}
	h.do(append([]string{"chain", "approve", "ask", "-at", at}, options...)...)
}

func (h *inheritance) awaitAttempt(job string, firing time.Time, attempt int) {
	h.t.Helper()
	testcluster.Eventually(h.t, fmt.Sprintf("attempt %d of %s", attempt, job), func() error {
		ran := h.Entries().Of(job).Between(firing, firing)
		return testcluster.Expect(fmt.Sprint("it is in ", ran), slices.ContainsFunc(ran, func(e testcluster.Entry) bool { return e.Attempt >= attempt }), true)
	})
}

// mustBeKept checks the history and the pauses, and that nothing has started that has to wait.
func (h *inheritance) mustBeKept() {
	t := h.t
	t.Helper()
	awaitTicks(t, h.Cluster)
	for _, n := range h.Nodes {
		for job, before := range h.history {
			testcluster.Eventually(t, "the history of "+job+" on "+n.NodeName, func() error { return hasRecords(t, n.Client.AllNodes(), job, before) })
		}
		for _, name := range append(frozenJobs, "local") {
			if job, err := n.Job(name); err != nil || (job.Paused != nil) != (name != "local" || n == h.first) {
				t.Errorf("the pause of %s on %s: %+v, %v", name, n.NodeName, job.Paused, err)
			}
		}
	}
	ran := h.Entries()
	for _, job := range []string{"retry", "boot", "long", "send"} {
		if len(ran.Of(job)) != len(h.before.Of(job)) {
			t.Errorf("%s has run again: %v", job, ran.Of(job))
		}
	}
	if paused := ran.Of("local").On(h.first.NodeName).Between(h.held, time.Now()); len(paused) > 0 {
		t.Errorf("ran during its pause: %v", paused)
	}
	if _, err := os.Stat(h.long); err == nil {
		if err := seesRunning(t, h.first, "long")(); err != nil {
			t.Error(err)
		}
		if beside := ran.Of("slot").Between(h.held, time.Now()); len(beside) > 0 {
			t.Errorf("ran without a slot: %v", beside)
		}
	}
}

// hasRecords returns an error unless an agent has these records of a job.
func hasRecords(t *testing.T, client *api.Client, job string, want api.Runs) error {
	got, err := client.Runs(t.Context(), job)
	for _, w := range want.Runs {
		if !slices.ContainsFunc(got.Runs, func(r api.Run) bool { return r.ID == w.ID && r.Outcome == w.Outcome }) {
			err = errors.Join(err, fmt.Errorf("no run %+v", w))
		}
	}
	for _, w := range want.Missed {
		if !slices.ContainsFunc(got.Missed, func(m api.Missed) bool { return m.Firing.Equal(w.Firing.Time) && m.Code == w.Code }) {
			err = errors.Join(err, fmt.Errorf("no missed firing %+v", w))
		}
	}
	return err
}

// mustContinue removes all obstacles, and checks that each piece of work is done once.
func (h *inheritance) mustContinue() {
	t := h.t
	t.Helper()
	upgraded := time.Now().Truncate(time.Second)
	remove(t, h.long)
	remove(t, h.broken)
	for _, job := range frozenJobs {
		h.do("job", "resume", "-cluster", job)
	}
	retried := h.before.Of("retry")
	h.awaitAttempt("retry", retried[len(retried)-1].Firing, 2)
	if h.rebooted { // the new boot run ends the retry, unless that has started
		testcluster.Eventually(t, "a run of boot", func() error {
			return testcluster.Expect("it ran again", len(h.Entries().Of("boot")) > len(h.before.Of("boot")), true)
		})
	} else {
		h.awaitAttempt("boot", time.Time{}, 2)
	}
	h.awaitAttempt("load", h.check, 1)
	h.awaitAttempt("store", h.fetch, 1)
	h.decide(h.waiting)
	h.awaitAttempt("send", h.waiting, 1)
	h.decide(h.rejected, "-again")
	h.awaitAttempt("send", h.rejected, 1)
	testcluster.Eventually(t, "the firings that were owed", func() error {
		ran := h.Entries()
		return errors.Join(ran.Of("backlog").Each(h.down, h.up, 1, nil), ran.Of("right").Each(h.down, h.up, 1, nil),
			ran.Of("slot").Each(h.held, upgraded, 1, nil))
	})
	if paused := h.Entries().Of("backlog").Between(h.held, upgraded); len(paused) > 0 {
		t.Errorf("firings of the pause ran: %v", paused)
	}
	h.mustNotRepeat()
}

func (h *inheritance) mustNotRepeat() {
	h.t.Helper()
	ran := slices.DeleteFunc(h.Entries(), func(e testcluster.Entry) bool { return e.Job == "local" && e.Node != h.first.NodeName })
	if twice := ran.Duplicates(); len(twice) > 0 {
		h.t.Errorf("ran twice: %v", twice)
	}
	if guarded := ran.Of("guarded"); len(guarded) != len(h.before.Of("guarded")) {
		h.t.Errorf("ran after its failure: %v", guarded)
	}
}

// end stops an old node. It kills the one that runs "long", so that the job outlives it.
func (h *inheritance) end(n *testcluster.Node) {
	h.t.Helper()
	if n == h.first {
		n.Kill()
	} else {
		n.Stop()
	}
}

// drain stops the first node, and lets "long" end when no other job can start any more.
func (h *inheritance) drain() {
	t := h.t
	t.Helper()
	h.first.Terminate()
	testcluster.Eventually(t, "the stop", func() error {
		health, _ := h.first.Client.Ready(t.Context())
		return testcluster.Expect("ready", health.OK, false)
	})
	remove(t, h.long)
	h.first.AwaitExit()
}

// A single agent takes over from the previous release. Then rounds and a backlog pass to that release and back.
func TestStoredWorkOfASingleAgent(t *testing.T) {
	testutil.Long(t, "builds the previous version")
	t.Parallel()
	for _, signal := range []string{"SIGTERM", "SIGKILL"} {
		t.Run(signal, func(t *testing.T) {
			t.Parallel()
			h := newInheritance(t, "yacron-a")
			if signal == "SIGKILL" {
				h.first.Kill()
			} else {
				h.drain()
			}
			useVersion("", h.first)
			h.start()
			h.mustBeKept()
			h.mustContinue()

			for _, binary := range []string{testcluster.PreviousBinary(t), ""} {
				write(t, h.broken, "", 0o600)
				waiting, failing := h.round("prepare"), h.round("dump")
				h.awaitAttempt("check", failing, 1)
				write(t, h.long, "", 0o600)
				h.do("job", "run", "long")
				testcluster.Eventually(t, "the slot", seesRunning(t, h.first, "long"))
				queued := testcluster.NextSecond()
				awaitTicks(t, h.Cluster)
				h.drain()
				remove(t, h.broken)
				useVersion(binary, h.first)
				down := testcluster.NextSecond()
				testcluster.SleepUntil(down.Add(time.Second))
				h.start()
				testcluster.Eventually(t, "the downtime", func() error { return h.Entries().Of("backlog").Each(down, down.Add(time.Second), 1, nil) })
				h.decide(waiting)
				h.awaitAttempt("send", waiting, 1)
				h.awaitAttempt("load", failing, 1)
				testcluster.Eventually(t, "the backlog", func() error { return h.Entries().Of("slot").Each(queued, queued.Add(time.Second), 1, nil) })
				awaitTicks(t, h.Cluster)
				h.mustNotRepeat()
			}
		})
	}
}

// Three nodes take over from the previous release.
func TestStoredWorkOfACluster(t *testing.T) {
	testutil.Long(t, "builds the previous version")
	t.Parallel()
	for name, steps := range map[string][][]int{"leader first": {{0}, {1}, {2}}, "leader last": {{2}, {1}, {0}}, "all at once": {{0, 1, 2}}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newInheritance(t, "yacron-a", "yacron-b", "yacron-c")
			h.rebooted = len(steps) == 1
			for _, step := range steps {
				for _, i := range step {
					h.end(h.Nodes[i])
				}
				for _, i := range step {
					useVersion("", h.Nodes[i])
					h.Nodes[i].Start()
				}
				awaitTicks(t, h.Cluster)
			}
			h.AwaitAgreement("yacron-a")
			h.mustBeKept()
			h.mustContinue()
		})
	}
}
