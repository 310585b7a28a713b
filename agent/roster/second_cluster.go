package roster

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"time"
)

// A reinstalled host has forgotten its cluster. If it created a new cluster, both clusters would run all jobs. This file
// has the checks that prevent or detect a second cluster.

// CallerWait is how long AwaitCaller listens. Voters call a missing member at least every exchangeEvery, whatever the
// size of the cluster.
const CallerWait = exchangeEvery + time.Second

// protocolPrefix begins the ALPN names of Protocol and of gossip.
const protocolPrefix = "yacron2-"

// AwaitCaller returns the IP address of the first agent that connects to port within CallerWait, or "" if no agent does.
// It closes port. The caller is not authenticated, so the result must never affect a running agent.
func AwaitCaller(ctx context.Context, port net.Listener) (caller string, err error) {
	listening, stop := context.WithTimeout(ctx, CallerWait)
	defer stop()
	var first sync.Once
	closePort := serveHandshakes(port, &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			if slices.ContainsFunc(hello.SupportedProtos, isAgentProtocol) {
				first.Do(func() { caller = hostOf(hello.Conn.RemoteAddr()) })
				stop()
			}
			return nil, errors.New("this node is not a member")
		},
	})
	<-listening.Done()
	closePort()
	return caller, ctx.Err()
}

func isAgentProtocol(name string) bool { return strings.HasPrefix(name, protocolPrefix) }

func hostOf(address net.Addr) string {
	host, _, err := net.SplitHostPort(address.String())
	if err != nil {
		return address.String()
	}
	return host
}

// SharedVoter returns the name of a voter in r whose name or address also belongs to one of the token's contacts, or ""
// if there is no such voter.
func (t *Token) SharedVoter(r *Roster) string {
	for _, m := range r.Members {
		matches := func(c contact) bool { return c.Name == m.Name || c.Address == m.Address }
		if m.Vote && slices.ContainsFunc(t.Contacts, matches) {
			return m.Name
		}
	}
	return ""
}

// isForeignAgent reports whether an exchange has failed because an agent answered that has never been a member.
func (r *Roster) isForeignAgent(err error) bool {
	wrong, ok := errors.AsType[wrongKeyError](err)
	if !ok || wrong.found == "" { // Only other programs have other types of keys.
		return false
	}
	return r.byKey(wrong.found) == nil && !slices.Contains(r.Removed, wrong.found)
}
