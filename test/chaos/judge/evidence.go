package judge

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
)

// Evidence is everything that was observed in one run of the checker. All times come from one clock.
type Evidence struct {
	Setup  Setup
	Jobs   []Job
	Limits map[string]int // slots by name
	// NodeLimits is like Limits, for the limits whose slots each node counts separately.
	NodeLimits map[string]int `json:",omitempty"`

	// Firings from From to To are judged. All nodes have connected at From, and all faults have ended at Healed.
	From, Healed, To time.Time

	Runs     []Run // by start time
	Backups  []Run // the attempts of BackupJob, which is not among the Jobs; End is the last sign of life
	Mirrors  []Run // the attempts of MirrorJob, in the same form
	Pipeline []Run // the attempts of AwaitJob and its steps, which are not among the Jobs, by start time
	// Backfilled has the current and past firings of the BackfilledJobs, which are not among the Jobs, by start time.
	Backfilled []Run `json:",omitempty"`
	// Repaired has the runs of RepairedJob, which is not among the Jobs, by start time.
	Repaired []Run `json:",omitempty"`
	// Orders has the repairs of RepairedJob that were ordered before the faults ended.
	Orders []Order `json:",omitempty"`
	// Parts has the processes of the jobs with if and finally, which are not among the Jobs, by start time; see Run.Is.
	Parts []Run `json:",omitempty"`
	// Standings has what the nodes say about the firings of RepairedJob in the end, by Unix time.
	Standings map[int64]NodeStanding `json:",omitempty"`
	// InGaps has the firings of RepairedJob that each node refuses to repair in the end, because of a gap in its records.
	InGaps map[string][]FiringRange `json:",omitempty"`
	// Undone lists the firings of the Jobs that a node has called undone in the end, although later firings had succeeded.
	Undone []UndoneFiring `json:",omitempty"`
	// Executions are those of ScriptedJob, and Stamps has the stamp of each applied version.
	Executions []Execution      `json:",omitempty"`
	Stamps     map[int64]string `json:",omitempty"`

	Faults   []Fault
	Roles    []RoleChange // oldest first
	Requests []Request
	Reports  []Report // in the order of arrival
	// Messages are those of onProblem that the webhook has accepted, in the order of arrival.
	Messages []Message
	// Routes maps a job to its route of onProblem. Other jobs use the default route.
	Routes  map[string]string
	Silence Silence
	// Problems lists agents that exited by themselves, did not stop, or did not answer at the end.
	Problems []string

	// Shown has every record that any node has shown at any time, by job. The history drops old ones.
	Shown map[string]Records
	// Final has the records that each node shows after To, by node and job.
	Final map[string]map[string]Records
	// Blocked has the rounds in which a node has shown a step as blocked, by job. It is empty without edits.
	Blocked map[string][]time.Time
	// Skips has the skips that any node has shown, by job. Those of steps are collected only with edits.
	Skips map[string][]Skip
	// Delays has the delay that each node shows for the job with splay.
	Delays map[string]time.Duration
	// Audits has what yacron2 audit says on each node after To. It is empty for a version without that command.
	Audits map[string]api.Audit
	// StillOpen has the problems that each node has shown whenever it was asked after To.
	StillOpen map[string][]api.OpenProblem
}

// Setup describes the cluster.
type Setup struct {
	Name  string
	Nodes []string
	Store string // etcd, consul or kubernetes; "" for gossip and for a single agent
	// Joins: a node that is wiped leaves and joins with commands. All nodes reconnect each time.
	Joins bool
	// Deploys is set if nodes also return under new names. A single agent needs root for that.
	Deploys bool
	// Workers are those of the Nodes that begin without a vote.
	Workers []string
	// Confined are those of the Nodes that are confined workers. They are not among the Workers.
	Confined []string
	// Pipeline is set if the nodes have AwaitJob and its steps.
	Pipeline bool
	// Upgrades is set if the nodes begin on the previous version.
	Upgrades bool `json:",omitempty"`
	// Volatile: the nodes have no dataDir.
	Volatile bool
	// NoReserve is set if the disks are too small for the space that the write-ahead log reserves.
	NoReserve bool
	// MinGrace is health.minGrace. It is 0 if the nodes do not have onProblem.
	MinGrace time.Duration
	// Rules names the rules that apply; nil for all.
	Rules []string
	// Failover bounds the time that the cluster needs to adapt when a fault begins or ends.
	Failover time.Duration
}

