package gossip

import (
	"encoding/json"
	"errors"
	"slices"

	"github.com/yacron2/yacron2/election"
)

// A push/pull sends two lists of all nodes in each direction. When one of N nodes fails, the state of every other node
// changes, so push/pulls alone would cost on the order of N³ bytes. Most exchanges therefore consist of two user messages
// of memberlist on one stream: a digest, and the delta that answers it. If a digest gets no answer, the link falls back
// to a push/pull.

// digest tells a node which version of its state the sender has.
type digest struct {
	Version       uint64 `json:"version"`
	WantSummaries bool   `json:"want_summaries,omitempty"`
}

// delta brings the sender of a digest up to date.
type delta struct {
	Unchanged bool            `json:"unchanged,omitempty"`
	Changes   json.RawMessage `json:"changes,omitempty"` // a wireChanges, unless Unchanged is set

	// Summaries is absent unless the digest asked for them, and null if the node does not report any.
	Summaries          json.RawMessage `json:"job_summaries,omitempty"`
	SummariesTruncated bool            `json:"job_summaries_truncated,omitempty"`
	SummariesOmitted   bool            `json:"job_summaries_omitted,omitempty"` // see maxInlineSummaries
}

// wireChanges is a state in which the three lists have only new and changed entries. Job
// summaries are left out.
type wireChanges struct {
	wireState
	GoneMembers  []string `json:"gone_members,omitempty"` // instance IDs, of changed entries too
	GoneAgreeing []string `json:"gone_agreeing,omitempty"`
	GoneVouched  []string `json:"gone_vouched,omitempty"`
}

var errInvalidDelta = errors.New("the changes to the peer's state cannot be read")

// applyDelta updates s from an encoded delta. After an error, s is unchanged.
func (s *state) applyDelta(payload []byte) error {
	var d delta
	if json.Unmarshal(payload, &d) != nil || !d.Unchanged && !s.apply(d.Changes) {
		return errInvalidDelta
	}
	s.summariesOmitted = d.SummariesOmitted
	s.partial = d.Summaries == nil
	if !s.partial {
		s.summaries, s.truncated = d.Summaries, d.SummariesTruncated
	}
	return nil
}

// apply updates s from an encoded wireChanges. If the input is invalid, it returns false and leaves s unchanged.
func (s *state) apply(raw json.RawMessage) bool {
	var w receivedState
	next, err := w.decode(raw)
	if err != nil || max(len(w.GoneMembers), len(w.GoneAgreeing), len(w.GoneVouched)) > maxSetLen {
		return false
	}
	r, old := &next.report, &s.report
	name := func(name string) string { return name }
	r.Members = patched(old.Members, r.Members, w.GoneMembers, func(m election.Member) string { return m.InstanceID })
	r.MutualAgreeing = patched(old.MutualAgreeing, r.MutualAgreeing, w.GoneAgreeing, name)
	r.QuorateVouched = patched(old.QuorateVouched, r.QuorateVouched, w.GoneVouched, name)
	if max(len(r.Members), len(r.MutualAgreeing), len(r.QuorateVouched)) > maxSetLen {
		return false
	}
	slices.Sort(r.MutualAgreeing)
	slices.Sort(r.QuorateVouched)
	next.summaries, next.truncated, next.partial = s.summaries, s.truncated, true
	*s = next
	return true
}

// without returns the elements of a that are not in b; never nil. It is fast for two versions of one list, which
// have most elements in common and in the same order.
func without[T comparable](a, b []T) []T {
	rest, ahead := []T{}, b
	for _, x := range a {
		if i := slices.Index(ahead, x); i >= 0 {
			ahead = ahead[i+1:]
		} else if !slices.Contains(b, x) {
			rest = append(rest, x)
		}
	}
	return rest
}

// patched returns a copy of old without the entries whose keys are in gone, followed by the added entries. The result
// is never nil.
func patched[T any](old, added []T, gone []string, key func(T) string) []T {
	slices.Sort(gone)
	kept := slices.DeleteFunc(append(make([]T, 0, len(old)+len(added)), old...), func(x T) bool {
		_, found := slices.BinarySearch(gone, key(x))
		return found
	})
	return append(kept, added...)
}

// changesOf returns the difference between two versions of a state.
func changesOf(then, now wireState) wireChanges {
	c := wireChanges{
		wireState:    now,
		GoneAgreeing: without(then.MutualAgreeing, now.MutualAgreeing),
		GoneVouched:  without(then.QuorateVouched, now.QuorateVouched),
	}
	for _, m := range without(then.Members, now.Members) {
		c.GoneMembers = append(c.GoneMembers, m.InstanceID)
	}
	c.Members = without(now.Members, then.Members)
	c.MutualAgreeing = without(now.MutualAgreeing, then.MutualAgreeing)
	c.QuorateVouched = without(now.QuorateVouched, then.QuorateVouched)
	return c
}
