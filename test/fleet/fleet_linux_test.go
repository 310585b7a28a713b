package fleet

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// fleet is three voters and their workers.
type fleet struct {
	workload
	b      *testing.B
	voters []*testcluster.Node // the first one leads while it runs
	racks  []*rack
	dir    string // in memory
	key    string // signs the jobs
	alerts string // the applied section onProblem

	applied bool // a version has been applied, so each worker must have shared jobs
}

// rack is a fifth of the workers.
type rack struct {
	hosts   []string // their directories
	process *testcluster.Run
}

const rackCount = 5

// patience is how long the fleet may take to reach a state.
const patience = 10 * time.Minute

// pollEvery is how often the benchmark asks for the state of the fleet. Each answer adds to the CPU time of a voter.
const pollEvery = 3 * time.Second

// tagOf returns the tag of the worker with a number.
func tagOf(worker int) string {
	return []string{"web", "web", "web", "db", "batch"}[worker/rackCount%5]
}

func nameOf(worker int) string { return fmt.Sprintf("%s%04d", tagOf(worker), worker) }

// newFleet starts the voters, and prepares the files of the workers.
func newFleet(b *testing.B, workers int) *fleet {
	dir, err := os.MkdirTemp("/dev/shm", "yacron2-fleet-")
	require.NoError(b, err)
	b.Cleanup(func() { _ = os.RemoveAll(dir) })
	f := &fleet{b: b, dir: dir, key: testutil.SSHKey(b, "deploy"), workload: workload{ticks: filepath.Join(dir, "ticks")}}
	f.startVoters()

	for range rackCount {
		f.racks = append(f.racks, new(rack))
	}
	for i := range workers {
		host := filepath.Join(dir, nameOf(i))
		f.write(filepath.Join(configDir(host), "agent.yaml"), "dataDir: "+filepath.Join(host, "data")+"\nweb: {listen: []}\n")
		r := f.racks[i%rackCount]
		r.hosts = append(r.hosts, host)
	}
	return f
}

func (f *fleet) startVoters() {
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	f.b.Cleanup(receiver.Close)
	c := testcluster.New(f.b, testcluster.Options{Names: []string{"a", "b", "c"}, Joined: true, OmitLogs: true})
	f.b.Cleanup(c.Kill)
	f.voters = c.Nodes
	urlFile := filepath.Join(f.dir, "receiver") // Applied files must not contain secrets.
	f.write(urlFile, receiver.URL)
	report := fmt.Sprintf("{webhook: {url: {fromFile: %q}}}", urlFile)
	onProblem := "onProblem:\n  fold: true\n  report: " + report + "\n"
	f.alerts = onProblem + routes(report)
	for _, n := range f.voters {
		n.WriteFile("jobs.yaml", onProblem) // until the first apply
	}

	first := f.voters[0]
	first.Init("-signer", f.key+".pub")
	first.Start()
	for _, n := range f.voters[1:] {
		n.Join(first.Invite(n))
		n.Start()
	}
	testcluster.Eventually(f.b, "all voters have a vote", testcluster.Vote(f.voters...))
}

