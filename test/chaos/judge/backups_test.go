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

// sentLoss adds a message about a lost mirror on node a, and a later attempt on the given node.
func (w *world) sentLoss(retriedOn string) {
	w.Setup.Rules = []string{"retried-loss-sent"}
	w.Messages = []Message{{At: at(30), Problems: []Problem{{Job: MirrorJob, Node: "a", Code: "lost"}}}}
	w.Mirrors = []Run{{Job: MirrorJob, Node: retriedOn, Attempt: 2, Start: at(50)}}
}

func TestBackups(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*world)
		passes bool
	}{
		"a retry in time":             {func(w *world) { w.fault(Cut, 20, 100, "a").retriedBackup(41, 58) }, true},
		"a late retry":                {func(w *world) { w.fault(Cut, 20, 100, "a").retriedBackup(41, 101) }, false},
		"no majority for the retry":   {func(w *world) { w.fault(Cut, 20, 100, "a", "b").retriedBackup(41, 101) }, true},
		"a sent loss without a retry": {func(w *world) { w.sentLoss("b") }, true},
		"an overlap without an agent": {func(w *world) { w.fault(Kill, 20, 100, "a").retriedBackup(101, 58) }, true},

		"a slow retry":                       {func(w *world) { w.fault(Cut, 20, 100, "a").retriedBackup(41, 67) }, false},
		"a slow retry after a false alarm":   {func(w *world) { w.cut(2, 8, "b").cut(20, 100, "a").retriedBackup(41, 67) }, true},
		"a late retry after a false alarm":   {func(w *world) { w.cut(2, 8, "b").cut(20, 100, "a").retriedBackup(41, 72) }, false},
		"a slow retry after a power failure": {func(w *world) { w.cut(2, 8, "b").fault(PowerOff, 20, 100, "a").retriedBackup(20, 67) }, false},
	} {
		w := healthy()
		c.change(w)
		if broken := w.broken(); (broken == nil) != c.passes {
			t.Errorf("%s: the broken rules are %v, want a pass: %v", name, broken, c.passes)
		}
	}
}
