package gossip

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/hashicorp/memberlist"

	"github.com/yacron2/yacron2/internal/notify"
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

// delegate implements memberlist's callbacks. Most run under memberlist's lock and must not block.
type delegate struct{ m *Manager }

// NodeMeta returns nothing: memberlist panics if the metadata is too long.
func (d delegate) NodeMeta(int) []byte { return nil }

// NotifyMsg takes a version announcement. It may be forged; it only leads to an
// exchange, and a version counts once.
func (d delegate) NotifyMsg(b []byte) {
	if instance, version, ok := parseAnnouncement(b); ok && instance != d.m.cfg.InstanceID {
		d.want(d.m.table.announced(instance, version))
	}
}

// GetBroadcasts returns the announcement that is still to be repeated.
func (d delegate) GetBroadcasts(overhead, limit int) [][]byte {
	return d.m.broadcasts.GetBroadcasts(overhead, limit)
}

// LocalState returns the advertised state with its trailer.
func (d delegate) LocalState(bool) []byte {
	if !d.m.enter() {
		return nil
	}
	defer d.m.leave()
	return appendTrailer(d.m.stateJSON())
}

// MergeRemoteState discards: memberlist does not say whose state it is, and what a
// peer pushes looks the same as what this node asked for. States are taken from the
// streams that links opened, see link.exchange.
func (d delegate) MergeRemoteState([]byte, bool) {}

// errUnknownMember keeps members out of memberlist that are not of this cluster.
var errUnknownMember = errors.New("no configured host is bound to this instance")

// NotifyAlive accepts this node and the instances bound to configured hosts, under
// their own label and with the protocol versions of this build's memberlist; one
// member with others would make every push fail.
func (d delegate) NotifyAlive(n *memberlist.Node) error {
	if n.Name != d.m.cfg.InstanceID && !d.m.table.bound(n.Name) {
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

// NotifyJoin does nothing: a member can only join through a link that is fetching its state.
func (d delegate) NotifyJoin(*memberlist.Node) {}

// NotifyLeave starts an exchange with the member, because only its own answer counts.
func (d delegate) NotifyLeave(n *memberlist.Node) {
	if n.Name != d.m.cfg.InstanceID {
		d.want(d.m.table.boundTo(n.Name))
	}
}

// NotifyUpdate does the same as NotifyLeave.
func (d delegate) NotifyUpdate(n *memberlist.Node) { d.NotifyLeave(n) }

// want requests an exchange with the peers in the rows.
func (d delegate) want(rows []int) {
	for _, row := range rows {
		notify.Send(d.m.links[row].want)
	}
}
