package e2e

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

// The tests of this file combine a feature with a fault of the cluster.

// newTicking returns a cluster with data directories, the limit db of one slot, and the Leader job "tick" besides
// the given ones. Each job writes to the journal before its command.
func newTicking(t *testing.T, names []string, jobs ...testcluster.Job) *testcluster.Cluster {
	c := testcluster.New(t, testcluster.Options{Durable: true, Names: names, Jobs: func(j testcluster.Journal) []testcluster.Job {
		jobs = append(jobs, testcluster.Job{Name: "tick"})
		for i := range jobs {
			jobs[i].Command = j.Write() + "\n" + jobs[i].Command
		}
		return jobs
	}})
	for _, n := range c.Nodes {
		n.WriteFile("limits.yaml", "limits: {db: 1}\n")
	}
	return c
}

// startTicking starts all nodes, and waits until they agree and run jobs. Two nodes are enough for a run, so it
// waits for a firing after the fence of the slowest node.
func startTicking(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	startAll(c.Nodes...)
	var unfenced time.Time
	if len(c.Nodes) > 1 {
		unfenced = time.Now().Add(election.ClockSkew)
		c.AwaitAgreement("yacron-a")
	}
	awaitRun(t, c, "tick", testcluster.NextSecond())
	awaitRun(t, c, "tick", unfenced)
}

// awaitRun waits until a firing at or after from has run on any node, and returns the first one.
func awaitRun(t *testing.T, c *testcluster.Cluster, job string, from time.Time) testcluster.Entry {
	t.Helper()
	var ran testcluster.Entries
	testcluster.Eventually(t, "a run of "+job, func() error {
		ran = c.Entries().Of(job).Between(from, time.Now().Add(time.Minute))
		return testcluster.Expect("there is one", len(ran) > 0, true)
	})
	return ran[0]
}

// awaitTicks waits for a firing of "tick" that is at least two seconds away. Work that can start has started by then.
func awaitTicks(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	awaitRun(t, c, "tick", testcluster.NextSecond().Add(2*time.Second))
}

func stopAll(nodes ...*testcluster.Node) {
	for _, n := range nodes {
		n.Terminate()
	}
	for _, n := range nodes {
		n.AwaitExit()
	}
}

func startAll(nodes ...*testcluster.Node) {
	for _, n := range nodes {
		n.Start()
	}
	for _, n := range nodes {
		n.AwaitAPI()
	}
}

func remove(t *testing.T, path string) {
	t.Helper()
	if err := os.RemoveAll(path); err != nil {
		t.Fatal(err)
	}
}

// needsStore matches the refusal of a start by a node that has no majority yet, or whose writes take more than a
// second. Nothing has started then.
var needsStore = regexp.MustCompile("the steps of its chain need the cluster|it is not known whether another node has run")

// mustSucceed runs a command as soon as the node can use the cluster's store for it, and returns its output.
func mustSucceed(t *testing.T, n *testcluster.Node, args ...string) string {
	t.Helper()
	var out string
	testcluster.Eventually(t, "the store of "+n.NodeName, func() error {
		stdout, hint, code := n.Command(args...)
		if out = stdout; code != 0 && !needsStore.MatchString(hint) {
			t.Fatalf("%v: exit status %d\n%s%s", args, code, out, hint)
		}
		return testcluster.Expect(hint, code, 0)
	})
	return out
}

// reportTo returns the keys of a job that send the firing and the reason to a server.
func reportTo(s *webhooktest.Server, hook string) string {
	return fmt.Sprintf("%s: {report: {webhook: {url: {value: %q}, body: \"{{ firing }} {{ fail_reason }}\"}}}\n", hook, s.URL)
}

// retryAfter returns the keys of a job that is retried after some seconds.
func retryAfter(seconds, retries int) string {
	return fmt.Sprintf("onFailure: {retry: {maximumRetries: %d, initialDelay: %d, maximumDelay: %[2]d, backoffMultiplier: 1}}\n", retries, seconds)
}

