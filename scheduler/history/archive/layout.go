package archive

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// format is the version of the file layout.
const format = "1"

type bucket uint8

// The buckets of the file. Numbers are big endian.
const (
	bucketMeta   bucket = iota
	bucketLog           // number → record, see pack
	bucketSeries        // series.key → series ID
	bucketIndex         // series ID, position → entry; each record is indexed under ofJob and under ofAll
	bucketLinks         // link, number → linkHint; finds the records of one run or firing, see linksOf
	bucketMarks         // job → mark
)

var bucketNames = [...]string{"meta", "log", "series", "index", "links", "marks"}

// fillPercent is how full a page of each bucket is after a split. The log is append-only, so its pages can be full.
var fillPercent = [len(bucketNames)]float64{0.5, 1, 0.6, 0.65, 0.9, 0.6}

// The keys in bucketMeta.
var (
	keyFormat   = []byte("format")
	keyID       = []byte("id")     // identifies this archive, and thus the numbering of bucketLog
	keyBegan    = []byte("began")  // since when records were kept, here or by a node whose records were copied
	keyPruned   = []byte("pruned") // up to when the records of all jobs were pruned
	keyAlive    = []byte("alive")  // the last write
	keyGaps     = []byte("gaps")
	keyMigrated = []byte("migrated")
	keyPeer     = []byte("peer ") // followed by a node name: how far its log was read
)

// series identifies a group of records that are equal in all fields that a query can filter by, except the time.
type series struct {
	Job     string `json:"job,omitempty"`
	Kind    string `json:"kind,omitempty"` // of annotations
	Status  string `json:"status,omitempty"`
	Node    string `json:"node,omitempty"`
	Trigger string `json:"trigger,omitempty"`
}

func seriesOf(r history.Record) series {
	s := series{Job: r.Job(), Status: r.Status(), Node: r.Node()}
	if r.Run != nil {
		s.Status = string(r.Run.Outcome) // The stored series ignore Run.ShownOutcome.
		s.Trigger = r.Run.Trigger
	} else if r.Annotation != nil {
		s.Kind = r.Annotation.Kind
	}
	return s
}

// The first byte of a key in bucketSeries says whether the series contains the records of one job or of all jobs.
const ofJob, ofAll = "j", "a"

func (s series) key(scope string) []byte { return s.appendKey(make([]byte, 0, 64), scope) }

func (s series) appendKey(key []byte, scope string) []byte {
	if scope == ofAll {
		s.Job = ""
	}
	key = append(append(key, scope...), s.Job...)
	for _, field := range [...]string{s.Kind, s.Status, s.Node, s.Trigger} {
		key = append(append(key, 0), field...)
	}
	return key
}

func parseSeries(key []byte) (s series) {
	rest := string(key[1:])
	for _, field := range []*string{&s.Job, &s.Kind, &s.Status, &s.Node, &s.Trigger} {
		*field, rest, _ = strings.Cut(rest, "\x00")
	}
	return s
}

// seriesID is the short name of a series in bucketIndex.
type seriesID [4]byte

// position is the sort key of a record: its time, followed by a hash that distinguishes records with the same time. A
// record has the same position on all nodes.
type position [16]byte

func positionOf(r history.Record) position {
	identity := seriesOf(r).appendKey(make([]byte, 0, 256), ofJob)
	switch {
	case r.Run != nil:
		identity = strconv.AppendBool(append(identity, r.Run.ID...), r.Run.Inferred)
		identity = strconv.AppendUint(append(identity, ' '), nanos(r.Run.FinishedAt), 10)
	case r.Missed != nil:
		identity = strconv.AppendUint(append(identity, r.Missed.Code...), nanos(r.Missed.At), 10)
		identity = strconv.AppendInt(append(identity, ' '), r.Missed.Count, 10)
	default:
		identity = append(identity, r.Annotation.ID...)
	}
	p := startOf(r.Time())
	sum := sha256.Sum256(identity)
	copy(p[8:], sum[:])
	return p
}

