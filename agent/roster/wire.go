package roster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/version"
)

// Protocol is the name of the protocol in ALPN. Its messages have a version of their own, so that nodes can report why
// they are incompatible.
const Protocol = "yacron2-members"

const protocolVersion = 1

// The limits of one connection.
const (
	maxMessage          = 4 << 20 // bytes in a message from a member
	maxUntrustedMessage = 8 << 10 // bytes in a message from an unknown key or a confined worker
	exchangeTimeout     = 3 * time.Second
	changeTimeout       = 10 * time.Second // for a change, with all attempts
	// lookupTimeout is the additional time for resolving a host name. By default, the resolver waits five seconds for
	// each name server that is down, and a host has at most three name servers.
	lookupTimeout = 12 * time.Second
)

// message is a request or its answer.
type message struct {
	Protocol int    `json:"protocol"`
	Program  string `json:"program,omitempty"` // the sender's version of yacron2
	Removed  bool   `json:"removed,omitempty"` // the receiver is no longer a member
	featureFlags

	Roster   *Roster           `json:"roster,omitempty"`
	JobSet   string            `json:"job_set,omitempty"`
	Portable string            `json:"portable,omitempty"` // see election.JobSet
	Settings map[string][]byte `json:"settings,omitempty"` // from a node with a vote to one without
	Body     json.RawMessage   `json:"body,omitempty"`     // see Node.Ask

	AsWorker bool `json:"as_worker,omitempty"` // see Options

	// ReachesMajority says that gossip connects the sender with a majority of the voters.
	ReachesMajority bool `json:"reaches_majority,omitempty"`

	Leave bool `json:"leave,omitempty"` // the sender is a worker, and asks for its removal
	// ListedIn is the version of a confined sender's extract; see Roster.hasDropped.
	ListedIn *rosterVersion `json:"listed_in,omitempty"`
	// Away is the result of Node.absent, between voters.
	Away map[Key]time.Duration `json:"away,omitempty"`

	// Duplicate is the configured address of a sender that takes no part, because another process has its key.
	Duplicate string `json:"duplicate,omitempty"`

	Join         *application `json:"join,omitempty"`
	Distribution string       `json:"distribution,omitempty"`
	Signers      []byte       `json:"signers,omitempty"` // see Token.Signers

	// Only in answers.
	Error      string    `json:"error,omitempty"`
	Refused    bool      `json:"refused,omitempty"`     // Error is a Refusal
	Later      bool      `json:"later,omitempty"`       // Error is a postponement
	UnknownKey bool      `json:"unknown_key,omitempty"` // Error is errUnknown
	Received   time.Time `json:"received,omitzero"`
	Answered   time.Time `json:"answered,omitzero"`

	// ahead is a lower bound on how far the answering node's clock is ahead of this node's clock. It is negative if
	// that clock is behind.
	ahead time.Duration
}

// application is the request of a node that wants to join. The node's key is taken from the TLS connection.
type application struct {
	Name    string `json:"name"`
	Address string `json:"address"`
	Secret  string `json:"secret"`
	Commit  bool   `json:"commit,omitempty"` // otherwise it is only checked
}

func (m *message) write(conn io.Writer) error {
	m.Protocol = protocolVersion
	if !m.Removed {
		m.Program = version.Version
		m.featureFlags = allFeatureFlags
	}
	return json.NewEncoder(conn).Encode(m)
}

// answerTimeout returns how long the sender of a request waits for the answer.
func (m *message) answerTimeout() time.Duration {
	switch {
	case m.Join != nil: // The member connects back or asks the other voters, and changes the roster.
		return lookupTimeout + exchangeTimeout + changeTimeout
	case m.Leave, len(m.Body) > len(emptyBody):
		return changeTimeout + exchangeTimeout
	}
	return exchangeTimeout
}

// emptyBody is a message.Body that asks for nothing.
const emptyBody = "{}"

// readMessage reads at most limit bytes.
func readMessage(conn io.Reader, limit int64) (*message, error) {
	var m message
	switch err := json.NewDecoder(io.LimitReader(conn, limit)).Decode(&m); {
	case err != nil:
		return nil, err
	case m.Protocol != protocolVersion:
		return nil, refuse("yacron2 versions %s and %.20q are incompatible: install the same version on both nodes", version.Version, m.Program)
	case m.Roster != nil:
		return &m, m.Roster.validate()
	}
	return &m, nil
}

var (
	errUnknown = errors.New("it does not know this node's key")
	errNoVoter = errors.New("it has no vote")
)

// postponement is the error of a request that will probably succeed some seconds later.
type postponement string

func (p postponement) Error() string { return string(p) }

const errTooManyJoins = postponement("too many requests to join")

