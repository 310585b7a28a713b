package jobspec

import "github.com/yacron2/yacron2/election"

// PolicyLocal is the clusterPolicy of a job that belongs to one host.
const PolicyLocal = "Local"

// PolicyName returns the clusterPolicy as users know it.
func (j *Job) PolicyName() string {
	if j.Local && j.Crontab == nil {
		return PolicyLocal
	}
	return string(j.ClusterPolicy)
}

// Matches reports whether the job's Nodes selector matches a node. For a confined worker, it also applies the
// checks of RefusesConfined.
func (j *Job) Matches(name string, tags []string, confined bool) bool {
	if confined {
		return j.AdmitsConfined(name, tags)
	}
	return j.Nodes.Matches(name, tags)
}

// Electorate returns the view to use for choosing the job's owner. A nil view is returned unchanged.
func (j *Job) Electorate(v *election.View) *election.View {
	if len(j.Nodes) == 0 {
		return v
	}
	return j.Admitted(v).For(j.Name, j.Nodes)
}

// PrefersReadyNodes reports whether this node's readiness affects who owns the job. If so, another node takes
// the job while this node cannot start it.
func (j *Job) PrefersReadyNodes() bool {
	hasOwner := j.ClusterPolicy != election.EveryNode
	return hasOwner && len(j.Nodes) > 0 && !j.Excluded && !j.SwitchedOff()
}

// Decide says whether this node runs a firing of the job that is due now. It applies election.Decide to the
// nodes that the job may run on.
func (j *Job) Decide(elect bool, v *election.View) election.Decision {
	return j.restrict(election.Decide(j.ClusterPolicy, elect, j.Electorate(v), j.Name), election.Skip)
}

// DecideReboot is Decide for an @reboot job. The ran argument says whether the cluster has already run the job.
func (j *Job) DecideReboot(elect bool, v *election.View, ran bool) election.Decision {
	return j.restrict(election.DecideReboot(j.ClusterPolicy, elect, j.Electorate(v), j.Name, ran), election.Defer)
}

// restrict overrides a decision to run the job if the job's selector excludes this node. The election can
// return such a decision for an EveryNode job, or while the view still contains the tags from before a reload.
func (j *Job) restrict(d election.Decision, instead election.Action) election.Decision {
	if j.Excluded && d.Action == election.Run {
		d = j.Nodes.Excluded()
		d.Action = instead
	}
	return d
}
