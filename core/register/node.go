package register

import (
	"slices"

	"github.com/yacron2/yacron2/core"
)

// Client has the values. core.Loop documents the methods.
type Client interface {
	Observe(key string, value []byte)
	Rewrite(key string)
	Change(key string, value []byte, fence core.Time, now core.Clock) ([]byte, error)
	Stored(key string, now core.Clock)
	Failed(key string, now core.Clock)
}

// Config holds the settings of a Node. Times are positive.
type Config struct {
	Name    string
	Process uint64   // random for each start of the agent; not 0
	Nodes   []string // the configured members, with this one
	// Owns reports whether this node looks after a key. Mostly one node should; safety does not depend on it.
	Owns func(key string) bool

	// Reaches reports whether a node, also this one, is connected and answers. No request waits for the others.
	// If it is nil, requests wait for all nodes, and a node answers as long as its beats arrive.
	Reaches func(node string) bool

	// Worker reports whether a node, also this one, only proposes. If it is nil, there are no workers.
	Worker func(node string) bool
	// Reserved has the keys that workers cannot write, besides MembersKey.
	Reserved []string
	// Confined reports whether a worker gets the copies of only some keys, and returns those sorted. It may be nil.
	// The caller of Receive checks the requests of such a worker.
	Confined func(node string) (keys []string, confined bool)

	Skew         core.Time // a majority of the clocks are at most this far apart; the others may show anything
	Margin       core.Time // how far an earlier process can have accepted ahead of this one's start; at least Skew
	Timeout      core.Time // of one round trip; it is longer for thousands of keys, and while replies are slow
	BeatEvery    core.Time
	RecoverAfter core.Time // how long a majority must be silent before an edited configuration replaces it
}

// Effects are what a Node asks for. Sync must be durable before any message is sent.
type Effects struct {
	Sync  *Disk // nil: nothing has changed
	Send  []Message
	Sleep core.Time // call Ready again after this time at the latest; positive
}

// Node is the acceptor and the proposer of one agent. Its caller passes it events, then calls Ready and carries
// out the effects. It is not safe for concurrent use.
type Node struct {
	cfg    Config
	client Client
	now    core.Clock
	out    Effects
	batch  int // how many keys the newest event has

	aged    core.Time // Disk.Age at the start
	changes uint64    // numbers the values that it has accepted
	reads   uint64    // numbers the calls of Read

	registers map[string]*register
	ordered   []*register // by key
	valued    int         // how many of them have a value
	asking    []*attempt  // by deadline; some are over
	slowUntil core.Time   // uptime; see slowFactor
	// slowReplies says how long the last reply of a member took, if that reply was slow.
	slowReplies map[string]core.Time

	members    Members
	configured []string
	membership membership
	peers      map[string]*peer
	nextBeat   core.Time // uptime
}

// New returns the node of an agent that has just started. disk is the zero value if it has none.
func New(cfg Config, disk Disk, client Client) *Node {
	n := &Node{cfg: cfg, client: client, aged: disk.Age, members: disk.Members,
		registers: make(map[string]*register), peers: make(map[string]*peer), slowReplies: make(map[string]core.Time)}
	n.membership.n = n
	n.Configure(cfg.Nodes)
	for _, c := range disk.Cells {
		k := n.register(c.Key)
		k.cell = c
		if c.exists() {
			n.changes++
			k.change = n.changes
			n.hear(c.Copy)
		}
	}
	return n
}

// Configure replaces the configured members. There is at least one.
func (n *Node) Configure(nodes []string) {
	n.configured, n.membership.edited = slices.Sorted(slices.Values(nodes)), true
	if n.members.Version == 0 {
		n.members.Nodes = n.configured
	}
}

// Members returns the newest list that this node has heard of.
func (n *Node) Members() Members { return n.members }

// Beat makes the next Ready send beats and review the members, before Config.BeatEvery is over.
func (n *Node) Beat() { n.nextBeat = 0 }

// Replay passes the newest copy of each value to the client again.
func (n *Node) Replay() {
	for _, k := range n.ordered {
		if c := k.newest; c.exists() {
			n.clientOf(c.Key).Observe(c.Key, c.Value)
		}
	}
}

func (n *Node) clientOf(key string) Client {
	if key == MembersKey {
		return &n.membership
	}
	return n.client
}

// Receive takes in a message.
func (n *Node) Receive(m Message, now core.Clock) {
	n.now, n.batch = now, len(m.Requests)+len(m.Replies)
	if n.isWorker(m.From) {
		m = n.fromWorker(m)
	} else {
		n.learn(m.Members)
	}
	if n.isWorker(n.cfg.Name) {
		m.Requests = nil
	}
	if m.Members.Version < n.members.Version && len(m.Requests) > 0 {
		n.message(m.From) // its requests are ignored, so it needs the list at once
	}
	for _, r := range m.Requests {
		if reply, ok := n.answer(r); ok {
			to := n.message(m.From)
			to.Replies = push(n, to.Replies, reply)
		}
	}
	for _, r := range m.Replies {
		n.replied(m.From, r)
	}
	if m.Beat != nil {
		n.beaten(m.From, m.Beat, m.Members.Version)
	}
}

// message returns the next message to a node.
func (n *Node) message(to string) *Message { return n.messageAmong(len(n.out.Send), to) }

// messageAmong is like message, but searches only the first count messages.
func (n *Node) messageAmong(count int, to string) *Message {
	i := slices.IndexFunc(n.out.Send[:count], func(m Message) bool { return m.To == to })
	if i < 0 {
		i, n.out.Send = len(n.out.Send), append(n.out.Send, Message{From: n.cfg.Name, To: to})
	}
	return &n.out.Send[i]
}

// Ready returns the effects of all calls since the last one, and of the time that has passed.
func (n *Node) Ready(now core.Clock) Effects {
	n.now = now
	if now.Uptime >= n.nextBeat {
		n.nextBeat = now.Uptime + n.cfg.BeatEvery
		n.beat()
		n.membership.review()
	}
	wake := n.nextBeat
	if next := n.expire(); next != 0 {
		wake = min(wake, next)
	}
	out := n.out
	n.out, out.Sleep = Effects{}, wake-now.Uptime
	for i := range out.Send {
		out.Send[i].Members = n.members
	}
	if out.Sync != nil {
		out.Sync.Members, out.Sync.Age = n.members, n.age()
	}
	return out
}
