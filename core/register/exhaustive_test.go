package register

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/core"
)

// The exhaustive check runs the real Node through every order of events in a small cluster. The property is that one
// firing is never granted twice. `make modelcheck` runs all scenarios, and then TestMutantsOfTheRegister in
// test/simulation, which removes one rule at a time and expects a violation.
//
// A message that was sent stays in the inbox of its receiver. It can arrive at any later moment, any number of times, or
// never, which covers delay, reordering, duplication and loss. An attempt can time out at any moment.
//
// Replies are restricted, because they would multiply the states. A node receives the replies to an attempt in one batch,
// in any selection and order, and later replies are lost. The scenario "unreduced" has no such restriction.
//
// model_test.go defines the machines, search_test.go the search, and reduce_test.go which states count as equal.
//
// The result holds only within the bounds of the scenarios below, and under these assumptions:
//
//   - A node syncs its disk before it sends messages. A disk keeps everything that was synced, or loses everything.
//   - Clocks are never set. Time advances only once, and only in the scenarios with a lost disk.
//   - Nodes exchange their stored values only between two membership changes, and in one additional scenario.
//   - A small client stands in for the core. It grants a firing that is due, is not handled yet, and is not fenced.
//
// The check does not cover workers, reads, the network code, or whether the cluster makes progress.

var nodeNames = []string{"a", "b", "c", "d"}

// scenario sets the bounds of one search. The voters are a, b and c. A string of nodes has one letter for each node.
type scenario struct {
	name  string
	quick bool // it runs without YACRON2_MODELCHECK

	a, b, c   budget
	newKey    bool   // the job has no stored state at first
	wroteLast bool   // a has made the last write, so its next update needs no prepare
	unreduced bool   // replies are delivered like all other messages, and reduce_test.go does not apply
	beats     string // the routes on which beats can arrive, such as "ca" from c to a
	cut       string // the routes on which nothing arrives
	members   string // the list toward which a moves the members; "" for no change

	fault  eventKind // happens at most once, at any moment
	faulty string    // the nodes to which it can happen

	later  core.Time // all clocks advance by this much once, at any moment
	due    core.Time // of the firing, after startTime
	aAhead core.Time // the error of a's clock
}

var (
	once  = budget{updates: 1}
	twice = budget{updates: 2}
)

var scenarios = []scenario{
	{name: "two writers", quick: true, a: twice, b: once},
	{name: "four updates", a: twice, b: twice},
	{name: "unreduced", a: once, b: once, unreduced: true},
	{name: "new job", a: twice, b: once, newKey: true},
	{name: "copies in beats", wroteLast: true, a: once, b: budget{updates: 1, beats: 1}, c: budget{beats: 2}, beats: "bc cb"},
	{name: "crash", a: twice, b: once, fault: crashes, faulty: "abc"},
	{name: "lost disk", wroteLast: true, a: once, b: twice, fault: losesDisk, faulty: "abc", later: maxSkew},
	{name: "lost disk, clock ahead", wroteLast: true, a: once, b: twice, fault: losesDisk, faulty: "c", later: maxSkew, due: maxSkew, aAhead: maxSkew},
	{name: "lost disk, clock wrong", a: once, b: twice, fault: losesDisk, faulty: "c", later: 2 * maxSkew, due: 2 * maxSkew, aAhead: 2 * maxSkew},
	{name: "voter joins", wroteLast: true, a: budget{updates: 1, listUpdates: 1}, b: once, members: "abcd", fault: crashes, faulty: "abc"},
	{name: "voter leaves", wroteLast: true, a: budget{updates: 1, listUpdates: 1}, b: once, members: "ac", fault: crashes, faulty: "abc"},
	// The majorities of two successive lists always overlap, so most rules about members matter only for a second change.
	{name: "two voters leave", wroteLast: true, a: budget{updates: 2, listUpdates: 2, beats: 1}, b: once, c: budget{beats: 1},
		members: "a", beats: "aa ca", cut: "ab ba"},
	{name: "two voters leave, new job", newKey: true, a: budget{updates: 1, listUpdates: 2, beats: 1}, b: once, c: budget{beats: 1},
		members: "a", beats: "aa ca", cut: "ab ba"},
	{name: "recovery", a: once, b: twice, fault: survives, faulty: "b"},
}

