package judge

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// stuck leaves one job, which has succeeded at second 61. It is overdue from second 180 on, so its message is due by
// second 300. The judged time ends at second 400.
func (w *world) stuck() *world {
	w.Setup.MinGrace, w.To = 10*time.Second, at(400)
	w.Setup.Rules = []string{"unreported-gap", "no-recovery", "wrong-route", "sent-while-silenced"}
	w.Jobs = []Job{w.job("first")}
	return w
}

// message adds a message of node a about a job, or with "" about the cluster.
func (w *world) message(job string, second float64, recovered bool) *world {
	problems := []Problem{{Key: "key of " + job, Job: job, Node: "a"}}
	w.Messages = append(w.Messages, Message{At: at(second), Sender: "a", ID: fmt.Sprint(job, second), Recovered: recovered, Problems: problems})
	return w
}

func (w *world) reported() *world { return w.message("first", 200, false) }

func (w *world) repaired() *world {
	w.run("first", "a", 360, 1, 360, 0)
	return w
}

// silenced silences the job until second 250, so that its message is due by second 370.
func (w *world) silenced() *world {
	w.Silence = Silence{Job: "first", From: at(100), Until: at(250)}
	return w
}

func (w *world) routed() *world {
	w.Routes = map[string]string{"first": "team"}
	return w
}

func (w *world) withStep() *world {
	w.Jobs = append(w.Jobs, Job{Name: "step", After: []string{"first"}})
	return w
}

func TestGapsAndRecoveries(t *testing.T) {
	for rule, cases := range map[string]map[string]func(*world){
		"wrong-route": {
			"a host's problem to the route": func(w *world) { w.reported().message("", 210, true).Messages[1].Route = "team" },
		},
		"unreported-gap": {
			"a late message after a silence": func(w *world) { w.silenced().message("first", 371, false) },
			"a late message":                 func(w *world) { w.message("first", 301, false) },
			"a message about another job":    func(w *world) { w.message("tick", 200, false) },
			"a problem that ends too soon":   func(w *world) { w.message("first", 10, false).message("first", 250, true) },
			"a gap that has ended":           func(w *world) { w.repaired() },
			"one node lacks its secret":      func(w *world) { w.fault(NoSecret, 1, 400, "a") },
			"one node is down":               func(w *world) { w.fault(Kill, 1, 400, "a") },
			"brief errors":                   func(w *world) { w.fault(WebhookError, 170, 220) },
			"a step that is ready":           func(w *world) { w.withStep().reported().run("first", "a", 120, 1, 120, 0); w.Healed = at(390) },
			"a message about another host":   func(w *world) { w.reported().run("first", "b", 60, 1, 60, 0); w.Jobs[0].Policy = EveryNode },
		},
		"no-recovery": {
			"a repaired job":              func(w *world) { w.reported().repaired() },
			"a recovery under a known ID": func(w *world) { w.reported().repaired().message("first", 380, true).Messages[1].ID = w.Messages[0].ID },
		},
		"": {
			"a message after a silence":      func(w *world) { w.silenced().message("first", 369, false) },
			"a recovery during a silence":    func(w *world) { w.silenced().message("first", 110, true).message("first", 260, false) },
			"a message to the job's route":   func(w *world) { w.routed().reported().Messages[0].Route = "team" },
			"a message in time":              func(w *world) { w.message("first", 299, false) },
			"an older problem is open":       func(w *world) { w.message("first", 10, false) },
			"a short gap":                    func(w *world) { w.run("first", "a", 240, 1, 290, 0) },
			"errors delay the message":       func(w *world) { w.fault(WebhookError, 170, 220).message("first", 330, false) },
			"no majority":                    func(w *world) { w.fault(Kill, 170, 300, "a", "b") },
			"no success on record":           func(w *world) { w.erase("first") },
			"a job that was slow before":     func(w *world) { w.Runs = []Run{{Job: "first", Start: at(2), End: at(61)}} },
			"an sla":                         func(w *world) { w.Jobs[0].MaxSinceSuccess = time.Hour },
			"a pause":                        func(w *world) { w.Requests = []Request{{Action: Pause, Job: "first", Done: at(70), Length: time.Hour}} },
			"a step that is not ready":       func(w *world) { w.withStep().reported() },
			"a job that fails again":         func(w *world) { w.reported().repaired().run("first", "a", 300, 1, 300, 1) },
			"a duplicate after the recovery": func(w *world) { w.reported().repaired().message("first", 380, true).reported() },
		},
	} {
		for name, change := range cases {
			w := healthy().stuck()
			change(w)
			if got := strings.Join(w.broken(), " "); got != rule {
				t.Errorf("%s: got %v, want %q", name, Judge(&w.Evidence), rule)
			}
		}
	}
}
