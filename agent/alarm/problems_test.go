package alarm

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
)

// problemWorld is a world of three nodes that all see the same list of problems.
type problemWorld struct {
	*world
	list          health.List
	onProblem     ProblemSettings
	silenced      bool           // a silence covers all problems
	lists         []string       // as sent: the node, then each job with + (new), * (reminder) or - (resolved), and @route
	notifications []Notification // the newest list
}

// newProblemWorld gives onProblem to the nodes with these names.
func newProblemWorld(t *testing.T, senders string, s ProblemSettings) *problemWorld {
	w := &problemWorld{world: newWorld(t, 1, 3), onProblem: s}
	for _, m := range w.nodes {
		if strings.Contains(senders, m.name()) {
			w.enable(m)
		}
	}
	w.expect(time.Minute)
	return w
}

func (w *problemWorld) enable(m *member) {
	m.watcher.cfg.ProblemSenders = func() map[string]history.Seen {
		senders := make(map[string]history.Seen)
		for _, other := range w.nodes {
			senders[other.name()] = other.watcher.Offer()
		}
		return senders
	}
	m.watcher.cfg.ReportProblems = func(notifications []Notification) {
		line := m.name()
		for _, n := range notifications {
			sign := "+"
			if n.Alarm.Resolved {
				sign = "-"
			} else if n.Reminder {
				sign = "*"
			}
			line += " " + sign + n.Problem.Job
			if n.Route != defaultRoute {
				line += "@" + n.Route
			}
			n.Tracker.Needs("chat")
			m.notify(nil, n.Alarm, "", func() {
				n.Tracker.Accepted("chat")
				n.Done()
			})
		}
		w.lists = append(w.lists, line)
		w.notifications = notifications
	}
	m.watcher.cfg.Silenced = func(*health.Problem) bool { return w.silenced }
	m.watcher.cfg.SenderChanged = func() {}
	m.watcher.problems.offer.Store(&offer{w.now, w.onProblem.IsDefault})
	m.watcher.Apply(Settings{Problems: &w.onProblem})
}

// expect lets time pass, in which exactly these lists must be sent.
func (w *problemWorld) expect(d time.Duration, want ...string) {
	w.t.Helper()
	if sent := w.sentDuring(d); !slices.Equal(sent, want) {
		w.t.Fatalf("sent %q, want %q", sent, want)
	}
}

// sentDuring lets time pass, and returns the lists that were sent.
func (w *problemWorld) sentDuring(d time.Duration) []string {
	w.lists = nil
	w.pass(d, never, func() {
		for _, m := range w.nodes {
			if m.up && m.watcher.problems.isEnabled() && w.now.Sub(epoch)%listInterval == 0 {
				m.watcher.problems.evaluate(w.list, w.now)
			}
		}
	})
	return w.lists
}

// fail adds the failure of a job on node c.
func (w *problemWorld) fail(job string) *health.Problem {
	failure := api.OpenProblem{Key: health.Key(api.ConditionFailing, job), Kind: api.ConditionFailing, Job: job, Node: "c"}
	w.list.Problems = append(w.list.Problems, health.Problem{OpenProblem: failure})
	return &w.list.Problems[len(w.list.Problems)-1]
}

func TestOneNodeSendsProblemsAsAList(t *testing.T) {
	for _, senders := range []string{"abc", "bc", "c"} {
		t.Run(senders, func(t *testing.T) {
			w := newProblemWorld(t, senders, ProblemSettings{})
			w.fail("x")
			w.expect(8 * time.Second)
			w.fail("y")
			w.expect(30*time.Second, senders[:1]+" +x +y")
			w.expect(10 * time.Minute)
			w.list.Problems = nil
			w.expect(5*time.Minute, senders[:1]+" -x -y")
		})
	}
}

