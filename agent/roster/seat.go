package roster

import (
	"crypto/tls"
	"reflect"

	"github.com/yacron2/yacron2/core/register"
)

// Seat is the gossip configuration that a node derives from the roster.
type Seat struct {
	Key         Key                 // "": the node is a duplicate or not a member, and does not listen
	Certificate tls.Certificate     // of Key
	Peers       map[string]string   // the names of the other members, by address
	Voters      []string            // the intended members of the store; nil without a Key
	Workers     map[string]bool     // the names of the members without a vote, which may include this node
	Confined    map[string][]string // the tags of the confined workers, which are not in Peers
	Role        Role                // of this node
	Barred      string              // why the node must not run Leader or PreferLeader jobs; "" if it may
	Store       register.Members    // see Roster.Store
	// Founds is set until the store has agreed on its first member list. Until then, an empty disk cannot mean that the
	// node has lost data of the store.
	Founds bool

	keys []Key // of Peers and Confined
}

// Continues reports whether gossip can switch to the seat next without a restart.
func (s Seat) Continues(next Seat) bool {
	return s.Key == next.Key && (s.Key != "" || s.Barred == next.Barred)
}

// Equal reports whether two seats are the same for gossip.
func (s Seat) Equal(other Seat) bool {
	s.Certificate = other.Certificate
	s.Founds = other.Founds
	s.Store = register.Members{Fence: s.Store.Fence}
	other.Store = register.Members{Fence: other.Store.Fence}
	return reflect.DeepEqual(s, other)
}

// Seat returns the node's current gossip configuration.
func (n *Node) Seat() Seat { return n.state.Load().seat() }

// Barred returns Seat.Barred.
func (n *Node) Barred() string { return n.Seat().Barred }

func (s *state) seat() Seat {
	switch {
	case s.Identity == nil:
		return s.noSeat(s.problem)
	case s.Removed:
		return s.noSeat(errRemoved.Error())
	case s.duplicateAddress != "":
		return s.noSeat(s.duplicateText())
	}
	seat := Seat{
		Key:         s.self,
		Certificate: s.cert,
		Peers:       make(map[string]string),
		Voters:      s.Roster.voters(),
		Workers:     make(map[string]bool),
		Confined:    make(map[string][]string),
		Role:        s.role(),
		Barred:      s.transition(),
		Store:       s.Roster.Store,
		Founds:      s.Roster.Version == 1,
	}
	for _, m := range s.Roster.Members {
		if !m.Vote {
			seat.Workers[m.Name] = true
		}
		switch {
		case m.Confined:
			seat.Confined[m.Name] = m.Tags
			seat.keys = append(seat.keys, m.Key)
		case m.Key != s.self:
			seat.Peers[m.Address] = m.Name
			seat.keys = append(seat.keys, m.Key)
		}
	}
	return seat
}

// noSeat returns the Seat of a node that does not take part in the cluster. A confined worker remains marked as
// confined, because it has no port.
func (s *state) noSeat(reason string) Seat {
	seat := Seat{Barred: reason}
	if s.Confined {
		seat.Workers = map[string]bool{s.Node: true}
		seat.Confined = map[string][]string{s.Node: nil}
	}
	return seat
}

// transition describes the change during which this member is barred; "" if there is none.
func (s *state) transition() string {
	switch own := s.own(); {
	case s.departing:
		return departingText
	case own.Leaving:
		return "this node is giving up its vote"
	case !s.checked && own.Address != s.Address:
		return "this node has a new address, and is checking that no copy of it is still running at the old address"
	}
	return ""
}
