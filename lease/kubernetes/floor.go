package kubernetes

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/lease/kubernetes/packed"
)

// The annotation claimsKey stores the floor: the time up to which firings may have been granted. The floor persists
// even if the states are lost. The annotation is the base64 encoding of a format byte and the floor.
const (
	claimsFormat = 1
	claimsHeader = 1 + instantSize
	instantSize  = 5 // Unix seconds, big-endian
)

var (
	errNoClaims        = errors.New("the Lease has no claim record")
	errClaimsTruncated = errors.New("corrupt claim record: truncated")
	// A record in an unknown format must not be replaced.
	errClaimsFormat = errors.New("the claim record was written by another version")
)

// encodeFloor returns the text of the claims annotation for a floor.
func encodeFloor(floor int64) string {
	b := binary.BigEndian.AppendUint64(nil, uint64(floor))[8-claimsHeader:] //nolint:gosec // after 1970
	b[0] = claimsFormat
	return base64.RawStdEncoding.EncodeToString(b)
}

// newestClaim returns the newest instant that claims cover, in Unix seconds.
func newestClaim(text string) (int64, error) {
	b, err := base64.RawStdEncoding.Strict().DecodeString(text)
	switch {
	case text == "":
		return 0, errNoClaims
	case err != nil:
		return 0, fmt.Errorf("corrupt claim record: %w", err)
	case len(b) >= claimsHeader && b[0] != claimsFormat:
		return 0, fmt.Errorf("%w: format %d, expected %d", errClaimsFormat, b[0], claimsFormat)
	case len(b) < claimsHeader:
		return 0, errClaimsTruncated
	}
	watermark, err := newestWatermark(b[claimsHeader:])
	if err != nil {
		return 0, err
	}
	return max(decodeInstant(b[1:]), watermark), nil
}

// decodeInstant reads the first instantSize bytes.
func decodeInstant(b []byte) int64 { return int64(b[0])<<32 | int64(binary.BigEndian.Uint32(b[1:])) }

// fence raises h.Fence to cover all claims and grants that the states do not record. It returns the lowest floor that
// may replace the claims.
//
// h.Floor is the floor that was written together with the states. If the Lease has a different floor, that floor was
// written either without states, as in a new Lease, or with states that have since been lost.
func (s *Store) fence(l *coordination.Lease, h *packed.Header) (floor int64, err error) {
	floor, err = newestClaim(l.Annotations[claimsKey])
	if errors.Is(err, errClaimsFormat) {
		return 0, s.annotationError(claimsKey, err)
	} else if err != nil {
		floor = s.firstFloor()
	}
	if floor != h.Floor {
		h.Fence = max(h.Fence, floor)
	}
	return max(floor, h.Fence), nil
}

// ensureFloor replaces missing or corrupt claims with a floor. It returns a function that logs the replacement, to be
// called after the write has succeeded.
func (s *Store) ensureFloor(l *coordination.Lease) (log func()) {
	_, err := newestClaim(l.Annotations[claimsKey])
	if err == nil || errors.Is(err, errClaimsFormat) {
		return func() {}
	}
	floor := s.firstFloor()
	annotate(l, claimsKey, encodeFloor(floor))
	return func() {
		if until := time.Unix(floor, 0).UTC().Format(time.RFC3339); errors.Is(err, errNoClaims) {
			s.cfg.Logger.Info("the Lease is new: earlier firings are not started", "until", until)
		} else {
			s.cfg.Logger.Warn("the Lease's claims are corrupt and were reset: earlier firings are not started", "error", err, "until", until)
		}
	}
}

// firstFloor returns the floor of a Lease whose claims are missing.
func (s *Store) firstFloor() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.server.floor(s.cfg.WallClock())
}
