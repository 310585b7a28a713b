package roster

import (
	"bytes"
	"context"
	"fmt"
	"reflect"
	"strings"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
)

const (
	// claimEvery is the shortest time between two attempts of a node to put its address into the roster.
	claimEvery = time.Second
	// duplicateKept is how long a duplicate stays in this node's status after the duplicate's last request.
	duplicateKept = 3 * exchangeEvery
	// unknownPrefix is the prefix of placeholder addresses. A member gets a placeholder when another member takes its
	// address. Placeholders sort after real addresses, so a merge keeps the placeholder until the member sets a new
	// address.
	unknownPrefix = "~unknown-"
)

// addressClaim is what a process knows about its own entry in the roster.
type addressClaim struct {
	checked bool   // the process has looked for a duplicate since it loaded its key
	claimed string // this node's roster address, as last loaded or set by this process; "" after it withdraws
	former  string // the address before the last move; "" if the process has not moved

	duplicateAddress string // the address of another process that acts as this member; "" if there is none
	copied           bool   // the other process was running first, so this process stays out of the cluster
}

// release takes an address away from the member that has it. That member keeps its vote, and gets a placeholder,
// because gossip counts the nodes by their addresses.
func (r *Roster) release(address string) {
	for i, m := range r.Members {
		if m.Address == address {
			r.Members[i].Address = fmt.Sprintf("%s%.8s.invalid:1", unknownPrefix, m.Key)
		}
	}
}

// move assigns an address to a member, even if a different member has that address.
func (r *Roster) move(key Key, address string) {
	r.release(address)
	m := r.byKey(key)
	m.Address = address
	m.Moves++
}

// hasAddress reports whether the member has a real address.
func (m Member) hasAddress() bool { return !strings.HasPrefix(m.Address, unknownPrefix) }

// own returns the entry of this node, which must be a member.
func (s *state) own() Member { return *s.Roster.byKey(s.self) }

// addressHolder returns the other member that has this node's configured address, or nil.
func (s *state) addressHolder() *Member {
	return s.Roster.find(func(m Member) bool { return m.Address == s.Address && m.Key != s.self })
}

// displaced reports whether another process with this node's key has put its address into the roster.
func (s *state) displaced() bool {
	own := s.own()
	return own.hasAddress() && own.Address != s.claimed && own.Address != s.Address
}

// mustMove reports whether the configured address is valid, but the roster does not yet assign it exclusively to this
// node.
func (s *state) mustMove() bool {
	return checkAddress(s.Address) == nil && (s.own().Address != s.Address || s.addressHolder() != nil)
}

// claimDue reports whether claimAddress has work to do.
func (s *state) claimDue() bool {
	if !s.IsMember() || s.copied || s.Confined {
		return false
	}
	return !s.checked || s.duplicateAddress != "" || s.mustMove()
}

// keepAddress keeps the configured address in the roster until ctx ends.
func (n *Node) keepAddress(ctx context.Context) {
	for ctx.Err() == nil {
		if !n.state.Load().claimDue() {
			select {
			case <-ctx.Done():
			case <-n.recheck:
			}
			continue
		}
		n.claimAddress(ctx)
		pause := claimEvery
		if n.state.Load().duplicateAddress != "" {
			pause = exchangeEvery
		}
		_ = timing.Sleep(ctx, pause) // the loop checks ctx
	}
}

// claimAddress puts the configured address into the roster, unless that would cut off a running process. Such a process
// is either a duplicate of this node at the recorded address, or a different member at the configured address.
func (n *Node) claimAddress(ctx context.Context) {
	before := n.state.Load()
	if !before.IsMember() {
		return
	}
	recorded := before.own()
	addressHolder := before.addressHolder()
	duplicateAnswers := n.answers(ctx, recorded)
	holderAnswers := addressHolder != nil && n.answers(ctx, *addressHolder)

	n.mu.Lock()
	defer n.mu.Unlock()
	s := *n.state.Load()
	unchanged := s.IsMember() && reflect.DeepEqual(s.own(), recorded) && s.Address == before.Address
	if !unchanged || ctx.Err() != nil {
		return
	}
	// A displaced node withdraws even if the other process is gone. Withdrawing discards the node's outdated states.
	newlyDisplaced := s.displaced() && s.claimed != ""
	s.duplicateAddress = ""
	r := s.Roster.clone()
	switch {
	case duplicateAnswers || newlyDisplaced:
		s.copied = !s.checked && !newlyDisplaced
		s.duplicateAddress = recorded.Address
		s.claimed = ""
	case s.mustMove() && !holderAnswers:
		r.move(s.self, s.Address)
		s.claimed = s.Address
		if recorded.hasAddress() {
			s.former = recorded.Address
		}
	}
	s.checked = true
	n.state.Store(&s)
	_ = n.replace(r, false) // Status reports a failed write

	if s.duplicateAddress != "" && before.duplicateAddress == "" {
		n.log.Error(s.duplicateText())
	}
	if !s.seat().Equal(before.seat()) {
		n.contacts.reset()
		n.cfg.Moved()
		n.Changed()
	}
}

// answers reports whether a different process answers with a member's key at the member's address. Each process signs
// its own certificate, so the certificate distinguishes processes that have the same key.
func (n *Node) answers(ctx context.Context, m Member) bool {
	if !m.hasAddress() {
		return false
	}
	own := n.state.Load().cert
	if own.Certificate == nil { // the node has just left its cluster
		return false
	}
	conn, err := n.cfg.Dial.dial(ctx, own, m.contact())
	if err != nil {
		return false
	}
	defer conn.Close()
	return !bytes.Equal(conn.ConnectionState().PeerCertificates[0].Raw, own.Certificate[0])
}

// duplicateText explains why a duplicate node does not take part in the cluster, and how to fix the problem.
func (s *state) duplicateText() string {
	text := fmt.Sprintf("this node is a duplicate of %s at %s, which has the same key", s.Name, s.duplicateAddress)
	if s.copied {
		return text + ": stop this agent, empty its dataDir, and run `yacron2 cluster join` with a token for a different name" +
			"; if the other agent is gone for good, just restart this agent"
	}
	return text + ": stop one of the two agents"
}
