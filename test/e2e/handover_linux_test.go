package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// stage is a directory in which jobs and the test signal each other with files.
type stage struct {
	t   testing.TB
	dir string
}

func newStage(t testing.TB) stage { return stage{t, t.TempDir()} }

// script returns a command that runs in the directory. Its function await waits for a file, and gives up
// when the test is over.
func (s stage) script(text string) string {
	return "cd " + s.dir + `; await() { until [ -e $1 ]; do [ -d ` + s.dir + ` ] || exit 99; sleep 0.05 || :; done; }; ` + text
}

// touch creates a file in one step, because a job may remove the file at once.
func (s stage) touch(name string) {
	require.NoError(s.t, os.WriteFile(filepath.Join(s.dir, name), nil, 0o600))
}

func (s stage) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(s.dir, name))
	return string(text)
}

func (s stage) await(names ...string) {
	s.t.Helper()
	for _, name := range names {
		testcluster.Eventually(s.t, "the file "+name, func() error { _, err := os.Stat(filepath.Join(s.dir, name)); return err })
	}
}

// holder returns a program that stands between two agents: it creates the file gap, waits for the file
// continue, and then executes the agent. A shell would reap the agent's jobs, so it is this test program.
func (s stage) holder() string {
	install(s.t, filepath.Join(s.dir, "agent"), testcluster.Binary(s.t))
	self, err := os.Executable()
	if err != nil {
		s.t.Fatal(err)
	}
	return self
}

// hold is the program of holder, if this process was started as an agent.
func hold() {
	if len(os.Args) < 3 || os.Args[1] != "agent" {
		return
	}
	dir := filepath.Dir(os.Args[0])
	if !strings.HasPrefix(os.Args[2], "-check-handover") {
		for err := os.WriteFile(filepath.Join(dir, "gap"), nil, 0o600); err == nil; _, err = os.Stat(dir) {
			if _, err := os.Stat(filepath.Join(dir, "continue")); err == nil {
				break
			}
			<-time.After(10 * time.Millisecond)
		}
	}
	panic(syscall.Exec(filepath.Join(dir, "agent"), os.Args, os.Environ()))
}

func init() { hold() } //nolint:gochecknoinits // it must run before the test flags are parsed

// awaitLog waits until the log of a node has a text n times.
func awaitLog(t *testing.T, node *testcluster.Node, text string, n int) {
	t.Helper()
	testcluster.Eventually(t, fmt.Sprintf("%q in the log", text), func() error {
		if found := strings.Count(node.Log(), text); found < n {
			return fmt.Errorf("%d times, want %d", found, n)
		}
		return nil
	})
}

const tookOver = "took over from the previous agent"

// upgrade makes a node execute its binary again, and waits for its API.
func upgrade(t *testing.T, n *testcluster.Node) {
	t.Helper()
	before := strings.Count(n.Log(), tookOver)
	n.Signal(syscall.SIGUSR2)
	awaitLog(t, n, tookOver, before+1)
	n.AwaitAPI()
}

// withAndWithoutDataDir runs a test for both kinds of history.
func withAndWithoutDataDir(t *testing.T, test func(*testing.T, testcluster.Options)) {
	t.Parallel()
	for name, durable := range map[string]bool{"dataDir": true, "memory": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, testcluster.Options{Durable: durable})
		})
	}
}

