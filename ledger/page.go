package ledger

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Board is a store in which each node keeps a page that the others read.
type Board interface {
	Publish(page []byte)
	PageLimit() int // bytes
}

// A store may keep every version of a page for a while. So a page has only the changes since the one before it. A whole
// page, with all that a node that was away may lack, follows when the changes stop. A node that has
// missed some says so in its own page, and gets them in the room that the next pages have left.
const (
	wholePage = 128 << 10 // bytes before compression
	// wholeEvery is the time between whole pages while the changes do not stop.
	wholeEvery = 5 * time.Minute
	// debtKept is how long the pages repeat a request or its answer to a silent node, which may read only some of them.
	debtKept = 10 * time.Second
	// olderGap is the delay after a page while a node catches up. On Kubernetes, pages compete with the grants.
	olderGap = time.Second
	// The delay after a page is entryGap for each of its new entries, from postGap to maxPostGap. Larger pages
	// compress better, and have fewer runs in progress, which are sent again when they end.
	entryGap, postGap, maxPostGap = 100 * time.Millisecond, 400 * time.Millisecond, 4 * time.Second
)

// formerKept bounds message.Former.
const formerKept = 8

// posting is what this node knows of its Board.
type posting struct {
	Board                 // nil: there is none
	upto        uint64    // the number of the last change that was published
	news, whole time.Time // when the last page of each kind was published
	former      []string  // see message
	read        bool      // the pages of the other nodes were read

	debts map[string]debt // by the origin of the other node
}

// debt is what two nodes lacked of each other when the newest page of the other one was read.
type debt struct {
	here, there []history.Range
	at          time.Time
}

// Post sets the Board used to reach other nodes in place of a Network; nil removes it.
func (l *Ledger) Post(b Board) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.board.Board, l.board.whole = b, time.Time{}
	l.listen()
}

// Shows reports whether a page of this node has the newest decision on the job or pattern of a pause.
func (l *Ledger) Shows(page []byte, pause history.Pause) bool {
	return slices.ContainsFunc(l.cfg.Store.Pauses.Cluster(), func(p history.ClusterPause) bool {
		if p.Job != pause.Job || p.Pattern != pause.Pattern {
			return false
		}
		text, err := json.Marshal(p)
		return err == nil && bytes.Contains(page, text)
	})
}

// hurryPage asks for a page without the delay of a busy node.
func (l *Ledger) hurryPage() {
	notify.Send(l.urgent)
	notify.Send(l.changed)
}

// rest waits for the delay after a page.
func (l *Ledger) rest(gap time.Duration) {
	select {
	case <-l.ctx.Done():
	case <-time.After(min(gap, postGap)):
	}
	select {
	case <-l.ctx.Done():
	case <-l.urgent:
	case <-time.After(gap - postGap):
	}
}

// wholeDue reports whether it is time for a whole page.
func (l *Ledger) wholeDue() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := &l.board
	age := time.Since(b.whole)
	return b.news.After(b.whole) && (time.Since(b.news) >= compareEvery/2 || age >= wholeEvery) || age >= goneAfter/4
}

// publish writes this node's page. It returns the delay before the next one, or 0 if it has written none.
func (l *Ledger) publish(whole bool) time.Duration {
	l.mu.Lock()
	b := l.board
	if !b.read { // the page of a predecessor has yet to pass on its origins
		l.mu.Unlock()
		return 0
	}
	if whole = whole || b.whole.IsZero(); whole {
		l.board.whole = time.Now()
	} else {
		l.board.news = time.Now()
	}
	lacks, asked := b.open()
	l.mu.Unlock()
	if b.Board == nil || b.PageLimit() == 0 {
		return 0
	}
	pauses, seen, news := l.pauses.within(b.PageLimit()), l.cfg.Seen(), history.Range{After: b.upto, Upto: math.MaxUint64}
	if whole {
		news.After = 0
	}
	for limit := min(wholePage, b.PageLimit()); limit > 0; limit = limit * 3 / 4 { // batch sizes are estimates
		seen = shortened(seen, limit/4)
		changes := l.part(news, limit, b)
		if size(changes.Running) > (b.PageLimit()-size(pauses))*3/4 {
			changes.Whole, changes.Running = false, nil // the list would leave no room for records
		}
		gap := min(max(time.Duration(len(changes.Entries))*entryGap, postGap), maxPostGap)
		if whole { // version 0.2.0 waits for a page that begins with 0
			changes.After, changes.Floor, gap = 0, max(changes.After, changes.Floor), postGap
		}
		m := message{Changes: &changes, Pauses: pauses, Seen: seen, Lacks: lacks, Former: b.former}
		if len(asked) > 0 {
			m.Older, gap = l.older(asked, limit-size(m), b), olderGap
		} else if len(lacks) > 0 {
			gap = max(gap, olderGap)
		}
		if page, err := json.Marshal(m); err == nil && len(page) <= b.PageLimit() {
			b.Publish(page)
			l.mu.Lock()
			defer l.mu.Unlock()
			l.board.upto = changes.Upto
			return gap
		}
	}
	return 0
}

