package ledger

import (
	"cmp"
	"encoding/json"
	"errors"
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
// page, with all that a node that was away may lack, follows when the changes stop or a node asks for it.
const (
	wholePage = 128 << 10 // bytes before compression
	// wholeEvery is the time between whole pages while the changes do not stop.
	wholeEvery = 5 * time.Minute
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
	wanted      bool      // another node has asked for a whole page
	lacks       []string  // the nodes whose whole pages the next page asks for
	former      []string  // see message
	read        bool      // the pages of the other nodes were read
}

// Post sets the Board used to reach other nodes in place of a Network; nil removes it.
func (l *Ledger) Post(b Board) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.board.Board, l.board.whole = b, time.Time{}
	l.listen()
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
	return b.wanted || b.news.After(b.whole) && (time.Since(b.news) >= compareEvery/2 || age >= wholeEvery) || age >= goneAfter/4
}

// publish writes this node's page. It returns the delay before the next one, or 0 if it has written none.
func (l *Ledger) publish(whole bool) time.Duration {
	l.mu.Lock()
	b := l.board
	if !b.read { // the page of a predecessor has yet to pass on its origins
		l.mu.Unlock()
		return 0
	}
	l.board.lacks = nil
	if whole = whole || b.whole.IsZero() || b.wanted && time.Since(b.whole) >= compareEvery; whole {
		l.board.whole, l.board.wanted = time.Now(), false
	} else {
		l.board.news = time.Now()
	}
	l.mu.Unlock()
	if b.Board == nil || b.PageLimit() == 0 {
		return 0
	}
	pauses, seen := l.pauses.within(b.PageLimit()), l.cfg.Seen()
	for limit := min(wholePage, b.PageLimit()); limit > 0; limit = limit * 3 / 4 { // batch sizes are estimates
		seen = shortened(seen, limit/4)
		changes := l.cfg.Store.Replica.Page(limit, b.PageLimit()/4)
		changes.Node, changes.Entries = l.cfg.Node(), slices.DeleteFunc(changes.Entries, malformedEntry)
		if size(changes.Running) > (b.PageLimit()-size(pauses))*3/4 {
			changes.Whole, changes.Running = false, nil // the list would leave no room for records
		}
		old, _ := slices.BinarySearchFunc(changes.Entries, b.upto+1, func(e history.Entry, n uint64) int { return cmp.Compare(e.Number, n) })
		gap := min(max(time.Duration(len(changes.Entries)-old)*entryGap, postGap), maxPostGap)
		if whole {
			changes.After, gap = 0, postGap // older changes are not available
		} else if old > 0 {
			changes.After, changes.Entries = max(changes.After, changes.Entries[old-1].Number), changes.Entries[old:]
		}
		page, err := json.Marshal(message{Changes: &changes, Pauses: pauses, Seen: seen, Lacks: b.lacks, Former: b.former})
		if err == nil && len(page) <= b.PageLimit() {
			b.Publish(page)
			l.mu.Lock()
			defer l.mu.Unlock()
			l.board.upto = changes.Upto
			return gap
		}
	}
	return 0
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
	m.Changes.Paged = true
	missing, err := l.merge(m.Changes)
	if err != nil {
		return err
	}
	l.noteFormer(&m)
	l.pauses.merge(m.Pauses)
	l.storeSeen(m.Changes.Node, m.Seen)
	l.markSynced(m.Changes.Node, m.Changes.Origin)
	wanted := slices.Contains(m.Lacks, l.cfg.Node())
	l.mu.Lock()
	defer l.mu.Unlock()
	if missing && !slices.Contains(l.board.lacks, m.Changes.Node) {
		l.board.lacks = append(l.board.lacks, m.Changes.Node)
		notify.Send(l.changed)
	}
	if wanted {
		l.board.wanted = true
		l.hurryPage()
	}
	return nil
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
