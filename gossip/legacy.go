package gossip

// Versions before 0.3 vote on each firing, and have no part in the store. Their requests of the type "claim" are
// answered like all unknown ones.

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/election"
)

// generation is a prefix of the job-set IDs that nodes exchange. Versions before 0.3 read it as a different ID scheme,
// and this version treats an ID without the prefix in the same way. The two versions therefore see each other as
// drifted, and only one side can have a quorum.
const generation = "0.3-"

// legacyPeerText is the error of a peer whose job-set id has no generation.
const legacyPeerText = "it runs a version before 0.3: the cluster is being upgraded"

// encodeJobSet returns a job-set id as it is sent to peers.
func encodeJobSet(id string) string { return generation + id }

// decodeJobSet is the inverse of encodeJobSet. It also tells whether the sender is of a version before 0.3.
func decodeJobSet(sent string) (string, election.Legacy) {
	id, current := strings.CutPrefix(sent, generation)
	return id, election.Legacy{Older: !current}
}

// legacyAnswer returns the answer to a request of typeState for a confined worker before version 0.9. Such a worker
// expects its pool peers in the state and in the brief.
func (b briefing) legacyAnswer(worker string) *response {
	poolPeers, reachable := b.pool.peersOf(worker)
	b.brief.PoolPeers = poolPeers
	b.state.Members = slices.Concat(b.state.Members, reachable)
	state, err := b.state.encode()
	if err != nil || len(state) > smallStateBytes {
		return &response{Error: "this worker shares its jobs with more workers than its version supports: upgrade it"}
	}
	return &response{State: state, Brief: &b.brief}
}

// Versions before 0.6 require a trailer after the delegate state: the length of the state (32 bits) and a marker.
const (
	trailerLen  = 8
	trailerMark = "Y2s1"
)

// appendTrailer returns state with its trailer.
func appendTrailer(state []byte) []byte {
	out := binary.BigEndian.AppendUint32(slices.Clip(state), uint32(len(state))) //nolint:gosec // far below 4 GiB
	return append(out, trailerMark...)
}

// trimTrailer removes the trailer from a delegate state. The trailer is optional, so that a later version can omit it.
func trimTrailer(payload []byte) []byte {
	if len(payload) < trailerLen || !bytes.HasSuffix(payload, []byte(trailerMark)) {
		return payload
	}
	return payload[:len(payload)-trailerLen]
}