// Jobs write and end at any moment of an upgrade. Each line, exit code and firing is there once.
func TestUpgradeInPlaceKeepsRuns(t *testing.T) {
	testutil.Long(t, "it counts the firings of real seconds")
	withAndWithoutDataDir(t, func(t *testing.T, o testcluster.Options) {
		s := newStage(t)
		o.Jobs = func(j testcluster.Journal) []testcluster.Job {
			return []testcluster.Job{
				{Name: "tick", Command: j.Write() + "; echo $YACRON2_RUN_ID; exit 3", More: captured},
				{Name: "boot", Schedule: "@reboot", Command: j.Write()},
				{Name: "long", Schedule: manualOnly, More: captured + "concurrencyPolicy: Forbid\n", Command: s.script(
					`i=0; until [ -e end ] || [ ! -d $PWD ] || [ $i = 900 ]; do i=$((i+1)); printf "line "; sleep 0.02; echo $i; done; await end; echo $i > lines; exit 7`)},
				// It ends as soon as the old agent has stopped.
				{Name: "gap", Schedule: manualOnly, More: captured, Command: s.script("echo before; await gap; echo after; exit 9")},
				{Name: "clean", Schedule: manualOnly, More: captured, Command: "ls /proc/self/fd; env | grep HANDOVER || :; grep SigIgn /proc/self/status"},
			}
		}
		a := newAlone(t, o)
		link := s.installAs(a.Node)
		a.begin()
		a.run("clean")
		clean := a.output("clean")
		a.launch("long")
		a.launch("gap")
		from := testcluster.NextSecond()
		install(t, link, s.holder())
		a.Signal(syscall.SIGUSR2)
		s.await("gap")
		<-time.After(time.Until(testcluster.NextSecond())) // a firing is due while no agent runs
		s.touch("continue")
		awaitLog(t, a.Node, tookOver, 1)
		install(t, link, testcluster.Binary(t))
		for range 3 {
			upgrade(t, a.Node)
		}
		if _, _, code := a.Command("job", "run", "long"); code == 0 {
			t.Error("Forbid does not apply to the running job")
		}
		s.touch("end")

		if r := a.awaitRuns("long", 1)[0]; exitCode(r) != "7" {
			t.Errorf("long: %+v", r)
		}
		var want []string
		for n, _ := strconv.Atoi(strings.TrimSpace(s.read("lines"))); len(want) < n; {
			want = append(want, fmt.Sprint("line ", len(want)+1))
		}
		if got := a.output("long"); len(want) == 0 || !slices.Equal(got, want) {
			t.Errorf("output of long: %q, want %d lines", got, len(want))
		}
		if r, out := a.awaitRuns("gap", 1)[0], a.output("gap"); exitCode(r) != "9" || !slices.Equal(out, []string{"before", "after"}) {
			t.Errorf("gap: %+v, output %q", r, out)
		}
		to := testcluster.NextSecond().Add(2 * time.Second)
		testcluster.Eventually(t, "each firing once", func() error { return each(a.cluster, "tick", from, to, 1) })
		for _, r := range a.runs("tick") {
			if exitCode(r) != "3" {
				t.Errorf("tick: %+v", r)
			}
		}
		if boots := a.cluster.Entries().Of("boot"); len(boots) != 1 || len(a.runs("boot")) != 1 {
			t.Errorf("@reboot: %v, history %+v", boots, a.runs("boot"))
		}
		if a.run("clean"); !slices.Equal(a.output("clean"), clean) {
			t.Errorf("a job inherits %q, before the upgrade %q", a.output("clean"), clean)
		}
	})
}

// installAs makes a node start its agent through a link, and returns its path.
func (s stage) installAs(n *testcluster.Node) string {
	link := filepath.Join(s.dir, "yacron2")
	install(s.t, link, testcluster.Binary(s.t))
	n.Prepare = func(cmd *exec.Cmd) { cmd.Path, cmd.Args[0] = link, link }
	return link
}

func install(t testing.TB, link, program string) {
	t.Helper()
	_ = os.Remove(link)
	if err := os.Symlink(program, link); err != nil {
		t.Fatal(err)
	}
}

// wrapper returns the path of a shell script. Another process writes it: a test that forks meanwhile would
// keep the file open for writing, and it could not be executed.
func wrapper(t *testing.T, script string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "wrapper")
	if out, err := exec.Command("sh", "-c", `printf '#!/bin/sh\n%s\n' "$1" >"$0" && chmod 700 "$0"`, path, script).CombinedOutput(); err != nil {
		t.Fatalf("cannot write the wrapper: %v: %s", err, out)
	}
	return path
}

