package register

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/core"
)

// This file visits every reachable state of a scenario, depth first. exhaustive_test.go describes the check.
//
// A cluster has far more states than any of its machines. Equal machines, messages and inboxes are therefore stored once,
// and the real code runs only once for each pair of a machine and an event.

const maxMachines = 4

// indexOf returns the position of a node. The nodes are named a, b, c and d.
func indexOf(node string) int { return int(node[0] - 'a') }

// world is one state of the cluster.
type world struct {
	sites   [maxMachines]siteID
	later   bool // scenario.later has elapsed
	faulted bool // the fault of the scenario has happened
}

// siteID is an index into search.sites.
type siteID uint32

// site is a machine together with the messages that can reach it.
type site struct {
	*snapshot
	inbox []*envelope // sorted by ID

	moves map[core.Time][]move // caches search.moves
	with  map[*envelope]siteID // caches search.post
}

// snapshot is a machine that no longer changes.
type snapshot struct {
	*machine
	id       uint32
	outcomes map[event]*outcome // caches search.apply
}

type envelope struct {
	Message
	id uint32
}

// outcome is the result of an event.
type outcome struct {
	event    event
	next     *snapshot
	sent     []*envelope
	timedOut bool
}

// move is an outcome with the site to which it leads.
type move struct {
	*outcome
	to siteID
}

type search struct {
	scenario
	t *testing.T

	snapshots map[string]*snapshot
	envelopes map[string]*envelope
	siteIDs   map[string]siteID
	sites     []*site

	visited map[world]struct{}
	path    []*outcome // leads to the current world
}

func newSearch(t *testing.T, sc scenario) *search {
	return &search{
		scenario: sc, t: t, snapshots: make(map[string]*snapshot), envelopes: make(map[string]*envelope),
		siteIDs: make(map[string]siteID), visited: make(map[world]struct{}),
	}
}

// run fails the test if the firing can be granted twice.
func (s *search) run() {
	var w world
	for i, m := range s.machines() {
		w.sites[i] = s.siteOf(s.snapshotOf(m), nil)
	}
	s.visit(w)
	for identity, m := range s.snapshots {
		if m.identity() != identity {
			s.t.Fatal("a stored machine has changed, so machine.clone does not copy enough")
		}
	}
}

func (s *search) visit(w world) {
	if _, seen := s.visited[w]; seen || !s.check(w) {
		return
	}
	s.visited[w] = struct{}{}

	var moves [maxMachines][]move
	for i := range s.nodes() {
		if !s.isDead(w, i) {
			moves[i] = s.moves(w.sites[i], s.elapsed(w))
		}
		// A move that only adds messages, such as a refusal, rules out nothing. So no other order needs to be tried.
		for _, m := range moves[i] {
			if m.to == w.sites[i] {
				if next := s.after(w, i, m); next != w {
					s.follow(m, next)
					return
				}
			}
		}
	}
	for i := range moves {
		for _, m := range moves[i] {
			if m.to != w.sites[i] && (m.event.kind != s.fault || !w.faulted) {
				s.follow(m, s.after(w, i, m))
			}
		}
	}
	if s.later > 0 {
		w.later = true
		s.visit(w)
	}
}

func (s *search) follow(m move, next world) {
	s.path = append(s.path, m.outcome)
	s.visit(next)
	s.path = s.path[:len(s.path)-1]
}

// check fails the test if the firing has been granted twice, and reports whether enough updates remain for that.
func (s *search) check(w world) (worthVisiting bool) {
	grants, possible := 0, 0
	for _, id := range w.sites[:s.nodes()] {
		grants += s.sites[id].grants
		possible += s.sites[id].possibleGrants()
	}
	if grants > 1 {
		s.t.Fatalf("the firing is granted twice, found after %d states:\n%s", len(s.visited), s.trace())
	}
	return possible > 1
}

func (s *search) elapsed(w world) core.Time {
	if w.later {
		return s.later
	}
	return 0
}

// isDead reports whether a different node has become the only survivor.
func (s *search) isDead(w world, i int) bool {
	return w.faulted && s.fault == survives && i != indexOf(s.faulty)
}

// after returns the world after a move of node i.
func (s *search) after(w world, i int, m move) world {
	w.sites[i] = m.to
	w.faulted = w.faulted || m.event.kind == s.fault
	for _, e := range m.sent {
		to := indexOf(e.To)
		w.sites[to] = s.post(w.sites[to], e)
	}
	return w
}

// moves returns everything that can happen at a site, without the events that have the same effect as another.
func (s *search) moves(id siteID, elapsed core.Time) []move {
	at := s.sites[id]
	moves, known := at.moves[elapsed]
	if known {
		return moves
	}
	for _, o := range s.outcomes(at, elapsed) {
		same := func(m move) bool { return m.next == o.next && slices.Equal(m.sent, o.sent) }
		if (o.next != at.snapshot || len(o.sent) > 0) && !slices.ContainsFunc(moves, same) {
			moves = append(moves, move{o, s.siteOf(o.next, at.inbox)})
		}
	}
	at.moves[elapsed] = moves
	return moves
}

