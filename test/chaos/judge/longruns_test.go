package judge

import "testing"

// longRun lets a run of the job "first" hang from second 120 to second 390, while a later run succeeds. Its grace period
// ends at second 180, so its message is due by second 300.
func (w *world) longRun() *world {
	w.stuck().Setup.Rules = []string{"unreported-long-run"}
	w.Jobs[0].Locks = true
	w.Runs = append(w.Runs, Run{Job: "first", Node: "a", Start: at(120), End: at(390)})
	w.run("first", "a", 240, 1, 240, 0)
	return w
}

func (w *world) reportLongRun(second float64) *world {
	w.message("first", second, false).Messages[0].Problems[0].Code = longRunCode
	return w
}

func TestLongRuns(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*world)
		passes bool
	}{
		"a message in time":        {func(w *world) { w.reportLongRun(299).message("first", 395, true) }, true},
		"errors delay the message": {func(w *world) { w.fault(WebhookError, 170, 220).reportLongRun(330) }, true},
		"a late message":           {func(w *world) { w.reportLongRun(301) }, false},
		"a different code":         {func(w *world) { w.reported() }, false},
		"an early recovery":        {func(w *world) { w.reportLongRun(200).message("first", 250, true) }, false},
	} {
		w := healthy().longRun()
		c.change(w)
		if broken := w.broken(); (broken == nil) != c.passes {
			t.Errorf("%s: the broken rules are %v", name, broken)
		}
	}
}
