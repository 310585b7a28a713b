package e2e

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// applyCluster is a cluster without jobs of its own, whose nodes accept one key.
type applyCluster struct {
	*testcluster.Cluster
	t   testing.TB
	key string
}

func startApplyCluster(t testing.TB, o testcluster.Options) applyCluster {
	t.Helper()
	o.Durable = true
	c := applyCluster{testcluster.New(t, o), t, testutil.SSHKey(t, "ann")}
	for _, n := range c.Nodes {
		n.WriteFile("jobs.yaml", "apply: {signers: signers}\n")
		n.WriteFile("signers", testutil.PublicKeys(t, c.key))
	}
	c.Start()
	for _, n := range c.Nodes {
		n.AwaitAPI()
	}
	if len(c.Nodes) > 1 && o.Distribution == "" {
		c.AwaitAgreement("yacron-a")
	}
	return c
}

// files returns a directory with the jobs of steadyTicks. They fire each second, but their schedules and commands
// differ from one variant to the next.
func (c applyCluster) files(variant int, more string) string {
	c.t.Helper()
	jobs := steadyTicks(c.Journal)
	for i := range jobs {
		jobs[i].Schedule = fmt.Sprintf("* * * * * * 2020-%d", 2099-variant)
		jobs[i].Command += fmt.Sprint(" # ", variant)
	}
	dir := c.t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "jobs.yaml"), []byte(testcluster.Jobs(jobs...)+more), 0o600); err != nil {
		c.t.Fatal(err)
	}
	return dir
}

// apply applies a directory through a node, and returns the output and the exit code.
func (c applyCluster) apply(n *testcluster.Node, dir string) (string, int) {
	stdout, stderr, code := n.Command("apply", "-auto-approve", "-key", c.key, dir)
	return stdout + stderr, code
}

// mustApply applies a directory as a version. It asks again while the nodes have yet to form a majority.
func (c applyCluster) mustApply(n *testcluster.Node, version int64, dir string) (out string) {
	c.t.Helper()
	testcluster.Eventually(c.t, fmt.Sprint("version ", version), func() error {
		var code int
		if out, code = c.apply(n, dir); code != 0 && !strings.Contains(out, "majority") {
			c.t.Fatalf("exit code %d: %s", code, out)
		}
		return testcluster.Expect(out, code, 0)
	})
	c.awaitVersion(version)
	return out
}

// awaitVersion waits until all running nodes run a version, and have the ones before it.
func (c applyCluster) awaitVersion(version int64) {
	c.t.Helper()
	for _, n := range c.Running() {
		testcluster.Eventually(c.t, fmt.Sprint("version ", version, " on ", n.NodeName), func() error {
			s, err := n.Client.ApplyStatus(c.t.Context())
			if err != nil {
				return err
			}
			return testcluster.Expect("version, and versions kept", [2]int64{s.Nodes[0].Version, int64(len(s.Versions))}, [2]int64{version, min(version, 20)})
		})
	}
}

func TestApplyLosesAndDoublesNoFiring(t *testing.T) {
	t.Parallel()
	for _, distribution := range []string{"", "spread"} {
		t.Run(distribution, func(t *testing.T) {
			t.Parallel()
			if distribution != "" {
				testutil.Long(t, "it repeats a scenario of several seconds")
			}
			c := startApplyCluster(t, testcluster.Options{Distribution: distribution})
			c.mustApply(c.Nodes[1], 1, c.files(1, ""))
			awaitLeaderRun(t, c.Cluster)
			from := testcluster.NextSecond()
			for version := 2; version <= 7; version++ {
				// The switch falls on a firing, or close to one.
				testcluster.SleepUntil(testcluster.NextSecond().Add(-time.Duration(version-1) * 25 * time.Millisecond))
				c.mustApply(c.Nodes[version%3], int64(version), c.files(version, ""))
			}
			to := testcluster.NextSecond()
			for _, job := range []string{leaderJob, preferJob} {
				testcluster.Eventually(t, "each firing of "+job+" once", func() error { return c.Entries().Of(job).Each(from, to, 1, nil) })
			}
			for _, n := range c.Nodes {
				if twice := c.Entries().Of(everyJob).On(n.NodeName).Duplicates(); len(twice) > 0 {
					t.Errorf("ran twice: %v", twice)
				}
			}
		})
	}
}

