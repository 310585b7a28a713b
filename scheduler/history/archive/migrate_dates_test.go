package archive

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

func TestMisdatedRecordsOfAConfinedWorkerAreRepaired(t *testing.T) {
	const century = 100 * 365 * 24 * 60 // minutes
	for name, now := range map[string]time.Time{"correct clock": today, "clock behind": epoch.AddDate(-20, 0, 0)} {
		t.Run(name, func(t *testing.T) {
			a := open(t, Config{Now: func() time.Time { return now }})
			load := annotation("load", "", 5, true)
			load.Annotation.Node = "node-a"
			records := []history.Record{load, ran("trusted", century, history.Success),
				lasted("honest", "web", 1, 1, history.Success), lasted("misdated", "web", century, 1, history.Failure)}
			for n := range 2 * misdatedAnnotationsKept {
				action := annotation("action", "", century+n, false)
				action.Annotation.Node = "web"
				records = append(records, action)
			}
			fill(t, a, records...)
			check(t, a.file.update(func(t *txn) error {
				t.markAbsent("backup", minute(century))
				return nil
			}))
			check(t, a.pruner.pruneOld())

			for _, c := range []struct {
				query Query
				want  int
			}{
				{Query{Job: "trusted", From: minute(century)}, 1},
				{Query{Job: "honest", From: minute(1), To: minute(2)}, 1},
				{Query{Job: "misdated", From: epoch, To: today.Add(1)}, 1},
				{Query{Kind: "action"}, misdatedAnnotationsKept},
				{Query{Kind: "action", From: today.Add(1)}, 0},
			} {
				if found, _, err := a.Page(c.query, "", len(records)); err != nil || len(found) != c.want {
					t.Errorf("%+v: %d records, want %d; %v", c.query, len(found), c.want, err)
				}
			}
			if coverage := must(a.Coverage()); coverage.Since("backup").After(today) {
				t.Errorf("the records are complete only from %v", coverage.Since("backup"))
			}
		})
	}
}
