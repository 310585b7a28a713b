package gossip

import (
	"bufio"
	"encoding/binary"
	"math"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/yamux"
	"golang.org/x/sync/semaphore"

	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/timing"
)

// The messages of the store go one way, over one stream of the sender's outgoing session. Each frame is a 32-bit length
// and a register.Message. Members.Nodes is omitted if the previous frame had the same Members.Version.
const (
	frameTarget = 16 << 10 // bytes of requests or replies; small, so that the first ones cross a slow link in time
	maxFrame    = 32 << 20 // bytes; a beat can list all jobs. It also limits the bytes queued for the Replica.
	outletQueue = 256      // messages
)

// quiet reports whether a beat neither offers nor requests any values. An unchanged quiet beat is not sent again.
func quiet(b *register.Beat) bool { return len(b.Copies)+len(b.Fetch) == 0 }

// manyKeys is the number of keys from which a beat or a batch of requests counts as large.
const manyKeys = 32

// cloggedAfter is how long requests may be on their way before the stream counts as clogged.
const cloggedAfter = 3 * roundTripLimit

func isLarge(b *register.Beat) bool { return b != nil && len(b.Copies)+len(b.Fetch) >= manyKeys }

// outlet is the sending end of a stream. Only the Replica uses it, except for the queue and the flags.
type outlet struct {
	checkpoint *checkpoint // of the session
	instance   string
	queue      chan *register.Message
	bystander  func() bool    // as in sessionConfig
	beat       *register.Beat // the last queued beat
	beatAt     time.Time      // when beat was queued
	version    uint64         // of the members in the newest message that was queued

	// busy is set while a large beat is on its way. The register repeats a beat until the peer confirms it, so on a slow
	// link the repetitions would pile up and delay that confirmation.
	busy atomic.Bool
	// clogged is set while large batches of requests are dropped. The peer ignores requests that arrive late, and the
	// register repeats them, so the stream would otherwise never drain.
	clogged atomic.Bool
}

// send queues a message. It returns false if the message contains nothing new or the queue is full.
func (o *outlet) send(m register.Message) bool {
	if m.Members.Version != o.version {
		o.beat = nil // The next change of members waits for a beat under the new list, even an unchanged beat.
	}
	if o.isNeedlessRepeat(m.Beat) {
		m.Beat = nil
	}
	if isLarge(m.Beat) && o.busy.Load() {
		m.Beat = nil
	}
	if len(m.Requests) >= manyKeys && o.clogged.Load() {
		m.Requests = nil
	}
	if m.Beat == nil && len(m.Requests)+len(m.Replies) == 0 && m.Members.Version == o.version {
		return false
	}
	if len(o.queue) == cap(o.queue) {
		return false
	}
	if isLarge(m.Beat) {
		o.busy.Store(true)
	}
	o.queue <- new(m) // This is the only sender.
	o.version = m.Members.Version
	if m.Beat != nil {
		o.beat, o.beatAt = m.Beat, time.Now()
	}
	return true
}

// isNeedlessRepeat reports whether b, which may be nil, repeats the previous beat and need not be sent. A quiet beat is never
// repeated. Any other beat is repeated until the peer confirms it, but only rarely on the link of a bystander.
func (o *outlet) isNeedlessRepeat(b *register.Beat) bool {
	a := o.beat
	if a == nil || b == nil {
		return false
	}
	if quiet(a) && quiet(b) {
		sameProgress := a.Process == b.Process && a.Upto == b.Upto && a.SeenProcess == b.SeenProcess && a.SeenUpto == b.SeenUpto
		return sameProgress && slices.Equal(a.Configured, b.Configured)
	}
	isBystander := o.bystander != nil && o.bystander()
	return isBystander && time.Since(o.beatAt) < bystanderRepeatAfter && reflect.DeepEqual(a, b)
}

// awaitDelivery clears busy after the data that was written has arrived, and the peer has had as long again to answer.
func (o *outlet) awaitDelivery(s *session) {
	defer o.busy.Store(false)
	if s.pacer.pings.Wait(s.ctx) != nil {
		return
	}
	if took, err := s.mux.Ping(); err == nil {
		_ = timing.Sleep(s.ctx, took)
	}
}