// seesRunning returns the condition that a node knows of a run in progress.
func seesRunning(t *testing.T, n *testcluster.Node, name string) func() error {
	return func() error {
		job, err := n.Client.AllNodes().Job(t.Context(), name)
		return errors.Join(err, testcluster.Expect(name+" runs", job.Running || len(job.RunningOn) > 0, true))
	}
}

// valve holds back what is written through it while it is locked.
type valve struct {
	*sync.RWMutex
	io.Writer
}

func (v valve) Write(p []byte) (int, error) {
	v.RLock()
	v.RUnlock() //nolint:staticcheck // it only waits
	return v.Writer.Write(p)
}

// relayed puts relays between a node and its peers, before they start. Locking in or out holds back what the node
// receives or sends.
func relayed(t *testing.T, c *testcluster.Cluster, node *testcluster.Node) (in, out *sync.RWMutex) {
	in, out = new(sync.RWMutex), new(sync.RWMutex)
	relay := func(from, to *testcluster.Node, forth, back *sync.RWMutex) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		from.Peers[slices.Index(from.Peers, to.Listen)] = l.Addr().String()
		from.WriteConfig()
		pump := func(dst, src net.Conn, gate *sync.RWMutex) {
			_, _ = io.Copy(valve{gate, dst}, src)
			dst.Close()
			src.Close()
		}
		go func() {
			for caller, err := l.Accept(); err == nil; caller, err = l.Accept() {
				if called, err := net.Dial("tcp", to.Listen); err != nil {
					caller.Close()
				} else {
					go pump(called, caller, forth)
					go pump(caller, called, back)
				}
			}
		}()
	}
	for _, peer := range c.Nodes {
		if peer != node {
			relay(node, peer, out, in)
			relay(peer, node, in, out)
		}
	}
	return in, out
}

// A leader that is held up across the due time runs each firing once, and not both late and on schedule.
func TestLeaderFrozenWhenDue(t *testing.T) {
	testutil.Long(t, "a cluster runs for 10 s")
	t.Parallel()
	var jobs []testcluster.Job
	for i := range 5 {
		jobs = append(jobs, testcluster.Job{Name: fmt.Sprint("job-", i), More: catchUp})
	}
	c := newTicking(t, nil, jobs...)
	startTicking(t, c)
	from := testcluster.NextSecond().Add(time.Second)
	for due := from; due.Before(from.Add(6 * time.Second)); due = due.Add(2 * time.Second) {
		testcluster.SleepUntil(due.Add(-200 * time.Millisecond))
		c.Nodes[0].Pause()
		testcluster.SleepUntil(due.Add(900 * time.Millisecond))
		c.Nodes[0].Resume()
	}
	to := testcluster.NextSecond()
	for _, job := range jobs {
		testcluster.Eventually(t, "each firing", func() error { return c.Entries().Of(job.Name).Each(from, to, 1, nil) })
	}
	if twice := c.Entries().Duplicates(); len(twice) > 0 {
		t.Errorf("ran twice: %v", twice)
	}
}

// A node that has missed a pause and its end accepts a new pause. That one holds when the others return.
func TestNewerPauseOutlastsOlderResume(t *testing.T) {
	testutil.Long(t, "a cluster runs for 10 s")
	t.Parallel()
	c := newTicking(t, nil, testcluster.Job{Name: "job"})
	startTicking(t, c)
	away, others := c.Nodes[0], c.Nodes[1:]
	away.Stop()
	mustSucceed(t, others[0], "job", "pause", "-cluster", "job")
	mustSucceed(t, others[0], "job", "resume", "-cluster", "job")
	stopAll(others...)
	startAll(away)
	isRefused(t, away, "will still take effect", "pause", "job") // it reaches no majority
	paused := testcluster.NextSecond()
	startAll(others...)
	c.AwaitAgreement("yacron-a")
	awaitTicks(t, c)
	for _, n := range c.Nodes {
		testcluster.Eventually(t, "the pause on "+n.NodeName, func() error {
			job, err := n.Job("job")
			return errors.Join(err, testcluster.Expect("paused", job.Paused != nil, true))
		})
	}
	if ran := c.Entries().Of("job").Between(paused, time.Now()); len(ran) > 0 {
		t.Errorf("ran during the pause: %v", ran)
	}
}

