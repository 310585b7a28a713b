package alarm

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/election"
)

// newCluster returns nodes that watch their cluster, which has been healthy for two minutes.
func newCluster(t *testing.T, seed uint64, nodes int) *world {
	w := newWorld(t, seed, nodes)
	w.cluster = true
	for _, m := range w.nodes {
		m.watcher.Apply(Settings{Cluster: true})
	}
	w.expect("all is well", 2*time.Minute, "")
	return w
}

// expect lets time pass and compares the messages.
func (w *world) expect(what string, d time.Duration, want string) {
	w.t.Helper()
	w.pass(d, never, calm)
	sent := w.sent
	if got := w.messages(); got != want {
		w.t.Fatalf("%s: notified of %q, want %q: %+v", what, got, want, sent)
	}
}

// messages returns the reports since the last call: the check, its node and whether it is resolved.
func (w *world) messages() string {
	var all []string
	for _, s := range w.sent {
		text := strings.TrimSpace(s.Check + " " + s.Node)
		if s.Resolved {
			text += " over"
		}
		all = append(all, text)
	}
	w.sent = nil
	return strings.Join(all, ", ")
}

// Each cluster problem is reported once, and once more when it is resolved.
func TestClusterProblems(t *testing.T) {
	w := newCluster(t, 3, 3)
	step := w.expect
	a, b, c := w.nodes[0], w.nodes[1], w.nodes[2]
	c.kill()
	step("a restart", 4*time.Minute, "")
	c.start()
	step("after the restart", time.Minute, "")
	c.kill()
	step("a node is gone", 6*time.Minute, "member-missing c")
	a.kill()
	step("the majority is lost", 15*time.Second, "no-quorum")
	a.start()
	step("the majority is back", time.Minute, "no-quorum over")
	step("it lasts", 10*time.Minute, "")
	c.start()
	step("all are back", 2*time.Minute, "member-missing c over")
	b.kill()
	c.kill()
	step("one is left", 15*time.Second, "no-quorum")
	b.start()
	c.start()
	step("all are back", time.Minute, "no-quorum over")
	for _, m := range w.nodes {
		m.kill()
	}
	a.start()
	step("the first one of all starts", 25*time.Second, "")
	b.start()
	c.start()
	step("all have started", 2*time.Minute, "")
	c.problems = []health.ClusterProblem{{Check: health.CodeCertificate, Node: "c", Reason: "ends soon"}}
	step("a certificate ends soon", time.Minute, "certificate c")
	c.kill()
	step("its node restarts", 10*time.Second, "")
	c.start()
	step("that is not notified again", time.Minute, "")
}

// The heartbeat beats once a minute while there is a leader with a majority, also after a change of the leader.
func TestHeartbeat(t *testing.T) {
	w := newWorld(t, 4, 3)
	beats := func(d time.Duration, low, high int) {
		t.Helper()
		w.beats = nil
		w.pass(d, never, calm)
		if n := len(w.beats); n < low || n > high {
			t.Errorf("%d beats in %s, want %d to %d", n, d, low, high)
		}
	}
	beats(10*time.Minute, 9, 10)
	w.nodes[0].kill()
	beats(10*time.Minute, 9, 11)
	w.nodes[1].kill()
	beats(2*time.Second, 0, 1)
	beats(10*time.Minute, 0, 0)
	w.nodes[0].start()
	beats(5*time.Minute, 4, 5)
}

// A store without a majority is reported once, also if the election has one.
func TestStoreWithoutMajority(t *testing.T) {
	w := newCluster(t, 1, 3)
	outage := func(err error) {
		for _, m := range w.nodes {
			m.outage = err
		}
	}
	outage(errors.New("no majority stores the states"))
	w.expect("nodes are silent after their start", 5*time.Second, "")
	outage(nil)
	w.expect("they answer", time.Minute, "")
	outage(errors.New("no majority stores the states"))
	w.expect("the disks are full", 5*time.Minute, "no-quorum")
	outage(nil)
	w.expect("there is room", time.Minute, "no-quorum over")
}

// An expiring CA is one problem. A node that still uses it after the reporting node reports that itself.
func TestExpiringCA(t *testing.T) {
	w := newCluster(t, 1, 3)
	for _, m := range w.nodes {
		m.problems = []health.ClusterProblem{{Check: health.CodeCertificate}, {Check: health.CodeCertificate, Node: m.name(), Inhibited: true}}
	}
	w.expect("the CA expires", 5*time.Minute, "certificate")
	w.nodes[0].problems = nil
	w.expect("it is replaced on a", 30*time.Second, "certificate over")
	w.nodes[1].problems = nil
	w.expect("and on b", 5*time.Minute, "certificate c")
	w.nodes[2].problems = nil
	w.expect("and on c", time.Minute, "certificate c over")
}

func TestOtherJobsThanTheLeaseHolder(t *testing.T) {
	view := election.NewView(election.State{Backend: "etcd", NodeName: "a", ElectLeader: true,
		Lease: &election.Lease{Fresh: true, Leading: true, Own: true, Holder: "a", Differing: []string{"b"}}})
	if got := health.ClusterHealthOf("a", view, nil, neverAway).Problems; len(got) != 1 || got[0].Check != health.CodeJobsDiffer {
		t.Errorf("problems %+v", got)
	}
}
