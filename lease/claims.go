package lease

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/election"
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

// with returns a copy of the record in which the firings with the indexes belong to the claimant.
func (c claimRecord) with(to claimant, firings []election.Firing, indexes []int) claimRecord {
	next := claimRecord{Claimants: slices.Clone(c.Claimants), Jobs: make(map[string]int, len(c.Jobs)+len(indexes))}
	maps.Copy(next.Jobs, c.Jobs)
	if !slices.Contains(next.Claimants, to) {
		next.Claimants = append(next.Claimants, to)
	}
	owner := slices.Index(next.Claimants, to)
	for _, i := range indexes {
		next.Jobs[firings[i].Job] = owner
	}
	return next
}

// verdict returns the verdict for a firing that the instance claims; Pending if the firing is free.
func (c claimRecord) verdict(f election.Firing, instance string, floor time.Time) election.Verdict {
	switch i, given := c.Jobs[f.Job]; {
	case given && c.Claimants[i].Instance == instance: // the response to its write was lost
		return election.Verdict{Outcome: election.Granted}
	case given:
		holder := c.Claimants[i]
		name := cmp.Or(holder.Node, holder.Instance)
		return election.Verdict{Outcome: election.Denied, Holder: name, Code: string(election.RefusedTaken),
			HolderID: strconv.FormatUint(holder.Token, 10), Held: true,
			Reason: "this firing was claimed by " + name}
	case !f.At.After(floor):
		return election.Verdict{Outcome: election.Denied, Code: string(election.RefusedTooOld),
			Reason: fmt.Sprintf("claims up to %s have been deleted, so it is unknown whether another process claimed this firing",
				floor.UTC().Format(time.RFC3339))}
	}
	return election.Verdict{Outcome: election.Pending}
}

// decodeClaims parses a stored record. No data is an empty record. A corrupt record is an error,
// because its firings must not be granted again.
func decodeClaims(data []byte) (claimRecord, error) {
	var c claimRecord
	if len(data) == 0 {
		return c, nil
	}
	if err := json.Unmarshal(data, &c); err != nil {
		return claimRecord{}, fmt.Errorf("invalid claim record: %w", err)
	}
	for job, i := range c.Jobs {
		if i < 0 || i >= len(c.Claimants) {
			return claimRecord{}, fmt.Errorf("invalid claim record: job %q refers to claimant %d of %d", job, i, len(c.Claimants))
		}
	}
	return c, nil
}

// claimInstant is a time layout of fixed width that sorts chronologically.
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

func formatFloor(at time.Time) string { return at.UTC().Format(claimInstant) }

// pruning decides which claim records can be deleted. The latest instant ever deleted is stored as
// the floor, and no firing at or before it is granted. A wrong clock therefore cannot make a firing
// run twice.
type pruning struct {
	seen map[string]time.Duration // when each key was first listed
}

// Due returns the instant up to which records can be deleted, or zero if none can. keys must be
// sorted. now is wall time and clock is monotonic time.
func (p *pruning) Due(keys []string, now time.Time, clock time.Duration) (floor time.Time, err error) {
	seen := make(map[string]time.Duration, len(keys))
	for _, key := range keys {
		since, known := p.seen[key]
		if !known {
			since = clock
		}
		seen[key] = since
	}
	p.seen = seen
	var errs []error
	for _, key := range keys {
		at, err := parseClaimKey(key)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		if clock-seen[key] < claimAge || now.Sub(at) < claimAge {
			break
		}
		floor = at
	}
	return floor, errors.Join(errs...)
}
