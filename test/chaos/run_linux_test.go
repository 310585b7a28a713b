package chaos

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/netcluster"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const (
	// calmTime is how long firings are still judged once the cluster has had time to adapt to the last fault.
	calmTime = 6 * time.Second
	// settleLimit is how long records and reports may take after that, or after the last firing that was
	// queued until then. A node without a majority waits two minutes before it records a miss.
	settleLimit = 150 * time.Second
	// settlePasses is how often the nodes are asked at least before a finding stands. On a busy machine, one pass can
	// take all of settleLimit, and one answer cannot tell a problem that stays from one that comes and goes.
	settlePasses = 5
)

// run is one cluster under test. Only the test's goroutine injects faults.
type run struct {
	t         *testing.T
	setup     setup
	jobs      []job
	cluster   *testcluster.Cluster
	store     realstore.Store
	lease     string // the settings for the store
	links     []*link
	net       *netcluster.Net // only with +packets
	throttles map[string]int  // faults in effect, by node
	reloads   int
	renames   int
	version   version // the newest
	out       bool    // a node is not a member
	roles     roles
	agenda    []task
	// mendDisk ends the newest fault of a disk, unless that is over.
	mendDisk func()
	pids     sync.Map // of the newest agents, by node
	// webhookStatus is the error with which the receiver of onProblem answers; 0 for none.
	webhookStatus atomic.Int64
	problemsURL   string // of that receiver

	ctx        context.Context // of the background goroutines
	background sync.WaitGroup

	mu       sync.Mutex // guards what follows
	evidence judge.Evidence
	halted   map[string]bool // nodes that are down or frozen, or have a wrong clock
	// listedProblems has the nodes that have answered collectProblems.
	listedProblems map[string]bool
	deployments    map[string]int    // by node
	namings        map[string]naming // in the files, by node
}

// newRun starts a cluster of agents, and waits until it runs jobs.
func newRun(t *testing.T, s setup, binary string) *run {
	r := &run{t: t, setup: s, jobs: workload(s), halted: map[string]bool{}, throttles: map[string]int{}, mendDisk: func() {}}
	r.evidence = judge.Evidence{Setup: s.Setup, Shown: map[string]judge.Records{}, Final: map[string]map[string]judge.Records{}, Audits: map[string]api.Audit{}}
	r.roles.workers = slices.Clone(s.Workers)
	r.listedProblems = map[string]bool{}
	r.deployments = map[string]int{}
	r.namings = map[string]naming{}
	r.evidence.StillOpen = map[string][]api.OpenProblem{}
	r.evidence.Skips = map[string][]judge.Skip{}
	r.evidence.Delays = map[string]time.Duration{}
	for _, j := range r.jobs {
		r.evidence.Jobs = append(r.evidence.Jobs, j.Job)
	}
	r.evidence.Limits, r.evidence.Blocked = map[string]int{limit: 1}, map[string][]time.Time{}
	if r.setup.hasNodeLimit() {
		r.evidence.NodeLimits = map[string]int{nodeLimit: 1}
	}
	if s.Deploys && s.single() {
		testutil.Namespaces(t)
	}
	if s.Store != "" {
		r.store, r.lease = startStore(t, s.Store)
	}
	options := testcluster.Options{Names: s.Nodes, Durable: !s.Volatile, Joined: s.Joins, Admin: s.Store != "", Binary: binary, OmitLogs: true}
	if s.packets {
		c := netcluster.NewCluster(t, options)
		r.cluster, r.net = c.Cluster, c.Net
	} else {
		r.cluster = testcluster.New(t, options)
	}
	for _, journal := range []string{journalFile, pipelineJournal, backfillJournal, repairJournal, partsJournal} {
		r.must(os.WriteFile(r.file(journal), nil, 0o600))
	}
	for _, n := range r.cluster.Nodes {
		r.configure(n)
	}
	if s.finish {
		r.configureBackup()
	}
	var cancel context.CancelFunc
	r.ctx, cancel = context.WithCancel(context.Background())
	t.Cleanup(func() {
		cancel()
		r.background.Wait()
		r.cluster.Kill()
		for _, name := range s.Nodes {
			r.killJobs(name)
		}
	})
	if s.Joins {
		for _, name := range s.Trusted(s.Nodes) {
			r.advertise(r.cluster.Node(name))
		}
		r.form()
	} else if s.apply {
		r.startApplying()
	} else {
		r.cluster.Start()
	}
	r.background.Go(r.watchStalls)
	r.awaitHealthy(time.Time{})
	if s.bystanders {
		r.awaitBystanders()
	}
	r.withEvidence(func(e *judge.Evidence) { e.From = now() })
	if !s.soak {
		r.background.Go(r.approve)
	}
	r.background.Go(r.watchHistory)
	r.background.Go(r.repairPipeline)
	if s.hasBackfills() {
		r.background.Go(r.backfill)
	}
	if s.hasRepairs() {
		r.startRepairs()
	}
	return r
}

