package lease

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/yacron2/yacron2/election"
)

// batch is the state of one call of Records.Claim. It assumes at first that no record exists.
// If a write is refused because that was wrong, Saw stores the actual records, and Next
// computes another write from them: firings of other processes are denied, and those of this
// process (written by a request whose response was lost) are granted.
type batch struct {
	me       claimant
	firings  []election.Firing
	verdicts []election.Verdict
	records  map[string]*batchRecord // by key; only records with undecided firings
}

type batchRecord struct {
	asked    []int // indexes of firings
	given    []int // the subset of asked that the latest write claims
	revision uint64
	claims   claimRecord
}

// claimWrite is one record to write.
type claimWrite struct {
	Key      string // as returned by claimKey
	Revision uint64 // of the record that is replaced; 0: it does not exist
	Data     []byte
}

func newBatch(me claimant, firings []election.Firing) *batch {
	b := &batch{me: me, firings: firings, verdicts: make([]election.Verdict, len(firings)), records: map[string]*batchRecord{}}
	for i, f := range firings {
		key := claimKey(f.Job, f.At)
		if b.records[key] == nil {
			b.records[key] = &batchRecord{}
		}
		b.records[key].asked = append(b.records[key].asked, i)
	}
	return b
}

// Verdicts returns the verdicts so far; firings without one are Pending.
func (b *batch) Verdicts() []election.Verdict { return b.verdicts }

// Next returns the next records to write, within the limits but at least one; none if every
// firing has a verdict. Firings at or before the floor are denied.
func (b *batch) Next(floor time.Time, maxRecords, maxBytes int) []claimWrite {
	var writes []claimWrite
	size := 0
	for _, key := range slices.Sorted(maps.Keys(b.records)) {
		r := b.records[key]
		r.given = nil
		next := r.claims.Clone()
		for _, i := range r.asked {
			f := b.firings[i]
			v, settled := r.claims.verdict(f, b.me.Instance, floor)
			if settled {
				b.verdicts[i] = v
				continue
			}
			r.given = append(r.given, i)
			next.Give(f.Job, b.me)
		}
		if len(r.given) == 0 {
			delete(b.records, key)
			continue
		}
		data := JSON(next)
		if len(writes) == maxRecords || len(writes) > 0 && size+len(data) > maxBytes {
			break
		}
		size += len(data)
		writes = append(writes, claimWrite{Key: key, Revision: r.revision, Data: data})
	}
	return writes
}

// Written grants the firings of a successful write.
func (b *batch) Written(writes []claimWrite) {
	for _, w := range writes {
		for _, i := range b.records[w.Key].given {
			b.verdicts[i] = election.Verdict{Outcome: election.Granted}
		}
		delete(b.records, w.Key)
	}
}

// Saw stores the actual state of a record after a refused write.
func (b *batch) Saw(key string, data []byte, revision uint64) error {
	claims, err := decodeClaims(data)
	if err != nil {
		return err
	}
	if r := b.records[key]; r != nil {
		r.claims, r.revision = claims, revision
	}
	return nil
}

// verdict returns the verdict for a firing that the instance claims, if the record or the
// floor decides it.
func (c *claimRecord) verdict(f election.Firing, instance string, floor time.Time) (v election.Verdict, settled bool) {
	switch holder, given := c.holder(f.Job); {
	case given && holder.Instance == instance:
		return election.Verdict{Outcome: election.Granted}, true
	case given:
		name := cmp.Or(holder.Node, holder.Instance)
		return election.Verdict{Outcome: election.Denied, Holder: name, Code: string(election.RefusedTaken),
			HolderID: strconv.FormatUint(holder.Token, 10), Held: true,
			Reason: "this firing was claimed by " + name}, true
	case !f.At.After(floor):
		return election.Verdict{Outcome: election.Denied, Code: string(election.RefusedTooOld),
			Reason: fmt.Sprintf("claims up to %s have been deleted, so it is unknown whether another process claimed this firing",
				floor.UTC().Format(time.RFC3339))}, true
	}
	return v, false
}

// lookUpClaims returns the verdicts for Store.Claimed. get returns the record with a key.
func lookUpClaims(firings []election.Firing, floor time.Time, get func(key string) ([]byte, error)) ([]election.Verdict, error) {
	known := map[string]claimRecord{}
	verdicts := make([]election.Verdict, len(firings))
	for i, f := range firings {
		key := claimKey(f.Job, f.At)
		claims, read := known[key]
		if !read {
			data, err := get(key)
			if err != nil {
				return nil, err
			}
			if claims, err = decodeClaims(data); err != nil {
				return nil, err
			}
			known[key] = claims
		}
		verdicts[i], _ = claims.verdict(f, "", floor)
	}
	return verdicts, nil
}
