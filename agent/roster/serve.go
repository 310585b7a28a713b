package roster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"slices"
	"time"
)

// The rate limit for requests with unknown keys. Reusable tokens have their own limits; see tokenQuota.
const unknownKeyRate, unknownKeyBurst = 5, 30

// Invited returns how many more nodes the open invitations can admit at most.
func (n *Node) Invited() (count int) {
	s := n.state.Load()
	if !s.IsMember() {
		return 0
	}
	for _, i := range s.Roster.open(n.cfg.Now()) {
		count += max(i.Max, 1)
	}
	return min(count, maxMembers-len(s.Roster.Members))
}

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
	return serverConfig(s.cert, func(leaf *x509.Certificate) error {
		key := keyOf(leaf)
		known := s.Roster.byKey(key) != nil || slices.Contains(s.Roster.Removed, key) || s.Roster.namedBy(leaf)
		if !known && len(s.Roster.open(n.cfg.Now())) == 0 {
			return errors.New("the connecting node's key is unknown, and no invitation is open")
		}
		return nil
	})
}

// Serve answers the request on a connection with TLSConfig. It returns soon after ctx ends.
func (n *Node) Serve(ctx context.Context, conn *tls.Conn) {
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(exchangeTimeout))
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })()
	s := n.state.Load()
	leaf := conn.ConnectionState().PeerCertificates[0]
	if !s.IsMember() {
		return
	}
	var err error
	answer := new(message)
	switch from := s.Roster.byKey(keyOf(leaf)); {
	case from == nil:
		err = n.serveUnknownKey(ctx, conn, s.Roster, leaf, answer)
	case from.Confined:
		err = n.serveConfined(ctx, conn, *from, answer)
	default:
		err = n.serveMember(ctx, conn, from, answer)
	}
	if err != nil {
		answer = &message{
			Error: err.Error(), Refused: errors.As(err, new(Refusal)), Later: errors.As(err, new(postponement)),
			UnknownKey: errors.Is(err, errUnknown),
		}
	}
	answer.Answered = n.cfg.Now()
	if answer.Removed {
		answer = &message{Removed: true}
	}
	if ctx.Err() == nil {
		_ = conn.SetDeadline(time.Now().Add(exchangeTimeout))
		_ = answer.write(conn) // the client asks again
	}
}

// serveUnknownKey reads and answers the request of a key that r does not list.
func (n *Node) serveUnknownKey(ctx context.Context, conn io.Reader, r *Roster, leaf *x509.Certificate, answer *message) error {
	request, err := readMessage(conn, maxUntrustedMessage)
	answer.Received = n.cfg.Now()
	wasConfined := err == nil && r.namedBy(leaf) && r.hasDropped(request.ListedIn)
	switch {
	case wasConfined, slices.Contains(r.Removed, keyOf(leaf)):
		answer.Removed = true
		return nil
	case !n.allowsUnknownKey(request):
		return errTooManyJoins
	case err != nil:
		return err
	case request.Join == nil:
		return errUnknown
	}
	return n.admit(ctx, keyOf(leaf), request, answer)
}

// allowsUnknownKey applies the rate limit to a request, which is nil if it could not be read.
func (n *Node) allowsUnknownKey(request *message) bool {
	if quota := n.quotaFor(request); quota != nil {
		return quota.requests.Allow()
	}
	return n.unknownKeyRequests.Allow()
}

// serveMember reads and answers the request of a member that is not confined.
func (n *Node) serveMember(ctx context.Context, conn io.Reader, from *Member, answer *message) error {
	request, err := readMessage(conn, maxMessage)
	answer.Received = n.cfg.Now()
	switch {
	case err != nil:
	case request.Join != nil:
		err = n.admit(ctx, from.Key, request, answer)
	case request.Leave:
		err = n.removeOnRequest(ctx, *from, answer)
	case request.senderIsTooOld():
		n.recordVersion(from.Key, request)
		n.answerTooOld(answer)
	case request.Body != nil:
		answer.Body, err = n.cfg.Answer(from.Name, request.Body)
	default:
		n.handleExchange(ctx, from, request)
		n.describe(answer, from)
	}
	return err
}
