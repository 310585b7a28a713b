package alarm

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// retiredFor is how long a check that a reload has removed can still report a recovery. Until all nodes have
// reloaded, another one may report a problem.
const retiredFor = time.Hour

// retiredKey identifies the record of a check. A change of clusterPolicy gives the check another one.
type retiredKey struct {
	job, check string
	shared     bool
}

// retire keeps those checks of the earlier jobs that the present ones lack, so that an open problem gets its
// recovery, at the receivers that got the problem. mu is held.
func (w *Watcher) retire(earlier map[string]*watched) {
	for key := range w.retired {
		if w.has(key) {
			delete(w.retired, key)
		}
	}
	for name, old := range earlier {
		for _, c := range old.checks {
			if key := (retiredKey{name, c.name, old.shared}); !w.has(key) {
				w.retired[key] = &watched{state: state{clock: old.clock, job: old.job}, shared: old.shared, elect: old.elect, late: make(map[string]bool),
					checks: []*check{{c.name, c.limit, noProblem, "the job, its limit or the nodes that run it have changed, so this is no longer monitored"}}}
			}
		}
	}
}

func (w *Watcher) has(key retiredKey) bool {
	j := w.byName[key.job]
	return j != nil && j.shared == key.shared && slices.ContainsFunc(j.checks, func(c *check) bool { return c.name == key.check })
}

func noProblem(_ *state, _ time.Duration, r history.Alarm, _ time.Time) (history.Alarm, *problem) {
	return r, nil
}

// evaluateRetired returns the functions that report the recoveries of retired checks. mu is held.
func (w *Watcher) evaluateRetired(now, wall time.Time, reports bool) (notify []func()) {
	for key, j := range w.retired {
		j.loaded = cmp.Or(j.loaded, now)
		if now.Sub(j.loaded) > retiredFor {
			delete(w.retired, key)
			continue
		}
		if j.shared && (!w.role.Majority || w.role.Drifted) { // the others still have the check, and would report it again
			continue
		}
		node, may := w.scope(j, now, reports)
		notify = append(notify, w.check(j, j.checks[0], node, may, wall)...)
	}
	return notify
}
