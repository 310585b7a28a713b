package trail

import (
	"cmp"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
)

// The actions that take a node out of service, and put it back.
const (
	ActionDrain   = "drain"
	ActionUndrain = "undrain"
)

// Drains has the recent actions of these two kinds on each node, oldest first.
type Drains map[string][]api.Action

// Drains reads only the memory.
func (s Actions) Drains() Drains {
	drains := make(Drains)
	for _, a := range s.Recent(time.Time{}) {
		if a.Action == ActionDrain || a.Action == ActionUndrain {
			drains[a.Target] = append(drains[a.Target], a)
		}
	}
	return drains
}

// Periods returns the drains of a node that have ended. The cluster's view shows whether the node is drained now.
func (d Drains) Periods(node string) []history.Span {
	periods, _ := d.replay(node)
	return periods
}

// Since returns when the drain of a node began that has not ended. It returns zero if no such drain is on record.
func (d Drains) Since(node string) time.Time {
	_, since := d.replay(node)
	return since
}

func (d Drains) replay(node string) (periods []history.Span, since time.Time) {
	for _, a := range d[node] {
		if a.Action == ActionDrain {
			since = cmp.Or(since, a.At.Time)
		} else if !since.IsZero() {
			periods = append(periods, history.Span{First: since, Last: a.At.Time})
			since = time.Time{}
		}
	}
	return periods, since
}
