package roster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"slices"
	"time"
)

// The rate of requests with unknown keys. A join makes three to one member.
const guestsPerSecond, guestsAtOnce = 5, 30

// NameOf returns the member that has the key of a certificate; "" if there is none.
func (n *Node) NameOf(leaf *x509.Certificate) string {
	if s := n.state.Load(); s.IsMember() {
		if m := s.Roster.byKey(keyOf(leaf)); m != nil {
			return m.Name
		}
	}
	return ""
}

// TLSConfig returns the configuration for a client of Protocol; nil for other clients.
func (n *Node) TLSConfig(hello *tls.ClientHelloInfo) *tls.Config {
	s := n.state.Load()
	if !slices.Contains(hello.SupportedProtos, Protocol) || !s.IsMember() {
		return nil
	}
	return serverConfig(s.cert, func(key Key) error {
		if s.Roster.byKey(key) == nil && !slices.Contains(s.Roster.Removed, key) && len(s.Roster.open(n.cfg.Now())) == 0 {
			return errors.New("its key is unknown, and no invitation is open")
		}
		return nil
	})
}

// Serve answers the request on a connection with TLSConfig. It returns soon after ctx ends.
func (n *Node) Serve(ctx context.Context, conn *tls.Conn) {
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(exchangeTimeout))
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })()
	s, key := n.state.Load(), keyOf(conn.ConnectionState().PeerCertificates[0])
	if !s.IsMember() {
		return
	}
	from, limit := s.Roster.byKey(key), int64(maxGuestMessage)
	if from != nil {
		limit = maxMessage
	}
	request, err := readMessage(conn, limit)
	answer := &message{Received: n.cfg.Now()}
	switch {
	case slices.Contains(s.Roster.Removed, key):
		_ = (&message{Removed: true}).write(conn)
		return
	case from == nil && !n.guests.Allow():
		err = errors.New("too many requests to join")
	case err != nil:
	case request.Join != nil:
		err = n.admit(ctx, key, request, answer)
	case from == nil:
		err = errUnknown
	case request.Body != nil:
		answer.Body, err = n.cfg.Answer(from.Name, request.Body)
	default:
		n.heard(ctx, from, request)
		n.describe(answer, from)
	}
	if err != nil {
		answer = &message{Error: err.Error(), Refused: errors.As(err, new(Refusal))}
	}
	answer.Answered = n.cfg.Now()
	if ctx.Err() == nil {
		_ = conn.SetDeadline(time.Now().Add(exchangeTimeout))
		_ = answer.write(conn) // the client asks again
	}
}

// admit checks an application, and adds the member if it asks for that.
func (n *Node) admit(ctx context.Context, key Key, request, answer *message) error {
	a := request.Join
	s, m := n.state.Load(), Member{Name: a.Name, Key: key, Address: a.Address}
	add := func(r *Roster) error {
		err := r.admit(m, a.Secret, n.cfg.Now())
		expectsWorker := slices.ContainsFunc(r.Invitations, func(i Invitation) bool { return i.Worker })
		if err == nil && !request.KnowsWorkers && (r.hasWorkers() || expectsWorker) {
			return errLegacyJoin
		}
		return err
	}
	if err := add(s.Roster.clone()); err != nil { // first, so that only an invited node can make this one connect
		n.log.Warn("refused a node that wants to join", "error", err)
		return err
	}
	if a.Commit {
		if err := n.change(ctx, add); err != nil {
			return err
		}
		n.noteProgram(key, request)
		if s.Roster.byKey(key) == nil {
			n.cfg.Joined(m.Name, m.Address)
		}
	} else {
		conn, err := n.cfg.Dial.dial(ctx, s.cert, m.contact())
		if err != nil {
			return refuse("%s cannot connect back to %s: %v: check -advertise, -listen and the firewall", s.Name, m.Address, err)
		}
		_ = conn.Close()
	}
	answer.Signers, _, _ = n.cfg.Signers() // the applicant notices that it is missing
	s = n.state.Load()
	answer.Roster, answer.JobSet, answer.Distribution = s.Roster, s.JobSet, s.Distribution
	return nil
}
