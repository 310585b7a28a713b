package replication

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/scheduler/history"
)

// A store may keep every version of a page for a while, so a page normally contains only the changes since the previous
// page. When the changes stop, the node writes a whole page, which also contains the older changes that a returning
// node may need; see wholeDue. A node that has missed changes requests them in its own page, and receives them in the
// spare room of the following pages.
const (
	wholePage = 128 << 10 // bytes before compression
	// wholeEvery is the time between whole pages while the changes do not stop.
	wholeEvery = 5 * time.Minute
	// backlogKept is how long pages repeat a request or an answer while the other node is silent. The repetition is needed
	// because that node may not read every page.
	backlogKept = 10 * time.Second
	// olderGap is the delay after a page while a node catches up. On Kubernetes, pages compete with the grants.
	olderGap = time.Second
	// The delay after a page is entryGap for each new entry, but at least postGap and at most maxPostGap. Larger pages
	// compress better. They also contain fewer runs in progress, which would have to be sent again when they end.
	entryGap, postGap, maxPostGap = 100 * time.Millisecond, 400 * time.Millisecond, 4 * time.Second
)

// pageWriter decides when this node writes its page, and what the page contains.
type pageWriter struct {
	cfg     *Config
	pauses  *pauses
	changed chan struct{} // asks for a page
	urgent  chan struct{} // see hurry

	essentials essentialsQueue

	mu          sync.Mutex // guards what follows
	board       Board      // nil without a lease store
	upto        uint64     // the number of the last change that the store has
	news, whole time.Time  // when the last incremental page and the last whole page were published
	wholeSize   int        // of the last whole page, in bytes
	former      []string   // see message
	formerUpto  uint64
	read        bool               // the pages of the other nodes were read
	backlogs    map[string]backlog // by the replica ID of the other node
	orphans     map[string]orphan  // by node
}

// backlog lists the changes that this node and a peer needed from each other when the peer's newest page was read.
type backlog struct {
	missing   []history.Range
	requested []wanted
	at        time.Time
}

// wanted is a range of changes that a peer needs from this node.
type wanted struct {
	replicaID string // "" for this node's own changes
	history.Range
}

// use sets the Board. The next page will be a whole page.
func (w *pageWriter) use(b Board) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.board = b
	w.whole = time.Time{}
}

// target returns the Board or nil, and whether its pages were read.
func (w *pageWriter) target() (b Board, read bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.board, w.read
}

// stored returns upto, and whether there is a Board.
func (w *pageWriter) stored() (upto uint64, posted bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.upto, w.board != nil
}

// begin allows the first page.
func (w *pageWriter) begin() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.read {
		w.read = true
		w.hurry()
	}
}

func (w *pageWriter) setFormer(replicaIDs []string, upto uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.former, w.formerUpto = replicaIDs, upto
}

// hurry requests a page, and cuts the delay after the previous page down to postGap.
func (w *pageWriter) hurry() {
	notify.Send(w.urgent)
	notify.Send(w.changed)
}

// waitAfterPage waits for the delay after a page.
func (w *pageWriter) waitAfterPage(ctx context.Context, gap time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(min(gap, postGap)):
	}
	select {
	case <-ctx.Done():
	case <-w.urgent:
	case <-time.After(gap - postGap):
	}
}

// wholeDue reports whether it is time for a whole page. The interval grows with the size of the last whole page, so
// that a node that is often idle does not write more bytes in whole pages than a busy node.
func (w *pageWriter) wholeDue() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	age := time.Since(w.whole)
	if !w.news.After(w.whole) {
		return age >= goneAfter/4 // The page shows that this node still exists.
	}
	quiet := time.Since(w.news) >= compareEvery/2
	pause := wholeEvery * time.Duration(w.wholeSize) / wholePage
	return age >= wholeEvery || quiet && age >= pause
}