// configure writes the files of a node.
func (r *run) configure(n *testcluster.Node) {
	if r.setup.hasDisks() {
		r.mountDisk(n)
	}
	n.Confined = r.setup.IsConfined(n.NodeName)
	r.connect(n)
	if slices.Contains(tagged, n.NodeName) {
		n.Tags = []string{tag}
	}
	if r.setup.spread {
		n.Distribution = "spread"
	}
	n.OnTrouble = toJSON(hook())
	webhook := r.serveWebhook(n)
	if r.setup.MinGrace > 0 {
		r.configureProblems(n)
	}
	dir := r.workingDir(n)
	n.Prepare = func(cmd *exec.Cmd) {
		cmd.Dir = dir
		cmd.Env = append(cmd.Environ(), dirVariable+"="+r.cluster.Dir, nodeVariable+"="+n.NodeName, hookVariable+"="+webhook)
		if r.setup.Deploys {
			r.nameAgent(cmd, n.NodeName)
		}
	}
	n.WriteConfig()
	r.writeJobs(n)
	for _, j := range r.jobs {
		if j.Local && n.NodeName == j.Nodes[0] {
			n.WriteFile(j.Name+".yaml", toJSON(object{"jobs": []object{j.keys(hook())}}))
		}
	}
}

func (r *run) writeJobs(n *testcluster.Node) {
	jobs := r.version.of(r.jobs)
	if r.setup.soak {
		jobs = append(jobs, changingJobs(r.reloads)...)
	}
	if r.setup.rename {
		jobs = r.naming().of(jobs)
		r.withEvidence(func(*judge.Evidence) { r.namings[n.NodeName] = r.naming() })
	}
	n.WriteFile("jobs.yaml", r.setup.jobsFile(jobs, &r.evidence, hook(), r.version[extraJob]))
}

// awaitHealthy waits until all agents are connected, and a Leader job has started after an instant.
func (r *run) awaitHealthy(since time.Time) {
	voters := len(r.setup.Nodes) - len(r.roles.workers) - len(r.setup.Confined)
	testcluster.EventuallyWithin(r.t, 2*testcluster.Patience, "the cluster runs jobs", func() error {
		for _, n := range r.cluster.Nodes {
			if !n.Running() {
				r.t.Fatalf("%s has exited:\n%s", n.NodeName, n.Log())
			}
			view, err := n.Cluster()
			switch {
			case err != nil:
				return err
			case view.Enabled && !view.Quorate:
				return fmt.Errorf("%s has no quorum", n.NodeName)
			case r.setup.gossip() && view.Agreeing < voters:
				return fmt.Errorf("%s agrees with only %d nodes", n.NodeName, view.Agreeing)
			}
		}
		if !r.lastTick().Start.After(since) {
			return errors.New("no Leader job has run")
		}
		return nil
	})
}

// play executes a plan, ends all faults, and returns the findings once nothing is outstanding.
func (r *run) play(steps []step) (*judge.Evidence, []judge.Finding) {
	if r.setup.MinGrace > 0 {
		r.awaitFirstSuccesses()
		r.silenceRetryingStep()
	}
	if r.setup.finish {
		r.t.Logf("the backup has started on %s", r.backupNode())
	}
	beat, _ := r.setup.beat()
	start := now().Truncate(beat).Add(beat)
	for _, s := range steps {
		r.schedule(start.Add(s.at), func() { r.perform(s) })
	}
	for len(r.agenda) > 0 {
		next := r.agenda[0]
		r.agenda = r.agenda[1:]
		testcluster.SleepUntil(next.at)
		next.do()
	}
	r.mark(backupEndFile)
	healed := now()
	to := healed.Add(r.setup.Failover + calmTime)
	r.withEvidence(func(e *judge.Evidence) { e.Healed, e.To = healed, to })
	testcluster.SleepUntil(to)
	if r.setup.apply {
		r.expectOneVersion()
	}
	if r.setup.Rules != nil { // these would also pass if no job ran any more
		r.awaitHealthy(healed)
	}
	return r.settle()
}