// The values of Job.Policy.
const (
	Leader       = "Leader"
	PreferLeader = "PreferLeader"
	EveryNode    = "EveryNode"
)

// The values of Job.OnMissed that catch up.
const (
	RunOnce = "run-once"
	RunAll  = "run-all"
)

// Job is the configuration of a job, as far as promises depend on it.
type Job struct {
	Name     string // of a renamed job, the first name; all evidence uses that name
	Policy   string
	Period   time.Duration // it is due at the multiples of this; 0 for a step of a chain
	Deadline time.Duration // startingDeadline
	OnMissed string
	Forbid   bool
	Replace  bool     // some of its runs last for Hang
	Retries  int      // each after at least RetryDelay; may be Forever
	Uses     string   // a limit
	Nodes    []string // that match its key nodes, without confined workers that it refuses; nil for all
	Unready  string   // the one of them that lacks its program; "" for none

	Spread    bool // distribution
	Elsewhere bool // retry.elsewhere

	Local bool          // only the one node in Nodes has it; it is judged like an EveryNode job
	Splay time.Duration // Deadline includes it

	OnlyIfLastSucceeded bool
	FinalCode           int // the exit code in retry.exceptCodes; 0 for none

	After    []string
	AllDone  bool // triggerRule
	Approval bool
	Joins    string // the first job that it follows in some versions, in place of its Period

	MaxSinceSuccess time.Duration // of its sla; 0 for none
	Broken          bool          // it fails until that has been reported to onLate
	Locks           bool          // its runs succeed at once while an earlier one hangs
	Lasts           time.Duration // the least duration of a run
}

// countsFor reports whether an event on one node concerns the firings of another. Only an EveryNode job has separate
// firings on each node.
func (j Job) countsFor(eventNode, node string) bool {
	return j.Policy != EveryNode || eventNode == node
}

// Forever is the value of Job.Retries for maximumRetries: -1.
const Forever = 1 << 30

// RetryDelay is the delay before each retry.
const RetryDelay = time.Second

// Hang is how long a run lasts that is to be replaced. It exceeds the period of its job by more than slack.
const Hang = 5500 * time.Millisecond

// Terminated is the exit code of such a run after SIGTERM.
const Terminated = 143

// Run is a process of a job, as it described itself.
type Run struct {
	Job, Node, ID string
	Firing        time.Time // zero for a manual start
	Attempt       int
	Start, End    time.Time // End is zero if it still runs or was killed
	Exit          int
	Token         uint64 `json:",omitempty"` // the fencing token; 0 if the run has none
	// Received holds the values of a step of the pipeline, by the job that has written them.
	Received map[string]string `json:",omitempty"`
}

func (r Run) succeeded() bool { return !r.End.IsZero() && r.Exit == 0 }

// Kind is a kind of fault.
type Kind string

// The kinds of fault.
const (
	Kill      Kind = "kill"       // SIGKILL for the agent; its jobs continue
	Crash     Kind = "crash"      // the same, sent by a job that has just started
	PowerOff  Kind = "power-off"  // SIGKILL for the agent and its jobs
	Wipe      Kind = "wipe"       // the same, and the node returns with an empty dataDir
	Stop      Kind = "stop"       // SIGTERM
	Retire    Kind = "retire"     // the same, and a node with a new name and an empty dataDir takes its place
	Handover  Kind = "handover"   // SIGUSR2, which upgrades the agent in place
	Freeze    Kind = "freeze"     // SIGSTOP for the agent
	Cut       Kind = "cut"        // the nodes lose some of their links to other nodes or the store
	StoreDown Kind = "store-down" // SIGSTOP for the store
	DiskHang  Kind = "disk-hang"  // all writes to the dataDir block
	DiskFull  Kind = "disk-full"  // the dataDir has no free space
	Reload    Kind = "reload"     // an unrelated job is added or removed, chains are edited, jobs are renamed, or a role changes, node by node
	Stall     Kind = "stall"      // not injected: the machine was too busy to run the checker on time

	WrongClock Kind = "wrong-clock" // the wall clock of the agent is shifted; that of its jobs is not
)

