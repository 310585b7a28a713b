package kubernetes

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// MaxJobs is how many jobs with claimed firings one Lease has room for: a configuration
// with more Leader jobs cannot be coordinated through it.
const MaxJobs = 10_000

const (
	// watermarkRetention is the age at which a watermark is dropped. The floor still denies its
	// firings.
	watermarkRetention = 24 * time.Hour

	// The binary format: version, floor, and the watermarks sorted by job.
	claimsFormat = 1
	claimsHeader = 1 + instantSize
	instantSize  = 5 // seconds since 1970, big-endian: until the year 36812
	markSize     = 8 + instantSize + 2
	maxInstant   = instant(1)<<(8*instantSize) - 1
)

// instant is a scheduled time in Unix seconds.
type instant int64

// instantOf returns the instant of a firing. Further claims of one firing have a few
// nanoseconds more ([election.Firing.Claim]): they become the seconds after it, so that they
// are free until the job's next firing is claimed.
func instantOf(t time.Time) instant {
	s := t.Unix()
	if n := t.Nanosecond(); n < 60 {
		s += int64(n)
	} else {
		s++
	}
	return min(max(instant(s), 0), maxInstant)
}

func (i instant) time() time.Time { return time.Unix(int64(i), 0).UTC() }

func (i instant) String() string { return i.time().Format(time.RFC3339) }

// jobKey is a hash of a job's name. Among 10,000 jobs, the probability of a collision is 3 in
// 10^12.
type jobKey uint64

func keyOf(job string) jobKey {
	sum := sha256.Sum256([]byte(job))
	return jobKey(binary.BigEndian.Uint64(sum[:]))
}

// owner is the low 16 bits of leaseTransitions at the time of a claim, enough to distinguish recent
// holders.
type owner uint16

func (o owner) String() string { return strconv.FormatUint(uint64(o), 10) }

// watermark is the last claimed instant of one job.
type watermark struct {
	job jobKey
	at  instant
	by  owner
}

// claims holds the watermarks of a Lease. The zero value is empty.
type claims struct {
	floor instant
	marks []watermark // by job, each once
}

func byJob(w watermark, job jobKey) int { return cmp.Compare(w.job, job) }

// last returns the watermark of a job, which is not below the floor.
func (c *claims) last(job jobKey) (w watermark, claimed bool) {
	i, found := slices.BinarySearchFunc(c.marks, job, byJob)
	if found && c.marks[i].at > c.floor {
		return c.marks[i], true
	}
	return watermark{job: job, at: c.floor}, false
}

// raise moves watermarks up, each job's at most once; it never moves one down.
func (c *claims) raise(ws []watermark) {
	known := len(c.marks)
	for _, w := range ws {
		i, found := slices.BinarySearchFunc(c.marks[:known], w.job, byJob)
		switch {
		case !found:
			c.marks = append(c.marks, w)
		case c.marks[i].at < w.at:
			c.marks[i] = w
		}
	}
	if len(c.marks) > known {
		slices.SortFunc(c.marks, func(a, b watermark) int { return cmp.Compare(a.job, b.job) })
	}
}

// prune drops watermarks older than before, and the oldest ones in excess of most. It raises the
// floor to cover them, so that no firing becomes free.
func (c *claims) prune(before instant, most int) {
	if n := len(c.marks) - most; n > 0 {
		at := make([]instant, len(c.marks))
		for i, w := range c.marks {
			at[i] = w.at
		}
		slices.Sort(at)
		// Drop all watermarks of that instant: the floor denies it anyway.
		before = max(before, at[n-1]+1)
	}
	c.marks = slices.DeleteFunc(c.marks, func(w watermark) bool {
		if w.at >= before {
			return false
		}
		c.floor = max(c.floor, w.at)
		return true
	})
}

// encode returns the text that decodeClaims reads.
func (c *claims) encode() string {
	b := make([]byte, 0, claimsHeader+markSize*len(c.marks))
	b = append(b, claimsFormat)
	b = appendInstant(b, c.floor)
	for _, w := range c.marks {
		b = binary.BigEndian.AppendUint64(b, uint64(w.job))
		b = appendInstant(b, w.at)
		b = binary.BigEndian.AppendUint16(b, uint16(w.by))
	}
	return base64.RawStdEncoding.EncodeToString(b)
}

func appendInstant(b []byte, i instant) []byte {
	return append(b, byte(i>>32), byte(i>>24), byte(i>>16), byte(i>>8), byte(i)) //nolint:gosec // each byte in turn
}

func readInstant(b []byte) instant {
	return instant(b[0])<<32 | instant(binary.BigEndian.Uint32(b[1:]))
}

var (
	errNoClaims = errors.New("the Lease has no claim record")
	// A record in an unknown format must not be replaced.
	errClaimsFormat = errors.New("the claim record was written by another version")
)

// decodeClaims is the inverse of encode. It rejects anything that encode cannot produce, because a
// corrupt record must not free a firing.
func decodeClaims(text string) (*claims, error) {
	if text == "" {
		return nil, errNoClaims
	}
	b, err := base64.RawStdEncoding.Strict().DecodeString(text)
	switch {
	case strings.ContainsAny(text, "\r\n"): // the decoder would ignore them
		return nil, errors.New("corrupt claim record: contains line breaks")
	case err != nil:
		return nil, fmt.Errorf("corrupt claim record: %w", err)
	case len(b) < claimsHeader:
		return nil, errors.New("corrupt claim record: truncated")
	case b[0] != claimsFormat:
		return nil, fmt.Errorf("%w: format %d, expected %d", errClaimsFormat, b[0], claimsFormat)
	case (len(b)-claimsHeader)%markSize != 0:
		return nil, errors.New("corrupt claim record: truncated")
	}
	c := &claims{floor: readInstant(b[1:])}
	b = b[claimsHeader:]
	c.marks = make([]watermark, 0, len(b)/markSize+1)
	for ; len(b) > 0; b = b[markSize:] {
		w := watermark{job: jobKey(binary.BigEndian.Uint64(b)), at: readInstant(b[8:]), by: owner(binary.BigEndian.Uint16(b[8+instantSize:]))}
		if n := len(c.marks); n > 0 && c.marks[n-1].job >= w.job {
			return nil, errors.New("corrupt claim record: not sorted")
		}
		c.marks = append(c.marks, w)
	}
	return c, nil
}
