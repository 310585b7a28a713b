package election

import "time"

// Firing is the identity of one firing, the same on every node whatever its clock
// says: the job and the scheduled instant.
type Firing struct {
	Job string
	// At is the scheduled instant in UTC. The zero instant stands for the job's
	// @reboot one-shot under the job-set id of the claim.
	At time.Time
}

// Reboot reports whether f is the @reboot one-shot of its job.
func (f Firing) Reboot() bool { return f.At.IsZero() }

// Claim returns the firing under which claim number n of f is made, from 1 on. A firing
// needs another claim if the votes for the one before were split so that no process can win
// it ([Verdict.Unclaimable]), or if the process that had won it is known to have ended.
//
// The number is sent as nanoseconds of the instant: schedules have whole seconds, so every
// voter, also one of a version without numbers, sees a firing that it has not voted on yet.
// A one-shot has no numbers.
func (f Firing) Claim(n int) Firing {
	if !f.Reboot() {
		f.At = f.At.Add(time.Duration(n - 1))
	}
	return f
}

// Outcome is the result of one claim.
type Outcome int

// The outcomes of a claim.
const (
	// Pending: no majority yet, and none excluded; ask again before the deadline.
	Pending Outcome = iota
	// Granted: the firing belongs to this process permanently.
	Granted
	// Denied: another instance holds the firing, or a majority for this one can no
	// longer be had; asking again will not change it.
	Denied
)

// String returns the outcome in lower case.
func (o Outcome) String() string { return [...]string{"pending", "granted", "denied"}[o] }

// Verdict is the cluster's response to the claim of one firing.
type Verdict struct {
	Outcome Outcome
	// Token is the fencing token of the grant, growing from holder to holder;
	// 0 on backends that have none (gossip).
	Token uint64
	// Holder names the node (or the instance, if no name is known) that holds a
	// denied firing; "" if none is known.
	Holder string
	// HolderID is the instance id of the process for which most of the voters that
	// refused had voted, also while the claim is pending; "" if none did. On lease
	// backends it is the hold under which the firing was granted.
	HolderID string
	// Held: HolderID has a majority, as far as that can be known: its own vote counts
	// if it did not answer itself.
	Held bool
	// Unclaimable: it is certain that no process has a majority for this firing or can
	// still get one. Only then may the firing be claimed under the next number. It is
	// never set for probes and one-shots.
	Unclaimable bool
	// RunningOn names a node that reported the job as still running; "" if none
	// did. Forbid and Replace jobs must then not start.
	RunningOn string
	// Code is stable and says why a claim is pending or denied: a Refusal, CodeSplit
	// or CodeUnanswered, or a code of the backend; "" for a grant.
	Code string
	// Reason is the human-readable explanation.
	Reason string
}

// MaxFirings is the maximum number of firings in one request.
const MaxFirings = 10_000

// ClaimRequest asks a voter for a batch of Leader firings.
type ClaimRequest struct {
	InstanceID string // of the claimant, as its authenticated session showed it
	NodeName   string // of the claimant, for display
	Size       int    // the claimant's N for claims
	JobSetID   string
	Policy     Distribution
	// Probe asks what the voter would answer now; nothing is recorded.
	Probe   bool
	Firings []Firing
}

// Refusal is the stable code of the reason why a voter refused; "" is a grant.
type Refusal string

// The refusals of a voter.
const (
	RefusedSize       Refusal = "size"        // another N
	RefusedJobSet     Refusal = "job-set"     // another job-set id
	RefusedPolicy     Refusal = "policy"      // another distribution
	RefusedUnbound    Refusal = "unbound"     // not an instance of a configured host
	RefusedConflict   Refusal = "conflict"    // in conflict with the voter
	RefusedTooMany    Refusal = "too-many"    // more than MaxFirings
	RefusedNotLeader  Refusal = "not-leader"  // no Leader job of the voter's set
	RefusedTooEarly   Refusal = "too-early"   // more than ClockSkew ahead of the voter's clock
	RefusedTooOld     Refusal = "too-old"     // settled: the votes on it were forgotten
	RefusedFenced     Refusal = "fenced"      // from before the voter's start
	RefusedTaken      Refusal = "taken"       // granted to another instance
	RefusedAlreadyRan Refusal = "already-ran" // @reboot: known to have run
	RefusedNotSynced  Refusal = "not-synced"  // @reboot: not synced with a quorum since the start
	RefusedStorage    Refusal = "storage"     // the vote could not be made durable
	RefusedOther      Refusal = "other"       // a code that this version does not know
)

// refusalTexts describes each known answer.
var refusalTexts = map[Refusal]string{
	"":                "granted it",
	RefusedSize:       "had a different cluster size",
	RefusedJobSet:     "had a different job set",
	RefusedPolicy:     "used a different distribution",
	RefusedUnbound:    "did not recognise this process as a configured peer",
	RefusedConflict:   "saw a conflict with this node",
	RefusedTooMany:    "rejected the request as too large",
	RefusedNotLeader:  "had no such Leader job",
	RefusedTooEarly:   "found it too early by their clocks",
	RefusedTooOld:     "found it too old",
	RefusedFenced:     "had started too recently to know whether they voted before",
	RefusedTaken:      "had voted for another process",
	RefusedAlreadyRan: "knew that it had run",
	RefusedNotSynced:  "had not synced with a quorum since starting",
	RefusedStorage:    "could not store their vote",
	RefusedOther:      "refused for an unknown reason",
}

// ParseRefusal returns the refusal with that code, or RefusedOther for an unknown code.
func ParseRefusal(code string) Refusal {
	r := Refusal(code)
	if refusalTexts[r] == "" {
		return RefusedOther
	}
	return r
}

// Text returns the refusal in words, as what voters did: "had a different job set".
func (r Refusal) Text() string { return refusalTexts[ParseRefusal(string(r))] }

// Final reports whether asking the same voter again cannot change the answer.
func (r Refusal) Final() bool {
	return r == RefusedTooMany || r == RefusedTooOld || r == RefusedFenced || r == RefusedTaken || r == RefusedAlreadyRan
}

// Answer is one voter's response for one firing. A Tally combines the answers into a Verdict.
type Answer struct {
	Refusal Refusal // "" = granted
	// Holder is the instance id that holds a firing refused as taken.
	Holder string
	// Running: the job runs at the answering node right now.
	Running bool
}

// Granted reports whether the answer is a yes.
func (a Answer) Granted() bool { return a.Refusal == "" }

// ClaimRequest returns the request with which this node claims firings.
func (v *View) ClaimRequest(firings []Firing) ClaimRequest {
	return ClaimRequest{
		InstanceID: v.state.InstanceID,
		NodeName:   v.state.NodeName,
		Size:       v.claimSize,
		JobSetID:   v.state.JobSetID,
		Policy:     v.Distribution(),
		Firings:    firings,
	}
}
