package netcluster

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// pollEvery is the polling interval. It is short because agents without a data directory lose
// their records when they are killed.
const pollEvery = 200 * time.Millisecond

// Record is a node's record of one firing of a job, or of consecutive firings.
type Record struct {
	Node        string
	First, Last time.Time
	Code        string
	Reason      string
}

// covers reports whether the record is about a firing.
func (r Record) covers(at time.Time) bool { return !at.Before(r.First) && !at.After(r.Last) }

// Watch collects all nodes' records of the firings of a job.
type Watch struct {
	cluster *testcluster.Cluster
	job     string
	every   time.Duration
	cancel  context.CancelFunc
	wg      sync.WaitGroup

	mu     sync.Mutex
	missed map[Record]bool
}

// Watch starts polling all nodes for the records of a job. The caller must call Stop.
func (c *Cluster) Watch(job string) *Watch { return NewWatch(c.Cluster, pollEvery, job) }

// NewWatch is like Cluster.Watch, for any cluster and interval.
func NewWatch(c *testcluster.Cluster, every time.Duration, job string) *Watch {
	ctx, cancel := context.WithCancel(context.Background())
	w := &Watch{cluster: c, job: job, every: every, cancel: cancel, missed: map[Record]bool{}}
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

// poll queries one node. Errors are ignored, because nodes can be down.
func (w *Watch) poll(ctx context.Context, n *testcluster.Node) {
	tick := time.NewTicker(w.every)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			_ = w.collect(ctx, n)
		}
	}
}

// collect adds a node's current records.
func (w *Watch) collect(ctx context.Context, n *testcluster.Node) error {
	ctx, cancel := context.WithTimeout(ctx, testcluster.Patience)
	defer cancel()
	why, err := n.Client.Why(ctx, w.job, time.Time{})
	if err != nil {
		return err
	}
	runs, err := n.Client.Runs(ctx, w.job)
	if err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, r := range runs.Runs {
		if at := r.Firing.Time.UTC(); r.Outcome == api.OutcomeLost {
			w.missed[Record{Node: n.NodeName, First: at, Last: at, Code: r.Outcome, Reason: "its node was killed"}] = true
		}
	}
	for _, m := range why.Missed {
		first, last := cmp.Or(m.First, m.Firing).UTC(), m.Firing.UTC()
		w.missed[Record{Node: n.NodeName, First: first, Last: last, Code: m.Code, Reason: m.Reason}] = true
	}
	return nil
}

var missedLine = regexp.MustCompile(`firing missed: job=(\S+) firing=(\S+)(?: firings=(\d+))? reason=(.*)`)

// Audit returns the journal and the records of a time range, in which the job fires every period. All firings in the
// range must be settled, and the first one is at from.
func (w *Watch) Audit(from, to time.Time, period time.Duration) (*Audit, error) {
	entries, err := w.cluster.Journal.Read()
	if err != nil {
		return nil, err
	}
	a := &Audit{From: from, To: to, Period: period, Ran: entries.Of(w.job).Between(from, to)}
	for _, n := range w.cluster.Nodes {
		if n.Running() {
			if err := w.collect(context.Background(), n); err != nil {
				return nil, err
			}
		}
		logged, err := missedInLog(n, w.job, period)
		if err != nil {
			return nil, err
		}
		a.Missed = append(a.Missed, logged...)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	a.Missed = slices.AppendSeq(a.Missed, maps.Keys(w.missed))
	return a, nil
}

// missedInLog returns the missed firings in a node's log, which survives restarts.
func missedInLog(n *testcluster.Node, job string, period time.Duration) ([]Record, error) {
	var records []Record
	lines := bufio.NewScanner(strings.NewReader(n.Log()))
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		m := missedLine.FindStringSubmatch(lines.Text())
		if m == nil || m[1] != job {
			continue
		}
		at, err := time.Parse(time.RFC3339, m[2])
		if err != nil {
			return nil, fmt.Errorf("log of %s: %q: %w", n.NodeName, lines.Text(), err)
		}
		count, _ := strconv.Atoi(m[3]) // older versions log each firing
		first := at.Add(-time.Duration(max(count-1, 0)) * period)
		records = append(records, Record{Node: n.NodeName, First: first.UTC(), Last: at.UTC(), Code: "logged", Reason: m[4]})
	}
	return records, lines.Err()
}
