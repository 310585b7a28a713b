package election

import (
	"cmp"
	"fmt"
	"time"
)

// ClockSkew is how far the clocks of two nodes may be apart.
const ClockSkew = 2 * time.Second

// Firing identifies the run of an @reboot job in a claim. A claim is a node's request to the cluster for permission to
// start that run.
type Firing struct {
	Job string
	// At is the zero time, which denotes the job's @reboot run under the current job-set ID.
	At time.Time
}

// Reboot reports whether f is the @reboot one-shot of its job.
func (f Firing) Reboot() bool { return f.At.IsZero() }

// Outcome says whether a node's claim to run an @reboot job was granted, was denied, or is still pending.
type Outcome int

// The outcomes of a claim.
const (
	// Pending means that a majority is still possible but has not been reached. The caller should ask again.
	Pending Outcome = iota
	// Granted means that the one-shot belongs to this process permanently.
	Granted
	// Denied means that another process holds the one-shot, or that this process can no longer win a majority.
	Denied
)

// String returns the outcome in lower case.
func (o Outcome) String() string { return [...]string{"pending", "granted", "denied"}[o] }

// Verdict is the cluster's response to a claim for an @reboot job.
type Verdict struct {
	Outcome Outcome
	// Token is the fencing token of the grant, which increases with each new holder. It is 0 with the gossip
	// backend.
	Token uint64
	// Holder is the name of the node that holds a denied one-shot, or its instance ID if the name is unknown.
	// It is empty if no holder is known.
	Holder string
	// Code is a stable identifier for why a claim is pending or denied: a Refusal, CodeUnanswered, or a
	// backend-specific code. It is empty if the claim was granted.
	Code string
	// Reason is the human-readable explanation.
	Reason string
}

// CodeUnanswered means that too few voters have answered.
const CodeUnanswered = "unanswered"

// Refusal is a stable code that says why a voter refused to vote for a claim to run an @reboot job.
type Refusal string

// The refusals of a voter. Only the last two are final.
const (
	RefusedUnbound    Refusal = "unbound"
	RefusedConflict   Refusal = "conflict"
	RefusedJobSet     Refusal = "job-set"
	RefusedTooMany    Refusal = "too-many"
	RefusedNotSynced  Refusal = "not-synced"
	RefusedTaken      Refusal = "taken"
	RefusedAlreadyRan Refusal = "already-ran"
)

var refusalTexts = map[Refusal]string{
	RefusedUnbound:    "does not recognise this process as a configured peer",
	RefusedConflict:   "has another cluster size, or another conflict with this node",
	RefusedJobSet:     "has a different job set",
	RefusedTooMany:    "knows too many @reboot jobs",
	RefusedNotSynced:  "has not synced with a quorum since starting",
	RefusedTaken:      "has voted for another process",
	RefusedAlreadyRan: "knows that it has run",
}

// Answer is one voter's response to a claim for an @reboot job. The zero value does not grant the claim.
type Answer struct {
	Granted bool    `json:"granted,omitempty"`
	Refusal Refusal `json:"refusal,omitempty"`
	Holder  string  `json:"holder,omitempty"` // the instance that already has the vote
}

// Tally counts the votes on a claim for an @reboot job. Add at most one answer per process.
type Tally struct {
	Size int // the cluster size

	granted, final int
	own            bool
	refusal        Answer // the newest, preferably a final one
}

// Add counts an answer. Set own if the answer is the claimant's own vote.
func (t *Tally) Add(a Answer, own bool) {
	t.own = t.own || own
	switch {
	case a.Refusal == RefusedTaken, a.Refusal == RefusedAlreadyRan:
		t.final++
		t.refusal = Answer{Refusal: a.Refusal, Holder: cmp.Or(a.Holder, t.refusal.Holder)}
	case a.Granted && a.Refusal == "":
		t.granted++
	case t.final == 0 && refusalTexts[a.Refusal] != "":
		t.refusal.Refusal = a.Refusal
	}
}

// OwnVoteDue reports whether the claimant's own vote would now make the majority.
func (t *Tally) OwnVoteDue() bool { return !t.own && t.granted+1 >= Quorum(t.Size) }

// Verdict returns the state of the claim. name translates an instance id into a node name.
func (t *Tally) Verdict(name func(instanceID string) string) Verdict {
	quorum := Quorum(t.Size)
	if t.granted >= quorum {
		return Verdict{Outcome: Granted}
	}
	v := Verdict{Code: CodeUnanswered, Reason: fmt.Sprintf("%d of %d votes, %d are needed", t.granted, t.Size, quorum)}
	if r := t.refusal.Refusal; r != "" {
		v.Code, v.Reason = string(r), v.Reason+"; a node "+refusalTexts[r]
	}
	if t.Size-t.final < quorum {
		v.Outcome = Denied
		if t.refusal.Holder != "" {
			v.Holder = name(t.refusal.Holder)
		}
	}
	return v
}
