package gossip

import (
	"cmp"
	"errors"
	"strconv"
	"strings"
	"time"
)

// exchange fetches the peer's state and writes the row. It is part of a scheduled round if r is not
// nil. After an error the session must be closed.
func (l *link) exchange(s *session, r *roundCall) error {
	if r != nil {
		defer close(r.done)
	}
	if slot := l.m.exchanges.acquire(s.ended, slotExchange); slot != nil {
		defer slot.release()
	}
	first := l.known.session != s
	st, err := l.refresh(s, r)
	if err != nil {
		l.m.count("exchange", "failed")
		l.failed++
		l.m.table.fail(l.row, failureOf(err), r != nil, time.Now())
		return err
	}
	l.m.count("exchange", "done")
	l.failed = 0
	l.m.mergeReboots(&st.report)
	l.m.table.succeed(l.row, s.instance, st, r != nil, time.Now())
	if first {
		l.m.cfg.Met(s.instance)
	}
	return nil
}

// fetch runs a push/pull and returns the state that was read on its stream.
func (l *link) fetch(s *session) (state, error) {
	opened, err := s.open(kindMemberlist)
	if err != nil {
		return state{}, err
	}
	defer opened.Close()
	stream, label := &memberStream{muxStream: opened, answer: true}, linkLabel+strconv.Itoa(l.row)
	l.m.transport.exchanges.Store(label, stream)
	// Join requires an address after the name. The transport ignores it.
	if _, err := l.m.members.Join([]string{label + "/0.0.0.0:1"}); err != nil {
		return state{}, s.explain(cmp.Or(stream.err, errors.New(shortJoinError(err))))
	}
	data, err := cutState(stream.kept.Bytes())
	if err != nil {
		return state{}, err
	}
	return decodeState(data)
}

// shortJoinError takes memberlist's wrapping off an error.
func shortJoinError(err error) string {
	text := err.Error()
	if _, cause, ok := strings.Cut(text, "failed to join "); ok {
		if _, cause, ok = strings.Cut(cause, ": "); ok {
			return strings.TrimSpace(cause)
		}
	}
	return text
}
