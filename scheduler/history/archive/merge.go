package archive

import (
	"bytes"
	"encoding/binary"
	jsonv1 "encoding/json"
	"encoding/json/v2"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/boltfile"
	"github.com/yacron2/yacron2/scheduler/history"
)

// stored is a record with its key in bucketLog.
type stored struct {
	history.Record
	number []byte
}

// decodeOptions make version 2 of encoding/json read what version 1 has written. Version 2 is about twice as fast, unless it
// must also report errors as version 1 does.
var decodeOptions = json.JoinOptions(jsonv1.DefaultOptionsV1(), jsonv1.ReportErrorsWithLegacySemantics(false))

// decode returns a record, or false if the record is missing or damaged.
func (t *txn) decode(number []byte) (s stored, ok bool) {
	s.number = bytes.Clone(number)
	t.unpacked = unpack(t.unpacked[:0], t.get(bucketLog, number))
	err := json.Unmarshal(t.unpacked, &s.Record, decodeOptions)
	return s, err == nil && s.Valid()
}

// load is like decode, but a missing or damaged record makes the transaction fail.
func (t *txn) load(number []byte) (s stored, ok bool) {
	s, ok = t.decode(number)
	if !ok {
		t.fail(fmt.Errorf("%w: record %x cannot be read (yacron2 snapshot save discards damaged records; "+
			"if the error remains, stop the agent and move archive.db away)", boltfile.ErrDamaged, number))
	}
	return s, ok
}

// lookUp returns the entry of exactly this record, or nil.
func (t *txn) lookUp(s series, p position) entry {
	id := t.get(bucketSeries, s.key(ofJob))
	if id == nil {
		return nil
	}
	return t.get(bucketIndex, join(id, p[:]))
}

// has reports whether exactly this record is stored. A restored copy does not count, because its texts may differ.
func (t *txn) has(s series, p position) bool {
	e := t.lookUp(s, p)
	return e != nil && !e.isRestored()
}

// add stores a record, removes the records that it replaces, and returns its number. It returns 0 if the same record or
// a better record is already stored.
func (t *txn) add(r history.Record) (number uint64) {
	s := seriesOf(r)
	p := positionOf(r)
	if t.has(s, p) {
		return 0
	}
	var replaced []stored
	for _, other := range t.related(r) {
		switch {
		case r.Replaces(other.Record):
			replaced = append(replaced, other)
		case other.Replaces(r), other.IsAboutSameEvent(r):
			return 0
		}
	}
	data, err := pack(r)
	if err != nil {
		return 0 // a time beyond the year 9999
	}
	for _, other := range replaced {
		t.remove(other)
	}
	id := t.seriesID(s.key(ofJob))
	value := make(entry, 0, 12+binary.MaxVarintLen64)
	value = binary.BigEndian.AppendUint64(value, t.next(bucketLog))
	value = append(value, id...)
	value = binary.AppendVarint(value, amountOf(r))
	if r.Restored {
		value = append(value, 1)
	}
	t.put(bucketLog, value.number(), data)
	t.put(bucketIndex, join(id, p[:]), value)
	t.put(bucketIndex, join(t.seriesID(s.key(ofAll)), p[:]), value)
	for _, link := range linksOf(r) {
		t.put(bucketLinks, append(link, value.number()...), hintOf(r))
	}
	return decodeNumber(value.number())
}

// related returns the records that r may replace, or be replaced by.
func (t *txn) related(r history.Record) (found []stored) {
	hint := hintOf(r)
	add := func(key []byte) {
		s, ok := t.load(key[len(key)-8:])
		isKnown := slices.ContainsFunc(found, func(other stored) bool { return bytes.Equal(other.number, s.number) })
		if ok && s.Job() == r.Job() && !isKnown {
			found = append(found, s)
		}
	}
	var firing time.Time
	if r.Missed != nil {
		firing = r.Missed.Firing
	} else {
		for key := range t.from(bucketLinks, linksOf(r)[0], nil) {
			add(key)
		}
		if r.Run == nil || r.Run.Firing.IsZero() {
			return found
		}
		firing = r.Run.Firing
	}
	for key, other := range t.from(bucketLinks, firingLink(r.Job(), firing), nil) {
		mayMatch := r.Run == nil || r.Run.Inferred || linkHint(other).isInferred() // Runs that are not inferred match only by ID.
		if mayMatch && hint.mayShareNode(other) {
			add(key)
		}
	}
	for key, other := range t.from(bucketLinks, missedLink(r.Job(), firing), nil) {
		if hint.mayShareNode(other) {
			add(key)
		}
	}
	return found
}

// seriesID returns the ID of a series, and creates it if necessary.
func (t *txn) seriesID(key []byte) []byte {
	id := t.get(bucketSeries, key)
	if id == nil {
		id = encodeNumber(t.next(bucketSeries))[8-len(seriesID{}):]
		t.put(bucketSeries, key, id)
	}
	return id
}

func (t *txn) remove(r stored) {
	s, p := seriesOf(r.Record), positionOf(r.Record)
	t.delete(bucketLog, r.number)
	t.delete(bucketIndex, join(t.get(bucketSeries, s.key(ofJob)), p[:]))
	t.delete(bucketIndex, join(t.get(bucketSeries, s.key(ofAll)), p[:]))
	for _, link := range linksOf(r.Record) {
		t.delete(bucketLinks, join(link, r.number))
	}
}
