package gossip

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/yacron2/yacron2/election"
)

// A whole state grows with the number of nodes, and so does memberlist's part of an
// exchange. So a link fetches it once per session, and from one peer in each scheduled
// round. Otherwise it asks whether the version that it has is still the newest, or for what
// has changed since.

// wireNews answers a peer that has a version of this node's state.
type wireNews struct {
	// Unchanged: the version is the newest. Otherwise the response has the changes, if the peer can
	// compute them.
	Unchanged          bool            `json:"unchanged"`
	Summaries          json.RawMessage `json:"job_summaries,omitempty"`
	SummariesTruncated bool            `json:"job_summaries_truncated,omitempty"`
}

// wireChanges is a state in which the three lists have only new and changed entries. Job
// summaries are left out.
type wireChanges struct {
	wireState
	GoneMembers  []string `json:"gone_members,omitempty"` // instance IDs, of changed entries too
	GoneAgreeing []string `json:"gone_agreeing,omitempty"`
	GoneVouched  []string `json:"gone_vouched,omitempty"`
}

// exchange updates the known state and writes the row. After an error the session must be closed.
func (l *link) exchange() error {
	s, first := l.session, l.known.report.NodeName == ""
	if slot := l.slots().exchanges.acquire(s.ctx.Done(), slotExchange); slot != nil {
		defer slot.release()
	}
	briefBefore := l.known.brief
	if err := l.updateKnown(); err != nil {
		l.m.count("exchange", "failed")
		return err
	}
	if r := &l.known.report; l.m.cfg.Pinned != nil {
		if r.NodeName != l.name {
			return &trustError{"it has the key of " + l.name + ", but another name"}
		}
		r.Size = 0 // all nodes follow one list, so a peer with another size is only behind or ahead
	}
	l.m.count("exchange", "done")
	l.failed = 0
	known := l.known
	if l.m.isWorker(l.name) || l.m.isWorker(l.m.cfg.NodeName) {
		known.report.JobSetID = l.m.table.translate(known.report.JobSetID, known.appliedID)
	}
	if r := &known.report; len(r.RanRebootJobs) > 0 {
		l.m.ballots.record(func(o *election.OneShots) { o.LearnRan(r.JobSetID, r.RanRebootJobs, r.RebootHolders) })
	}
	l.m.table.succeed(l.row, s.instance, known, l.round != nil)
	if first {
		if r := &l.known.report; l.m.replica != nil && r.Compatible() && r.ElectLeader != nil && *r.ElectLeader {
			s.wg.Go(func() { l.m.sendStates(s) })
		}
	}
	hasOtherJobs := briefBefore != nil && known.brief != nil && !slices.Equal(briefBefore.Keys, known.brief.Keys)
	if first || hasOtherJobs {
		l.m.cfg.Met(s.instance)
	}
	l.endRound()
	return nil
}

// updateKnown brings the known state up to date, in the cheapest way that works.
func (l *link) updateKnown() (err error) {
	switch {
	case l.duplex():
		l.known, err = l.askState()
	case l.round == nil && l.askChanges():
	case l.round != nil && !l.round.whole && l.askNews():
	default:
		l.known, err = l.fetch()
	}
	return err
}

// askNews brings the known state and its summaries up to date.
func (l *link) askNews() bool {
	r, st := l.askAbout(typeNews), &l.known
	if r == nil || r.News == nil || len(r.News.Summaries) > maxStateBytes || !r.News.Unchanged && !st.apply(r.Changes) {
		return false
	}
	l.m.count("exchange", "spared")
	st.summaries, st.truncated, st.partial = r.News.Summaries, r.News.SummariesTruncated, false
	return true
}

// askChanges brings the known state up to date, except for its summaries.
func (l *link) askChanges() bool {
	r := l.askAbout(typeChanges)
	return r != nil && l.known.apply(r.Changes)
}

// askAbout sends a request about the known version; nil means that there is no answer.
func (l *link) askAbout(kind string) *response {
	if l.unsupported[kind] || l.known.version == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), l.m.cfg.ConnectTimeout)
	defer cancel()
	r, err := l.session.ask(ctx, &request{Type: kind, Version: l.known.version})
	l.unsupported[kind] = errors.Is(err, ErrUnsupported)
	return r
}

// apply changes s by what a peer sent as wireChanges. It returns false, and changes nothing,
// if that cannot be used.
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

// patched returns a new list of the old entries whose keys are not gone, and the added ones; never nil.
func patched[T any](old, added []T, gone []string, key func(T) string) []T {
	slices.Sort(gone)
	kept := slices.DeleteFunc(append(make([]T, 0, len(old)+len(added)), old...), func(x T) bool {
		_, found := slices.BinarySearch(gone, key(x))
		return found
	})
	return append(kept, added...)
}

// changesOf returns what turns one state into the next.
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
