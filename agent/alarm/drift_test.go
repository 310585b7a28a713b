package alarm

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Whichever node differs, and in whatever way, one message names the problem and one reports its end.
func TestOneNodeDiffers(t *testing.T) {
	testutil.Costly(t)
	for name, test := range map[string]struct {
		change      func(m *member)
		check, text string
	}{
		"jobs":         {func(m *member) { m.jobSet = "other" }, health.CodeJobsDiffer, "jobs differ"},
		"two peers":    {func(m *member) { m.unlisted = strings.Replace("abcde", m.host(), "", 1)[2:] }, health.CodeConflict, "peers count 3"},
		"one peer":     {func(m *member) { m.unlisted = strings.Replace("abcde", m.host(), "", 1)[1:] }, health.CodeConflict, "peers count 2"},
		"no peers":     {func(m *member) { m.unlisted = "abcde" }, health.CodeConflict, "peers count 1"},
		"name":         {func(m *member) { m.nodeName = "b" }, health.CodeConflict, "uses the node name b"},
		"first name":   {func(m *member) { m.nodeName = m.nodes[min(m.index, 1)^1].host() }, health.CodeConflict, "uses the node name"},
		"distribution": {func(m *member) { m.distribution = election.Spread }, health.CodeConflict, "distribution 'spread'"},
		"election":     {func(m *member) { m.noElection = true }, health.CodeConflict, "electLeader False"},
	} {
		for _, index := range []int{0, 2, 4} {
			for _, restart := range []bool{false, true} {
				t.Run(fmt.Sprint(name, " of ", index, " restart ", restart), func(t *testing.T) {
					w := newCluster(t, uint64(index), 5)
					m := w.nodes[index]
					reload := func() {
						if restart {
							m.kill()
							m.start()
						}
					}
					for range 2 {
						test.change(m)
						reload()
						w.pass(4*time.Minute, never, calm)
						if len(w.sent) > 0 && !strings.Contains(w.sent[0].reason, test.text) {
							t.Errorf("%q does not say %q", w.sent[0].reason, test.text)
						}
						w.expect("it differs", 0, test.check)
						m.settings = settings{}
						reload()
						w.expect("it is fixed", time.Minute, test.check+" over")
					}
				})
			}
		}
	}
}

// No recovery is reported while one obstacle to Leader jobs replaces another.
func TestRecoveryOnlyWhenLeaderJobsRun(t *testing.T) {
	w := newCluster(t, 1, 5)
	for _, m := range w.nodes[2:] {
		m.kill()
	}
	w.expect("three are down", time.Minute, "no-quorum")
	w.nodes[4].distribution = election.Spread
	for _, m := range w.nodes[2:] {
		m.start()
	}
	w.expect("they return with a conflict", 2*time.Minute, "conflict")
	for _, m := range w.nodes[2:] {
		m.kill()
	}
	w.expect("they are down again", time.Minute, "")
	w.nodes[2].start()
	w.pass(time.Minute, never, calm)
	if got := w.messages(); got != "conflict over, no-quorum over" && got != "no-quorum over, conflict over" {
		t.Errorf("with a majority and no conflict: %q", got)
	}
}

// Without any majority, each node reports for itself, but only the first one sends a message.
func TestAllNodesDiffer(t *testing.T) {
	w := newCluster(t, 1, 3)
	a, b, c := w.nodes[0], w.nodes[1], w.nodes[2]
	a.jobSet, b.jobSet = "1", "2"
	w.expect("all differ", 5*time.Minute, "no-quorum, jobs-differ")
	b.jobSet = ""
	w.expect("the other two agree", 5*time.Minute, "no-quorum over")
	c.kill()
	c.start()
	w.expect("one of them restarts", 5*time.Minute, "")
	a.kill()
	w.expect("the differing node restarts", time.Minute, "")
	a.start()
	w.expect("it still differs", 5*time.Minute, "")
	a.jobSet = ""
	w.expect("all agree", time.Minute, "jobs-differ over")
}

