package gossip

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"reflect"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
	"golang.org/x/sync/singleflight"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/timing"
)

// announcementLen is the size of a version announcement: the instance id (16 bytes)
// and the version of its state (64 bits).
const announcementLen = 24

// appendAnnouncement writes the announcement of an instance's version.
func appendAnnouncement(b []byte, instance string, version uint64) []byte {
	raw, _ := hex.DecodeString(instance)
	b = append(b, raw...)
	return binary.BigEndian.AppendUint64(b, version)
}

// parseAnnouncement reads an announcement; ok is false for anything else.
func parseAnnouncement(b []byte) (instance string, version uint64, ok bool) {
	if len(b) != announcementLen {
		return "", 0, false
	}
	return hex.EncodeToString(b[:16]), binary.BigEndian.Uint64(b[16:]), true
}

// announcement is a queued broadcast; a newer one replaces it.
type announcement []byte

func (a announcement) Invalidates(memberlist.Broadcast) bool { return true }
func (a announcement) Message() []byte                       { return a }
func (a announcement) Finished()                             {}

// joinDelay is how long a node waits before it announces that other nodes have joined, scaled by perExtraPeers. Every
// peer answers an announcement with an exchange, so starting a cluster would otherwise take N³ exchanges.
const joinDelay = time.Second

// announcer makes the peers fetch this node's state when it has changed.
type announcer struct {
	self     string // the instance ID
	table    *table
	registry *registry
	activity *activity
	members  *memberlist.Memberlist // set by Manager.Start
	timeout  time.Duration          // syncTimeout

	broadcasts memberlist.TransmitLimitedQueue
	pushing    sync.Mutex         // held during a push
	nextPush   singleflight.Group // the push that has not begun yet
}

// run sends new version numbers to the peers. In a large cluster, a version that only adds
// nodes goes to those nodes at once, and to the others when no more nodes join. Scheduled rounds
// limit how long that can take.
func (a *announcer) run(ctx context.Context) {
	var last wireState
	var delayed <-chan time.Time
	for ctx.Err() == nil {
		changed := a.table.changed()
		if now := a.table.reportNow(); now.Version != last.Version {
			delayed = nil
			delay := perExtraPeers(len(a.registry.dialledLinks()), joinDelay)
			joined, only := joinedSince(last, now)
			// A worker has no vote of its own, so joinedSince cannot tell when it gains a quorum.
			workerMetVoter := a.table.viewNow.Load().Worker() && len(now.MutualAgreeing) > len(last.MutualAgreeing)
			if only && delay > 0 && !workerMetVoter {
				for _, member := range joined {
					a.to(member.InstanceID, now.Version)
				}
				delayed = time.After(delay)
			} else {
				a.toAll(now.Version)
			}
			last = now
		}
		_ = timing.Sleep(ctx, paceGap(len(a.registry.dialledLinks())))
		select {
		case <-ctx.Done():
		case <-changed:
		case <-delayed:
			a.toAll(last.Version)
		}
	}
}

// joinedSince returns the members that are new in a state, and whether nothing else has changed: no
// list has lost an entry, and the node has not gained a quorum.
func joinedSince(then, now wireState) (joined []wireMember, only bool) {
	c := changesOf(then, now)
	quorate := func(s wireState) bool { return 1+len(s.MutualAgreeing) >= election.Quorum(s.ClusterSize) }
	if len(c.GoneMembers)+len(c.GoneAgreeing)+len(c.GoneVouched) > 0 || quorate(then) != quorate(now) {
		return c.Members, false
	}
	then.Version, then.Members, then.MutualAgreeing, then.QuorateVouched = now.Version, now.Members, now.MutualAgreeing, now.QuorateVouched
	return c.Members, reflect.DeepEqual(then, now)
}

// toAll sends a version over all open sessions, and for a while through memberlist's gossip.
func (a *announcer) toAll(version uint64) {
	a.broadcasts.QueueBroadcast(announcement(appendAnnouncement(nil, a.self, version)))
	for _, l := range a.registry.dialledLinks() { // For the others, see announceBriefings.
		a.to(l.instance(), version)
	}
}

// to sends a version to one instance. If the announcement is lost, the next scheduled round finds the change.
func (a *announcer) to(instance string, version uint64) {
	s, message := a.registry.route(instance), appendAnnouncement(nil, a.self, version)
	switch {
	case s == nil:
	case s.duplex: // memberlist does not run over this session
		if !s.announced.Swap(true) && !s.send(append([]byte{msgUser}, message...)) {
			s.announced.Store(false)
		}
	default:
		_ = a.members.SendBestEffort(&memberlist.Node{Name: instance, Addr: labelIP(instance), Port: labelPort}, message)
	}
}

// syncTimeout limits how long a push waits for a peer to fetch the state.
const syncTimeout = 3 * time.Second

// push makes every reachable peer fetch this node's state, and returns when all have done so or ctx ends. The error
// names the peers that have not. All calls that arrive during one push share the next push.
func (a *announcer) push(ctx context.Context) error {
	result := a.nextPush.DoChan("", func() (any, error) {
		if !a.activity.enter() {
			return nil, nil
		}
		defer a.activity.leave()
		a.pushing.Lock()
		defer a.pushing.Unlock()
		a.nextPush.Forget("")
		return nil, a.syncWith(context.Background(), a.registry.outgoing())
	})
	select {
	case r := <-result:
		return r.Err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// syncWith makes the peers of some sessions fetch this node's state. The error names the peers that have not.
func (a *announcer) syncWith(ctx context.Context, sessions []*session) error {
	ctx, cancel := context.WithTimeout(ctx, a.timeout)
	defer cancel()
	q := &request{Type: typeSync, Version: a.table.reportNow().Version}
	errs := make([]error, len(sessions))
	lists.Parallel(sessions, func(i int, s *session) {
		if _, err := s.ask(ctx, q); err != nil {
			errs[i] = fmt.Errorf("cannot notify %s: %s", s.host, sanitize(err.Error()))
		}
	})
	return errors.Join(errs...)
}

// answerSync fetches the state of a peer until it has at least the given version.
func (a *announcer) answerSync(s *session, version uint64) *response {
	links := a.registry.linksTo(s.instance)
	if len(links) == 0 {
		return &response{Error: errUnknownMember.Error()}
	}
	l, timeout := links[0], time.After(a.timeout)
	for first := true; ; first = false {
		changed := a.table.changed()
		if r := a.table.read(l.row); r.peer.InstanceID == s.instance && r.peer.Status.Fresh() && r.version >= version {
			return &response{}
		}
		if first {
			notify.Send(l.want)
			notify.Send(l.kick)
		}
		select {
		case <-changed:
		case <-timeout:
			return &response{Error: "state exchange timed out"}
		case <-s.ctx.Done():
			return &response{Error: "the session has ended"}
		}
	}
}
