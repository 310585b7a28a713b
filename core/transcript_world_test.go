package core

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// midnight is the time 00:00 of a transcript.
const midnight = 240 * hour

// world is what a transcript runs in: two nodes with real loops, a store, and the runs of their jobs.
type world struct {
	t      *testing.T
	output strings.Builder

	now, uptime Time
	lastID      uint64
	lane        Lane
	nodes       []*node
	owners      []string
	jobs        []*testJob // in the files, which the nodes may not have loaded yet
	cpuSlots    int        // the size of the limit cpu in the files
	pauses      map[JobID][]Span
	runs        []*testRun

	store, backup map[string][]byte
	fence         Time
	acknowledged  map[Holder]Time // the uptime of each node's last contact with the store
}

// testJob is a Job with what the scheduler knows about it, and with what its processes do.
type testJob struct {
	Job
	every        hours
	moved        Time // see movedHours
	maxWaiting   int
	preferLeader bool
	splay        Time
	takes        Time
	cancelTakes  Time
	fails        int  // so many of its first runs
	unmet        int  // its condition skips so many of the runs after those
	failsForGood bool // its failures are not retried, as with a final exit code
	unkillable   bool // its node cannot tell whether all its processes have ended
}

// escapes reports whether processes of the job may outlive its runs. j is nil for a removed job.
func (j *testJob) escapes() bool { return j == nil || j.unkillable }

// testRun is a process and its record.
type testRun struct {
	Record
	run         Run
	node        *node
	endsAt      Time // an uptime
	result      Result
	cancelTakes Time
	copied      *Record // what the other nodes have of it in JobFacts.Kept
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, now: midnight + hour/2, owners: []string{"a"}, cpuSlots: 1, pauses: make(map[JobID][]Span), store: make(map[string][]byte)}
	w.acknowledged = make(map[Holder]Time)
	w.addNode("a")
	w.addNode("b")
	return w
}

func (w *world) addNode(name string) {
	n := &node{world: w, name: name}
	n.wipe()
	n.boot()
	w.nodes = append(w.nodes, n)
}

func (w *world) newID() uint64 {
	w.lastID++
	return w.lastID
}

func (w *world) clock() Clock { return Clock{Wall: w.now, Uptime: w.uptime} }

func (w *world) print(n *node, what, about string) {
	fmt.Fprintf(&w.output, "%s %s: %s %s\n", formatTime(w.now), n.name, what, about)
}

// define adds or replaces a job. It comes last, and so after the jobs that it follows.
func (w *world) define(j *testJob) {
	w.jobs = append(slices.DeleteFunc(w.jobs, func(old *testJob) bool { return old.ID == j.ID }), j)
}

// linkJobs divides the jobs into chains, each with its first jobs first and in the order of their names.
func (w *world) linkJobs() (chains [][]*testJob) {
	for _, j := range w.jobs {
		var joined []*testJob
		var others [][]*testJob
		for _, c := range chains {
			if slices.ContainsFunc(c, func(before *testJob) bool { return slices.Contains(j.After, before.ID) }) {
				joined = append(joined, c...)
			} else {
				others = append(others, c)
			}
		}
		chains = append(others, append(joined, j))
	}
	order := func(j *testJob) string {
		if j.isStep() {
			return "~"
		}
		return string(j.ID)
	}
	for _, c := range chains {
		slices.SortStableFunc(c, func(a, b *testJob) int { return strings.Compare(order(a), order(b)) })
	}
	return chains
}

func (w *world) backUp() { w.backup = maps.Clone(w.store) }

// loseWrites takes the store back to its backup, and the records of those runs are lost too. The store notices.
func (w *world) loseWrites() {
	w.store, w.fence, w.runs = maps.Clone(w.backup), w.now, nil
}

func (w *world) clusterChanged() {
	for _, n := range w.nodes {
		if n.loop != nil {
			n.loop.ClusterChanged()
		}
	}
}

// settle lets the nodes work until none has anything left to do now.
func (w *world) settle() {
	for range 1000 {
		if !slices.ContainsFunc(w.nodes, (*node).step) {
			return
		}
	}
	panic("the nodes keep writing")
}

// passTime goes from one timer to the next, and counts absence at least once a minute.
func (w *world) passTime(until Time) {
	for w.now < until {
		step := min(until-w.now, 60_000)
		for _, n := range w.nodes {
			if n.awake() && n.sleep != 0 {
				step = min(step, n.sleep)
			}
		}
		for _, r := range w.runs {
			if r.Result == 0 && r.endsAt > w.uptime {
				step = min(step, r.endsAt-w.uptime)
			}
		}
		w.now += step
		w.uptime += step
		w.countAbsence(step)
		w.settle()
	}
}

// replicate gives the other nodes the present records, or inferred ones.
func (w *world) replicate(inferred bool) {
	for _, r := range w.runs {
		r.copied = new(r.Record)
		r.copied.Inferred = inferred
	}
	w.clusterChanged()
}

func (w *world) cancel(job JobID) {
	for _, r := range w.runs {
		if r.run.Job == job && r.Result == 0 {
			r.node.loop.PreventRetry(r.run)
		}
	}
}

func (w *world) heard() map[Holder]string {
	heard := make(map[Holder]string)
	for _, n := range w.nodes {
		if n.audible() {
			heard[n.holder] = n.name
		}
	}
	return heard
}

func (w *world) countAbsence(elapsed Time) {
	for _, n := range w.nodes {
		if n.reachable() && n.Tick(elapsed, w.heard(), true) {
			n.loop.ClusterChanged()
		}
	}
}