// A node that is cut off reports that each time. One that reaches a node of the majority does not.
func TestCutLinks(t *testing.T) {
	w := newCluster(t, 1, 5)
	for _, m := range []*member{w.nodes[0], w.nodes[4], w.nodes[4]} {
		m.cut = "abcde"
		w.expect("cut off", time.Minute, "no-quorum")
		m.cut = "acde"
		w.expect("one link", 2*time.Minute, "no-quorum over")
		m.cut = ""
		w.expect("all links", time.Minute, "")
	}
}

// A node that the others do not list stops no jobs.
func TestUnlistedNode(t *testing.T) {
	w := newCluster(t, 1, 4)
	for _, m := range w.nodes[1:] {
		m.unlisted = "a"
	}
	w.expect("a is removed", 10*time.Minute, "")
}

// Nodes with different limits for a job do not contradict each other.
func TestLimitsDiffer(t *testing.T) {
	for name, test := range map[string]struct {
		strict, down string // hosts
		want         string
	}{
		"the majority's limit applies":  {"bc", "", "maxTimeSinceSuccess"},
		"a minority's limit does not":   {"a", "", ""},
		"both apply without a majority": {"b", "c", "maxTimeSinceSuccess"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1, 3)
			for _, m := range w.nodes {
				limit := time.Hour
				if strings.Contains(test.strict, m.host()) {
					m.jobSet, limit = "strict", time.Minute
				}
				m.watcher.Apply(Settings{Jobs: []*jobspec.Job{newJob(t, jobspec.SLA{MaxTimeSinceSuccess: limit})}, Elect: true})
			}
			w.pass(30*time.Second, never, calm)
			for _, m := range w.nodes {
				m.up = !strings.Contains(test.down, m.host())
			}
			w.expect("no run", period-time.Minute, test.want)
		})
	}
}

// With a lease, only the holder knows that Leader jobs run.
func TestLeaseProblems(t *testing.T) {
	w := newCluster(t, 1, 3)
	set := func(l election.Lease) {
		for _, m := range w.nodes {
			own := l
			own.Leading = l.Holder == m.name()
			m.lease, m.side = &own, 0
			if !l.Fresh {
				m.side = m.index
			}
		}
	}
	healthy := election.Lease{Fresh: true, Holder: "b"}
	set(healthy)
	w.expect("all is well", time.Minute, "")
	set(election.Lease{Fresh: true})
	w.expect("a handover", 20*time.Second, "")
	set(election.Lease{Fresh: true, Full: true, Holder: "b"})
	w.expect("the store is full", 2*time.Minute, "no-quorum")
	set(healthy)
	w.expect("it has room", time.Minute, "no-quorum over")

	set(election.Lease{})
	w.pass(time.Minute, never, calm)
	require.Len(t, w.sent, 3, "without the store, each node should send a message")
	assert.Equal(t, w.sent[0].id(), w.sent[1].id(), "ID of the second message")
	assert.Equal(t, w.sent[0].id(), w.sent[2].id(), "ID of the third message")
	w.sent = nil
	set(election.Lease{Fresh: true})
	w.expect("the store answers, but no node gets the lease", 5*time.Minute, "")
	set(healthy)
	w.expect("a node holds it", time.Minute, "no-quorum over")
	for range 2 {
		w.nodes[0].lease, w.nodes[0].side = &election.Lease{}, 1
		w.expect("one node loses the store", time.Minute, "no-quorum")
		set(healthy)
		w.expect("it is back", 20*time.Second, "no-quorum over")
	}
}

// A process that is out of sight and reports a problem again is contradicted only once.
func TestUnknownProcessIsOverruledOncePerDay(t *testing.T) {
	w := newCluster(t, 1, 3)
	for _, want := range []string{"no-quorum over", "", ""} {
		w.nodes[1].db.Alarms.Set(history.Alarm{Job: clusterJob, Check: health.CodeNoQuorum, Problem: fmt.Sprint(w.now), By: "unknown", Notified: true})
		w.expect("it reports", time.Minute, want)
	}
	w.now = w.now.Add(overrideInterval)
	w.expect("it may have died", time.Minute, "no-quorum over")
}
