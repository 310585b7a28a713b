package election

import (
	"cmp"
	"fmt"
	"slices"
)

// Voter names one node that answers a claim.
type Voter struct {
	// Host is the configured host that was asked; "" for the claimant's own vote.
	// One host is one vote, whichever of its instances answers.
	Host       string
	InstanceID string
	NodeName   string
}

// Codes of verdicts that no single voter's refusal describes; the others are those of
// Refusal.
const (
	// CodeSplit: competing claimants hold so many votes each that none can win.
	CodeSplit = "split"
	// CodeUnanswered: too few voters have answered.
	CodeUnanswered = "unanswered"
)

// Tally counts the answers on one firing. It is not safe for concurrent use.
type Tally struct {
	// Numbered: the answers are votes on a claim that can be made again under the next number, neither a
	// probe nor a one-shot. Only then does the tally look for a proof that no process can win the claim.
	Numbered bool

	n       int
	answers []counted
}

type counted struct {
	voter  Voter
	answer Answer
}

// NewTally returns the empty tally of one firing in a cluster of n voters, the
// claimant among them; n below 1 counts as 1.
func NewTally(n int) *Tally { return &Tally{n: max(n, 1)} }

// Add counts one answer. A later answer of the same host replaces a refusal, but never a grant: grants
// are permanent, even if the voter has died.
func (t *Tally) Add(voter Voter, a Answer) {
	i := slices.IndexFunc(t.answers, func(c counted) bool { return c.voter.Host == voter.Host })
	switch {
	case i < 0:
		t.answers = append(t.answers, counted{voter, a})
	case !t.answers[i].answer.Granted():
		t.answers[i] = counted{voter, a}
	default:
		t.answers[i].answer.Running = a.Running
	}
}

// Answered reports whether the configured host ("" for the claimant itself) has
// answered, whatever it said.
func (t *Tally) Answered(host string) bool {
	return slices.ContainsFunc(t.answers, func(c counted) bool { return c.voter.Host == host })
}

// OwnVoteDue reports whether now is the time to cast the claimant's own vote: with the peers' grants it
// would make a majority, or it would prove that no process can have one.
func (t *Tally) OwnVoteDue() bool {
	if t.Answered("") {
		return false
	}
	if t.granted()+1 >= Quorum(t.n) {
		return true
	}
	mine, most, unknown := t.votes()
	return unknown > 0 && max(mine+1, most)+unknown-1 < Quorum(t.n)
}

// granted returns the number of nodes that granted. Two hosts behind which one
// instance answers are one node.
func (t *Tally) granted() int {
	n := 0
	for i, c := range t.answers {
		if c.answer.Granted() && !slices.ContainsFunc(t.answers[:i], func(e counted) bool {
			return e.answer.Granted() && e.voter.InstanceID == c.voter.InstanceID
		}) {
			n++
		}
	}
	return n
}

// count returns the number of answers that match.
func (t *Tally) count(match func(Answer) bool) (n int) {
	for _, c := range t.answers {
		if match(c.answer) {
			n++
		}
	}
	return n
}

// Outcome returns the state of the claim, without the explanation that Verdict adds.
func (t *Tally) Outcome() Outcome {
	refused := t.count(func(a Answer) bool { return a.Refusal.Final() })
	switch quorum := Quorum(t.n); {
	case t.granted() >= quorum:
		return Granted
	case t.n-refused < quorum:
		return Denied
	}
	return Pending
}

// Verdict returns the state of the claim and the reason. name translates an instance id into a node
// name; nil, or a name of "", leaves the id.
func (t *Tally) Verdict(name func(instanceID string) string) Verdict {
	v := Verdict{Outcome: t.Outcome(), RunningOn: t.runningOn()}
	if v.Outcome == Granted {
		return v
	}
	quorum, granted := Quorum(t.n), t.granted()
	_, most, unknown := t.votes()
	v.Unclaimable = most+unknown < quorum

	taken := t.count(func(a Answer) bool { return a.Refusal == RefusedTaken })
	holder, held := mostFrequent(t.answers, func(a Answer) (string, bool) { return a.Holder, a.Refusal == RefusedTaken })
	v.HolderID, v.Held = holder, held > 0 && held+t.presumedVote(holder) >= quorum
	// Nodes without a final answer may all have voted for the holder.
	open := t.n - t.count(func(a Answer) bool { return a.Granted() || a.Refusal.Final() })
	switch {
	case v.Outcome == Pending:
		t.explainPending(&v)
	case taken == 0:
		refusal, n := mostFrequent(t.answers, func(a Answer) (Refusal, bool) { return a.Refusal, a.Refusal.Final() })
		v.Code = string(refusal)
		v.Reason = fmt.Sprintf("no majority is possible: %d of %d nodes %s%s", n, t.n, refusal.Text(), t.refusers(refusal))
	case held+open < quorum && (granted > 0 || held < taken):
		v.Code = CodeSplit
		v.Reason = fmt.Sprintf("competing claims split the votes: %d of %d for this node, %d for others", granted, t.n, taken)
	default:
		v.Code, v.Holder = string(RefusedTaken), holder
		if name != nil {
			v.Holder = cmp.Or(name(holder), holder)
		}
		v.Reason = fmt.Sprintf("%s holds it (%d of %d votes seen)", v.Holder, held, t.n)
	}
	return v
}

