package netcluster

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/testcluster"
)

// pollEvery is the polling interval per job. It is short because agents without a data directory lose
// their records when they are killed.
const pollEvery = 200 * time.Millisecond

// Record is a node's record of one firing of a job, or of consecutive firings.
type Record struct {
	Node        string
	Job         string
	First, Last time.Time
	Code        string
	Reason      string
}

// covers reports whether the record is about a firing.
func (r Record) covers(at time.Time) bool { return !at.Before(r.First) && !at.After(r.Last) }

// Watch collects all nodes' records of the firings of some jobs. Tests kill agents through it.
type Watch struct {
	cluster *testcluster.Cluster
	jobs    []string
	every   time.Duration
	cancel  context.CancelFunc
	wg      sync.WaitGroup

	mu      sync.Mutex
	missed  map[Record]bool
	skipped map[Record]bool
	crashes []Crash
}

// Watch starts polling all nodes for the records of a job. The caller must call Stop.
func (c *Cluster) Watch(job string) *Watch { return NewWatch(c.Cluster, pollEvery, job) }

// NewWatch starts polling all nodes of a cluster for the records of some jobs, each job once per
// interval. The caller must call Stop.
func NewWatch(c *testcluster.Cluster, every time.Duration, jobs ...string) *Watch {
	ctx, cancel := context.WithCancel(context.Background())
	w := &Watch{
		cluster: c, jobs: jobs, every: every, cancel: cancel,
		missed: map[Record]bool{}, skipped: map[Record]bool{},
	}
	for _, n := range c.Nodes {
		w.wg.Go(func() { w.poll(ctx, n) })
	}
	return w
}

// Stop stops polling.
func (w *Watch) Stop() {
	w.cancel()
	w.wg.Wait()
}

// Crash records that an agent was killed with SIGKILL.
type Crash struct {
	Node string
	At   time.Time
}

// Kill kills a node's agent with SIGKILL.
func (w *Watch) Kill(n *testcluster.Node) {
	crash := Crash{Node: n.NodeName, At: time.Now()}
	n.Kill()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.crashes = append(w.crashes, crash)
}

// poll queries one node for one job at a time. Errors are ignored, because nodes can be down.
func (w *Watch) poll(ctx context.Context, n *testcluster.Node) {
	tick := time.NewTicker(w.every / time.Duration(len(w.jobs)))
	defer tick.Stop()
	for i := 0; ; i++ {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			_ = w.collectJob(ctx, n, w.jobs[i%len(w.jobs)])
		}
	}
}

// Collect collects a node's current records of all jobs, if it answers.
func (w *Watch) Collect(n *testcluster.Node) error {
	for _, job := range w.jobs {
		if err := w.collectJob(context.Background(), n, job); err != nil {
			return err
		}
	}
	return nil
}

// collectJob collects a node's current records of a job.
func (w *Watch) collectJob(ctx context.Context, n *testcluster.Node, job string) error {
	ctx, cancel := context.WithTimeout(ctx, testcluster.Patience)
	defer cancel()
	why, err := n.Client.Why(ctx, job, time.Time{})
	if err != nil {
		return err
	}
	runs, err := n.Client.Runs(ctx, job)
	if err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, r := range runs.Runs {
		if at := r.Firing.Time.UTC(); r.Outcome == api.OutcomeLost {
			w.missed[Record{Node: n.NodeName, Job: job, First: at, Last: at, Code: r.Outcome, Reason: "its node was killed"}] = true
		}
	}
	for _, m := range why.Missed {
		first, last := cmp.Or(m.First, m.Firing).UTC(), m.Firing.UTC()
		w.missed[Record{Node: n.NodeName, Job: job, First: first, Last: last, Code: m.Code, Reason: m.Reason}] = true
	}
	for _, d := range why.Decisions {
		r := Record{
			Node: n.NodeName, Job: job, First: d.First.Time.UTC(), Last: d.Firing.Time.UTC(),
			Code: d.Code, Reason: d.Reason,
		}
		if d.Outcome == "skipped" && (d.Code == "running" || d.Code == "running-elsewhere") {
			w.skipped[r] = true
		}
	}
	return nil
}

var missedLine = regexp.MustCompile(`firing missed: job=(\S+) firing=(\S+)(?: firings=(\d+))? reason=(.*)`)

// Timing is when a job fires and how long after that it may start.
type Timing struct {
	Job      string
	Period   time.Duration
	Deadline time.Duration
	// RunTime is the duration of a run if the job forbids overlapping runs, and otherwise 0.
	RunTime time.Duration
}

// Audit is like Audits, for a Watch of one job.
func (w *Watch) Audit(from, to time.Time, period, deadline time.Duration) (*Audit, error) {
	all, err := w.Audits(from, to, Timing{Job: w.jobs[0], Period: period, Deadline: deadline})
	if err != nil {
		return nil, err
	}
	return all[0], nil
}

// Audits returns an Audit of the time range for each timing, from the journal and the records.
// All firings in the range must be settled, and all jobs must fire at from.
func (w *Watch) Audits(from, to time.Time, timings ...Timing) ([]*Audit, error) {
	entries, err := w.cluster.Journal.Read()
	if err != nil {
		return nil, err
	}
	var logged []Record
	for _, n := range w.cluster.Nodes {
		if n.Running() {
			if err := w.Collect(n); err != nil {
				return nil, err
			}
		}
		lost, err := missedInLog(n, timings)
		if err != nil {
			return nil, err
		}
		logged = append(logged, lost...)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	var audits []*Audit
	for _, t := range timings {
		a := &Audit{
			From: from, To: to, Period: t.Period, Deadline: t.Deadline, RunTime: t.RunTime,
			Ran:     entries.Of(t.Job).Between(from, to),
			Missed:  append(of(t.Job, slices.Values(logged)), of(t.Job, maps.Keys(w.missed))...),
			Skipped: of(t.Job, maps.Keys(w.skipped)),
			Crashes: slices.Clone(w.crashes),
		}
		audits = append(audits, a)
	}
	return audits, nil
}

// of returns the records of a job.
func of(job string, all iter.Seq[Record]) []Record {
	var records []Record
	for r := range all {
		if r.Job == job {
			records = append(records, r)
		}
	}
	return records
}

// missedInLog returns the missed firings in a node's log, which survives restarts.
func missedInLog(n *testcluster.Node, timings []Timing) ([]Record, error) {
	var records []Record
	lines := bufio.NewScanner(strings.NewReader(n.Log()))
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		m := missedLine.FindStringSubmatch(lines.Text())
		if m == nil {
			continue
		}
		at, err := time.Parse(time.RFC3339, m[2])
		if err != nil {
			return nil, fmt.Errorf("log of %s: %q: %w", n.NodeName, lines.Text(), err)
		}
		count, _ := strconv.Atoi(m[3]) // older versions log each firing
		for _, t := range timings {
			if first := at.Add(-time.Duration(max(count-1, 0)) * t.Period); t.Job == m[1] {
				records = append(records, Record{Node: n.NodeName, Job: m[1], First: first.UTC(), Last: at.UTC(), Code: "logged", Reason: m[4]})
			}
		}
	}
	return records, lines.Err()
}