// After an outage of all nodes, each firing has a run or a record, also if the leader has lost its data.
func TestOutageWithAReplacedLeader(t *testing.T) {
	t.Parallel()
	c := newTicking(t, nil, testcluster.Job{Name: "all", More: catchUp}, testcluster.Job{Name: "skip", More: "startingDeadline: 1\n"})
	startTicking(t, c)
	stopAll(c.Nodes...)
	first := testcluster.NextSecond()
	last := first.Add(3 * time.Second)
	remove(t, c.Nodes[0].DataDir)
	testcluster.SleepUntil(last)
	startTicking(t, c)
	for _, job := range []string{"all", "skip"} {
		testcluster.Eventually(t, "a run or a record of each firing of "+job, func() error {
			runs, err := c.Nodes[1].Client.AllNodes().Runs(t.Context(), job)
			for at, times := range c.Entries().Of(job).Times(first, last, time.Second) {
				recorded := slices.ContainsFunc(runs.Missed, func(m api.Missed) bool {
					return m.Firing.Equal(at) || m.Count > 0 && !m.First.After(at) && m.Firing.After(at)
				})
				if times > 1 || times == 0 && !recorded {
					err = errors.Join(err, fmt.Errorf("%s ran %d times; missed: %+v", at, times, runs.Missed))
				}
			}
			return err
		})
	}
}

// After a short outage, a run-all job runs each firing, although none is past its deadline and it forbids overlaps.
func TestShortOutageIsCaughtUpInTurn(t *testing.T) {
	testutil.Long(t, "a cluster runs for 10 s")
	t.Parallel()
	c := newTicking(t, nil, testcluster.Job{Name: "job", More: "onMissed: run-all\nconcurrencyPolicy: Forbid\n"})
	startTicking(t, c)
	stopAll(c.Nodes...)
	first := testcluster.NextSecond()
	last := first.Add(2 * time.Second)
	testcluster.SleepUntil(last.Add(time.Second))
	startAll(c.Nodes...)
	testcluster.Eventually(t, "the firings of the outage", func() error { return c.Entries().Of("job").Each(first, last, 1, nil) })
}

// The firings of a pause are not caught up, although the only node of the job was down when the pause ended.
func TestPauseEndsWhileItsNodeIsDown(t *testing.T) {
	testutil.Long(t, "a cluster runs for 10 s")
	t.Parallel()
	c := newTicking(t, nil, testcluster.Job{Name: "job", More: "onMissed: run-all\nnodes: [yacron-c]\n"})
	startTicking(t, c)
	mustSucceed(t, c.Nodes[0], "job", "pause", "-cluster", "job")
	first := testcluster.NextSecond()
	c.Nodes[2].Stop()
	awaitTicks(t, c)
	last := time.Now()
	isRefused(t, c.Nodes[0], "will still take effect", "resume", "job")
	resumed := testcluster.NextSecond()
	c.Nodes[2].Start()
	awaitRun(t, c, "job", resumed)
	awaitTicks(t, c)
	if ran := c.Entries().Of("job").Between(first, last); len(ran) > 0 {
		t.Errorf("firings of the pause ran: %v", ran)
	}
}

// A node dies during a run, and returns without its data while there is no majority. The loss is reported once.
func TestRunLostWithoutAMajorityIsReported(t *testing.T) {
	testutil.Long(t, "starts five nodes twice")
	t.Parallel()
	failures := webhooktest.New(t, nil)
	hold, wait := untilGone(t)
	c := newTicking(t, []string{"yacron-a", "yacron-b", "yacron-c", "yacron-d", "yacron-e"},
		testcluster.Job{Name: "long", Command: wait, More: "nodes: [yacron-e]\nconcurrencyPolicy: Forbid\n" + reportTo(failures, "onFailure")})
	startTicking(t, c)
	for _, n := range c.Nodes {
		testcluster.Eventually(t, "the run on "+n.NodeName, seesRunning(t, n, "long"))
	}
	awaitTicks(t, c)
	c.Kill()
	a, e := c.Nodes[0], c.Nodes[4]
	remove(t, hold)
	remove(t, e.DataDir)
	startAll(a, e)
	testcluster.Eventually(t, "the minority", a.SeesPeer(e, api.PeerAgreed))
	testcluster.Eventually(t, "the record of the loss", prints(a, "lost", "job", "history", "long"))
	startAll(c.Nodes[1:4]...)
	failures.Await(t, 1)
	awaitTicks(t, c)
	if got := failures.Bodies(); len(got) != 1 || !strings.Contains(got[0], "the agent ended") {
		t.Errorf("reports: %q", got)
	}
}

