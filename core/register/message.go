package register

import (
	"cmp"

	"github.com/yacron2/yacron2/core"
)

// Ballot orders the writes of a key.
type Ballot struct {
	Epoch   core.Time // rises above all that an acceptor may have promised before it lost its disk
	Round   uint64
	Process uint64
	Write   uint64 // counts the writes under one promise
}

func (a Ballot) above(b Ballot) bool {
	return cmp.Or(cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.Round, b.Round), cmp.Compare(a.Process, b.Process), cmp.Compare(a.Write, b.Write)) > 0
}

// Copy is a value with the ballot of its write. It may never have reached a majority.
type Copy struct {
	Key    string
	Ballot Ballot // zero: there is no value
	Value  []byte // nil if the receiver has this copy or a newer one, or has not asked for it
}

func (c Copy) exists() bool { return c.Ballot != Ballot{} }

// Request is a read or a prepare, or an accept if it has a Value.
type Request struct {
	Key    string
	Ballot Ballot
	Value  []byte
	Has    Ballot    // of the newest copy that the sender has
	Now    core.Time // the sender's time when it planned the value
	List   uint64    // Members.Version
}

// Reply answers a Request.
type Reply struct {
	Copy
	To       Ballot    // of the request
	Asked    core.Time // its Now
	OK       bool
	Promised Ballot
	Now      core.Time // the acceptor's time
	Horizon  core.Time // by the same clock
}

// Beat tells a peer which copies this node has.
type Beat struct {
	Process    uint64
	Configured []string
	Copies     []Copy // the changes that the peer has not confirmed; Value is set if it asked for that
	Upto       uint64 // the number of the newest change

	SeenProcess, SeenUpto uint64   // confirm a Beat of the peer
	Fetch                 []string // keys of which the peer has a newer copy
}

// Message is what one node sends to another, or to itself. Messages may be lost, late, doubled and reordered.
type Message struct {
	From, To string
	Members  Members
	Requests []Request
	Replies  []Reply
	Beat     *Beat
}