// What is pending continues: a time limit, a cancellation, a wait for a slot, a retry, a report and a pause.
func TestUpgradeInPlaceKeepsWhatIsPending(t *testing.T) {
	testutil.Costly(t)
	withAndWithoutDataDir(t, func(t *testing.T, o testcluster.Options) {
		s := newStage(t)
		var accept atomic.Bool
		var refused, accepted atomic.Int32
		receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if accept.Load() {
				accepted.Add(1)
				return
			}
			refused.Add(1)
			w.Header().Set("Retry-After", "300")
			w.WriteHeader(http.StatusTooManyRequests)
		}))
		t.Cleanup(receiver.Close)
		jobs := []testcluster.Job{
			{Name: "limited", Schedule: manualOnly, Command: s.script("await never"), More: "executionTimeout: 6\n"},
			{Name: "replaced", Schedule: manualOnly, More: "concurrencyPolicy: Replace\nkillTimeout: 600\n", Command: s.script(
				`trap 'touch term; await yield; echo end >> order; exit' TERM; echo start >> order; [ -e term ] || { touch first; await never; }`)},
			{Name: "holder", Schedule: manualOnly, More: "uses: [one]\n", Command: s.script("await free; echo holder >> slot")},
			{Name: "waiter", Schedule: manualOnly, More: "uses: [one]\n", Command: s.script("echo waiter >> slot")},
			{Name: "retried", Schedule: "@reboot", Command: s.script("[ -e upgraded ]"),
				More: "onFailure: {retry: {maximumRetries: -1, initialDelay: 1, maximumDelay: 1, backoffMultiplier: 1}}\n"},
			{Name: "reported", Schedule: manualOnly, Command: "false", More: "onFailure: {report: {webhook: {url: {value: " + receiver.URL + "}}}}\n"},
		}
		a := newAlone(t, o, jobs...)
		a.WriteFile("limits.yaml", "limits: {one: 1}\n")
		a.begin()
		a.run("reported")
		testutil.Await(t, "the first attempt to report", func() bool { return refused.Load() > 0 })
		accept.Store(true)
		a.launch("replaced")
		s.await("first")
		go func() { _ = a.Client.Start(t.Context(), "replaced") }() // waits for the first run, until the upgrade
		s.await("term")
		a.launch("holder")
		_, _, _ = a.Command("job", "run", "waiter") // it says that the job waits
		if out, hint, code := a.Command("job", "pause", "reported"); code != 0 {
			t.Fatalf("job pause: %s%s", out, hint)
		}
		a.launch("limited")
		jobs[0].More = "" // the run keeps its limit
		a.WriteJobs(jobs...)

		upgrade(t, a.Node)
		for _, name := range []string{"upgraded", "yield", "free"} {
			s.touch(name)
		}
		if r := a.awaitRuns("limited", 1)[0]; exitCode(r) != "-100" {
			t.Errorf("limited: %+v", r)
		}
		replaced := a.awaitRuns("replaced", 1)
		require.Len(t, replaced, 1, "finished runs of replaced")
		assert.Equal(t, api.OutcomeSuccess, replaced[0].Outcome, "outcome of %+v", replaced[0])
		assert.Equal(t, "start\nend\nstart\n", s.read("order"), "order of the runs of replaced")
		if r := a.awaitRuns("waiter", 1)[0]; r.Outcome != api.OutcomeSuccess || s.read("slot") != "holder\nwaiter\n" {
			t.Errorf("waiter: %+v, order %q", r, s.read("slot"))
		}
		testcluster.Eventually(t, "the successful retry", func() error {
			runs := a.runs("retried")
			if last := runs[len(runs)-1]; last.Outcome != api.OutcomeSuccess || last.Attempt != len(runs) {
				return fmt.Errorf("%+v", runs)
			}
			return nil
		})
		testutil.Await(t, "the report", func() bool { return accepted.Load() == 1 })
		if out, _, _ := a.Command("job", "show", "reported"); !strings.Contains(out, "paused") {
			t.Errorf("the pause is gone:\n%s", out)
		}
	})
}