// The leader dies after it has asked for a retry, and before it has the answer. The round continues.
func TestLeaderDiesWhileARetryIsGranted(t *testing.T) {
	testutil.Long(t, "a cluster runs for 10 s")
	t.Parallel()
	c := newTicking(t, nil, testcluster.Job{Name: "first", Schedule: manualOnly},
		testcluster.Job{Name: "step", After: "first", Command: `test "$YACRON2_ATTEMPT" -gt 1`, More: retryAfter(2, 5)},
		testcluster.Job{Name: "last", After: "step", More: retryAfter(1, 1)}) // if the test is late, this grant is the lost one
	leader := c.Nodes[0]
	in, _ := relayed(t, c, leader)
	startTicking(t, c)
	mustSucceed(t, leader, "chain", "run", "first")
	due := (&alone{leader, c, t}).awaitRuns("step", 1)[0].RetryAt.Time
	testcluster.SleepUntil(due.Add(-300 * time.Millisecond))
	in.Lock()
	testcluster.SleepUntil(due.Add(500 * time.Millisecond))
	leader.Kill()
	in.Unlock()
	startAll(leader)
	awaitRun(t, c, "last", time.Time{})
	if twice := c.Entries().Duplicates(); len(twice) > 0 {
		t.Errorf("ran twice: %v", twice)
	}
}

// A follower that is cut off and then stopped does not claim that firings were missed.
func TestIsolatedNodeStopsQuietly(t *testing.T) {
	testutil.Long(t, "a cluster runs for 10 s")
	t.Parallel()
	missed := webhooktest.New(t, nil)
	c := newTicking(t, nil, testcluster.Job{Name: "job", More: reportTo(missed, "onMiss")})
	follower := c.Nodes[2]
	in, out := relayed(t, c, follower)
	startTicking(t, c)
	in.Lock()
	defer in.Unlock()
	out.Lock()
	defer out.Unlock()
	cut := testcluster.NextSecond()
	testcluster.Eventually(t, "the loss of the majority", isQuorate(follower, false))
	awaitTicks(t, c)
	follower.Stop()
	for _, report := range missed.Bodies() {
		at := firingOf(t, report)
		ranAfterCut := !at.Before(cut) && len(c.Entries().Of("job").Between(at, at)) > 0
		if ranAfterCut {
			assert.Contains(t, report, "not known", "a firing that ran should not be reported as certainly missed")
		}
	}
}

// firingOf returns the firing of a report that reportTo has configured.
func firingOf(t *testing.T, report string) time.Time {
	t.Helper()
	text, _, _ := strings.Cut(report, " ")
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		t.Fatal(err)
	}
	return at
}

// mustWaitForTheSlot checks that the job "other" runs only after the job "long" has ended.
func mustWaitForTheSlot(t *testing.T, c *testcluster.Cluster, asked *testcluster.Node, release func()) {
	t.Helper()
	awaitRun(t, c, "tick", testcluster.NextSecond())
	if started, err := asked.Client.StartRun(t.Context(), "other"); err != nil || started.State != "waiting" {
		t.Errorf("the second start: %+v, %v", started, err)
	}
	awaitTicks(t, c)
	if ran := c.Entries().Of("other"); len(ran) > 0 {
		t.Errorf("ran without a slot: %v", ran)
	}
	release()
	awaitRun(t, c, "other", time.Time{})
}

func limited(name, command string) testcluster.Job {
	return testcluster.Job{Name: name, Schedule: manualOnly, Command: command, More: "uses: [db]\n"}
}

