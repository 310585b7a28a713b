package alarm

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/scheduler/history"
)

func routeFor(name string, jobs ...string) Route { return Route{Name: name, Jobs: jobs} }

// reloadRoutes replaces the routes on all nodes that have onProblem.
func (w *problemWorld) reloadRoutes(routes ...Route) {
	w.onProblem.Routes = routes
	for _, m := range w.nodes {
		m.watcher.Apply(m.watcher.hooks.settings)
	}
}

func TestFirstMatchingRouteGetsAllMessages(t *testing.T) {
	w := newProblemWorld(t, "abc", ProblemSettings{RemindAfter: 5 * time.Minute, Except: []string{"db-old"}})
	w.reloadRoutes(routeFor("db", "db-*"), routeFor("rest", "*"))
	w.fail("db-dump")
	w.fail("db-old")
	w.fail("x")
	w.list.Problems = append(w.list.Problems, health.Problem{OpenProblem: health.Trouble(health.CodeDisk, "c", "full").OpenProblem})
	w.expect(6*time.Minute, "a + +db-dump@db +x@rest", "a * *db-dump@db *x@rest")
	w.list.Problems = nil
	w.expect(time.Minute, "a - -db-dump@db -x@rest")
}

func TestEachRouteHasItsOwnGroupInterval(t *testing.T) {
	w := newProblemWorld(t, "a", ProblemSettings{Routes: []Route{{Name: "db", Jobs: []string{"db*"}, Group: 5 * time.Minute}}})
	w.fail("db1")
	w.expect(time.Minute, "a +db1@db")
	w.fail("db2")
	w.fail("x")
	w.expect(4*time.Minute, "a +x")
	w.expect(time.Minute, "a +db2@db")
}

func TestReloadMovesAnOpenProblem(t *testing.T) {
	old, next := routeFor("old", "x"), routeFor("new", "x")
	for name, test := range map[string]struct {
		routes            []Route
		oldRouteIsBroken  bool
		problem, recovery string
	}{
		"moved":              {[]Route{next, old}, false, "a +x@new", "a -x@new -x@old"},
		"renamed":            {[]Route{next}, false, "a +x@new", "a -x@new"},
		"removed":            {nil, false, "a +x", "a -x"},
		"broken and moved":   {[]Route{next, old}, true, "a +x@new", "a -x@new"},
		"broken and removed": {nil, true, "a +x", "a -x"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newProblemWorld(t, "ab", ProblemSettings{Routes: []Route{old}})
			a := w.nodes[0]
			a.slow = test.oldRouteIsBroken
			w.fail("x")
			w.expect(time.Minute, "a +x@old")
			a.slow, a.pending = false, nil
			w.reloadRoutes(test.routes...)
			w.expect(3*time.Minute, test.problem)
			if a.watcher.problems.hasUnnotifiedProblem() {
				t.Error("the heartbeat is withheld")
			}
			w.list.Problems = nil
			w.expect(3*time.Minute, test.recovery)
			if left := a.db.Alarms.Select(hasUnsentMessages); len(left) > 0 {
				t.Errorf("messages are left in %+v", left)
			}
		})
	}
}

func TestQueuedMessagesOfARemovedRouteAreRedirected(t *testing.T) {
	w := newProblemWorld(t, "a", ProblemSettings{Routes: []Route{routeFor("old", "x")}})
	w.nodes[0].slow = true
	w.fail("x")
	w.expect(time.Minute, "a +x@old")
	w.list.Problems = nil
	w.expect(time.Minute, "a -x@old")
	w.reloadRoutes()
	w.expect(time.Minute, "a +x -x")
}

func TestRecordOfVersion060BelongsToTheDefaultRoute(t *testing.T) {
	const stored = `{"job": "\nproblem failing\tx", "check": "problem", "problem": "revision 1 ", "by": "gone", "told": true,
		"subject": {"kind": "failing", "job": "x", "node": "c"}}`
	var record history.Alarm
	if err := json.Unmarshal([]byte(stored), &record); err != nil {
		t.Fatal(err)
	}
	w := newProblemWorld(t, "a", ProblemSettings{})
	w.nodes[0].db.Alarms.Set(record)
	w.fail("x")
	w.expect(time.Minute)
	w.reloadRoutes(routeFor("db", "x"))
	w.expect(time.Minute, "a +x@db")
	w.list.Problems = nil
	w.expect(time.Minute, "a -x -x@db")
}

func TestRouteSelectsByLabelsAndNames(t *testing.T) {
	data := map[string]string{"team": "data"}
	w := newProblemWorld(t, "a", ProblemSettings{Labels: map[string]map[string]string{"db-dump": data, "x": data}})
	w.reloadRoutes(Route{Name: "both", Jobs: []string{"db-*"}, Labels: data}, Route{Name: "data", Labels: data})
	w.fail("db-dump")
	w.fail("db-other")
	w.fail("x")
	w.expect(time.Minute, "a +db-other +db-dump@both +x@data")
}

func TestRenamedJobKeepsTheRemindersOfItsRoute(t *testing.T) {
	data := map[string]string{"team": "data"}
	w := newProblemWorld(t, "a", ProblemSettings{RemindAfter: 5 * time.Minute, Labels: map[string]map[string]string{"x": data}})
	route := Route{Name: "data", Labels: data}
	w.reloadRoutes(route)
	problem := w.fail("x")
	w.expect(time.Minute, "a +x@data")
	problem.Job, w.onProblem.Labels = "y", map[string]map[string]string{"y": data}
	w.reloadRoutes(route)
	w.expect(5*time.Minute, "a *y@data")
}
