package replication

import (
	"bytes"
	"compress/flate"
	"encoding/json"
	"io"
	"slices"
	"sync"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// A rollout can replace all nodes of a lease backend in seconds, but their small pages need minutes to transfer the
// older records. When a new node appears, each node therefore uses part of its next pages to send the history.Essential
// records first. A node's last page also contains these records, for a successor that starts later.

const (
	// The essentials may take up to 1/essentialsShare of a page.
	essentialsShare = 3
	// packedEntry is a low estimate of the bytes that an entry takes after compression.
	packedEntry = 32
	// maxUnpacked limits the JSON of one page's essentials, in bytes.
	maxUnpacked = 4 << 20
)

// essentialsQueue holds the essentials that this node has yet to store in its pages.
type essentialsQueue struct {
	mu      sync.Mutex
	wanted  bool // the next page begins a new list
	waiting []history.Essential
	list    int // counts the lists, so that storing a page of an old list does not shorten the new list
}

// offer makes the next pages pass on the essentials from the beginning.
func (q *essentialsQueue) offer() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.wanted = true
}

// next returns the essentials for a page in at most room bytes of JSON, or nil. stored must be called once the store has
// that page, and reports whether more are waiting. load returns a new list. Only one call may be in progress.
func (q *essentialsQueue) next(room int, load func() []history.Essential) (packed []byte, stored func() (more bool)) {
	q.mu.Lock()
	wanted := q.wanted
	q.wanted = false
	q.mu.Unlock()
	var fresh []history.Essential
	if wanted {
		fresh = load() // without the lock, because it waits for the disk
	}

	q.mu.Lock()
	defer q.mu.Unlock()
	if wanted {
		q.waiting = fresh
		q.list++
	}
	list := q.list
	packed, rest := pack(q.waiting, room)
	return packed, func() bool {
		q.mu.Lock()
		defer q.mu.Unlock()
		if q.list == list && len(rest) < len(q.waiting) {
			q.waiting = rest
		}
		return len(q.waiting) > 0
	}
}

// pack compresses as many essentials from the start of the list as fit into room bytes of base64, and returns the
// remainder. It drops an entry that is too large on its own.
func pack(list []history.Essential, room int) (packed []byte, rest []history.Essential) {
	if len(list) == 0 {
		return nil, nil
	}
	var out bytes.Buffer
	compressor, _ := flate.NewWriter(nil, flate.DefaultCompression) // the level is valid
	for n := min(len(list), room/packedEntry); n > 0; n = n * 3 / 4 {
		data, err := json.Marshal(list[:n])
		if err != nil || len(data) > maxUnpacked {
			continue
		}
		out.Reset()
		compressor.Reset(&out)
		_, _ = compressor.Write(data) // writes to a buffer cannot fail
		_ = compressor.Close()
		if out.Len() <= room*3/4 {
			return out.Bytes(), append(rest, list[n:]...) // a copy, so that an empty rest holds no memory
		}
	}
	return nil, list[1:]
}

// mergeEssentials merges the result of pack, and announces what is new.
func (r *Replicator) mergeEssentials(packed []byte) error {
	if len(packed) == 0 {
		return nil
	}
	var list []history.Essential
	unpacked := io.LimitReader(flate.NewReader(bytes.NewReader(packed)), maxUnpacked)
	if json.NewDecoder(unpacked).Decode(&list) != nil {
		return errMalformed
	}
	list = slices.DeleteFunc(list, func(e history.Essential) bool {
		return !election.Printable(e.ReplicaID, maxName) || malformedEntry(e.Entry)
	})
	if news := r.cfg.History.Replica.MergeEssentials(list); len(news) > 0 {
		r.cfg.OnRemoteRecords(news)
	}
	return nil
}
