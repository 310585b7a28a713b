package scheduler

import (
	"cmp"
	"encoding/json"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Without a majority, a new schedule can't reach its state. This node then keeps the time at which it loaded the
// schedule, so that the next agent can record the firings since; see core.Chain.LoadedBeforeRestart.

// unstoredValue names a value of the history, which has an unstored for each such chain.
const unstoredValue = "unstored schedules"

type unstored struct {
	Sum   uint64
	Since core.Time
}

// keepUnstored updates that value. decided says that some node can write the states.
func (p *jobTable) keepUnstored(decided bool) {
	if decided || !p.elect {
		p.unstoredKept = false
		if p.history.Values.Get(unstoredValue) != nil {
			p.history.Values.Set(unstoredValue, nil)
		}
		return
	}
	if p.unstoredKept || !p.durable {
		return
	}
	all := make(map[string]unstored)
	for _, c := range p.chains {
		if c.lane == sharedLane && p.loop.State(c.key()).Progress.Timetable != c.table.Sum {
			all[c.name] = unstored{c.table.Sum, max(cmp.Or(c.loadedBeforeRestart, c.loaded), p.cluster.outvoted)}
		}
	}
	value, _ := json.Marshal(all) // it has only numbers and text
	p.history.Values.Set(unstoredValue, value)
	p.unstoredKept = true
}

// restoreUnstored reads the value of the agent before. It leaves out times of another backend, or of a clock that was not set.
func (p *jobTable) restoreUnstored() {
	var all map[string]unstored
	_ = json.Unmarshal(p.history.Values.Get(unstoredValue), &all) // there is usually none
	oldest := max(millis(p.backend.Since), millis(p.now().Add(-history.DefaultLimits().Age)))
	for _, c := range p.chains {
		if u := all[c.name]; c.lane == sharedLane && u.Sum == c.table.Sum && u.Since >= oldest {
			c.loadedBeforeRestart = u.Since
			for _, ran := range spansOf(p.history.Handled(c.name, timeOf(u.Since), "")) { // the history may drop those runs before the majority returns
				if ran.Has(c.table.Next(c.loadedBeforeRestart)) {
					c.loadedBeforeRestart = ran.Last
				}
			}
		}
	}
}