// The agent keeps running and says why, unless the new binary can take over.
func TestUpgradeInPlaceIsRefused(t *testing.T) {
	t.Parallel()
	s := newStage(t)
	a := newAlone(t, testcluster.Options{}, testcluster.Job{Name: "long", Schedule: manualOnly, Command: s.script("await end; exit 7")})
	link := s.installAs(a.Node)
	a.begin()
	a.launch("long")
	a.WriteFile("signers", testutil.PublicKeys(t, testutil.SSHKey(t, "anna")))
	type refusal struct{ program, config, why string }
	cases := []refusal{
		{"/nonexistent", "", "no such file or directory"},
		{"/bin/true", "", "that program is not yacron2"},
		{testcluster.Binary(t), "surprise: 1\n", "more.yaml:1"},
		{testcluster.Binary(t), "apply: {signers: signers, cluster: c}\n", "restart the agent"},
	}
	for i, c := range cases {
		install(t, link, c.program)
		a.WriteFile("more.yaml", c.config)
		a.Signal(syscall.SIGUSR2)
		awaitLog(t, a.Node, "upgrade refused", i+1)
		log := a.Log()
		line, _, _ := strings.Cut(log[strings.LastIndex(log, "upgrade refused"):], "\n")
		assert.Contains(t, line, c.why, "reason for refusing %s", c.program)
	}
	// This one passes the check and then disappears.
	a.WriteFile("more.yaml", "")
	install(t, link, wrapper(t, "rm "+link+"; exec "+testcluster.Binary(t)+` "$@"`))
	upgrade(t, a.Node)
	awaitLog(t, a.Node, "continuing with the old binary", 1)
	s.touch("end")
	long := a.awaitRuns("long", 1)[0]
	assert.Equal(t, "7", exitCode(long), "exit code of %+v", long)
}

// A cluster is upgraded node by node. Each firing runs once, and a running job keeps its slot and its Forbid.
func TestUpgradeInPlaceOfACluster(t *testing.T) {
	testutil.Long(t, "two clusters run for 15 s")
	withAndWithoutDataDir(t, func(t *testing.T, o testcluster.Options) {
		s := newStage(t)
		o.Jobs = func(j testcluster.Journal) []testcluster.Job {
			return append(ticks(j),
				testcluster.Job{Name: "boot", Schedule: "@reboot", Policy: "Leader", Command: j.Write()},
				testcluster.Job{Name: "long", Policy: "Leader", More: "concurrencyPolicy: Forbid\n", Command: s.script(j.Write() + "; await end; exit 7")},
				testcluster.Job{Name: "slot", Policy: "Leader", More: "uses: [one]\n", Command: s.script(j.Write() + "; await end")})
		}
		c := testcluster.New(t, o)
		defer s.touch("end")
		for _, n := range c.Nodes {
			n.WriteFile("limits.yaml", "limits: {one: 1}\n")
		}
		link := s.installAs(c.Nodes[0])
		startAll(c.Nodes[0]) // first, or another node could lead and keep the long jobs
		startAll(c.Nodes[1:]...)
		c.AwaitAgreement("yacron-a")
		awaitLeaderRun(t, c)
		for _, job := range []string{"boot", "long", "slot"} {
			testcluster.Eventually(t, job, c.Journal.RanOn(job, "yacron-a", time.Time{}))
		}
		from := testcluster.NextSecond()

		// The leader stays away until another node has run a firing.
		install(t, link, s.holder())
		// After 3 s without it, its runs no longer count for Forbid. The ID of a run begins with the time of its grant.
		silent := fmt.Sprintf("%012x", time.Now().Add(3*time.Second).UnixMilli())
		c.Nodes[0].Signal(syscall.SIGUSR2)
		s.await("gap")
		testcluster.Eventually(t, "a firing on another node", c.Journal.RanOn(leaderJob, "yacron-b", testcluster.NextSecond()))
		s.touch("continue")
		awaitLog(t, c.Nodes[0], tookOver, 1)
		testcluster.Eventually(t, "a firing on the leader", c.Journal.RanOn(leaderJob, "yacron-a", testcluster.NextSecond()))
		back := fmt.Sprintf("%012x", time.Now().UnixMilli())
		inSilence := func(e testcluster.Entry) bool {
			return e.Job == "long" && e.Node == "yacron-b" && e.RunID > silent && e.RunID < back
		}
		for _, n := range c.Nodes[1:] {
			c.AwaitAgreement("yacron-a")
			// Without a dataDir, the node before does not vote in its first seconds.
			testcluster.Eventually(t, "a firing", c.Journal.RanOn(leaderJob, "yacron-a", time.Now().Add(election.ClockSkew)))
			upgrade(t, n)
		}
		c.AwaitAgreement("yacron-a")
		to := testcluster.NextSecond()
		for job, n := range map[string]int{leaderJob: 1, preferJob: 1, everyJob: 3} {
			testcluster.Eventually(t, "each firing of "+job, func() error { return each(c, job, from, to, n) })
		}
		for _, job := range []string{"boot", "long", "slot"} {
			if runs := slices.DeleteFunc(c.Entries().Of(job), inSilence); len(runs) != 1 {
				t.Errorf("runs of %s: %v", job, runs)
			}
		}
		s.touch("end")
		testcluster.Eventually(t, "the result on another node", func() error {
			runs, err := c.Nodes[2].Client.AllNodes().Runs(t.Context(), "long")
			if err == nil && !slices.ContainsFunc(runs.Runs, func(r api.Run) bool { return r.ID == c.Entries().Of("long")[0].RunID && exitCode(r) == "7" }) {
				err = fmt.Errorf("%+v", runs.Runs)
			}
			return err
		})
	})
}

