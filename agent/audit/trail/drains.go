package trail

import (
	"time"

	"github.com/yacron2/yacron2/api"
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

// Covers reports whether an instant is in a drain of a node that has ended. The cluster's view has the others.
func (d Drains) Covers(node string, at time.Time) bool {
	drained := false
	for _, a := range d[node] {
		if !a.At.After(at) {
			drained = a.Action == ActionDrain
		} else if a.Action == ActionUndrain {
			return drained
		}
	}
	return false
}
