package lease

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// claimShards is how many records share the claims of one instant, so that each
	// stays within the limits of a store: 10,000 jobs with names of 128 characters make
	// records of less than 200 kB.
	claimShards = 8

	// claimAge is the minimum retention of a claim record. It exceeds the longest delay of any firing. A
	// record is deleted only when the holder has observed it for this long by a monotonic clock and its
	// instant is this old by the wall clock.
	claimAge = 10 * time.Minute
)

// claimant is the process that has claimed a firing.
type claimant struct {
	Token    uint64 `json:"token"`
	Instance string `json:"instance"`
	Node     string `json:"node"`
}

// claimRecord stores which process has claimed which firings, for one shard of the jobs at one
// instant.
type claimRecord struct {
	Claimants []claimant     `json:"claimants"`
	Jobs      map[string]int `json:"jobs"` // by name: an index of Claimants
}

// holder returns the process that has claimed the job's firing, if any.
func (c *claimRecord) holder(job string) (claimant, bool) {
	i, given := c.Jobs[job]
	if !given {
		return claimant{}, false
	}
	return c.Claimants[i], true
}

// Give records a claim. The firing must not be claimed yet.
func (c *claimRecord) Give(job string, to claimant) {
	i := slices.Index(c.Claimants, to)
	if i < 0 {
		i = len(c.Claimants)
		c.Claimants = append(c.Claimants, to)
	}
	if c.Jobs == nil {
		c.Jobs = map[string]int{}
	}
	c.Jobs[job] = i
}

func (c *claimRecord) Clone() claimRecord {
	out := claimRecord{Claimants: slices.Clone(c.Claimants), Jobs: make(map[string]int, len(c.Jobs)+1)}
	for job, i := range c.Jobs {
		out.Jobs[job] = i
	}
	return out
}

func (c *claimRecord) Encode() ([]byte, error) { return json.Marshal(c) }

// decodeClaims is the inverse of Encode; nothing at all is an empty record. A record that
// does not make sense is an error: what it holds must not be given again.
func decodeClaims(data []byte) (claimRecord, error) {
	var c claimRecord
	if len(data) == 0 {
		return c, nil
	}
	if err := json.Unmarshal(data, &c); err != nil {
		return claimRecord{}, fmt.Errorf("record of claims: %w", err)
	}
	for job, i := range c.Jobs {
		if i < 0 || i >= len(c.Claimants) {
			return claimRecord{}, fmt.Errorf("record of claims: %q was given to claimant %d of %d", job, i, len(c.Claimants))
		}
	}
	return c, nil
}

// claimInstant has a fixed width and sorts like the instants it stands for.
const claimInstant = "20060102T150405.000000000Z"

// claimKey names the record of a firing, relative to those of its store: the instant,
// then the shard of the job. Keys sort by instant.
func claimKey(job string, at time.Time) string {
	h := fnv.New32a()
	_, _ = h.Write([]byte(job)) // never fails
	return formatFloor(at) + "/" + strconv.FormatUint(uint64(h.Sum32()%claimShards), 10)
}

// parseClaimKey returns the instant of a key.
func parseClaimKey(key string) (time.Time, error) {
	instant, shard, ok := strings.Cut(key, "/")
	if n, err := strconv.ParseUint(shard, 10, 8); !ok || err != nil || n >= claimShards {
		return time.Time{}, fmt.Errorf("claim key %q: want an instant, a slash and a number below %d", key, claimShards)
	}
	at, err := time.Parse(claimInstant, instant)
	if err != nil {
		return time.Time{}, fmt.Errorf("claim key %q: %w", key, err)
	}
	return at, nil
}

// formatFloor writes a pruning's floor as it is stored.
func formatFloor(at time.Time) string { return at.UTC().Format(claimInstant) }

// parseFloor is the inverse of formatFloor; nothing at all is the zero instant.
func parseFloor(text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	at, err := time.Parse(claimInstant, text)
	if err != nil {
		return time.Time{}, fmt.Errorf("floor of the claims: %w", err)
	}
	return at, nil
}

// pruning decides which records of claims may go. The highest instant that ever went is
// the floor, kept in the store: nothing at or below it is given any more, since it may
// have been before. So no clock that is wrong, however far, makes a firing run twice.
type pruning struct {
	seen sightings
}

// Due returns the floor up to which all records may go, of those with the given keys, in
// ascending order: zero if none may. now is the wall clock's, clock a steady one's.
func (p *pruning) Due(keys []string, now time.Time, clock time.Duration) (floor time.Time, err error) {
	looks := make(map[string]string, len(keys))
	for _, key := range keys {
		looks[key] = ""
	}
	if p.seen == nil {
		p.seen = sightings{}
	}
	p.seen.see(looks, clock)
	var errs []error
	for _, key := range keys {
		at, err := parseClaimKey(key)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		if p.seen.unchanged(key, clock) < claimAge || now.Sub(at) < claimAge {
			break
		}
		floor = at
	}
	return floor, errors.Join(errs...)
}
