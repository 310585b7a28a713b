package gossip

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"pgregory.net/rapid"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Changes turn any state into the next, as if that had been fetched.
func TestChanges(t *testing.T) {
	decode := func(t *rapid.T, w wireState) state {
		data, err := w.encode()
		if err != nil {
			t.Fatal(err)
		}
		s, err := decodeState(data, maxStateBytes)
		if err != nil {
			t.Fatal(err)
		}
		slices.SortFunc(s.report.Members, func(a, b election.Member) int { return strings.Compare(a.InstanceID, b.InstanceID) })
		return s
	}
	draw := func(t *rapid.T, version uint64) wireState {
		r := election.Report{NodeName: "a", InstanceID: "ia", JobSetID: "v1:same", Size: 6, Policy: election.SingleLeader, Stopping: rapid.Bool().Draw(t, "stopping")}
		for i := range 6 {
			if name := fmt.Sprint("n", i); rapid.Bool().Draw(t, "member") {
				r.Members = append(r.Members, election.Member{NodeName: name, InstanceID: fmt.Sprint(name, rapid.IntRange(0, 1).Draw(t, "process")), Agreed: rapid.Bool().Draw(t, "agreed"),
					Tags: rapid.SampledFrom([][]string{nil, {"db"}, {"db", "gpu"}}).Draw(t, "tags")})
				if rapid.Bool().Draw(t, "mutual") {
					r.MutualAgreeing = append(r.MutualAgreeing, name)
				}
				if rapid.Bool().Draw(t, "vouched") {
					r.QuorateVouched = append(r.QuorateVouched, name)
				}
			}
		}
		w := wireReport(r)
		w.Version = version
		return w
	}
	rapid.Check(t, func(t *rapid.T) {
		then, now := draw(t, 1), draw(t, 2)
		changes, err := json.Marshal(changesOf(then, now))
		if err != nil {
			t.Fatal(err)
		}
		got, want := decode(t, then), decode(t, now)
		got.summaries = []byte(`{"job": {"running": true}}`)
		if !got.apply(changes) {
			t.Fatalf("the changes %s were rejected", changes)
		}
		if !got.partial {
			t.Fatalf("the state is not marked as partial after the changes %s", changes)
		}
		if !decodeSummaries(got.summaries)["job"].Running {
			t.Fatalf("after the changes %s: got the summaries %s, want the job to be running", changes, got.summaries)
		}
		slices.SortFunc(got.report.Members, func(a, b election.Member) int { return strings.Compare(a.InstanceID, b.InstanceID) })
		if !reflect.DeepEqual(got.report, want.report) { // nil lists mean not reported
			t.Errorf("report after the changes %s:\ngot  %+v\nwant %+v", changes, got.report, want.report)
		}
		if got.version != 2 {
			t.Errorf("after the changes %s: got version %d, want 2", changes, got.version)
		}
		before := got
		for _, odd := range []string{"", "null", "[]", `{"version":3}`} {
			if got.apply(json.RawMessage(odd)) || !reflect.DeepEqual(got, before) {
				t.Errorf("%q was applied", odd)
			}
		}
	})
}