// publish writes this node's page. It returns the delay before the next page, or 0 if no page was written.
func (w *pageWriter) publish(whole bool) time.Duration {
	w.mu.Lock()
	b, upto, former, formerUpto := w.board, w.upto, w.former, w.formerUpto
	if !w.read { // A predecessor's page must be read before it is replaced, because it lists the former replicas.
		w.mu.Unlock()
		return 0
	}
	whole = whole || w.whole.IsZero()
	if whole {
		w.whole = time.Now()
	} else {
		w.news = time.Now()
	}
	missing, asked := w.pendingRanges()
	w.mu.Unlock()
	if b == nil || b.PageLimit() == 0 {
		return 0
	}

	news := history.Range{After: upto, Upto: math.MaxUint64}
	m := message{Former: former, FormerUpto: formerUpto}
	m.Pauses, m.Silences, m.Planned = w.pauses.withDecisions(b.PageLimit())
	if whole {
		news.After = 0
	}
	essentialsRoom := min(wholePage, b.PageLimit()-size(m)) / essentialsShare
	packed, essentialsStored := w.essentials.next(essentialsRoom, func() []history.Essential {
		return w.cfg.History.Replica.Essentials(w.cfg.Jobs(), b.PageLimit()/4)
	})
	m.Essentials = packed
	space := min(wholePage, b.PageLimit()-size(m))
	m.Missing = newestRanges(missing, space/8)
	m.Orphans = w.openOrphans(whole, space/3)
	m.Seen = w.cfg.Seen()
	rest, err := json.Marshal(m)
	if err != nil {
		return 0
	}
	free := b.PageLimit() - len(rest) - len(`"changes":,"older":[],`)
	space = min(wholePage, free)
	listLimit := free * 3 / 4
	if len(asked) > 0 && !whole {
		listLimit = free / 3
	}
	changes, encoded, err := encodeWithin(space, free, func(limit int) (history.Batch, bool) {
		changes := w.part(wanted{Range: news}, limit, b.PageLimit()/4)
		if size(changes.Running) > listLimit {
			changes.Whole, changes.Running = false, nil // the list would leave no room for records
		}
		return changes, limit <= 0
	})
	// Answer requests only while there is room for a large entry. A page without new changes has enough room.
	var older [][]byte
	room := min(space, free-len(encoded))
	for err == nil && len(older) < len(asked) && room > min(space/2, b.PageLimit()/3) {
		var part []byte
		_, part, err = encodeWithin(room, room, func(limit int) (history.Batch, bool) {
			return w.part(asked[len(older)], limit, b.PageLimit()/4), limit <= 0
		})
		older = append(older, part)
		room -= len(part) + len(",")
	}
	page := fmt.Appendf(nil, `{"changes":%s,"older":[%s],%s`, encoded, bytes.Join(older, []byte(",")), rest[1:]) // rest always has Seen
	if err != nil || len(page) > b.PageLimit() {
		return 0
	}
	if whole {
		w.mu.Lock()
		w.wholeSize = len(page)
		w.mu.Unlock()
	}
	upto = changes.Upto
	b.Publish(page, func() {
		if more := essentialsStored(); more {
			w.hurry()
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		w.upto = max(w.upto, upto)
	})

	gap := postGap
	if !whole && len(asked) == 0 {
		gap = min(max(time.Duration(len(changes.Entries))*entryGap, postGap), maxPostGap)
	}
	if len(asked)+len(missing) > 0 {
		gap = max(gap, olderGap)
	}
	return gap
}

// part returns the newest changes in a range. See history.Replica.Page for the limits.
func (w *pageWriter) part(of wanted, limit, entryLimit int) history.Batch {
	own, _ := w.cfg.History.ReplicaID()
	return shareable(w.cfg.History.Replica.Page(cmp.Or(of.replicaID, own), of.Range, limit, entryLimit), w.cfg.Node())
}

// pendingRanges returns the changes that this node needs and the changes that peers have requested, newest first; mu is held.
func (w *pageWriter) pendingRanges() (missing map[string][]history.Range, asked []wanted) {
	missing = make(map[string][]history.Range)
	for replicaID, d := range w.backlogs {
		if time.Since(d.at) > backlogKept {
			delete(w.backlogs, replicaID)
			continue
		}
		asked = append(asked, d.requested...)
		if len(d.missing) > 0 {
			missing[replicaID] = d.missing
		}
	}
	slices.SortFunc(asked, func(a, b wanted) int {
		return cmp.Or(cmp.Compare(b.replicaID, a.replicaID), cmp.Compare(b.Upto, a.Upto), cmp.Compare(a.After, b.After))
	})
	return missing, slices.CompactFunc(asked, func(a, b wanted) bool { return a.replicaID == b.replicaID && a.Upto == b.Upto })
}

// updateBacklog records which changes this node and the writer of a page need from each other. The two nodes write pages in
// turn until nothing is missing.
func (w *pageWriter) updateBacklog(page *message) {
	own, _ := w.cfg.History.ReplicaID()
	replicaID := page.Changes.ReplicaID
	d := backlog{w.cfg.History.Replica.Missing(replicaID), w.relayable(page), time.Now()}
	for _, of := range page.Missing[own] {
		d.requested = append(d.requested, wanted{Range: of})
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(d.missing)+len(d.requested)+len(w.backlogs[replicaID].missing) > 0 {
		notify.Send(w.changed)
	}
	w.backlogs[replicaID] = d
}
