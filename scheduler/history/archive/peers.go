package archive

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// maxReply is the approximate size limit of a Reply, in bytes of JSON. Larger replies could delay the election, which
// uses the same connection.
const maxReply = 200 << 10

// maxSyncAge is how long a node can go without a comparison before it must ask what its peers have pruned meanwhile.
const maxSyncAge = time.Minute

// Request is what one archive asks another. Without Want and Marks, it asks for the list of records after Cursor.
type Request struct {
	Cursor cursor   `json:"cursor,omitzero"`
	Want   []uint64 `json:"want,omitempty"`  // asks for the records with these numbers
	Marks  *string  `json:"marks,omitempty"` // asks for the coverage of the jobs whose names sort after this name
	Room   int      `json:"room,omitempty"`  // replaces maxReply if it is smaller
}

// cursor is a place in the log of an archive.
type cursor struct {
	Archive string `json:"archive"` // the ID of the archive
	After   uint64 `json:"after"`
}

// Reply answers a Request.
type Reply struct {
	Cursor cursor    `json:"cursor,omitzero"` // after the last of Offers or Records
	Began  time.Time `json:"began,omitzero"`  // see Coverage
	// Expired is the time from which the archive once had records. The records from then until Began have expired.
	Expired time.Time `json:"expired,omitzero"`
	More    bool      `json:"more,omitempty"` // the reply was truncated, so another request is needed

	Offers  []offerList          `json:"offered,omitempty"`
	Records []history.Record     `json:"records,omitempty"`
	Pruned  map[string]time.Time `json:"pruned,omitempty"`
	Gaps    []history.Gap        `json:"gaps,omitempty"`
}

// offer summarizes a record, so that a node can decide whether to request it.
type offer struct {
	series
	number   uint64
	position position
	standing bool
}

func offerOf(number uint64, r history.Record) offer {
	return offer{seriesOf(r), number, positionOf(r), r.Annotation != nil && r.Annotation.Standing}
}

// offerList contains the offers of one series. Offers are packed, because each peer offers each record to each node.
type offerList struct {
	series
	Standing bool   `json:"standing,omitempty"`
	Packed   []byte `json:"packed"` // for each record, its position and its number
}

const (
	packedSize = len(position{}) + 8
	// offerCost is how many bytes an offer counts towards maxReply. The cost exceeds the real size, which keeps
	// Request.Want and the transactions short.
	offerCost = 100
)

// Answer serves the request of another node. Without a file, it returns the zero Reply.
func (a *Archive) Answer(q Request) (r Reply, err error) {
	if !a.hasFile() {
		return r, nil
	}
	room := maxReply
	if q.Room > 0 {
		room = min(room, q.Room)
	}
	fits := func(value any) bool {
		r.More = room <= 0
		if !r.More {
			room -= sizeOf(value)
		}
		return !r.More
	}
	err = a.readForPeer(func(t *txn) error {
		r.Cursor.Archive = string(t.get(bucketMeta, keyID))
		r.Began = timing.Later(t.time(keyBegan), a.oldest(t))
		if began := t.time(keyBegan); began.Before(r.Began) {
			r.Expired = began
		}
		switch {
		case q.Marks != nil:
			r.Pruned = make(map[string]time.Time)
			r.Gaps = a.gaps.after(r.Began)
			for job := range t.from(bucketMarks, nil, []byte(*q.Marks+"\x00")) {
				until := t.mark(string(job)).until()
				if !fits([]any{string(job), until}) {
					break
				}
				r.Pruned[string(job)] = until
			}
		case q.Want != nil:
			for _, n := range q.Want {
				if number := encodeNumber(n); t.get(bucketLog, number) != nil { // otherwise pruned or replaced
					s, ok := t.load(number)
					if !ok || !fits(s.Shortened()) {
						break
					}
					r.Records = append(r.Records, s.Shortened())
				}
				r.Cursor.After = n
			}
		default:
			if q.Cursor.Archive == r.Cursor.Archive {
				r.Cursor.After = q.Cursor.After
			}
			lists := make(map[offer]int) // indexes of r.Offers, by series and standing
			for number := range t.from(bucketLog, nil, encodeNumber(r.Cursor.After+1)) {
				s, ok := t.load(number)
				if !ok {
					break
				}
				o := offerOf(decodeNumber(number), s.Record)
				r.More = room <= 0
				if r.More {
					break
				}
				kind := offer{series: o.series, standing: o.standing}
				i, listed := lists[kind]
				if !listed {
					i = len(r.Offers)
					lists[kind] = i
					room -= sizeOf(o.series)
					r.Offers = append(r.Offers, offerList{series: o.series, Standing: o.standing})
				}
				r.Offers[i].Packed = append(r.Offers[i].Packed, o.position[:]...)
				r.Offers[i].Packed = append(r.Offers[i].Packed, number...)
				r.Cursor.After = o.number
				room -= offerCost
			}
		}
		return nil
	})
	return r, err
}

