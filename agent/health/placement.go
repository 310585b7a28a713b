package health

import (
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
)

// Placement says where a job should run, and what keeps the job from running there.
type Placement struct {
	Self     string // Self is the evaluating node.
	Alone    bool   // No cluster is configured.
	Pods     bool   // Each rollout gives the nodes new names.
	Lease    bool   // "yacron2 run" cannot ask the owner, and starts a job on the connected node.
	NoQuorum bool
	// PresumesContact is set while this node may not have noticed yet that other nodes are silent.
	PresumesContact bool

	// Pause applies wherever the job runs. The pauses of single nodes of a cluster are in api.Job.PausedOn.
	Pause *api.Pause

	Places    []Place
	Excluded  bool // The evaluating node is not among the Places.
	Unmatched bool // It is certain that no member matches the job's nodes setting.
	Withheld  []api.Withheld
	Runners   []string // A firing would go to these nodes, whether or not they have paused the job.
	Silent    []string // These nodes have a run in progress and should answer, but do not.

	SteppedAside []string // These Places have wrong clocks. It is set only if no node can run the job.
	Unavailable  string   // Unavailable says why none of the Places can own the job.
	StateError   string   // StateError says why the shared state of the job's chain cannot be read or written.
	Outvoted     string   // Outvoted says why this node's version of the job does not run; see Dispute.
	CutOff       string   // CutOff says why this node is not part of the cluster that has to assign the job.
	Obstacle     string   // Obstacle is any other reason why the job has no owner.

	// These affect only the descriptions of conditions.
	Membership Membership
	// ForwardsTo reports whether other nodes forward job commands to a host. If it is nil, they always do.
	ForwardsTo func(host string) bool
	// Steps returns the steps that need the job's success. It is nil if they are not known.
	Steps func() []string
}

// PlaceNames returns the names of the Places.
func (p *Placement) PlaceNames() []string {
	return lists.Map(p.Places, func(place Place) string { return place.Name })
}