func TestProblemsThatAreNotSent(t *testing.T) {
	for name, change := range map[string]func(*health.Problem){
		"retry ahead": func(p *health.Problem) { p.RetryAhead = true },
		"tolerated":   func(p *health.Problem) { p.Tolerated = true },
		"drained":     func(p *health.Problem) { p.Drained = true },
		"excepted":    func(p *health.Problem) { p.Job = "certbot:renew" },
		"too short":   func(p *health.Problem) { p.Grace = health.DefaultGrace },
	} {
		t.Run(name, func(t *testing.T) {
			w := newProblemWorld(t, "abc", ProblemSettings{Except: []string{"certbot*"}})
			change(w.fail("x"))
			w.expect(health.DefaultGrace)
			w.list.Problems = nil
			w.expect(time.Minute)
		})
	}
}

func TestProblemStaysOpenUntilItIsCertainlyResolved(t *testing.T) {
	w := newProblemWorld(t, "abc", ProblemSettings{})
	p := w.fail("x")
	w.expect(time.Minute, "a +x")
	p.RetryAhead = true
	w.expect(time.Minute)
	w.list = health.List{Partial: true}
	w.expect(time.Minute)
	w.list = health.List{}
	w.expect(time.Minute, "a -x")
}

func TestBriefOutagesDoNotRestartTheDelayOfAnOverdueJob(t *testing.T) {
	w := newProblemWorld(t, "abc", ProblemSettings{})
	for _, want := range [][]string{nil, nil, {"a +x"}} {
		w.list = health.List{}
		p := w.fail("x")
		p.Key = health.Key(api.ConditionOverdue, "x", "", api.CodeNoSuccess)
		p.Grace = 10 * time.Second
		w.expect(listInterval, want...)
		w.list = health.List{Partial: true}
		w.expect(listInterval)
	}
}

func TestRemindersHaveTheirOwnIDs(t *testing.T) {
	w := newProblemWorld(t, "abc", ProblemSettings{RemindAfter: 10 * time.Minute})
	w.fail("x")
	w.expect(10*time.Minute, "a +x")
	w.expect(15*time.Minute, "a *x", "a *x")
	w.list.Problems = nil
	w.expect(15*time.Minute, "a -x")
	ids := make(map[string]bool)
	for _, m := range w.sent {
		ids[m.id()] = true
	}
	if len(ids) != 4 {
		t.Errorf("IDs %v", ids)
	}
}

func TestGroupSeparatesListsOfProblems(t *testing.T) {
	w := newProblemWorld(t, "a", ProblemSettings{Group: 5 * time.Minute})
	w.fail("x")
	w.expect(time.Minute, "a +x")
	for i := range 3 {
		w.fail(fmt.Sprint(i))
		w.expect(time.Minute)
	}
	w.expect(2*time.Minute, "a +0 +1 +2")
}

func TestProblemThatEndsBetweenTwoListsIsSent(t *testing.T) {
	w := newProblemWorld(t, "a", ProblemSettings{Group: 5 * time.Minute})
	w.fail("x")
	w.expect(time.Minute, "a +x")
	w.fail("brief")
	w.expect(health.PastKept)
	w.list.Problems = w.list.Problems[:1]
	w.expect(20*time.Minute, "a +brief", "a -brief")
}

func TestAnotherSenderTakesOver(t *testing.T) {
	w := newProblemWorld(t, "abc", ProblemSettings{})
	a := w.nodes[0]
	w.fail("delivered")
	w.fail("delayed").Grace = health.DefaultGrace
	w.expect(time.Minute, "a +delivered")
	a.slow = true
	w.fail("unsent")
	w.expect(time.Minute, "a +unsent")
	id := a.pending[0].message.id()
	a.kill()
	w.expect(time.Minute, "b +unsent")
	if again := w.sent[len(w.sent)-1].id(); again != id {
		t.Errorf("the ID has changed from %q to %q", id, again)
	}
	a.start()
	w.enable(a)
	w.expect(150*time.Second, "b +delayed")
	w.list.Problems = nil
	w.expect(time.Minute, "b -delayed -delivered -unsent")
}

func TestSenderThatIsCutOffLeavesOtherNodesToTheMajority(t *testing.T) {
	w := newProblemWorld(t, "abc", ProblemSettings{})
	w.nodes[0].side = 1
	w.fail("x")
	w.expect(time.Minute, "b +x")
	w.nodes[0].side = 0
	w.expect(time.Minute)
	w.list.Problems = nil
	w.expect(2*time.Minute, "a -x")
}