// startOf returns the lowest position at the given time.
func startOf(at time.Time) (p position) {
	binary.BigEndian.PutUint64(p[:], nanos(at))
	return p
}

func (p position) time() time.Time {
	return time.Unix(0, int64(decodeNumber(p[:])&math.MaxInt64)).UTC()
}

// nanos returns the nanoseconds since 1970, limited to the years up to 2262.
func nanos(at time.Time) uint64 { return uint64(max(0, at.Sub(time.Unix(0, 0)))) }

// entry is a value in bucketIndex: the number of the record, the ID of its job's series, and its amount (see amountOf).
// The entry of a restored record has one more byte, which earlier versions ignore.
type entry []byte

func (e entry) number() []byte   { return e[:8] }
func (e entry) series() seriesID { return seriesID(e[8:12]) }

func (e entry) amount() int64 {
	n, _ := binary.Varint(e[12:])
	return n
}

func (e entry) isRestored() bool {
	_, size := binary.Varint(e[12:])
	return len(e) > 12+size
}

// amountOf returns the number that the index stores for a record. For a run, this is the duration in microseconds, or
// -1 if the duration is unknown. For missed firings it is their count, and for a standing annotation it is 1.
func amountOf(r history.Record) int64 {
	switch {
	case r.Run != nil:
		if took, ok := r.Run.Duration(); ok {
			return took.Microseconds()
		}
		return -1
	case r.Missed != nil:
		return max(1, r.Missed.Count)
	case r.Annotation.Standing:
		return 1
	}
	return 0
}

// phrases are common parts of records. Each is stored as one control character, which halves the size of a record.
// Encoded JSON never contains control characters. The order of this list is part of the file format.
var phrases = []string{
	`{"run":{"id":"`, `","job":"`, `","firing":"20`, scheduledPhrase, `,"node":"`,
	successPhrase, `","outcome":"failure","exit_code":`, `,"started":"20`,
	`","finished":"20`, `","fail_reason":"`, `,"user_cpu":`, `,"system_cpu":`, `,"max_rss":`, `","trigger":"`,
	`","attempt":`, `{"missed":{"job":"`, `","at":"20`, `","code":"`, `","reason":"`, `{"note":{"id":"`, `","kind":"`,
}

const (
	scheduledPhrase = `","trigger":"schedule","attempt":1`
	successPhrase   = `","outcome":"success","exit_code":0,"started":"20`
)

// pack encodes a record with marshal, and replaces each of the phrases with its code.
func pack(r history.Record) ([]byte, error) {
	data, err := marshal(r)
	packed := data[:0]
	for len(data) > 0 {
		code, n := data[0], 1
		if code == '"' || code == ',' || code == '{' { // each phrase begins with one of these
			isNext := func(p string) bool { return len(p) <= len(data) && p[2] == data[2] && p == string(data[:len(p)]) }
			if i := slices.IndexFunc(phrases, isNext); i >= 0 {
				code, n = byte(i), len(phrases[i]) //nolint:gosec // there are fewer than 32
			}
		}
		packed = append(packed, code)
		data = data[n:]
	}
	return packed, err
}

// marshal encodes a record as JSON, without the fields that matter only to the agent that wrote the record.
func marshal(r history.Record) ([]byte, error) {
	if r.Run != nil {
		run := *r.Run
		run.Process = nil
		run.Token = 0
		run.Holder = 0
		run.Uses = nil
		run.Unreported = false
		run.Order = 0
		r.Run = &run
	}
	if r.Missed != nil {
		r.Missed = new(*r.Missed)
		r.Missed.Unreported = false
	}
	return json.Marshal(r)
}

// unpack appends the JSON of a packed record to data.
func unpack(data, packed []byte) []byte {
	for _, code := range packed {
		if int(code) < len(phrases) {
			data = append(data, phrases[code]...)
		} else {
			data = append(data, code)
		}
	}
	return data
}
