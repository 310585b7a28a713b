package election

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// viewsWithWorkers returns the settled views of the workers a and b, which have the tag web, and the voters x, y and z.
// Two nodes are connected if a word of links has both. Those in otherJobs have a second job set.
func viewsWithWorkers(links, otherJobs string) map[string]*View {
	return viewsWithStates(links, func(s *State) {
		if strings.Contains(otherJobs, s.NodeName) {
			s.JobSetID = "v1:other"
		}
	})
}

// viewsWithStates is like viewsWithWorkers, and lets edit change what each node knows about itself.
func viewsWithStates(links string, edit func(*State)) map[string]*View {
	all, views := strings.Split("abxyz", ""), map[string]*View{}
	isWorker := func(node string) bool { return node < "x" }
	for range 5 {
		for _, node := range all {
			s := State{NodeName: node, InstanceID: node, JobSetID: "v1:same", ElectLeader: true, ConfiguredSize: 3, Rounds: holdRounds, Worker: isWorker(node)}
			if s.Worker {
				s.Tags = []string{"web"}
			}
			edit(&s)
			for _, peer := range all {
				seen := Observation{Failure: new(Failure)}
				for group := range strings.FieldsSeq(links) {
					if strings.Contains(group, node) && strings.Contains(group, peer) && views[peer] != nil {
						seen = Observation{Report: views[peer].Report(nil)}
					}
				}
				if peer != node {
					row := Peer{Host: peer, NodeName: peer, Worker: isWorker(peer)}
					s.Peers = append(s.Peers, Observe(row, Self{NodeName: node, InstanceID: node, JobSetID: s.JobSetID}, seen))
				}
			}
			views[node] = NewView(s)
		}
	}
	return views
}

func TestWorkers(t *testing.T) {
	for _, tt := range []struct {
		why, links, otherJobs, nodes string
		leader, preferLeader         string // the nodes that run such a job
	}{
		{"workers never lead", "abxyz", "", "", "x", "x"},
		{"an exclusion does not name a worker", "abxyz", "", "!x", "y", "y"},
		{"a tag does", "abxyz", "", "web", "a", "a"},
		{"so does a name", "abxyz", "", "b z", "b", "b"},
		{"voters need no worker", "xy", "", "", "x", "xz"},
		{"workers make no majority", "abx yz", "", "", "y", "xy"},
		{"nor for their own jobs", "abx yz", "", "web", "", "a"},
		{"a worker that is cut off is replaced", "bxyz", "", "web", "b", "ab"},
		{"workers know of each other through the voters", "axyz bxyz", "", "web", "a", "a"},
		{"the leader need not reach the worker", "ayz xyz", "", "a x", "a", "a"},
		{"workers with other jobs outvote nobody", "abxyz", "abx", "", "y", "xy"},
		{"and run nothing", "abxyz", "ab", "web", "", ""},
	} {
		views, selector := viewsWithWorkers(tt.links, tt.otherJobs), Selector(strings.Fields(tt.nodes))
		for policy, want := range map[Policy]string{Leader: tt.leader, PreferLeader: tt.preferLeader} {
			got := ""
			for node := range strings.SplitSeq("abxyz", "") {
				if Decide(policy, true, views[node].Among(selector), "job").Action == Run {
					got += node
				}
			}
			if got != want {
				t.Errorf("%s: a %s job runs on %q, want %q", tt.why, policy, got, want)
			}
		}
	}
}

func TestClocksAndSettingsOfWorkersDoNotCount(t *testing.T) {
	s := viewsWithWorkers("abxyz", "")["x"].State()
	for i := range s.Peers[:2] {
		s.Peers[i].Skew, s.Peers[i].DeclaredPolicy = Compare(nil, 10*ClockSkew, 0), Spread
	}
	d := Decide(Leader, true, NewView(s), "job")
	assert.Equal(t, Run, d.Action, "the job should run: %s", d.Reason)
}

func TestCombinedTags(t *testing.T) {
	for nodes, want := range map[string]bool{
		"web+eu": true, "web+us": false, "web+us eu": true, "host+web": true, "!web+eu": false, "!web+us": true,
		"c++": true, "web+": false, "+": false,
	} {
		if got := Selector(strings.Fields(nodes)).Matches("host", []string{"web", "eu", "c++"}); got != want {
			t.Errorf("%s matches: %v", nodes, got)
		}
	}
}

func TestSettledWithWorkers(t *testing.T) {
	for name, c := range map[string]struct {
		worker Peer
		want   bool
	}{
		"an untried worker":          {Peer{Status: StatusUnknown}, false},
		"an unreachable worker":      {Peer{Status: StatusUnreachable}, true},
		"an untried confined worker": {Peer{Status: StatusUnknown, Confined: true}, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := viewsWithWorkers("abxyz", "")["x"].State()
			c.worker.NodeName, c.worker.Worker = "c", true
			s.Peers = append(s.Peers, c.worker)
			view := NewView(s)
			assert.True(t, view.Settled(), "workers should not affect Settled")
			assert.Equal(t, c.want, view.SettledWithWorkers(), "SettledWithWorkers")
		})
	}
}

func TestSettledWithWorkersWaitsUntilTheVotersKnowThisProcess(t *testing.T) {
	s := viewsWithWorkers("abxyz", "")["x"].State()
	s.InstanceID, s.Rounds = "restarted", 0
	assert.False(t, NewView(s).SettledWithWorkers(), "the view should not have settled")
}
