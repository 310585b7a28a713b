package alarm

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A problem and its end are each reported once per cluster, in time.
func TestOneMessagePerProblem(t *testing.T) {
	for _, nodes := range []int{1, 3, 5} {
		w := newWorld(t, uint64(nodes), nodes)
		w.pass(period+time.Minute, never, calm)
		if len(w.sent) != 0 {
			t.Fatalf("%d nodes: notified of %+v although all is well", nodes, w.sent)
		}
		w.pass(3*period, func() bool { return true }, calm)
		due := epoch.Add(2 * period)
		require.Len(t, w.sent, 1, "%d nodes: messages about three firings that did not start", nodes)
		require.False(t, w.sent[0].Resolved, "%d nodes: the first message should report an open problem", nodes)
		require.Equal(t, instant(due), w.sent[0].Problem, "%d nodes: reported firing", nodes)
		if took := w.sent[0].at.Sub(due.Add(lateAfter)); took < 0 || took > 10*time.Second {
			t.Errorf("%d nodes: notified after %s", nodes, took)
		}
		w.pass(2*period, never, calm)
		require.Len(t, w.sent, 2, "%d nodes: messages after the problem has ended", nodes)
		require.True(t, w.sent[1].Resolved, "%d nodes: the second message should be a recovery", nodes)
		require.Equal(t, instant(due), w.sent[1].Problem, "%d nodes: firing in the recovery", nodes)
	}
}

// Nodes crash while reporting, are partitioned, and return. Every problem is reported, once unless its
// sender had a fault, and finally all nodes agree that it is resolved.
func TestMessagesWhileNodesFail(t *testing.T) {
	testutil.Costly(t)
	seeds := 100
	if testing.Short() {
		seeds = 6
	}
	for seed := range seeds {
		w := newWorld(t, uint64(seed), 3+2*(seed%2))
		cut := seed%3 == 0
		fault := func() {
			m := w.nodes[w.random.IntN(len(w.nodes))]
			switch n := w.random.IntN(120); {
			case n == 0 && m.up:
				m.kill()
			case n < 4 && !m.up:
				m.start()
			case n == 5 && cut:
				m.excuse()
				m.side = w.random.IntN(2)
			}
			// Faults target the sender of each report.
			if len(m.pending) > 0 && w.random.IntN(4) == 0 {
				m.kill()
			}
		}
		w.pass(period+time.Minute, never, calm)
		w.pass(12*period, func() bool { return w.random.IntN(2) == 0 }, fault)
		for _, m := range w.nodes {
			m.side = 0
			if !m.up {
				m.start()
			}
		}
		w.pass(2*period, never, calm)

		reported, count := map[string]bool{}, map[string]int{}
		for _, m := range w.sent {
			reported[m.Problem] = true
			count[m.id()]++
		}
		for id, n := range count {
			if n > 1+w.excused[id] && !cut {
				t.Errorf("seed %d: message %s came %d times, and its sender failed %d times", seed, id, n, w.excused[id])
			}
		}
		for at, missing := range w.missing {
			// Only the first of several in a row is reported.
			mustBeReported := missing && !w.missing[at.Add(-period)] && !cut
			if mustBeReported && !reported[instant(at)] {
				t.Errorf("seed %d: nobody notified that the firing of %s did not start", seed, instant(at))
			}
		}
		for _, m := range w.nodes {
			if a := m.db.Alarms.Get("backup", "lateAfter", ""); a.Problem != "" {
				assert.True(t, a.Resolved, "seed %d: the last alarm on node %s should be resolved: %+v", seed, m.name(), a)
				assert.True(t, a.Notified, "seed %d: the last alarm on node %s should have been sent: %+v", seed, m.name(), a)
			}
		}
		if t.Failed() {
			return
		}
	}
}

// Without a majority, one node of each connected group reports, and mentions the missing majority.
func TestMessageWithoutMajority(t *testing.T) {
	w := newWorld(t, 1, 5)
	w.pass(period+time.Minute, never, calm)
	for _, m := range w.nodes[:3] {
		m.kill()
	}
	w.pass(2*period, never, calm) // the job cannot run
	require.Len(t, w.sent, 1, "messages without a majority")
	require.Equal(t, "d", w.sent[0].node, "sender")
	require.False(t, w.sent[0].Resolved, "the first message should report an open problem")
	for _, m := range w.nodes[:3] {
		m.start()
	}
	w.pass(2*period, never, calm)
	require.Len(t, w.sent, 2, "messages after the majority has returned")
	assert.True(t, w.sent[1].Resolved, "the second message should be a recovery")
}

// A node that was frozen reports a problem that the others have reported and ended meanwhile. Their record wins
// over its own, so only this node knows that its message needs a recovery.
func TestOutdatedProblemGetsARecovery(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		w := newWorld(t, 1, 3)
		w.pass(period+time.Minute, never, calm)
		frozen := w.nodes[0]
		frozen.up, frozen.side = false, 1
		w.pass(period+time.Minute, func() bool { return true }, calm)
		w.pass(period, never, calm)
		frozen.up = true
		w.pass(time.Minute, never, calm)
		if frozen.side = 0; restarts {
			frozen.start()
		}
		w.pass(time.Minute, never, calm)
		var got []string
		for _, m := range w.sent {
			got = append(got, fmt.Sprint(m.node, " ", m.Resolved))
		}
		if want := "b false, b true, a false, a true"; strings.Join(got, ", ") != want {
			t.Errorf("restarts %t: sent %q, want %s", restarts, got, want)
		}
	}
}
