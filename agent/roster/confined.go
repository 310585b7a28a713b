package roster

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"io"

	"golang.org/x/time/rate"
)

// This file contains the voters' side of the exchange with a confined worker. The worker's side is in extract.go.

// The rate limit for the requests of one confined worker. A worker makes one request for each change that concerns it.
const confinedPerSecond, confinedBurst = 1, 20

// IsConfined reports whether a member is a confined worker.
func (n *Node) IsConfined(name string) bool {
	s := n.state.Load()
	return s.IsMember() && s.Roster.byName(name).isConfined()
}

// IsConfined reports whether the node is a confined worker. id may be nil.
func (id *Identity) IsConfined() bool { return id.IsMember() && id.Roster.byName(id.Name).isConfined() }

// isConfined reports whether the member is a confined worker. m may be nil.
func (m *Member) isConfined() bool { return m != nil && m.Confined }

// dialable returns the members that are not confined, and so have an address.
func (r *Roster) dialable() (members []Member) {
	for _, m := range r.Members {
		if !m.Confined {
			members = append(members, m)
		}
	}
	return members
}

// serveConfined reads and answers the request of a confined worker.
func (n *Node) serveConfined(ctx context.Context, conn io.Reader, from Member, answer *message) error {
	request, err := n.readConfined(conn, from)
	if err != nil {
		return err
	}
	answer.Received = n.cfg.Now()
	s, err := n.voter()
	switch {
	case err != nil:
		return errNoVoter
	case request.Body != nil:
		return Refusal("a confined worker is not allowed to make this request")
	case request.Join != nil:
		return n.admit(ctx, from.Key, request, answer)
	case request.Leave:
		return n.removeOnRequest(ctx, from, answer)
	}

	n.absences.restart(from.Key) // "join -if-needed" has asked, and the agent may be about to start.
	n.recordVersion(from.Key, request)
	answer.Roster = s.Roster.extract(from.Key)
	answer.setJobSet(s.JobSet)
	return nil
}

// readConfined reads the request of a confined worker, enforces the size and rate limits, and filters the request
// through Config.Admit.
func (n *Node) readConfined(conn io.Reader, from Member) (*message, error) {
	var raw json.RawMessage
	if err := json.NewDecoder(io.LimitReader(conn, maxUntrustedMessage)).Decode(&raw); err != nil {
		return nil, err
	}
	contact := n.contacts.update(from.Key, func(r *result) {
		if r.requests == nil {
			r.requests = rate.NewLimiter(confinedPerSecond, confinedBurst)
		}
	})
	if !contact.requests.Allow() {
		return nil, postponement("too many requests")
	}
	if n.cfg.Admit == nil {
		return nil, Refusal("this node does not accept confined workers")
	}
	raw, err := n.cfg.Admit(from.Name, raw)
	if err != nil {
		return nil, err
	}
	return readMessage(bytes.NewReader(raw), maxUntrustedMessage)
}

// rosterVersion identifies one revision of a roster.
type rosterVersion struct {
	Epoch   uint32 `json:"epoch"`
	Version uint64 `json:"version"`
}

// namedBy reports whether a certificate contains the ID of the cluster, as the certificate of a confined worker does.
// The ID only allows an unknown key to ask whether it was removed.
func (r *Roster) namedBy(leaf *x509.Certificate) bool { return leaf.Subject.SerialNumber == r.ID }

// hasDropped reports whether a key that is missing from the roster was removed. listedIn is a roster version that
// contained the key. Unless this roster is newer, this node may simply have missed the join.
func (r *Roster) hasDropped(listedIn *rosterVersion) bool {
	return listedIn != nil && r.compare(&Roster{Epoch: listedIn.Epoch, Version: listedIn.Version}) > 0
}