func sizeOf(value any) int {
	data, _ := json.Marshal(value) // The value was decoded from JSON, so it can be encoded.
	return len(data)
}

// puller copies the records that this node lacks, from one node at a time.
type puller struct {
	*Archive
	wake   chan struct{}
	behind atomic.Bool // see Coverage.CatchingUp

	// synced is when this node last had all records of a peer, or was last running. Later records that a peer has
	// pruned may never have arrived here. Only the goroutine of run uses synced and drained.
	synced  time.Time
	drained bool // this process has read a log to its end
	// downtime is the time from before this process until it first read a log to its end. compared has the nodes whose logs
	// it has read since. Only the goroutine of run uses them.
	downtime history.Span
	compared map[string]bool

	failures map[string]int // consecutive failures of each confined worker; used only by run

	mu       sync.Mutex // guards what follows
	queue    []string   // the nodes passed to CatchUp
	confined []string   // the nodes passed to CatchUpConfined
	asked    bool       // CatchUp was called before
}

// CatchUp copies missing records from another node in the background.
func (a *Archive) CatchUp(node string) {
	p := &a.puller
	p.mu.Lock()
	defer p.mu.Unlock()
	if !a.hasFile() || slices.Contains(p.queue, node) {
		return
	}
	if !p.asked {
		p.behind.Store(true)
	}
	p.queue = append(p.queue, node)
	p.asked = true
	notify.Send(p.wake)
}

func (p *puller) run() {
	p.failures = make(map[string]int)
	for p.wait(time.Hour, p.wake) {
		p.mu.Lock()
		nodes := p.queue
		p.queue = nil
		p.mu.Unlock()
		for _, node := range nodes {
			if err := p.pull(node); err != nil {
				p.cfg.Logger.Debug("cannot copy the archive of a node", "node", node, "error", err)
			} else {
				p.behind.Store(false)
			}
		}
		p.pullNextConfined()
	}
}

var errMalformed = errors.New("malformed reply")

// pull reads the log of a node to its end.
func (p *puller) pull(node string) error {
	var at cursor
	var began time.Time
	err := p.file.view(func(t *txn) error {
		at = p.cursorOf(t, node)
		began = t.time(keyBegan)
		return nil
	})
	for err == nil {
		start := time.Now()
		var r Reply
		r, err = p.cfg.Ask(p.ctx, node, Request{Cursor: at})
		if err != nil || r.Cursor.Archive == "" {
			return err
		}
		if r.More {
			p.behind.Store(true)
		}
		_, err = p.fetch(p.ctx, node, r.Offers, maxReply)
		if err == nil && len(r.Offers) > 0 {
			at = r.Cursor
			p.setCursor(node, at)
		}
		switch {
		case err != nil:
		case !r.More:
			now := p.cfg.Now()
			wasAway := !p.drained || now.Sub(p.synced) > maxSyncAge
			if wasAway || timing.Later(r.Began, p.pruner.ageLimit()).Before(began) {
				err = p.pullCoverage(node)
			}
			if err == nil {
				p.recordExpired(node, r, now)
				p.synced = now
				p.drained = true
			}
			return err
		case !p.wait(time.Since(start), nil): // Use at most half of a CPU core.
			return p.ctx.Err()
		}
	}
	return err
}

