package register

import (
	"encoding/binary"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/core"
)

// This file defines one machine of the exhaustive check: a real Node with its disk, and a client that tries to grant
// one firing. exhaustive_test.go describes the check.

const (
	jobKey    = "job"
	undecided = "undecided" // the value of jobKey while the firing can be granted
	decided   = "decided"

	startTime core.Time = 100
	maxSkew   core.Time = 2       // Config.Skew and Config.Margin, which are equal in the agent too
	never     core.Time = 1 << 40 // No timer expires by itself. Timeouts and beats are events.
)

type eventKind string

const (
	receives   eventKind = "receives"
	collects   eventKind = "collects replies, and times out if they are not enough:"
	timesOut   eventKind = "times out"
	claims     eventKind = "begins an update that grants the firing if possible"
	rewrites   eventKind = "begins an update that grants nothing"
	sendsBeats eventKind = "sends beats"
	reviews    eventKind = "reviews the members"
	crashes    eventKind = "crashes and restarts"
	losesDisk  eventKind = "restarts without its disk"
	survives   eventKind = "recovers as the only survivor"
)

// event is something that happens to one machine.
type event struct {
	kind     eventKind
	elapsed  core.Time // since startTime
	key      string    // of the attempt that collects replies or times out
	messages [maxMachines]*envelope
}

// budget limits what a machine does on its own initiative.
type budget struct{ updates, beats, listUpdates int }

// machine is the whole state of one node. It is also the Client of its Node.
type machine struct {
	node    *Node
	disk    Disk
	started core.Time // since startTime
	ahead   core.Time // the error of its clock
	due     core.Time // the time of the firing

	left     budget
	claiming bool // the current update may still grant the firing
	grants   int
}

// Change follows the rule of core.Plan: a firing is granted if it is due, undecided and after the fence.
func (m *machine) Change(_ string, value []byte, fence core.Time, now core.Clock) ([]byte, error) {
	closed := string(value) == decided || m.due <= fence
	m.claiming = m.claiming && !closed && m.due <= now.Wall
	if closed || m.claiming {
		return []byte(decided), nil
	}
	return []byte(undecided), nil
}

func (m *machine) Stored(string, core.Clock) {
	if m.claiming {
		m.grants++
	}
	m.claiming = false
}

func (m *machine) Failed(string, core.Clock) { m.claiming = false }
func (m *machine) Observe(string, []byte)    {}
func (m *machine) Rewrite(string)            {} // The search tries a rewrite at every moment anyway.

// possibleGrants returns an upper bound on the grants of this machine, past and future.
func (m *machine) possibleGrants() int {
	if m.claiming {
		return m.grants + m.left.updates + 1
	}
	return m.grants + m.left.updates
}

// attempt returns the request for a key that is waiting for replies, or nil.
func (m *machine) attempt(key string) *attempt { return m.node.registers[key].asking }

// hasAccepted reports whether a message repeats the write that the acceptor holds. The search does not deliver such a
// duplicate, because each delivery increments Node.changes, which would make the number of states infinite.
func (m *machine) hasAccepted(message Message) bool {
	return slices.ContainsFunc(message.Requests, func(r Request) bool { return r.Ballot == m.node.registers[r.Key].cell.Ballot })
}

// boot starts a new process from the disk.
func (m *machine) boot(cfg Config, elapsed core.Time) {
	m.node, m.started, m.claiming = New(cfg, m.disk, m), elapsed, false
	m.node.nextBeat = never
	m.node.register(jobKey)
	m.node.register(MembersKey)
}

// handle applies an event, writes the disk, and returns the messages to send.
func (m *machine) handle(e event) (sent []Message, timedOut bool) {
	if e.kind == losesDisk {
		m.disk = Disk{}
	}
	if e.kind == losesDisk || e.kind == crashes {
		cfg := m.node.cfg
		cfg.Process += maxMachines
		m.boot(cfg, e.elapsed)
	}
	n := m.node
	n.now = core.Clock{Wall: startTime + e.elapsed + m.ahead, Uptime: e.elapsed - m.started}

	switch e.kind {
	case receives:
		n.Receive(e.messages[0].Message, n.now)
	case collects, timesOut:
		timedOut = m.endAttempt(e)
	case claims, rewrites:
		m.left.updates--
		m.claiming = e.kind == claims
		n.Update([]string{jobKey}, n.now)
	case sendsBeats:
		m.left.beats--
		n.beat()
	case reviews:
		if n.membership.review(); m.attempt(MembersKey) != nil {
			m.left.listUpdates--
		}
	case survives:
		alone := Members{Version: n.members.Version + 1, Nodes: []string{n.cfg.Name}, Fence: n.now.Wall + n.cfg.Margin}
		n.Receive(Message{Members: alone}, n.now)
	}

	effects := n.Ready(n.now)
	if effects.Sync != nil {
		m.store(*effects.Sync)
	}
	n.now, n.batch = core.Clock{}, 0 // Each call sets these, so they must not make two states differ.
	return effects.Send, timedOut
}

