package health

import (
	"time"

	"github.com/yacron2/yacron2/api"
)

// Facts are what a judgement needs besides the job's entry in the API.
type Facts struct {
	Now      time.Time
	Self     string // the node that judges
	Alone    bool   // no cluster is configured
	Pods     bool   // each rollout gives the nodes new names
	NoQuorum bool

	MinGrace time.Duration // health.minGrace of the node that judges

	// What the suggested commands depend on.
	Membership Membership
	ForwardsTo func(host string) bool // whether job commands reach a host from another node; nil: always

	// The job's settings.
	Exempt            bool            // it matches health.except
	SwitchedOff       bool            // by its configuration, and not because a machine cannot run it
	PerHost           bool            // each of its hosts decides and runs its own firings
	Chained           bool            // it is part of a chain
	Approval          bool            // needed only for another host's job, whose command is not known
	MachineCrontab    bool            // it is an entry of the machine's crontabs
	ConfigCrontab     bool            // it is an entry of a crontab among the configuration files
	ToleratesFailures bool            // it has sla.maxConsecutiveFailures
	Steps             func() []string // those that need its success; nil: not known
	// Pause applies wherever the job runs. The pauses of single nodes of a cluster are in api.Job.PausedOn.
	Pause *api.Pause

	// Where it should run.
	Places       []Place
	Excluded     bool // the node that judges is not among them
	Unmatched    bool // it is certain that no member matches its nodes
	Withheld     []api.Withheld
	Runners      []string // the nodes to which a firing would go, whether or not they have paused the job
	SteppedAside []string // the Places whose clocks are wrong, if no node can run the job
	Unavailable  string   // why none of the Places can own it
	StateError   string   // why the shared state of its chain cannot be read or written
	Outvoted     string   // why this node's version of the job does not run; see Dispute
	CutOff       string   // why this node is not part of the cluster that has to assign the job

	// What has happened. With PerHost, Latest and Misses have an entry for each host, the newest first.
	Latest      []api.Run // the ended runs that count; successes may be left out
	FailedAgain []string  // the IDs of those that follow a permanent failure, with no success between
	Misses      []Miss
	Interrupted []api.RunningRun // on nodes that do not answer
	JustLost    []api.Run        // lost runs that have been out of Latest for less than LossKept
	Unaccounted time.Time        // of a job that the nodes share; see Evidence
	HeldUntil   time.Time        // of a job that the nodes share; see scheduler.Progress
	Misdated    bool             // the newest run is dated in the future, and was left out
	Outstanding *Outstanding     // of a job that the nodes share; may be nil
	Killed      []string         // the IDs of the runs in Latest that their agent cancelled at shutdown
	Obstacle    string           // what keeps the unaccounted firing from starting, if that is known
}

// LossKept is long enough for a message about a lost run.
const LossKept = 90 * time.Second

// FactsIn returns the facts that the entry of a job has itself. An agent before 0.4 tells no others.
func FactsIn(job *api.Job) Facts {
	facts := Facts{Pause: job.Paused, PerHost: len(job.FailingOn) > 0, SwitchedOff: !job.Enabled}
	if job.LastRun != nil {
		facts.Latest = []api.Run{*job.LastRun}
	}
	for _, node := range job.FailingOn {
		if job.LastRun == nil || job.LastRun.Node != node {
			facts.Latest = append(facts.Latest, api.Run{Node: node, Outcome: api.OutcomeFailure, Cause: job.LastError})
		}
	}
	if job.Missed != nil {
		facts.Misses = []Miss{{Missed: *job.Missed}}
		facts.SwitchedOff = facts.SwitchedOff && job.Missed.Code != codeDisabled
	}
	return facts
}
