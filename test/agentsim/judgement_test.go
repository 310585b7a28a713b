package agentsim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// onBothBackends plays a story on three nodes that have some jobs, with gossip and with a lease.
func onBothBackends(t *testing.T, jobs func(*world) edition, story func(*world)) {
	for _, s := range []setup{{name: "gossip", size: 3}, {name: "lease", size: 3, leases: true}} {
		t.Run(s.name, func(t *testing.T) {
			play(t, s, 1, func(w *world) {
				w.editions = append(w.editions, jobs(w))
				for _, n := range w.nodes {
					n.load()
				}
				story(w)
			})
		})
	}
}

// expectProblems compares the code, the node and the jobs of each problem that a node lists.
func (n *node) expectProblems(want ...string) {
	var got []string
	for _, p := range get[[]api.OpenProblem](n, "/problems") {
		words := slices.Concat([]string{p.Code, p.Node, p.Job}, p.Jobs)
		got = append(got, strings.Join(slices.DeleteFunc(words, func(word string) bool { return word == "" }), " "))
	}
	if !slices.Equal(got, want) {
		n.t.Errorf("at %s, %s lists %q, want %q", clock(time.Now()), n.name, got, want)
	}
}

func TestMissingHostIsOneProblem(t *testing.T) {
	testutil.Costly(t)
	jobs := func(w *world) edition {
		return edition{
			"each":   {"schedule": "0 0 1 6 *", "clusterPolicy": "EveryNode"},
			"pinned": {"schedule": "0 0 1 6 *", "clusterPolicy": leader, "nodes": []string{w.nodes[2].name}},
			"shared": {"schedule": "0 0 1 6 *", "clusterPolicy": leader},
		}
	}
	onBothBackends(t, jobs, func(w *world) {
		observer := w.nodes[0]
		host := w.nodes[2]
		w.after(60*time.Second, func() { observer.expectProblems() })
		w.after(61*time.Second, func() { host.crash(false) })
		w.after(110*time.Second, func() { observer.expectProblems("member-missing " + host.name + " each pinned") })
		w.after(111*time.Second, host.start)
		w.after(150*time.Second, func() { observer.expectProblems() })
	})
}

// Without a majority, no node records that the firings are missed.
func TestFiringWithoutARecordIsAProblem(t *testing.T) {
	play(t, setup{size: 3}, 1, func(w *world) {
		w.editions = append(w.editions, edition{"tick": {"schedule": every(10), "clusterPolicy": leader}})
		for _, n := range w.nodes {
			n.load()
		}
		expect := func(want string) func() {
			return func() {
				var codes []string
				for _, c := range get[api.Job](w.nodes[0], "/jobs/tick?scope=cluster").Health.Conditions {
					codes = append(codes, c.Code)
				}
				if fmt.Sprint(codes) != want {
					w.t.Errorf("at %s: got %s, want %s", clock(time.Now()), codes, want)
				}
			}
		}
		for _, n := range w.nodes[1:] {
			w.after(25*time.Second, func() { n.crash(false) })
			w.after(121*time.Second, n.start)
		}
		w.after(50*time.Second, expect("[]"))
		w.after(120*time.Second, expect("[unaccounted]"))
		w.after(165*time.Second, expect("[]"))
	})
}