// On the unit's restart signal the agent exits while jobs run, and the next one continues them.
func TestRestartLeavesJobsToTheNextAgent(t *testing.T) {
	testutil.Long(t, "it counts the firings of real seconds")
	withAndWithoutDataDir(t, func(t *testing.T, o testcluster.Options) {
		s := newStage(t)
		o.Jobs = func(j testcluster.Journal) []testcluster.Job {
			return []testcluster.Job{
				{Name: "tick", Command: j.Write()},
				{Name: "service", Schedule: "@reboot", More: captured, Command: s.script(j.Write() +
					`; echo one; printf tw; touch started; await away; echo o; touch printed; await end; echo three $YACRON2_RESTART_SIGNAL`)},
				// The process that holds the pipe writes more than fits into it.
				{Name: "daemon", Schedule: manualOnly, More: captured, Command: s.script("(await away; seq 100000; touch flooded) & touch forked")},
			}
		}
		a := newAlone(t, o)
		runtimeDir := t.TempDir()
		a.Prepare = func(cmd *exec.Cmd) {
			cmd.Env = append(cmd.Environ(), "YACRON2_RESTART_SIGNAL=SIGINT", "RUNTIME_DIRECTORY="+runtimeDir)
		}
		a.begin()
		a.launch("daemon")
		s.await("started", "forked")
		from := testcluster.NextSecond()
		a.Signal(syscall.SIGINT)
		a.AwaitExit()
		s.touch("away")
		s.await("printed", "flooded")
		<-time.After(time.Until(testcluster.NextSecond())) // a firing is due while no agent runs
		a.restart()
		to := testcluster.NextSecond().Add(2 * time.Second)
		testcluster.Eventually(t, "each firing once", func() error { return each(a.cluster, "tick", from, to, 1) })
		if r := a.awaitRuns("daemon", 1)[0]; exitCode(r) != "0" {
			t.Errorf("daemon: %+v", r)
		}
		s.touch("end")
		a.awaitRuns("service", 1)
		if out, starts := a.output("service"), a.cluster.Entries().Of("service"); !slices.Equal(out, []string{"one", "two", "three"}) || len(starts) != 1 {
			t.Errorf("output %q, starts %v", out, starts)
		}
	})
}
