package health

import (
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
)

// Placement says where a job should run, and what keeps the job from running there.
type Placement struct {
	Self     string // the evaluating node
	Alone    bool   // no cluster is configured
	Pods     bool   // each rollout gives the nodes new names
	Lease    bool   // "yacron2 run" cannot ask the owner, and starts a job on the connected node
	NoQuorum bool
	// PresumesContact is set while this node may not have noticed yet that other nodes are silent.
	PresumesContact bool

	// Pause applies wherever the job runs. The pauses of single nodes of a cluster are in api.Job.PausedOn.
	Pause *api.Pause

	Places       []Place
	Excluded     bool // the evaluating node is not among the Places
	Unmatched    bool // it is certain that no member matches the job's nodes
	Withheld     []api.Withheld
	Runners      []string // the nodes to which a firing would go, whether or not they have paused the job
	Silent       []string // the nodes with a run in progress that should answer, and do not
	Departed     []string // the nodes in the records whose agents have stopped, and may return under different names
	SteppedAside []string // the Places whose clocks are wrong, if no node can run the job
	Unavailable  string   // why none of the Places can own the job
	StateError   string   // why the shared state of the job's chain cannot be read or written
	Outvoted     string   // why this node's version of the job does not run; see Dispute
	CutOff       string   // why this node is not part of the cluster that has to assign the job
	Obstacle     string   // any other reason for which the job has no owner

	// These affect only the descriptions of conditions.
	Membership Membership
	ForwardsTo func(host string) bool // whether job commands reach a host from another node; nil means always
	Steps      func() []string        // the steps that need the job's success; nil if they are not known
}

// PlaceNames returns the names of the Places.
func (p *Placement) PlaceNames() []string {
	return lists.Map(p.Places, func(place Place) string { return place.Name })
}