// While nothing changes, scheduled rounds send only digests and deltas. Rows and summaries stay fresh, and
// changes are still detected.
func TestScheduledDeltas(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t)
	var running atomic.Bool
	sink := &counters{n: map[string]int{}}
	for _, h := range []string{"a", "b", "c"} {
		c.node(h, often, func(c *Config) {
			c.Summaries = func() map[string]api.JobSummary {
				return map[string]api.JobSummary{"on-" + h: {Running: running.Load()}}
			}
		})
	}
	a := c.nodes["a"]
	a.config.Metrics = sink
	c.startAll()
	c.settled(3, "a", "a", "b", "c")
	testutil.Await(t, "rounds with nothing new", func() bool { return sink.count("spared") > 5 })
	testutil.Await(t, "b has told of everybody", func() bool { p := a.row("b"); return len(p.MutualAgreeing) == 2 && len(p.QuorateVouched) == 2 })
	version := c.nodes["b"].table.reportNow().Version
	seen, spared := a.row("b").LastSeen, sink.count("spared")
	running.Store(true)
	testutil.Await(t, "what runs on b", func() bool { return a.Fleet()[1].Jobs["on-b"].Running })
	testutil.Await(t, "more deltas", func() bool { return sink.count("spared") > spared })
	peer := a.row("b")
	assert.Greater(t, peer.LastSeen, seen, "time of the last contact with b after deltas")
	assert.Equal(t, election.StatusAgreed, peer.Status, "status of b after deltas")
	assert.Len(t, peer.MutualAgreeing, 2, "nodes that agree with b after deltas")
	if now := c.nodes["b"].table.reportNow().Version; now != version {
		t.Errorf("the summaries made version %d of version %d", now, version)
	}

	// Mismatches count as in whole exchanges.
	c.nodes["b"].SetJobSet(JobSet{ID: "v1:other"})
	a.sees("b", election.StatusDrifted)
	spared = sink.count("spared")
	testutil.Await(t, "deltas of a drifted peer", func() bool { return sink.count("spared") > spared+5 })
	peer = a.row("b")
	assert.Equal(t, election.StatusDrifted, peer.Status, "status of the drifted peer after deltas")
	assert.Equal(t, "v1:other", peer.JobSetID, "job-set ID of the drifted peer after deltas")
	c.nodes["b"].SetJobSet(JobSet{ID: "v1:same"})
	a.sees("b", election.StatusAgreed)
}

// If a peer does not answer a digest with a valid delta, a push/pull follows and the exchange still succeeds.
func TestDeltasOfOddPeers(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		delta  []byte
		spared bool
	}{
		"a closed stream":        {nil, false},
		"empty":                  {userMessage(t, `{}`), false},
		"changes are missing":    {userMessage(t, `{"unchanged":false,"job_summaries":{"x":{}}}`), false},
		"not JSON":               {userMessage(t, `unchanged`), false},
		"more than announced":    {append(userMessage(t, `{"unchanged":true}`), 'x'), true},
		"less than announced":    {userMessage(t, `{"unchanged":true}`)[:20], false},
		"a push":                 {push(t, nil, []byte(`{"node_name":"c"}`), nil), false},
		"unchanged":              {userMessage(t, `{"unchanged":true,"more":1}`), true},
		"summaries that are odd": {userMessage(t, `{"unchanged":true,"job_summaries":[[[1]]]}`), true},
		"too many summaries":     {userMessage(t, `{"unchanged":true,"job_summaries":"`+strings.Repeat("x", maxStateBytes)+`"}`), false},
	} {
		t.Run(name, func(t *testing.T) {
			c := rogueCluster(t)
			sink := &counters{n: map[string]int{}}
			a := c.nodes["a"]
			a.config.Metrics = sink
			a.config.Peers = []string{"c" + testPort}
			serveManners(t, c, "c", manners{
				hello:  helloOf(NewInstanceID()),
				answer: push(t, nil, []byte(`{"node_name":"c","job_set_id":"v1:same","version":1}`), nil),
				delta:  test.delta,
			})
			c.startAll("a")
			a.sees("c", election.StatusAgreed)
			a.awaitFirstRound()
			l := a.links()[0]
			for _, whole := range []bool{true, false, false, false} {
				before := sink.count("spared")
				r := &roundCall{done: make(chan struct{}), whole: whole}
				l.rounds <- r
				<-r.done
				if spared := sink.count("spared") > before; spared != (test.spared && !whole) {
					t.Errorf("whole %v: spared %v", whole, spared)
				}
			}
			p := a.row("c")
			assert.Equal(t, election.StatusAgreed, p.Status, "status of the peer: %+v", p)
			if sink.count("failed") > 0 {
				t.Error("an exchange failed")
			}
		})
	}
}