func TestApplyIsCheckedOnEachNode(t *testing.T) {
	t.Parallel()
	c := startApplyCluster(t, testcluster.Options{})
	a, b := c.Nodes[0], c.Nodes[1]
	c.mustApply(a, 1, c.files(1, ""))
	rejected := func(want string) {
		t.Helper()
		_, stderr, code := b.Command("reload")
		require.Zero(t, code, "exit code of reload: %s", stderr)
		out, code := c.apply(a, c.files(2, ""))
		assert.Equal(t, 1, code, "exit code of apply:\n%s", out)
		assert.Contains(t, out, "node yacron-b: ", "apply should name the node that rejects the jobs")
		assert.Contains(t, out, want, "output of apply")
		c.awaitVersion(1)
	}
	b.WriteFile("signers", testutil.PublicKeys(t, testutil.SSHKey(t, "bob")))
	rejected("is not in")
	b.WriteFile("signers", testutil.PublicKeys(t, c.key))
	b.WriteFile("own.yaml", "jobs: [{name: forgotten, command: x, schedule: '0 0 1 1 * 2099'}]")
	rejected("a different job set than node yacron-a (in forgotten)")
	b.WriteFile("own.yaml", "")
	_, stderr, code := b.Command("reload")
	require.Zero(t, code, "exit code of reload: %s", stderr)

	// Of two applies that have seen the same version, one wins.
	for version := int64(1); ; {
		var outs [2]string
		var codes [2]int
		var both sync.WaitGroup
		for i := range outs {
			dir := c.files(2*int(version)+i, "")
			both.Go(func() { outs[i], codes[i] = c.apply(c.Nodes[i], dir) })
		}
		both.Wait()
		if codes == [2]int{0, 0} { // one came after the other
			version += 2
			c.awaitVersion(version)
			continue
		}
		if loser := slices.Index(codes[:], 1); codes[0]+codes[1] != 1 || !strings.Contains(outs[loser], "plan again") {
			t.Fatalf("exit codes %v:\n%s", codes, outs)
		}
		c.awaitVersion(version + 1)
		break
	}
}

func TestApplyReachesNodesThatWereAway(t *testing.T) {
	t.Parallel()
	testutil.Long(t, "it restarts nodes five times")
	c := startApplyCluster(t, testcluster.Options{})
	a, b, away := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	c.mustApply(a, 1, c.files(1, "  - {name: old, command: 'true', schedule: '* * * * * * *', clusterPolicy: EveryNode}\n"))
	away.Kill()
	large := make([]byte, 600<<10) // more than one message
	_, _ = rand.Read(large)
	if out := c.mustApply(a, 2, c.files(2, fmt.Sprintf("# %x\n", large))); !strings.Contains(out, "yacron-c is unreachable and may be behind") {
		t.Errorf("the node is not listed:\n%s", out)
	}
	c.mustApply(b, 3, c.files(3, ""))
	if out, _, _ := a.Command("members"); !strings.Contains(out, "it fetches version 3 when it is back") {
		t.Errorf("the node is not listed:\n%s", out)
	}

	for _, wipe := range []bool{false, true} {
		if wipe {
			away.Kill()
			if err := os.RemoveAll(away.DataDir); err != nil {
				t.Fatal(err)
			}
		}
		offset := len(away.Log())
		away.Start()
		c.awaitVersion(3)
		testcluster.Eventually(t, "a run", c.Journal.RanOn(everyJob, away.NodeName, time.Now()))
		// A machine that is too busy to connect in time keeps the old version, and says so.
		before, _, _ := strings.Cut(away.Log()[offset:], "switching to a new version")
		if strings.Contains(before, "job started") && !strings.Contains(before, "cannot get the current version of the applied jobs from a majority") {
			t.Errorf("it started a job before it had the current version:\n%s", before)
		}
	}

	// Alone, a node runs its last version and accepts no other.
	c.Kill()
	away.Start()
	c.awaitVersion(3)
	testcluster.Eventually(t, "a run without a majority", c.Journal.RanOn(preferJob, away.NodeName, time.Now()))
	if out, code := c.apply(away, c.files(4, "")); code != 1 || !strings.Contains(out, "nothing has changed") {
		t.Errorf("exit code %d:\n%s", code, out)
	}

	// It gives that version to the others if they have lost their disks.
	for _, n := range []*testcluster.Node{a, b} {
		if err := os.RemoveAll(n.DataDir); err != nil {
			t.Fatal(err)
		}
		n.Start()
	}
	c.awaitVersion(3)
}

