package gossip

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
)

// serveInbound runs the accepting end of one session. It calls authenticated after the hello.
func (m *Manager) serveInbound(ctx context.Context, conn *tls.Conn, authenticated func()) {
	_ = conn.SetDeadline(time.Now().Add(handshakeTimeout))
	instance, err := exchangeHellos(conn, m.cfg.InstanceID, false)
	if err != nil {
		m.log.Debug("hello exchange failed", "from", conn.RemoteAddr().String(), "error", sanitize(err.Error()))
		return
	}
	_ = conn.SetDeadline(time.Time{})
	authenticated()
	if instance == m.cfg.InstanceID {
		return // this node dialled itself; the dialling end detects that too
	}
	s, err := startSession(sessionConfig{
		conn: conn, instance: instance, peers: len(m.links),
		chain: conn.ConnectionState().PeerCertificates, handler: m, log: m.log,
	})
	if err != nil {
		m.log.Warn("cannot start a session", "error", err)
		return
	}
	m.count("session", "accepted")
	if evicted := m.registry.add(s); evicted != nil {
		evicted.close(errTooManySessions)
	}
	// An incoming session proves that the peer is up, so dial it now.
	for _, l := range m.links {
		if s.certified(l.server) {
			notify.Send(l.kick)
		}
	}
	stop := context.AfterFunc(ctx, func() { s.close(errStopped) })
	s.wait()
	stop()
	m.registry.remove(s)
}

// handlePacket passes a packet to memberlist.
func (m *Manager) handlePacket(s *session, packet []byte) { m.transport.deliver(s.instance, packet) }

// handleStream serves a stream that a peer opened.
func (m *Manager) handleStream(s *session, kind byte, stream *muxStream) {
	switch kind {
	case kindMemberlist:
		m.transport.deliverStream(stream)
		return
	case kindClock:
		m.serveClock(stream)
		return
	}
	defer stream.Close()
	select {
	case s.requests <- struct{}{}:
		defer func() { <-s.requests }()
	case <-time.After(requestTimeout):
		return
	case <-s.ended:
		return
	}
	stream.budget = maxRequest + 4
	_ = stream.SetDeadline(time.Now().Add(requestTimeout))
	r := m.answer(s, stream)
	if err := writeMessage(stream, r); err != nil {
		m.log.Debug("cannot send response", "instance", s.instance, "error", sanitize(err.Error()))
	}
}

// answer handles one request. It refuses sessions that do not belong to a configured host.
func (m *Manager) answer(s *session, stream *muxStream) *response {
	if !m.registry.authentic(s) {
		return &response{Answer: &wireAnswer{Refusal: string(election.RefusedUnbound)}}
	}
	body, err := readMessage(stream)
	if err != nil {
		return &response{Error: "incomplete request"}
	}
	var q request
	if json.Unmarshal(body, &q) != nil {
		return &response{Error: "malformed request"}
	}
	switch q.Type {
	case typeClaim:
		r, err := decodeClaim(q.Claim, s.instance)
		if err != nil {
			return &response{Error: err.Error()}
		}
		answers := m.vote(r, m.View().ConflictsWith(s.instance))
		return &response{Answer: encodeAnswer(r.Firings, answers)}
	case typeSync:
		return m.answerSync(s, q.Version)
	case typeNews:
		return m.answerNews(q.Version)
	case typeChanges:
		return m.answerChanges(q.Version)
	case typeRecords:
		return m.answerRecords(s.instance, q.Records)
	}
	return &response{Error: unknownType}
}

// syncTimeout bounds how long a peer waits until this node has fetched its state.
const syncTimeout = 3 * time.Second

// answerSync fetches the state of a peer until it is as new as the peer says.
func (m *Manager) answerSync(s *session, version uint64) *response {
	rows := m.table.boundTo(s.instance)
	if len(rows) == 0 {
		return &response{Error: errUnknownMember.Error()}
	}
	row := rows[0]
	timeout := time.After(syncTimeout)
	for first := true; ; first = false {
		ok, more := m.table.reached(row, s.instance, version)
		if ok {
			return &response{}
		}
		if first {
			notify.Send(m.links[row].want)
			notify.Send(m.links[row].kick)
		}
		select {
		case <-more:
		case <-timeout:
			return &response{Error: "state exchange timed out"}
		case <-s.ended:
			return &response{Error: "the session has ended"}
		}
	}
}

// reverifyInbound closes inbound sessions whose client certificate is no longer accepted.
func (m *Manager) reverifyInbound() {
	pool := m.creds.get().pool
	for _, s := range m.registry.list(func(s *session) bool { return !s.outgoing }) {
		err := verifyChain(s.chain, pool, "", x509.ExtKeyUsageClientAuth, time.Now())
		if err == nil {
			err = m.checkNames(s.chain[0])
		}
		if err != nil {
			m.log.Warn("closing a peer's session", "from", s.remote, "reason", failureOf(err).Text)
			s.close(err)
		}
	}
}

// checkNames applies VerifyPeerNames to a client's certificate, which chains to the CA
// already.
func (m *Manager) checkNames(leaf *x509.Certificate) error {
	if !m.cfg.VerifyPeerNames || slices.ContainsFunc(m.links, func(l *link) bool { return leaf.VerifyHostname(l.server) == nil }) {
		return nil
	}
	return &trustError{"its certificate names none of the configured peers"}
}
