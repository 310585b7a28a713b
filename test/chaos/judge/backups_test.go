package judge

import "testing"

// retriedBackup adds an attempt on node a that is killed, and a successful one on node b.
func (w *world) retriedBackup(killed, retried float64) *world {
	w.Setup.Rules = []string{"attempts-overlap", "unfinished-firing"}
	w.Backups = []Run{
		{Job: BackupJob, Node: "a", Attempt: 1, Start: at(10), End: at(killed), Exit: 137},
		{Job: BackupJob, Node: "b", Attempt: 2, Start: at(retried), End: at(retried + 10)},
	}
	return w
}

func TestBackups(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*world)
		passes bool
	}{
		"a retry in time":             {func(w *world) { w.fault(Cut, 20, 100, "a").retriedBackup(41, 58) }, true},
		"a late retry":                {func(w *world) { w.fault(Cut, 20, 100, "a").retriedBackup(41, 101) }, false},
		"no majority for the retry":   {func(w *world) { w.fault(Cut, 20, 100, "a", "b").retriedBackup(41, 101) }, true},
		"an overlap without an agent": {func(w *world) { w.fault(Kill, 20, 100, "a").retriedBackup(101, 58) }, true},
	} {
		w := healthy()
		c.change(w)
		if broken := w.broken(); (broken == nil) != c.passes {
			t.Errorf("%s: the broken rules are %v, want a pass: %v", name, broken, c.passes)
		}
	}
}
