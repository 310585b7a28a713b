package replication

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// Size limits in bytes of JSON. The network rejects messages above 900,000 bytes, and would reject every
// retry too.
const (
	maxBody    = 800_000
	maxState   = 700_000 // of the pauses, silences, planned periods and history.Seen in a message
	minChanges = 20_000  // the minimum room for changes in addition to that state
	maxEntry   = 150_000 // also fits beside that state, and exceeds a run with the longest texts and output
)

// A backlog travels in batches that start small, and grow while the link is fast. A broken connection then loses
// little work, and other requests do not wait for long.
const (
	firstBatch  = 32_000 // bytes
	batchGrowth = 5
	batchTime   = time.Second // how long a batch should take
)

// batchSize is the size of the next batch in one direction. The zero value means firstBatch.
type batchSize int

func (s *batchSize) bytes() int { return min(max(int(*s), firstBatch), maxBody) }

// adapt sets the size from the time that the last batch took. more is false at the end of a backlog and after a failure.
func (s *batchSize) adapt(took time.Duration, more bool) {
	if !more {
		*s = 0
		return
	}
	factor := min(float64(batchTime)/float64(max(took, 1)), batchGrowth)
	*s = batchSize(factor * float64(s.bytes()))
}

// maxListed is the number of IDs in history.Batch.Running that take about half of maxBody.
const maxListed = 12_000

// size returns the length of a value as JSON. Encoding errors are reported when it is sent.
func size(value any) int {
	data, _ := json.Marshal(value)
	return len(data)
}

// truncate returns the first items of a list that fit into limit bytes of JSON. It skips an item that would
// not even fit alone.
func truncate[T any](list []T, limit int) (kept []T) {
	room := limit
	for i := range list {
		n := size(&list[i]) + len(",")
		if n > limit {
			continue
		}
		room -= n
		if room < 0 {
			break
		}
		kept = append(kept, list[i])
	}
	return kept
}

// encodeWithin builds and encodes a batch. The limit is only an estimate, so it is lowered until the encoded batch takes
// at most room bytes or cannot get smaller.
func encodeWithin(limit, room int, batch func(limit int) (b history.Batch, minimal bool)) (history.Batch, []byte, error) {
	for ; ; limit = limit * 3 / 4 {
		b, minimal := batch(limit)
		if data, err := json.Marshal(b); len(data) <= room || minimal || err != nil {
			return b, data, err
		}
	}
}

const rangeSize = 36 // bytes of a history.Range

// newestRanges shortens the lists in a map to about limit bytes in all. Each keeps its first range.
func newestRanges(missing map[string][]history.Range, limit int) map[string][]history.Range {
	for replicaID, all := range missing {
		missing[replicaID] = all[:min(len(all), max(1, limit/rangeSize/len(missing)))]
	}
	return missing
}

// state returns what nodes compare besides their records, within maxState.
func (r *Replicator) state() ([]history.ClusterPause, []history.Silence, []history.PlannedPeriod, *history.Seen) {
	pauses, silences, planned := r.pauses.withDecisions(maxState)
	return pauses, silences, planned, r.cfg.Seen()
}

// stateLimit returns the size of the messages or pages that must have room for the pauses and silences.
func (r *Replicator) stateLimit() int {
	if board, _ := r.page.target(); board != nil {
		return cmp.Or(board.PageLimit(), maxState)
	}
	return maxState
}

// batch returns a replica's changes and their encoding. The encoding exceeds room bytes only if the batch has at most
// one entry.
func (r *Replicator) batch(replicaID string, after uint64, room int) (history.Batch, []byte, error) {
	b, data, err := encodeWithin(room, room, func(limit int) (history.Batch, bool) {
		b := shareable(r.cfg.History.Replica.Batch(replicaID, after, limit), r.cfg.Node())
		if len(b.Running) > maxListed {
			b.Whole = false // The list would make each message too large.
			b.Running = nil
		}
		return b, len(b.Entries) <= 1
	})
	if len(b.Entries) == 1 && len(data) > room && size(b.Entries) > maxEntry {
		r.log.Warn("a record is too large to be shared with other nodes", "number", b.Entries[0].Number, "bytes", len(data))
		b.Entries = nil
		data, err = json.Marshal(b)
	}
	return b, data, err
}

// shareable fills in Batch.Node if it is empty. It also removes the entries that other nodes would reject, because such
// an entry would block all later entries.
func shareable(b history.Batch, node string) history.Batch {
	b.Node = cmp.Or(b.Node, node)
	b.Entries = slices.DeleteFunc(b.Entries, malformedEntry)
	return b
}