func TestApplyKeepsTheLastLoadedVersionAfterARestart(t *testing.T) {
	t.Parallel()
	testutil.Long(t, "it restarts a node twice")
	c := startApplyCluster(t, testcluster.Options{})
	a, n := c.Nodes[0], c.Nodes[2]
	const own = "  - {name: own, command: 'true', schedule: manual}\n"
	c.mustApply(a, 1, c.files(1, ""))
	n.Kill()
	n.WriteFile("own.yaml", "jobs:\n"+own)
	c.mustApply(a, 2, c.files(2, "")) // it would load, but the node has never run it
	c.mustApply(a, 3, c.files(3, own))
	for i := range 2 {
		if i > 0 {
			n.Kill()
		}
		n.Start()
		testcluster.Eventually(t, "the error", func() error {
			out, _, _ := n.Command("status")
			return testcluster.Expect(out, strings.Contains(out, "version 3 of the applied jobs is not in effect"), true)
		})
		status, err := n.Client.ApplyStatus(t.Context())
		require.NoError(t, err)
		require.Equal(t, int64(1), status.Nodes[0].Version, "version in effect after the restart")
		testcluster.Eventually(t, "a run", c.Journal.RanOn(everyJob, n.NodeName, time.Now()))
	}
	n.WriteFile("own.yaml", "jobs: []\n")
	c.awaitVersion(3)
	mustNotRunTwice(t, c.Cluster, leaderJob)
}