// watchRequests updates clogged until the session ends. written is signalled after each large batch of requests.
func (o *outlet) watchRequests(s *session, written <-chan struct{}) {
	for s.pacer.pings.Wait(s.ctx) == nil {
		select {
		case <-s.ctx.Done():
			return
		case <-written:
		}
		answered := s.startPing()
		var err error
		select {
		case err = <-answered:
		case <-time.After(cloggedAfter):
			o.clogged.Store(true)
			err = <-answered
		}
		if err != nil {
			s.fail(yamux.ErrKeepAliveTimeout)
		}
		if len(written) == 0 {
			o.clogged.Store(false)
		}
	}
}

// sendStates sends the store's messages over an outgoing session until the session ends.
func (m *Manager) sendStates(s *session) {
	stream, err := s.open(kindStates)
	if err != nil {
		s.fail(err)
		return
	}
	defer stream.Close()
	r, o := m.replica, &outlet{instance: s.instance, checkpoint: s.checkpoint, bystander: s.bystander, queue: make(chan *register.Message, outletQueue)}
	r.do(s.ctx, func() {
		if r.m == m && !s.over() {
			r.outlets[s.host] = o
			r.beatWithin(beatSoon)
		}
	})
	defer r.do(m.ctx, func() {
		if r.outlets[s.host] == o {
			delete(r.outlets, s.host)
			r.beatWithin(beatLater)
		}
	})
	written := make(chan struct{}, 1)
	s.wg.Go(func() { o.watchRequests(s, written) })
	for version := uint64(0); ; {
		select {
		case <-s.ctx.Done():
			return
		case message := <-o.queue:
			for _, part := range message.Split(frameTarget) {
				if part.Members.Version == version {
					part.Members.Nodes = nil
				}
				version = part.Members.Version
				frame := part.Append(make([]byte, 4, 512+64*(len(part.Requests)+len(part.Replies))))
				binary.BigEndian.PutUint32(frame, uint32(len(frame)-4)) //nolint:gosec // the receiver checks the limit
				if _, err := stream.Write(frame); err != nil {
					s.fail(err)
					return
				}
			}
			if len(message.Requests) >= manyKeys {
				notify.Send(written)
			}
			if isLarge(message.Beat) {
				s.wg.Go(func() { o.awaitDelivery(s) })
			}
		}
	}
}

// inlet is the receiving end of a stream. Only the Replica uses it.
type inlet struct {
	opened time.Time
	// These fields come from the last beat. The sender answers requests from its first beat on. A beat with process 0
	// means that its disk has failed, so it has stopped answering.
	process, seen uint64
	quiet         *register.Beat   // the beat itself, if it was quiet
	beatMembers   register.Members // the list that came with the beat

	members register.Members // from the newest message
}

func (in *inlet) answers() bool { return in != nil && in.process != 0 }

// receiveStates reads a peer's messages until the session ends. It first waits until this node has connected to the
// peer too, which proves that the sender is a configured peer.
func (m *Manager) receiveStates(stream *muxStream) {
	defer stream.Close()
	r, s, in := m.replica, stream.session, &inlet{opened: time.Now()}
	peerMaySend := !s.outgoing || s.duplex
	if r == nil || !peerMaySend || s.storing.Swap(true) {
		return
	}
	for changed := m.table.changed(); !m.registry.authentic(s); changed = m.table.changed() {
		select {
		case <-changed:
		case <-s.ctx.Done():
			return
		}
	}
	defer r.do(m.ctx, func() {
		if r.inlets[s.instance] == in {
			delete(r.inlets, s.instance)
			r.beatWithin(beatLater)
		}
	})
	stream.budget = math.MaxInt64
	reader, room := bufio.NewReaderSize(stream, 512), semaphore.NewWeighted(maxFrame)
	var members register.Members
	for {
		frame, err := readFrame[uint32](reader, "a message of the store", s.checkpoint.frameLimit())
		if err == nil {
			err = s.checkpoint.await(s.ctx, frame)
		}
		var message register.Message
		if err == nil {
			message, err = register.DecodeMessage(frame)
		}
		if message.Members.Version == members.Version {
			message.Members.Nodes = members.Nodes
		}
		members = message.Members
		if err == nil && members.Version > 0 && len(members.Nodes) == 0 {
			err = register.ErrEncoding
		}
		if err != nil {
			s.fail(err)
			return
		}
		size := int64(len(frame))
		if size > maxFrameKept {
			stream.Shrink()
		}
		if room.Acquire(s.ctx, size) != nil || !r.do(s.ctx, func() {
			room.Release(size)
			if c := s.checkpoint; c != nil {
				message = c.guard.StoreMessage(c.worker, message, r.node, r.now.Wall)
			}
			if r.m == m {
				r.receive(s.instance, in, message)
			}
		}) {
			return
		}
	}
}