// These faults do not affect the cluster, so they excuse nothing that happens to other jobs.
const (
	Stuck        Kind = "stuck"         // the runs of one job hang, or fail if it retries Forever
	LongRun      Kind = "long-run"      // one run of the job that Locks hangs
	WebhookError Kind = "webhook-error" // the receiver of onProblem answers with errors, or not at all
	NoSecret     Kind = "no-secret"     // the file with the URL of that receiver is missing
)

// Fault is a fault of some nodes. To is when it was undone, for example by starting the agent.
type Fault struct {
	Kind     Kind
	Nodes    []string
	From, To time.Time
	Job      string        `json:",omitempty"` // that is Stuck
	Shift    time.Duration `json:",omitempty"` // of a WrongClock
	// Links are the pairs of nodes that a Cut separates on gossip.
	Links []Link `json:",omitempty"`
	// Spares is the only voter that the node of a Cut still reaches.
	Spares string `json:",omitempty"`
	// Resets is set if a Cut resets connections, so that the nodes notice the Cut without a timeout.
	Resets bool `json:",omitempty"`
	// Delay is the round-trip time of the links, if a Cut only slows them down.
	Delay time.Duration `json:",omitempty"`
	// Moves are the jobs that a Reload moves to a different chain.
	Moves []string `json:",omitempty"`
	// Undoing is when the checker began to undo it. An agent that returns has started between then and To.
	Undoing time.Time `json:",omitzero"`
}

// Link is the connection between two nodes. The names are sorted.
type Link [2]string

// LinkBetween returns the link between two nodes.
func LinkBetween(a, b string) Link { return Link{min(a, b), max(a, b)} }

// The values of Request.Action, besides api.Approve and api.Reject.
const (
	Pause         = "pause" // on all nodes
	Resume        = "resume"
	Start         = "start"
	Backfill      = "backfill" // starts a past firing again
	CancelRetries = "cancel-retries"
	Drain         = "drain"
	Undrain       = "undrain"
	Remove        = "remove" // a node of a lease backend
)

// Request is a call of a node's API. One with an Error may still have had its effect.
type Request struct {
	Action, Job, Node string
	Sent, Done        time.Time
	Error             string        `json:",omitempty"`
	Length            time.Duration `json:",omitempty"` // of a pause
	Firing            time.Time     `json:",omitzero"`  // of the round that is decided, or of a Backfill
	Target            string        `json:",omitempty"` // the node that is drained or removed
	Again             bool          `json:",omitempty"` // the decision may replace another one, or the Backfill may repeat a run
	RunID             string        `json:",omitempty"` // of a manual start that has started
}

// Report is a message that the webhook received. The JSON names are those of the template variables.
type Report struct {
	At        time.Time `json:"at"`
	Sender    string    `json:"sender"`
	ID        string    `json:"report_id"`
	Hook      string    `json:"hook"`
	Job       string    `json:"name"`
	Firing    time.Time `json:"firing,omitzero"`
	RunID     string    `json:"run_id,omitempty"`
	Reason    string    `json:"fail_reason,omitempty"`
	Lost      bool      `json:"lost,omitempty"`
	Trouble   string    `json:"trouble,omitempty"`
	Recovered bool      `json:"recovered,omitempty"`
}

// Message says that some problems have begun or ended. The JSON names are those of the template variables.
type Message struct {
	At        time.Time `json:"at"`
	Sender    string    `json:"sender"`
	ID        string    `json:"report_id"`
	Route     string    `json:"route"` // whose URL was requested; "" for the default route
	Recovered bool      `json:"recovered"`
	Problems  []Problem `json:"problems"`
}

// Problem is an entry of a Message.
type Problem struct {
	Key, Code, Job, Node, Cause string
	Jobs                        []string // that it holds up
}

// Records is the history of one job, for the whole cluster.
type Records struct {
	Runs   []api.Run
	Missed []api.Missed
}

// Outcomes returns the outcomes that the records give for a run. A run that was shown as lost can get its result later.
func (r Records) Outcomes(id string) []string {
	var outcomes []string
	for _, run := range r.Runs {
		if run.ID == id {
			outcomes = append(outcomes, run.Outcome)
		}
	}
	return outcomes
}

// HasResult reports whether a run has an outcome other than lost.
func (r Records) HasResult(id string) bool {
	return slices.ContainsFunc(r.Outcomes(id), func(outcome string) bool { return outcome != api.OutcomeLost })
}

// Retained is how many runs, and how many missed firings, the history keeps of a job.
const Retained = 50