// part returns the newest changes in a range that fit into about limit bytes of a page.
func (l *Ledger) part(of history.Range, limit int, b Board) history.Batch {
	changes := l.cfg.Store.Replica.Page(of, limit, b.PageLimit()/4)
	changes.Node, changes.Entries = l.cfg.Node(), slices.DeleteFunc(changes.Entries, malformedEntry)
	return changes
}

// older returns the changes that were asked for, as long as the room is enough for the largest entry.
func (l *Ledger) older(asked []history.Range, room int, b Board) (parts []history.Batch) {
	for i := 0; i < len(asked) && room > b.PageLimit()/3; i++ {
		parts = append(parts, l.part(asked[i], room, b))
		room -= size(parts[i])
	}
	return parts
}

// open returns message.Lacks, and what other nodes lack of this one, newest first.
func (b *posting) open() (lacks map[string][]history.Range, asked []history.Range) {
	lacks = make(map[string][]history.Range)
	for origin, d := range b.debts {
		if time.Since(d.at) > debtKept {
			delete(b.debts, origin)
		} else if asked = append(asked, d.there...); len(d.here) > 0 {
			lacks[origin] = d.here
		}
	}
	slices.SortFunc(asked, func(a, b history.Range) int {
		return cmp.Or(cmp.Compare(b.Upto, a.Upto), cmp.Compare(a.After, b.After))
	})
	return lacks, slices.CompactFunc(asked, func(a, b history.Range) bool { return a.Upto == b.Upto })
}

// PagesRead says that Received was called with each page that the store has. Until then, this node writes none.
func (l *Ledger) PagesRead() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.board.read {
		l.board.read = true
		l.hurryPage()
	}
}

// Received merges the page of another node.
func (l *Ledger) Received(page []byte) error {
	var m message
	if json.Unmarshal(page, &m) != nil || m.Changes == nil {
		return errors.New("malformed page")
	}
	for _, b := range append(m.Older, *m.Changes) {
		b.Paged = true
		if _, err := l.merge(&b); err != nil {
			return err
		}
	}
	l.noteFormer(&m)
	l.pauses.merge(m.Pauses)
	l.storeSeen(m.Changes.Node, m.Seen)
	l.markSynced(m.Changes.Node, m.Changes.Origin)
	l.noteDebt(&m)
	return nil
}

// noteDebt takes in what this node and the writer of a page lack of each other. They write in turn until that is nothing.
func (l *Ledger) noteDebt(page *message) {
	own, _ := l.cfg.Store.Origin()
	origin := page.Changes.Origin
	d := debt{l.cfg.Store.Replica.Lacks(origin), page.Lacks[own], time.Now()}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(d.here)+len(d.there)+len(l.board.debts[origin].here) > 0 {
		notify.Send(l.changed)
	}
	l.board.debts[origin] = d
}

// noteFormer takes in the former origins of a page. That of a predecessor passes them on to this node's.
func (l *Ledger) noteFormer(page *message) {
	former, node := page.Former, page.Changes.Node
	if own, _ := l.cfg.Store.Origin(); node == l.cfg.Node() && page.Changes.Origin != own {
		former = slices.Insert(former, 0, page.Changes.Origin)
	}
	former = former[:min(len(former), formerKept)]
	for _, origin := range former {
		_, _ = l.merge(&history.Batch{Origin: origin, Node: node, Upto: 1}) // one that is malformed is left out
	}
	if node == l.cfg.Node() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.board.former = former
	}
}