// stalledError is a timeout although the node can be reached. That node, or this one, may only be overloaded.
type stalledError struct{ error }

func (e stalledError) Unwrap() error { return e.error }

var errTimedOut = errors.New("timed out")

// wrongKeyError means that the node at an address has a different key than expected.
type wrongKeyError struct{ found Key }

func (wrongKeyError) Error() string {
	return "the node at that address has a different key than expected"
}

// Dialer opens connections, like net.Dialer.DialContext. A nil Dialer uses the real network.
type Dialer func(ctx context.Context, network, address string) (net.Conn, error)

// dial connects to a node. The handshake fails unless the node presents the expected key.
func (open Dialer) dial(ctx context.Context, own tls.Certificate, to contact) (*tls.Conn, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	limit := time.AfterFunc(exchangeTimeout, func() { cancel(context.DeadlineExceeded) })
	defer limit.Stop()
	host, _, _ := net.SplitHostPort(to.Address) // open reports errors
	config := &tls.Config{
		ServerName: host, MinVersion: tls.VersionTLS13, NextProtos: []string{Protocol}, Certificates: []tls.Certificate{own},
		InsecureSkipVerify: true, //nolint:gosec // VerifyConnection compares the key
		VerifyConnection: func(s tls.ConnectionState) error {
			if key := keyOf(s.PeerCertificates[0]); key != to.Key {
				return wrongKeyError{found: key}
			}
			return nil
		},
	}
	if open == nil {
		open = systemDialer(limit)
	}
	plain, err := open(ctx, "tcp", to.Address)
	if err == nil {
		conn := tls.Client(plain, config)
		if err = conn.HandshakeContext(ctx); err == nil {
			return conn, nil
		}
		_ = plain.Close()
	}
	switch {
	case !errors.Is(err, context.DeadlineExceeded) && !errors.Is(context.Cause(ctx), context.DeadlineExceeded):
		return nil, err
	case errors.As(err, new(*net.DNSError)):
		return nil, fmt.Errorf("the lookup of %s timed out: check the name servers", host)
	case plain != nil:
		return nil, stalledError{errTimedOut}
	}
	return nil, errTimedOut
}

// systemDialer returns the Dialer of the real network. It sets the timer to lookupTimeout, and to exchangeTimeout once
// the name is resolved, so that a slow name server does not use up the time for connecting.
func systemDialer(limit *time.Timer) Dialer {
	limit.Reset(lookupTimeout)
	resolved := sync.OnceFunc(func() { limit.Reset(exchangeTimeout) })
	dialer := net.Dialer{Control: func(string, string, syscall.RawConn) error {
		resolved()
		return nil
	}}
	return dialer.DialContext
}

// call sends a request and returns the answer. If the answer contains an error, call returns that error instead.
func (open Dialer) call(ctx context.Context, own tls.Certificate, to contact, request *message, now func() time.Time) (*message, error) {
	conn, err := open.dial(ctx, own, to)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(request.answerTimeout()))
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })()
	sent := now()
	_ = request.write(conn) // the read has the better error: in TLS 1.3, a refusal of the key follows the handshake
	answer, err := readMessage(conn, maxMessage)
	switch {
	case err != nil && strings.HasSuffix(err.Error(), "tls: bad certificate"): // package tls does not export its alerts
		return nil, errUnknown
	case errors.Is(err, os.ErrDeadlineExceeded):
		return nil, stalledError{fmt.Errorf("no answer: %w", err)}
	case err != nil && !errors.As(err, new(Refusal)):
		return nil, fmt.Errorf("no answer: %w", err)
	case err != nil:
		return nil, err
	case answer.Refused:
		return nil, Refusal(answer.Error)
	case answer.Later:
		return nil, postponement(answer.Error)
	case answer.UnknownKey:
		return nil, errUnknown
	case answer.Error != "":
		return nil, errors.New(answer.Error)
	}
	answer.ahead = max(answer.Answered.Sub(now()), 0) + min(answer.Received.Sub(sent), 0)
	return answer, nil
}

// serverConfig returns the TLS configuration of a listener that accepts the certificates for which admits returns nil.
func serverConfig(own tls.Certificate, admits func(*x509.Certificate) error) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{Protocol}, Certificates: []tls.Certificate{own},
		ClientAuth: tls.RequireAnyClientCert, SessionTicketsDisabled: true,
		VerifyConnection: func(s tls.ConnectionState) error { return admits(s.PeerCertificates[0]) },
	}
}

func (m *message) jobSet() election.JobSet {
	return election.JobSet{ID: m.JobSet, PortableID: m.Portable}
}

func (m *message) setJobSet(set election.JobSet) { m.JobSet, m.Portable = set.ID, set.PortableID }