// endAttempt delivers the replies of an event. If the attempt needs more, it ends as it does in Node.expire.
func (m *machine) endAttempt(e event) (timedOut bool) {
	n, waiting := m.node, m.attempt(e.key)
	for _, reply := range e.messages {
		if reply != nil {
			n.Receive(reply.Message, n.now)
		}
	}
	if m.attempt(e.key) != waiting {
		return false
	}
	n.conclude(n.registers[e.key])
	return true
}

func (m *machine) store(changes Disk) {
	cells := make(map[string]Cell)
	for _, c := range slices.Concat(m.disk.Cells, changes.Cells) {
		cells[c.Key] = c
	}
	m.disk = changes
	m.disk.Cells = slices.SortedFunc(maps.Values(cells), func(a, b Cell) int { return strings.Compare(a.Key, b.Key) })
}

// clone returns an independent copy. It shares only data that a Node never modifies, which search.run verifies.
func (m *machine) clone() *machine {
	c, n := new(*m), new(*m.node)
	c.node, n.client, n.membership.n = n, c, n
	n.registers, n.peers, n.ordered, n.asking = make(map[string]*register), make(map[string]*peer), nil, nil
	n.slowReplies = maps.Clone(n.slowReplies)
	for _, k := range m.node.ordered {
		k = new(*k)
		n.registers[k.cell.Key], n.ordered = k, append(n.ordered, k)
	}
	for _, a := range m.node.asking {
		if k := n.registers[a.Key]; k.asking == a {
			k.asking = new(*a)
			k.asking.replies = slices.Clone(a.replies)
			n.asking = append(n.asking, k.asking)
		}
	}
	for name, p := range m.node.peers {
		n.peers[name] = new(*p)
		n.peers[name].has = slices.Clone(p.has)
	}
	return c
}

// identity returns a string that is equal for machines in the same state.
func (m *machine) identity() string {
	c, n := *m, *m.node
	c.node, n.client, n.membership.n, n.registers = &n, nil, nil, nil // These only point to other parts of the machine.
	return identityOf(&c)
}

// identityOf encodes a value without loss. It uses reflection, so that it cannot miss a field that is added later.
func identityOf(pointer any) string {
	return string(appendValue(make([]byte, 0, 1024), reflect.ValueOf(pointer)))
}

func appendValue(b []byte, v reflect.Value) []byte {
	switch v.Kind() {
	case reflect.Int, reflect.Int64:
		return binary.AppendVarint(b, v.Int())
	case reflect.Uint8, reflect.Uint64:
		return binary.AppendUvarint(b, v.Uint())
	case reflect.String:
		return append(binary.AppendUvarint(b, uint64(v.Len())), v.String()...)
	case reflect.Struct:
		for _, field := range v.Fields() {
			b = appendValue(b, field)
		}
		return b
	}

	if v.IsZero() {
		return append(b, 0)
	}
	b = append(b, 1)
	switch v.Kind() {
	case reflect.Bool, reflect.Func:
	case reflect.Pointer:
		b = appendValue(b, v.Elem())
	case reflect.Slice:
		b = binary.AppendUvarint(b, uint64(v.Len()))
		for i := range v.Len() {
			b = appendValue(b, v.Index(i))
		}
	case reflect.Map:
		b = binary.AppendUvarint(b, uint64(v.Len()))
		keys := v.MapKeys()
		slices.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
		for _, key := range keys {
			b = appendValue(appendValue(b, key), v.MapIndex(key))
		}
	default:
		panic(fmt.Sprint("cannot encode a ", v.Type()))
	}
	return b
}
