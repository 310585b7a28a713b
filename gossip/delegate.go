package gossip

import (
	"errors"
	"fmt"

	"github.com/hashicorp/memberlist"

	"github.com/yacron2/yacron2/internal/notify"
)

// delegate connects memberlist to the election. Between voters and ordinary workers, it is the only way in which a
// node's job-set ID, members and vouches reach another node.
type delegate struct{ m *Manager }

var (
	_ memberlist.Delegate      = delegate{}
	_ memberlist.AliveDelegate = delegate{}
	_ memberlist.EventDelegate = delegate{}
)

// NodeMeta returns no metadata, because its limit of 512 bytes is too small for the state.
func (d delegate) NodeMeta(int) []byte { return nil }

// LocalState returns this node's full state for a push/pull.
func (d delegate) LocalState(bool) []byte { return d.m.publisher.stateJSON(maxInlineSummaries) }

// MergeRemoteState receives a peer's full state. It accepts only the answer to a push/pull that this node has started,
// because only that answer proves that the configured host is reachable and is the author of the state.
func (d delegate) MergeRemoteState(received []byte, _ bool) {
	stream, payload := d.m.transport.untag(received)
	if stream == nil || stream.fetch == nil || len(payload) == 0 {
		return
	}
	stream.fetch.state, stream.fetch.err = decodeState(payload, maxStateBytes)
}

// NotifyMsg receives a user message: an announcement in a packet, a digest on a stream that the peer has opened, or a
// delta on a stream that a link has opened.
func (d delegate) NotifyMsg(received []byte) {
	switch stream, payload := d.m.transport.untag(received); {
	case stream == nil:
		d.handleAnnouncement(payload)
	case stream.fetch == nil:
		d.answerDigest(stream, payload)
	default:
		stream.fetch.err = stream.fetch.state.applyDelta(payload)
	}
}

// handleAnnouncement starts an exchange with a peer that has a new version of its state. Any member can forge an
// announcement, so it has no other effect.
func (d delegate) handleAnnouncement(payload []byte) {
	instance, version, ok := parseAnnouncement(payload)
	if !ok || instance == d.m.cfg.InstanceID {
		return
	}
	for _, l := range d.m.registry.linksTo(instance) {
		if d.m.table.announced(l.row, version) {
			notify.Send(l.want)
		}
	}
}

// answerDigest sends a peer the changes that it is missing. It may block, because memberlist serves each stream in a
// separate goroutine. A peer that gets no answer falls back to a push/pull.
func (d delegate) answerDigest(stream *memberStream, payload []byte) {
	answer, err := d.m.publisher.deltaJSON(payload)
	if err == nil {
		err = d.m.members.SendReliable(stream.destination(), answer)
	}
	if err != nil {
		d.m.log.Debug("cannot send state changes", "instance", stream.session.instance, "error", sanitize(err.Error()))
	}
}

// GetBroadcasts returns the newest announcement, until it has been repeated often enough.
func (d delegate) GetBroadcasts(overhead, limit int) [][]byte {
	return d.m.announcer.broadcasts.GetBroadcasts(overhead, limit)
}

// memberlist calls the remaining methods while it holds its lock, so they must not block.

// errUnknownMember rejects instances that do not belong to this cluster.
var errUnknownMember = errors.New("no configured host is bound to this instance")

// NotifyAlive admits only this node and the instances bound to configured hosts, which keeps the membership fixed. A
// member must have the address from labelIP and this build's protocol versions, because one incompatible member would
// make every push/pull fail.
func (d delegate) NotifyAlive(n *memberlist.Node) error {
	if n.Name != d.m.cfg.InstanceID && !d.m.registry.bound(n.Name) {
		return errUnknownMember
	}
	if !n.Addr.Equal(labelIP(n.Name)) || n.Port != labelPort || len(n.Meta) > 0 {
		return errors.New("address does not match the instance ID")
	}
	const version = memberlist.ProtocolVersion2Compatible
	if n.PMin > version || n.PMax < version || n.PCur != version || n.DMin != 0 || n.DCur != 0 {
		return fmt.Errorf("protocol versions %d-%d-%d, %d-%d-%d are incompatible", n.PMin, n.PCur, n.PMax, n.DMin, n.DCur, n.DMax)
	}
	return nil
}

// NotifyJoin does nothing, because a member is admitted only after a link has connected to it.
func (d delegate) NotifyJoin(*memberlist.Node) {}

// NotifyLeave starts an exchange with the member. Only the outcome of that exchange changes the member's row.
func (d delegate) NotifyLeave(n *memberlist.Node) {
	for _, l := range d.m.registry.linksTo(n.Name) {
		notify.Send(l.want)
	}
}

// NotifyUpdate does the same as NotifyLeave.
func (d delegate) NotifyUpdate(n *memberlist.Node) { d.NotifyLeave(n) }