// The holder of a slot hangs, and the only other node that knew of the slot has lost its data.
func TestSlotOutlastsALostDisk(t *testing.T) {
	testutil.Long(t, "a cluster runs for 10 s")
	t.Parallel()
	hold, wait := untilGone(t)
	c := newTicking(t, nil, limited("long", wait), limited("other", ""))
	startTicking(t, c)
	holder, witness := c.Nodes[0], c.Nodes[1]
	c.Nodes[2].Stop()
	mustSucceed(t, holder, "run", "long", "-node", holder.NodeName)
	awaitRun(t, c, "long", time.Time{})
	holder.Pause()
	witness.Kill()
	remove(t, witness.DataDir)
	startAll(c.Nodes[1:]...)
	mustWaitForTheSlot(t, c, witness, func() {
		holder.Resume()
		remove(t, hold)
	})
}

// An agent dies in the moment in which it starts a job. The next one keeps the slot.
func TestSlotOutlastsACrashAtTheStart(t *testing.T) {
	testutil.Long(t, "a cluster runs for 10 s")
	t.Parallel()
	hold, wait := untilGone(t)
	c := newTicking(t, nil, limited("long", "kill -9 $PPID; "+wait), limited("other", ""))
	startTicking(t, c)
	holder := c.Nodes[0]
	_ = holder.Client.Start(t.Context(), "long") // the agent may die before it answers
	holder.Await()
	startAll(holder)
	c.AwaitAgreement("yacron-a")
	mustWaitForTheSlot(t, c, c.Nodes[1], func() { remove(t, hold) })
}

// A step is lost with its node's data while the later leader is down. That one learns of the loss, and retries.
func TestStepIsLostWhileTheLeaderIsDown(t *testing.T) {
	testutil.Long(t, "waits 20 s for a retry")
	t.Parallel()
	hold, wait := untilGone(t)
	// A retry that was due before the data was lost may have run, so it would not start.
	c := newTicking(t, nil, testcluster.Job{Name: "first", Schedule: manualOnly},
		testcluster.Job{Name: "step", After: "first", Command: wait, More: retryAfter(20, 1)})
	a, b := c.Nodes[0], c.Nodes[1]
	startAll(c.Nodes[1:]...)
	awaitRun(t, c, "tick", testcluster.NextSecond())
	mustSucceed(t, b, "chain", "run", "first")
	awaitRun(t, c, "step", time.Time{})
	startAll(a)
	testcluster.Eventually(t, "the run", seesRunning(t, a, "step"))
	a.Stop()
	awaitTicks(t, c)
	b.Kill()
	remove(t, hold)
	remove(t, b.DataDir)
	startAll(b)
	awaitOutcomes := func(want string) {
		t.Helper()
		for _, n := range c.Running() {
			testcluster.EventuallyWithin(t, 2*testcluster.Patience, "the runs on "+n.NodeName, func() error {
				runs, err := n.Client.AllNodes().Runs(t.Context(), "step")
				var got []string
				for _, r := range runs.Runs {
					got = append(got, r.Outcome)
				}
				return errors.Join(err, testcluster.Expect("outcomes", strings.Join(got, " "), want))
			})
		}
	}
	awaitOutcomes("lost")
	startAll(a)
	awaitOutcomes("lost success")
}

// While one node has an additional job, an unchanged PreferLeader job still runs once.
func TestPreferLeaderDuringARollingReload(t *testing.T) {
	testutil.Long(t, "a cluster runs for 10 s")
	t.Parallel()
	c := newTicking(t, nil, testcluster.Job{Name: "job", Policy: "PreferLeader"})
	startTicking(t, c)
	from, changed := testcluster.NextSecond(), c.Nodes[2]
	changed.WriteFile("more.yaml", testcluster.Jobs(testcluster.Job{Name: "more", Schedule: manualOnly, Command: "true"}))
	mustSucceed(t, changed, "reload")
	testcluster.Eventually(t, "the loss of the majority", isQuorate(changed, false))
	to := testcluster.NextSecond().Add(3 * time.Second)
	awaitRun(t, c, "job", to.Add(time.Second))
	if twice := c.Entries().Between(from, to).Duplicates(); len(twice) > 0 {
		t.Errorf("ran twice: %v", twice)
	}
}