// settle judges the evidence repeatedly, until there is no finding or the time is up.
func (r *run) settle() (*judge.Evidence, []judge.Finding) {
	var from, to time.Time
	r.withEvidence(func(e *judge.Evidence) { from, to = e.From, e.To })
	for pass := 1; ; pass++ {
		for _, n := range r.cluster.Nodes {
			r.expectRunning(n)
			r.collect(n, true)
			r.collectDisplaced(n)
			r.collectSkips(n, from, to)
			if !n.Confined {
				r.collectBlocked(n)
				r.audit(n)
			}
			r.collectProblems(n)
		}
		if r.setup.hasRepairs() {
			r.collectStandings(pass)
			r.collectGaps()
		}
		e := r.snapshot()
		findings := judge.Judge(e)
		deadline := e.LastQueuedStart().Add(settleLimit)
		if slices.ContainsFunc(findings, func(f judge.Finding) bool { return !f.Eventual }) {
			deadline = e.To.Add(settleLimit / 10) // the run has failed; this only removes findings about the last firings
		}
		if len(findings) == 0 || pass >= settlePasses && now().After(deadline) {
			return e, findings
		}
		<-time.After(4 * time.Second)
	}
}

// snapshot returns a copy of the evidence, so that judging it does not delay the webhook.
func (r *run) snapshot() *judge.Evidence {
	var data string
	r.withEvidence(func(e *judge.Evidence) { data = toJSON(e) })
	e := new(judge.Evidence)
	r.must(json.Unmarshal([]byte(data), e))
	for _, m := range e.Messages {
		for i, p := range m.Problems {
			m.Problems[i].Node = r.setup.nodeOf(p.Node)
			m.Problems[i].Job = firstName(p.Job)
			for k, held := range p.Jobs {
				p.Jobs[k] = firstName(held)
			}
		}
	}
	// The journal is read last, so that it has the runs of all records and reports.
	e.Executions = r.executions()
	var err error
	e.Runs, err = readJournal(r.file(journalFile))
	r.must(err)
	e.Pipeline, err = readJournal(r.file(pipelineJournal))
	r.must(err)
	e.Backfilled, err = readJournal(r.file(backfillJournal))
	r.must(err)
	e.Repaired, err = readJournal(r.file(repairJournal))
	r.must(err)
	e.Parts, err = readJournal(r.file(partsJournal))
	r.must(err)
	if r.setup.finish {
		e.Backups = r.attemptsOf(judge.BackupJob)
		e.Mirrors = r.attemptsOf(judge.MirrorJob)
	}
	// Requests are read after it, so that they explain all runs.
	r.withEvidence(func(live *judge.Evidence) { e.Requests = slices.Clone(live.Requests) })
	return e
}

// task is something to do at a time.
type task struct {
	at time.Time
	do func()
}

func (r *run) schedule(at time.Time, do func()) {
	r.agenda = append(r.agenda, task{at, do})
	slices.SortStableFunc(r.agenda, func(a, b task) int { return a.at.Compare(b.at) })
}

// lastTick returns the newest run of the most frequent Leader job, if there is one.
func (r *run) lastTick() judge.Run {
	runs, err := readJournal(r.file(journalFile))
	r.must(err)
	for _, run := range slices.Backward(runs) {
		if run.Job == tickJob {
			return run
		}
	}
	return judge.Run{}
}

// withEvidence reads or changes the evidence.
func (r *run) withEvidence(change func(*judge.Evidence)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(&r.evidence)
}

// up returns those of the named nodes that are not halted.
func (r *run) up(names []string) []*testcluster.Node {
	r.mu.Lock()
	defer r.mu.Unlock()
	var nodes []*testcluster.Node
	for _, name := range names {
		if !r.halted[name] {
			nodes = append(nodes, r.cluster.Node(name))
		}
	}
	return nodes
}

// every calls do at an interval until the run ends.
func (r *run) every(interval time.Duration, do func()) {
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-time.After(interval):
			do()
		}
	}
}

func (r *run) file(name string) string { return filepath.Join(r.cluster.Dir, name) }

func (r *run) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// now returns the time as the jobs and the agents read it: without a monotonic part.
func now() time.Time { return time.Now().UTC().Round(0) }