func TestNoFiringIsGrantedTwice(t *testing.T) {
	for _, sc := range scenarios {
		if !sc.quick && os.Getenv("YACRON2_MODELCHECK") == "" {
			continue
		}
		t.Run(sc.name, func(t *testing.T) {
			s := newSearch(t, sc)
			s.run()
			t.Logf("%d states of the cluster, %d of its machines", len(s.visited), len(s.snapshots))

			// A scenario in which nothing succeeds would pass without proving anything.
			s.mustReach("a grant by b", func(m *machine) bool { return m.node.cfg.Name == "b" && m.grants > 0 })
			if sc.aAhead <= maxSkew {
				s.mustReach("a grant by a", func(m *machine) bool { return m.node.cfg.Name == "a" && m.grants > 0 })
			}
			if sc.members != "" {
				s.mustReach("a write under the final list", func(m *machine) bool {
					list := m.node.members
					return strings.Join(list.Nodes, "") == sc.members && m.node.registers[jobKey].list == list.Version
				})
			}
		})
	}
}

func (s *search) mustReach(what string, match func(*machine) bool) {
	for _, m := range s.snapshots {
		if match(m.machine) {
			return
		}
	}
	s.t.Errorf("the scenario never leads to %s", what)
}

func (sc *scenario) nodes() int { return max(3, len(sc.members)) }

// mayBeat limits beats during changes of members to the time between the first change and the second.
func (sc *scenario) mayBeat(m *machine) bool { return sc.members == "" || m.node.members.Version == 2 }

// carries reports whether a message can arrive.
func (sc *scenario) carries(m Message) bool {
	route := m.From + m.To
	return !slices.Contains(strings.Fields(sc.cut), route) && (m.Beat == nil || slices.Contains(strings.Fields(sc.beats), route))
}

// machines returns a healthy cluster, from which the search starts.
func (sc *scenario) machines() []*machine {
	voters := nodeNames[:3]
	all := make([]*machine, sc.nodes())
	for i, name := range nodeNames[:len(all)] {
		// The disks are older than the first epoch, so no update is spent on learning an epoch.
		m := &machine{due: startTime + sc.due, disk: Disk{Members: Members{Version: 1, Nodes: voters}, Age: 2 * startTime}}
		m.boot(Config{
			Name: name, Process: uint64(i + 1), Nodes: voters, Owns: func(string) bool { return name == "a" },
			Skew: maxSkew, Margin: maxSkew, Timeout: never, BeatEvery: never, RecoverAfter: never,
		}, 0)
		all[i] = m
	}
	a, b, c := all[0], all[1], all[2]
	a.ahead = sc.aAhead

	if sc.wroteLast {
		settle(all, a, event{kind: rewrites})
	} else if !sc.newKey {
		settle(all, c, event{kind: rewrites})
	}
	if sc.members != "" {
		a.node.Configure(strings.Split(sc.members, ""))
	}
	if sc.members != "" || sc.beats != "" {
		for range 3 { // The nodes meet, offer their copies, and confirm them.
			for _, m := range all {
				settle(all, m, event{kind: sendsBeats})
			}
		}
		a.node.membership.edited = false
	}
	a.left, b.left, c.left = sc.a, sc.b, sc.c
	return all
}

// settle applies an event, and delivers all messages that follow from it in order.
func settle(all []*machine, m *machine, e event) {
	for queue, _ := m.handle(e); len(queue) > 0; queue = queue[1:] {
		sent, _ := all[indexOf(queue[0].To)].handle(event{kind: receives, messages: [maxMachines]*envelope{{Message: queue[0]}}})
		queue = append(queue, sent...)
	}
}
