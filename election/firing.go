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
func (o Outcome) String() string {
	switch o {
	case Granted:
		return "granted"
	case Denied:
		return "denied"
	}
	return "pending"
}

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
	// Presumed: Held counts on the vote of HolderID itself, which did not answer.
	Presumed bool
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