// fetch requests and stores the offered records that this node lacks and has not pruned, in replies of about
// room bytes. It returns how many records have arrived, also after an error.
func (p *puller) fetch(ctx context.Context, node string, offers []offerList, room int) (received int, err error) {
	if len(offers) == 0 {
		return 0, nil
	}
	var unwritten map[position]bool
	if p.writeError() == nil { // While writes fail, the pending records may be dropped.
		unwritten = p.unwritten()
	}
	var want []uint64
	err = p.readForPeer(func(t *txn) error {
		oldest := p.oldest(t)
		for _, o := range offers {
			if len(o.Packed)%packedSize != 0 {
				return errMalformed
			}
			for packed := range slices.Chunk(o.Packed, packedSize) {
				at := position(packed)
				known := unwritten[at] || t.has(o.series, at)
				if !known && (o.Standing || !t.pruned(o.series, at, oldest)) {
					want = append(want, decodeNumber(packed[len(at):]))
				}
			}
		}
		slices.Sort(want) // the pages of the indexes fill best in this order
		return nil
	})
	for err == nil && len(want) > 0 {
		if p.pruner.diskFull.Load() {
			return received, ErrDiskFull
		}
		var r Reply
		r, err = p.cfg.Ask(ctx, node, Request{Want: want, Room: room})
		if err != nil {
			return received, err
		}
		done := slices.Index(want, r.Cursor.After)
		if done < 0 {
			return received, errMalformed
		}
		_, err = p.store(r.Records)
		want = want[done+1:]
		received += len(r.Records)
	}
	return received, err
}

// pullCoverage adopts a peer's coverage for the periods in which this node did not receive records.
func (p *puller) pullCoverage(node string) error {
	c := Coverage{Pruned: make(map[string]time.Time)}
	for after := ""; ; {
		r, err := p.cfg.Ask(p.ctx, node, Request{Marks: &after})
		if err != nil {
			return err
		}
		maps.Copy(c.Pruned, r.Pruned)
		c.Began, c.Gaps = r.Began, r.Gaps
		if !r.More || len(r.Pruned) == 0 {
			return errors.Join(p.inherit(c, p.cfg.Now()), p.adoptMarks(c.Pruned))
		}
		after = slices.Max(slices.Collect(maps.Keys(r.Pruned)))
	}
}

// recordExpired records a gap if a peer's records have expired before this node could copy them. This node cannot tell
// that from its own age limit, because its retention time catches up only slowly after a long downtime.
func (p *puller) recordExpired(node string, r Reply, now time.Time) {
	away := history.Span{First: p.synced, Last: now}
	if !p.drained {
		p.downtime = away
		p.compared = make(map[string]bool)
	}
	if !p.compared[node] { // The nodes that were read before may have been down too.
		p.compared[node] = true
		away = p.downtime
	}
	from, to := timing.Later(away.First, r.Expired), timing.Earlier(away.Last, r.Began)
	if !r.Expired.IsZero() && from.Before(to) {
		p.SetGap(history.Gap{ID: "expired " + away.First.UTC().Format(time.RFC3339), From: from, To: to})
	}
}

// adoptMarks marks a job's records as incomplete if a peer has pruned records that are newer than p.synced.
func (p *puller) adoptMarks(pruned map[string]time.Time) error {
	return p.file.update(func(t *txn) error {
		for job, at := range pruned {
			if at.After(p.synced) {
				t.markAbsent(job, at)
			}
		}
		return nil
	})
}