func (f *fleet) write(path, text string) {
	require.NoError(f.b, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(f.b, os.WriteFile(path, []byte(text), 0o600))
}

func (f *fleet) size() (workers int) {
	for _, r := range f.racks {
		workers += len(r.hosts)
	}
	return workers
}

// workerCPU returns the processor time that the average worker has used since its rack started.
func (f *fleet) workerCPU() time.Duration {
	var total time.Duration
	for _, r := range f.racks {
		total += testcluster.CPU(f.b, r.process.Cmd.Process.Pid)
	}
	return total / time.Duration(f.size())
}

// rackScript gives a rack its own /run in memory, as a real host has. Each run creates a directory there, and a thousand
// workers would otherwise wait for the lock of one directory on a disk.
const rackScript = `mount -t tmpfs none /run && exec nice -n 3 "$0" "$@"`

// launch starts the process of a rack for one of the rackTasks.
func (f *fleet) launch(r *rack, task string) {
	self, err := os.Executable()
	require.NoError(f.b, err)
	cmd := exec.Command("unshare", append([]string{"--map-root-user", "--mount", "sh", "-c", rackScript, self}, r.hosts...)...)
	cmd.Env = append(cmd.Environ(), rackVariable+"="+task, "GOGC=300") // Real workers have their own processors for collecting garbage.
	cmd.SysProcAttr = testcluster.ProcessAttributes()
	process, err := testcluster.Launch(cmd, f.rackLog(), nil)
	require.NoError(f.b, err)
	r.process = process
	f.b.Cleanup(func() { kill(process) })
}

func (f *fleet) rackLog() string { return filepath.Join(f.dir, "racks.log") }

func kill(process *testcluster.Run) {
	_ = process.Cmd.Process.Kill() // It may have exited.
	<-process.Exited
}

// join admits all workers, with one token for each tag. No join may fail.
func (f *fleet) join() {
	tokens := make(map[string]string)
	for i := range f.size() {
		tag := tagOf(i)
		if tokens[tag] == "" {
			tokens[tag] = f.voters[0].MustCommand("cluster", "invite", "-confined", "-reusable", "-tags", tag, "-max", strconv.Itoa(f.size()), tag+"*")
		}
		f.write(tokenFile(filepath.Join(f.dir, nameOf(i))), strings.TrimSpace(tokens[tag]))
	}
	for _, r := range f.racks {
		f.launch(r, "join")
	}
	for _, r := range f.racks {
		<-r.process.Exited
	}
	f.checkRacks()
}

// checkRacks fails the benchmark if a rack has reported an error.
func (f *fleet) checkRacks() {
	failures, err := os.ReadFile(f.rackLog())
	require.NoError(f.b, err)
	require.Empty(f.b, fmt.Sprintf("%.2000s", failures), "errors of the racks")
}

func (f *fleet) startWorkers() { f.startWorkersWith(f.ownJobs()) }

// startWorkersWith gives the workers their own jobs, and starts one rack after the other. If all racks started at once, they
// would lack the CPU time to answer the voters.
func (f *fleet) startWorkersWith(own []testcluster.Job) {
	jobs := testcluster.Jobs(own...)
	absent := f.size()
	for _, r := range f.racks {
		for _, host := range r.hosts {
			f.write(filepath.Join(configDir(host), "own.yaml"), jobs)
		}
		f.launch(r, "run")
		absent -= len(r.hosts)
		f.awaitAgreement(absent)
	}
}

func (f *fleet) apply(version int) {
	dir := filepath.Join(f.dir, "jobs")
	f.write(filepath.Join(dir, "jobs.yaml"), testcluster.Jobs(f.sharedJobs()...))
	f.write(filepath.Join(dir, "alerts.yaml"), f.alerts)
	for path, text := range shippedFiles(version) {
		f.write(filepath.Join(dir, path), text)
	}
	f.voters[0].MustCommand("apply", "-key", f.key, "-auto-approve", dir)
	f.applied = true
}

// awaitAgreement waits until each voter agrees with all other nodes, except for a number of absent ones. A worker
// agrees only if it runs the current version.
func (f *fleet) awaitAgreement(absent int) {
	want := len(f.voters) + f.size() - 1 - absent
	agrees := func(n *testcluster.Node) error {
		f.checkRacks()
		view, err := n.Cluster()
		if err != nil {
			return err
		}
		agreed := 0
		for _, p := range view.Peers {
			lacksJobs := f.applied && p.NoSharedJobs // Such a worker agrees with every job set.
			if p.Status == api.PeerAgreed && !lacksJobs {
				agreed++
			}
		}
		return testcluster.Expect("the number of peers that agree with "+n.NodeName, agreed, want)
	}
	for _, n := range f.voters {
		if n.Running() {
			testutil.Within(patience, testutil.Every(pollEvery)).Eventually(f.b, "agreement", func() error { return agrees(n) })
		}
	}
}

// tickDelays returns how late the job "tick" has started for each of its firings.
func (f *fleet) tickDelays() map[int64]time.Duration {
	text, err := os.ReadFile(f.ticks)
	require.NoError(f.b, err)
	delays := make(map[int64]time.Duration) // by Unix time
	for line := range strings.Lines(string(text)) {
		var (
			firingText string
			started    int64
		)
		_, err := fmt.Sscan(line, &firingText, &started)
		require.NoError(f.b, err, "the line %q", line)
		firing, err := time.Parse(time.RFC3339, firingText)
		require.NoError(f.b, err)
		require.NotContains(f.b, delays, firing.Unix(), "a firing must not run twice")
		delays[firing.Unix()] = time.UnixMilli(started).Sub(firing)
	}
	return delays
}
