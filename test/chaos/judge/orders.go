package judge

import (
	"github.com/yacron2/yacron2/api"
)

// Order is a repair of RepairedJob that a node has accepted.
type Order struct {
	Host string    // the node, as in Setup.Nodes
	Last api.Order // the node's newest answer, with the results
	// IsGone is set if the node has said that it does not have the order.
	IsGone bool `json:",omitempty"`
}

// lostOrder checks that each order is carried out to its end, even if its agent is killed meanwhile. An order may still
// be waiting for a reason that it names, because that wait can outlast a short run of the checker.
func lostOrder(e *Evidence) Verdict {
	var v Verdict
	for _, o := range e.Orders {
		isWaiting := !o.IsGone && o.Last.State == api.OrderRunning && len(o.Last.Waiting) > 0
		if isWaiting || o.IsGone && e.Setup.Volatile {
			continue
		}
		v.Cases++
		if o.Last.State != api.OrderFinished || len(o.Last.Results) != o.Last.Total {
			v.add(RepairedJob, o.Last.CreatedAt.Time, o.Host, o.Last.CreatedAt.Time, "has the order %s, which is %s with %d of %d results (gone: %t)",
				o.Last.ID, o.Last.State, len(o.Last.Results), o.Last.Total, o.IsGone)
		}
	}
	return v
}

// falseRepair checks that an order calls a firing repaired only if the job has succeeded for it.
func falseRepair(e *Evidence) Verdict {
	var v Verdict
	for _, o := range e.Orders {
		for _, result := range o.Last.Results {
			if result.Result != api.ResultRepaired {
				continue
			}
			v.Cases++
			if !e.hasRepairedSuccess(result.Firing.Time) {
				v.add(RepairedJob, result.Firing.Time, o.Host, result.Firing.Time, "is called repaired by the order %s, but has not succeeded", o.Last.ID)
			}
		}
	}
	return v
}
