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

// known is the newest state from a session, and which requests its peer, being of an older
// version, does not support.
type known struct {
	session           *session
	state             state
	noNews, noChanges bool
}

// refresh returns the peer's state, with fresh summaries for a scheduled round.
func (l *link) refresh(s *session, r *roundCall) (state, error) {
	switch {
	case l.known.session != s:
		l.known = known{session: s}
	case r == nil:
		if l.askChanges(s) {
			return l.known.state, nil
		}
	case !r.whole:
		if l.askNews(s) {
			return l.known.state, nil
		}
	}
	st, err := l.fetch(s)
	if err == nil {
		l.known.state = st
	}
	return st, err
}

// askNews brings the known state and its summaries up to date.
func (l *link) askNews(s *session) bool {
	r := l.askAbout(s, typeNews, &l.known.noNews)
	if r == nil || r.News == nil || len(r.News.Summaries) > maxStateBytes || !r.News.Unchanged && !l.known.state.apply(r.Changes) {
		return false
	}
	l.m.count("exchange", "spared")
	st := &l.known.state
	st.summaries, st.truncated, st.partial = decodeSummaries(r.News.Summaries), r.News.SummariesTruncated, false
	return true
}

// askChanges brings the known state up to date.
func (l *link) askChanges(s *session) bool {
	r := l.askAbout(s, typeChanges, &l.known.noChanges)
	return r != nil && l.known.state.apply(r.Changes)
}

// askAbout sends a request about the known version; nil means that there is no answer.
func (l *link) askAbout(s *session, kind string, unsupported *bool) *response {
	if *unsupported || l.known.state.version == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), min(l.m.cfg.ConnectTimeout, requestTimeout))
	defer cancel()
	r, err := ask(ctx, s, &request{Type: kind, Version: l.known.state.version})
	*unsupported = errors.Is(err, ErrUnsupported)
	return r
}

// apply changes s by what a peer sent as wireChanges. It returns false, and changes nothing,
// if that cannot be used.
func (s *state) apply(raw json.RawMessage) bool {
	var w receivedState
	next, err := w.decode(raw)
	if err != nil {
		return false
	}
	gone := func(list []string) []string { return validNames(list, maxSetLen, maxNameLen) }
	r, old := &next.report, &s.report
	goneMembers := gone(w.GoneMembers)
	members := make([]election.Member, 0, len(old.Members)+len(r.Members)) // nil would mean not reported
	for _, m := range old.Members {
		if !slices.Contains(goneMembers, m.InstanceID) {
			members = append(members, m)
		}
	}
	r.Members = append(members, r.Members...)
	r.MutualAgreeing = mergeNames(old.MutualAgreeing, gone(w.GoneAgreeing), r.MutualAgreeing)
	r.QuorateVouched = mergeNames(old.QuorateVouched, gone(w.GoneVouched), r.QuorateVouched)
	if max(len(r.Members), len(r.MutualAgreeing), len(r.QuorateVouched)) > maxSetLen {
		return false
	}
	next.summaries, next.truncated, next.partial = s.summaries, s.truncated, true
	*s = next
	return true
}

// mergeNames returns names without those that are gone and with the new ones; sorted and
// never nil.
func mergeNames(names, gone, more []string) []string {
	names = append(without(names, gone), more...)
	slices.Sort(names)
	return names
}

// without returns the elements of a that are not in b; never nil. The lists are usually almost equal.
func without[T comparable](a, b []T) []T {
	for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for len(a) > 0 && len(b) > 0 && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	in := make(map[T]bool, len(b))
	for _, x := range b {
		in[x] = true
	}
	rest := []T{}
	for _, x := range a {
		if !in[x] {
			rest = append(rest, x)
		}
	}
	return rest
}

// answerNews returns the job summaries, and what has changed since a version of this node's state.
func (m *Manager) answerNews(version uint64) *response {
	m.refreshSummaries()
	var changes json.RawMessage
	if now, _ := m.table.reportSince(0); version != now.Version {
		if changes = m.answerChanges(version).Changes; changes == nil {
			return &response{News: &wireNews{}}
		}
	}
	l := &m.local
	l.mu.Lock()
	defer l.mu.Unlock()
	return &response{Changes: changes, News: &wireNews{Unchanged: changes == nil, Summaries: l.summariesJSON, SummariesTruncated: l.truncated}}
}

// answerChanges returns the changes since a version of this node's state.
func (m *Manager) answerChanges(version uint64) *response {
	now, then := m.table.reportSince(version)
	if then == nil {
		return &response{Error: "version is no longer available"}
	}
	data, err := json.Marshal(changesOf(*then, now))
	if err != nil {
		return &response{Error: "the state cannot be encoded"}
	}
	return &response{Changes: data}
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