// Each round kills some nodes once the version is on a disk, or once a node has begun to switch.
func TestApplySurvivesKills(t *testing.T) {
	t.Parallel()
	testutil.Long(t, "it restarts nodes eight times")
	c := startApplyCluster(t, testcluster.Options{})
	c.mustApply(c.Nodes[0], 1, c.files(1, ""))
	version := int64(1)
	for round, victims := range [][]int{{0}, {0}, {1}, {1}, {0, 1, 2}, {0, 1, 2}, {0, 2}, {0, 2}} {
		watched := filepath.Join(c.Nodes[1].DataDir, "apply")
		progress := func() string {
			if round%2 == 0 {
				names, _ := filepath.Glob(filepath.Join(watched, "*.json"))
				return fmt.Sprint(names)
			}
			current, _ := os.ReadFile(filepath.Join(watched, "current"))
			return string(current)
		}
		before, dir, ended := progress(), c.files(round+2, ""), make(chan int, 1)
		go func() {
			_, code := c.apply(c.Nodes[0], dir)
			ended <- code
		}()
		testutil.Await(t, "progress of the apply", func() bool { return progress() != before || len(ended) > 0 })
		for _, i := range victims {
			c.Nodes[i].Kill()
		}
		code := <-ended
		for _, i := range victims {
			c.Nodes[i].Start()
		}
		testcluster.Eventually(t, "one version on all nodes", func() error {
			s, err := c.Nodes[0].Client.ApplyStatus(t.Context())
			for _, n := range s.Nodes {
				if n.Behind {
					return fmt.Errorf("%+v", s.Nodes)
				}
			}
			if err != nil || s.Version > version+1 || s.Version < version || s.Version == version && (code == 0 || round%2 == 1 && progress() != before) {
				return fmt.Errorf("version %d after %d and the exit code %d: %w", s.Version, version, code, err)
			}
			return nil
		})
		// The next version settles a commit that was cut short.
		out, dir := "", c.files(round+20, "")
		testcluster.Eventually(t, "the next version", func() error {
			out, code = c.apply(c.Nodes[1], dir)
			return testcluster.Expect(out, code, 0)
		})
		s, err := c.Nodes[1].Client.ApplyStatus(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		t.Logf("round %d: the interrupted version was applied: %v", round, s.Version == version+2)
		version = s.Version
		c.awaitVersion(version)
		c.AwaitAgreement("yacron-a")
	}
	mustNotRunTwice(t, c.Cluster, leaderJob)
}

// A version whose env_file is gone loads with its jobs disabled, and the agent takes the one that repairs it.
func TestApplyOnASingleAgentAfterARestart(t *testing.T) {
	t.Parallel()
	c := startApplyCluster(t, testcluster.Options{Names: []string{"alone"}})
	n, env := c.Nodes[0], filepath.Join(t.TempDir(), "env")
	if err := os.WriteFile(env, []byte("A=b\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	const dag = "dags: [{name: d, tasks: [{id: gate, type: approval}]}]\n"
	c.mustApply(n, 1, c.files(1, dag+"defaults: {env_file: "+env+"}\n"))
	_, err := n.Client.StartChain(t.Context(), "d")
	testutil.Must(t, err)
	waits := func() bool { gate, err := n.Job("d.gate"); return err == nil && len(gate.Awaiting) == 1 }
	testutil.Await(t, "the approval", waits)
	awaitStored(t, n, "d.gate")
	n.Kill()
	n.Start()
	c.awaitVersion(1)

	n.Kill()
	if err := os.Remove(env); err != nil {
		t.Fatal(err)
	}
	n.Start()
	n.AwaitAPI()
	if job, err := n.Job(leaderJob); err != nil || job.Enabled {
		t.Errorf("the job without its env_file is not disabled: %+v, %v", job, err)
	}
	c.mustApply(n, 2, c.files(2, dag))
	awaitLeaderRun(t, c.Cluster)
	if !waits() {
		t.Error("the open round was dropped")
	}
}

// The steps of the example run as a CI runner would run them.
func TestApplyExample(t *testing.T) {
	t.Parallel()
	const dir = "../../example/ci"
	c := startApplyCluster(t, testcluster.Options{Names: []string{"alone"}})
	workflow, err := os.ReadFile(dir + "/workflow.yml")
	key, keyErr := os.ReadFile(c.key)
	status, statusErr := c.Nodes[0].Client.ApplyStatus(t.Context())
	if err := errors.Join(err, keyErr, statusErr); err != nil {
		t.Fatal(err)
	}
	var out []byte
	for _, step := range regexp.MustCompile(`(?m)^ +run: (.*)`).FindAllStringSubmatch(string(workflow), -1) {
		cmd := exec.Command("bash", "-eo", "pipefail", "-c", `yacron2() { "$BINARY" "$@"; }; `+step[1])
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "BINARY="+testcluster.Binary(t), "YACRON2_HTTP_ADDR="+c.Nodes[0].API(),
			"SIGNING_KEY="+string(key), "CLUSTER="+status.Cluster, "GITHUB_SHA=0abc", "GITHUB_STEP_SUMMARY="+os.DevNull)
		text, err := cmd.CombinedOutput()
		out = append(out, text...)
		require.NoError(t, err, "step %s of the workflow:\n%s", step[1], out)
	}
	if !strings.HasPrefix(string(out), "    + backup\n") || !strings.Contains(string(out), "Applied version 1") {
		t.Errorf("the steps print:\n%s", out)
	}
}

func TestApplyInAClusterThatNodesJoin(t *testing.T) {
	t.Parallel()
	c := applyCluster{testcluster.New(t, testcluster.Options{Joined: true, Durable: true}), t, testutil.SSHKey(t, "ann")}
	a, b, third := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	a.Init("-signer", c.key+".pub")
	a.Start()
	a.AwaitAPI()
	c.mustApply(a, 1, c.files(1, ""))

	// An invitation is for the signers that there were.
	token := a.Invite(b)
	a.WriteFile("signers", testutil.PublicKeys(t, c.key, testutil.SSHKey(t, "bob")))
	a.MustCommand("reload")
	if _, stderr, code := b.Command(b.SetupArgs("join", token)...); code != 1 || !strings.Contains(stderr, "apply.signers") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
	b.Join(a.Invite(b))
	b.Start()
	c.awaitVersion(1)

	// The second node has no vote. It checks and applies like any other.
	c.mustApply(b, 2, c.files(2, ""))
	for _, n := range c.Running() {
		if s, err := n.Client.ApplyStatus(t.Context()); err != nil || len(s.Nodes) != 2 {
			t.Errorf("%s lists %+v, %v", n.NodeName, s.Nodes, err)
		}
	}
	c.mustApply(a, 3, c.files(3, ""))
	third.Join(a.Invite(third))
	third.Start()
	testcluster.Eventually(t, "all nodes have a vote", testcluster.Vote(c.Nodes...))
	c.mustApply(third, 4, c.files(4, ""))
	awaitLeaderRun(t, c.Cluster)
	mustNotRunTwice(t, c.Cluster, leaderJob)
}

// Both plan and apply name the node that must be upgraded.
func TestShortFormsWaitForThePreviousVersionToLeave(t *testing.T) {
	testutil.Long(t, "builds the previous version")
	t.Parallel()
	c := startApplyCluster(t, testcluster.Options{})
	current, old := c.Nodes[0], c.Nodes[2]
	restartWith(testcluster.PreviousBinary(t), old)
	dir := t.TempDir()
	path, url := filepath.Join(dir, "jobs.yaml"), filepath.Join(t.TempDir(), "url")
	require.NoError(t, os.WriteFile(url, []byte("http://127.0.0.1:1/"), 0o600))
	const job = "jobs: {a: {command: 'true', schedule: manual, timeout: 1h}}\n"
	notify := "notify: {webhook: {fromFile: " + url + "}}\n"

	for setting, text := range map[string]string{"jobs as a mapping": job, "notify": notify + "jobs: []"} {
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		refusal := "these files cannot be applied until all members are upgraded: version 0.12 cannot load " + setting +
			" (" + path + ":1), and runs on " + old.NodeName + "\n"
		for _, n := range []*testcluster.Node{current, old} {
			testcluster.Eventually(t, "the warning of plan on "+n.NodeName, func() error {
				_, stderr, _ := n.Command("plan", dir)
				return testcluster.Expect("standard error", stderr, "warning: "+refusal)
			})
			out, code := c.apply(n, dir)
			assert.Equal(t, "error: "+refusal, out, "output of apply on %s", n.NodeName)
			assert.Equal(t, 1, code, "exit code of apply on %s", n.NodeName)
		}
	}

	restartWith("", old)
	require.NoError(t, os.WriteFile(path, []byte(notify+job), 0o600))
	testcluster.Eventually(t, "plan no longer warns", func() error {
		_, stderr, _ := current.Command("plan", dir)
		return testcluster.Expect("standard error", stderr, "")
	})
	c.mustApply(current, 1, dir)
}