// outcomes applies each event that is possible at a site.
func (s *search) outcomes(at *site, elapsed core.Time) (all []*outcome) {
	try := func(possible bool, e event) {
		if e.elapsed = elapsed; possible {
			all = append(all, s.apply(at.snapshot, e))
		}
	}
	for _, e := range at.inbox {
		try((e.Replies == nil || s.unreduced) && !at.hasAccepted(e.Message), event{kind: receives, messages: [maxMachines]*envelope{e}})
	}
	for _, key := range []string{jobKey, MembersKey} {
		try(at.attempt(key) != nil, event{kind: timesOut, key: key})
		if !s.unreduced {
			all = s.appendBatches(all, at, event{kind: collects, key: key, elapsed: elapsed}, 0)
		}
	}
	canUpdate := at.left.updates > 0 && at.attempt(jobKey) == nil
	try(canUpdate, event{kind: claims})
	try(canUpdate, event{kind: rewrites})
	try(at.left.beats > 0 && s.mayBeat(at.machine), event{kind: sendsBeats})
	try(at.left.listUpdates > 0 && at.attempt(MembersKey) == nil, event{kind: reviews})
	try(strings.Contains(s.faulty, at.node.cfg.Name) && at.node.cfg.Process <= maxMachines, event{kind: s.fault})
	return all
}

// appendBatches applies every sequence of replies from different nodes that extends the first n replies of batch.
func (s *search) appendBatches(all []*outcome, at *site, batch event, n int) []*outcome {
	for _, e := range at.inbox {
		sameSender := func(other *envelope) bool { return other.From == e.From }
		if e.Replies == nil || e.Replies[0].Key != batch.key || slices.ContainsFunc(batch.messages[:n], sameSender) {
			continue
		}
		batch.messages[n] = e
		o := s.apply(at.snapshot, batch)
		if all = append(all, o); o.timedOut {
			all = s.appendBatches(all, at, batch, n+1)
		}
	}
	return all
}

// apply runs the real code for an event.
func (s *search) apply(before *snapshot, e event) *outcome {
	if o := before.outcomes[e]; o != nil {
		return o
	}
	m := before.clone()
	sent, timedOut := m.handle(e)
	o := &outcome{event: e, next: s.snapshotOf(m), timedOut: timedOut}
	for _, message := range sent {
		if message.Requests == nil && message.Replies == nil && message.Beat == nil {
			message.From = "" // It only carries the list of members, like the messages below.
		}
		if s.carries(message) {
			o.sent = append(o.sent, s.envelopeOf(message))
		}
	}
	// Every message carries the sender's list of members, so any node may hear of a new list from now on.
	if list := m.node.members; list.Version > before.node.members.Version {
		for _, to := range nodeNames[:s.nodes()] {
			o.sent = append(o.sent, s.envelopeOf(Message{To: to, Members: list}))
		}
	}
	before.outcomes[e] = o
	return o
}

// post returns a site with one more message in its inbox.
func (s *search) post(id siteID, e *envelope) siteID {
	at := s.sites[id]
	i, found := slices.BinarySearchFunc(at.inbox, e, func(a, b *envelope) int { return int(a.id) - int(b.id) })
	if found || s.isDiscarded(at.machine, e) {
		return id
	}
	next, known := at.with[e]
	if !known {
		next = s.siteOf(at.snapshot, slices.Insert(slices.Clone(at.inbox), i, e))
		at.with[e] = next
	}
	return next
}

func (s *search) isDiscarded(to *machine, e *envelope) bool {
	return e.Replies != nil && !s.unreduced && !to.needsReply(&e.Replies[0])
}

func (s *search) siteOf(m *snapshot, inbox []*envelope) siteID {
	inbox = slices.DeleteFunc(slices.Clone(inbox), func(e *envelope) bool { return s.isDiscarded(m.machine, e) })
	key := binary.BigEndian.AppendUint32(make([]byte, 0, 256), m.id)
	for _, e := range inbox {
		key = binary.BigEndian.AppendUint32(key, e.id)
	}
	id, known := s.siteIDs[string(key)]
	if !known {
		id = siteID(len(s.sites))
		s.siteIDs[string(key)] = id
		s.sites = append(s.sites, &site{m, inbox, make(map[core.Time][]move), make(map[*envelope]siteID)})
	}
	return id
}

func (s *search) snapshotOf(m *machine) *snapshot {
	if !s.unreduced {
		m.reduce(s.beats != "")
	}
	key := m.identity()
	if s.snapshots[key] == nil {
		s.snapshots[key] = &snapshot{m, uint32(len(s.snapshots)), make(map[event]*outcome)}
	}
	return s.snapshots[key]
}

func (s *search) envelopeOf(m Message) *envelope {
	if !s.unreduced {
		reduceMessage(m)
	}
	key := identityOf(&m)
	if s.envelopes[key] == nil {
		s.envelopes[key] = &envelope{m, uint32(len(s.envelopes))}
	}
	return s.envelopes[key]
}

// trace describes the events that have led to the current world.
func (s *search) trace() string {
	var b strings.Builder
	for _, o := range s.path {
		fmt.Fprintf(&b, "time %d: %s %s", startTime+o.event.elapsed, o.next.node.cfg.Name, o.event.kind)
		for _, e := range o.event.messages {
			if e != nil {
				fmt.Fprintf(&b, " [%s]", e)
			}
		}
		fmt.Fprintf(&b, " (grants: %d)\n", o.next.grants)
	}
	return b.String()
}

func (e *envelope) String() string {
	switch {
	case e.Requests != nil:
		r := e.Requests[0]
		return fmt.Sprintf("request of %s for %q, ballot %v, list %d, value %#q", e.From, r.Key, r.Ballot, r.List, r.Value)
	case e.Replies != nil:
		r := e.Replies[0]
		return fmt.Sprintf("reply of %s to %v, OK %t, copy %v", e.From, r.To, r.OK, r.Ballot)
	case e.Beat != nil:
		return fmt.Sprintf("beat of %s with %d copies", e.From, len(e.Beat.Copies))
	}
	return fmt.Sprint("list ", e.Members)
}