func (e *Evidence) job(name string) Job {
	if i := slices.IndexFunc(e.Jobs, func(j Job) bool { return j.Name == name }); i >= 0 {
		return e.Jobs[i]
	}
	return Job{}
}

// nodesOf returns the nodes on which a job may run.
func (e *Evidence) nodesOf(j Job) []string {
	if j.Nodes != nil {
		return j.Nodes
	}
	return e.Setup.Nodes
}

// placesOf returns the nodes that each have their own firings of a job, or only anyNode if the cluster shares them.
func (e *Evidence) placesOf(j Job) []string {
	if j.Policy == EveryNode {
		return e.nodesOf(j)
	}
	return []string{anyNode}
}

// inChain reports whether a job is a step or has steps.
func (e *Evidence) inChain(j Job) bool {
	return j.After != nil || slices.ContainsFunc(e.Jobs, func(step Job) bool { return slices.Contains(step.After, j.Name) })
}

// needsMajority reports whether a job of the cluster waits while there is no majority. The workload has no chain with
// PreferLeader steps, so a PreferLeader job in a chain always has a Leader step.
func (e *Evidence) needsMajority(j Job) bool {
	return j.Policy != EveryNode && (j.Policy != PreferLeader || j.Uses != "" || e.inChain(j))
}

// firings returns the judged firings of a job.
func (e *Evidence) firings(j Job) []time.Time { return j.firingsBetween(e.From, e.To) }

// firingsBetween returns the firings after from, up to and including to.
func (j Job) firingsBetween(from, to time.Time) []time.Time {
	var due []time.Time
	for at := from.Truncate(j.Period).Add(j.Period); j.Period > 0 && !at.After(to); at = at.Add(j.Period) {
		due = append(due, at)
	}
	return due
}

// LastQueuedStart returns when a run of a judged firing last started, or To if that is later. It advances while a
// queue is being worked off.
func (e *Evidence) LastQueuedStart() time.Time {
	for _, r := range slices.Backward(e.Runs) {
		if within(r.Firing, e.From, e.To) && r.Start.After(e.To) {
			return r.Start
		}
	}
	return e.To
}

func (e *Evidence) runsOf(job string) []Run {
	return filter(e.Runs, func(r Run) bool { return r.Job == job })
}

// attempts returns the runs of a firing. For an EveryNode job, these are the runs on one node.
func (e *Evidence) attempts(j Job, firing time.Time, node string) []Run {
	return filter(e.Runs, func(r Run) bool {
		return r.Job == j.Name && r.Firing.Equal(firing) && j.countsFor(r.Node, node) && !e.manual(r)
	})
}

// manual reports whether a run was started by a request.
func (e *Evidence) manual(r Run) bool {
	return r.Firing.IsZero() || slices.ContainsFunc(e.Requests, func(q Request) bool { return q.RunID == r.ID }) ||
		slices.ContainsFunc(e.Shown[r.Job].Runs, func(s api.Run) bool { return s.ID == r.ID && s.Trigger == "manual" })
}

// recorded reports whether any node has shown a run of a firing with one of these outcomes.
func (e *Evidence) recorded(j Job, firing time.Time, node string, outcomes ...string) bool {
	return slices.ContainsFunc(e.Shown[j.Name].Runs, func(r api.Run) bool {
		return r.Firing.Equal(firing) && j.countsFor(r.Node, node) && slices.Contains(outcomes, r.Outcome)
	})
}

// lost reports whether any node has shown a run as lost.
func (e *Evidence) lost(r Run) bool {
	return slices.Contains(e.Shown[r.Job].Outcomes(r.ID), api.OutcomeLost)
}

// hasRecord reports whether any node has shown a run.
func (e *Evidence) hasRecord(r Run) bool {
	return len(e.Shown[r.Job].Outcomes(r.ID)) > 0
}

// findRun returns the run with an ID, or nil.
func findRun(runs []Run, id string) *Run {
	i := slices.IndexFunc(runs, func(r Run) bool { return r.ID == id })
	if i < 0 {
		return nil
	}
	return &runs[i]
}

func filter[T any](all []T, keep func(T) bool) []T {
	var kept []T
	for _, v := range all {
		if keep(v) {
			kept = append(kept, v)
		}
	}
	return kept
}

// within reports whether t lies between from and to, both included.
func within(t, from, to time.Time) bool { return !t.Before(from) && !t.After(to) }
