package kubernetes

// Versions before 0.3 keep claims instead of states: a floor, and one watermark for each job. They claim only
// firings after both. This file keeps either version from starting what the other has granted.

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/kubernetes/packed"
)

const (
	claimsKey   = "yacron2/claims"
	runningKeys = "yacron2/running." // prefix of the marks that list a process's running jobs

	// Claims are base64 of the format, the floor and the watermarks. A watermark is the hash of a job's name, an
	// instant, and the number of its owner.
	claimsFormat = 1
	claimsHeader = 1 + instantSize
	instantSize  = 5 // Unix seconds, big-endian
	markSize     = 8 + instantSize + 2
)

var (
	errNoClaims = errors.New("the Lease has no claim record")
	// A record in an unknown format must not be replaced.
	errClaimsFormat = errors.New("the claim record was written by another version")
)

// Tidy removes the running marks that older versions have not written for an hour.
func (s *Store) Tidy(ctx context.Context, _ lease.Hold, now time.Time) error {
	return s.annotateOnly(ctx, func(l *coordination.Lease) (bool, error) {
		n := len(l.Annotations)
		maps.DeleteFunc(l.Annotations, func(key, text string) bool {
			return strings.HasPrefix(key, runningKeys) && key != statesKey && writtenAt(text) < now.Add(-time.Hour).Unix()
		})
		return len(l.Annotations) < n, nil
	})
}

// encodeFloor returns claims without watermarks.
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
	case len(b) < claimsHeader || (len(b)-claimsHeader)%markSize != 0:
		return 0, errors.New("corrupt claim record: truncated")
	}
	instant := func(b []byte) int64 { return int64(b[0])<<32 | int64(binary.BigEndian.Uint32(b[1:])) }
	newest := instant(b[1:])
	for b = b[claimsHeader:]; len(b) > 0; b = b[markSize:] {
		newest = max(newest, instant(b[8:]))
	}
	return newest, nil
}

// fence raises the fence of the states over all that was claimed or granted without a trace in them, and returns
// the lowest floor that may replace the claims.
//
// The states remember the floor that was written with them. Any other floor is that of an older version, of a
// new Lease, or of states that were lost since.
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

// ensureFloor replaces missing or corrupt claims with a floor. The result logs that, after the write.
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