// Splitting reports whether that many outstanding answers, and the claimant's own vote, may still prove
// that no process can win the claim.
func (t *Tally) Splitting(outstanding int) bool {
	_, most, unknown := t.votes()
	if !t.Answered("") {
		outstanding++
	}
	return most+unknown >= Quorum(t.n) && most+unknown-outstanding < Quorum(t.n)
}

// votes returns how many votes the claimant has, how many any process has at most, and how
// many are unknown. Only a grant and a refusal that names the holder tell where a vote went.
// Any other voter may have voted for any process, or may still do so: one that is silent, that
// has forgotten its votes, or that refused for another reason. So may one of two hosts behind
// which the same instance answers.
func (t *Tally) votes() (mine, most, unknown int) {
	if !t.Numbered || len(t.answers) <= t.n-Quorum(t.n) {
		return 0, 0, t.n // too few answers for any proof
	}
	votes := make(map[string]int) // by holder, "" for the claimant
	unknown = t.n
	for i, c := range t.answers {
		known := c.answer.Granted() || c.answer.Refusal == RefusedTaken && c.answer.Holder != ""
		if !known || slices.ContainsFunc(t.answers[:i], func(e counted) bool { return e.voter.InstanceID == c.voter.InstanceID }) {
			continue
		}
		unknown--
		votes[c.answer.Holder]++
		most = max(most, votes[c.answer.Holder])
	}
	return votes[""], most, unknown
}

// runningOn returns the lowest name of the peers where the job runs.
func (t *Tally) runningOn() string {
	var on string
	for _, c := range t.answers {
		if !c.answer.Running || c.voter.Host == "" {
			continue
		}
		if where := cmp.Or(c.voter.NodeName, c.voter.Host); on == "" || where < on {
			on = where
		}
	}
	return on
}

// presumedVote returns 1 if the instance has not answered, else 0. A claimant casts its own vote when that
// completes its majority.
func (t *Tally) presumedVote(instance string) int {
	if instance == "" || len(t.answers) == t.n || slices.ContainsFunc(t.answers, func(c counted) bool { return c.voter.InstanceID == instance }) {
		return 0
	}
	return 1
}

// explainPending fills in what is still missing.
func (t *Tally) explainPending(v *Verdict) {
	v.Code = CodeUnanswered
	v.Reason = fmt.Sprintf("%d of %d votes so far, %d are needed", t.granted(), t.n, Quorum(t.n))
	if refusal, n := mostFrequent(t.answers, func(a Answer) (Refusal, bool) { return a.Refusal, !a.Granted() }); n > 0 {
		v.Code = string(refusal)
		v.Reason += fmt.Sprintf("; %d %s%s", n, refusal.Text(), t.refusers(refusal))
	}
	if silent := t.n - len(t.answers); silent > 0 {
		v.Reason += fmt.Sprintf("; no answer from %d", silent)
	}
}

// refusers lists the voters that gave a refusal, in brackets, so that the operator knows where to look.
// RefusedTaken is omitted because it indicates no fault in the voter.
func (t *Tally) refusers(refusal Refusal) string {
	if refusal == RefusedTaken {
		return ""
	}
	var names []string
	for _, c := range t.answers {
		if name := cmp.Or(c.voter.NodeName, c.voter.Host); c.answer.Refusal == refusal && name != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	if len(names) == 0 {
		return ""
	}
	return " (" + joinFirst(names) + ")"
}

// mostFrequent returns the most frequent key of the answers that have one, and how often it occurs. Of
// several it returns the lowest.
func mostFrequent[K ~string](answers []counted, keyOf func(Answer) (K, bool)) (most K, n int) {
	times := make(map[K]int)
	for _, c := range answers {
		if key, ok := keyOf(c.answer); ok {
			if times[key]++; times[key] > n || times[key] == n && key < most {
				most, n = key, times[key]
			}
		}
	}
	return most, n
}
