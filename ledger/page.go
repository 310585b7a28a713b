package ledger

import (
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
)

// Board is a store in which each node keeps a page that the others read.
type Board interface {
	Publish(page []byte)
	PageLimit() int // bytes
}

// Post sets the Board used to reach other nodes in place of a Network; nil removes it.
func (l *Ledger) Post(b Board) {
	l.mu.Lock()
	l.board = b
	l.mu.Unlock()
	if b != nil {
		notify.Send(l.changed)
	}
}

// The sizes of a page, in bytes before it is compressed. A store may keep every version of a page
// for a while, so each change is published with the newest ones only, and all that a node that was
// away may lack follows within compareEvery.
const (
	newsPage  = 12 << 10
	wholePage = 128 << 10
)

// postGap is the delay between two pages with changes. A lease backend writes two pages a second at
// most, and building one can take a search through the whole history.
const postGap = 400 * time.Millisecond

// publish writes the newest changes of this node into its page, at most limit bytes of them. It reports
// whether it did.
func (l *Ledger) publish(limit int) bool {
	l.mu.Lock()
	b := l.board
	whole := limit == wholePage
	if whole && !l.brief && time.Since(l.published) < goneAfter/4 {
		b = nil // nothing has changed since
	} else {
		l.published = time.Now()
	}
	l.brief = !whole
	l.mu.Unlock()
	if b == nil || b.PageLimit() == 0 {
		return false
	}
	pauses, seen := l.pauses(b.PageLimit()), l.cfg.Seen()
	for limit = min(limit, b.PageLimit()); limit > 0; limit = limit * 3 / 4 { // batch sizes are estimates
		seen = shortened(seen, limit/4)
		changes := l.cfg.Store.Page(limit, b.PageLimit()/4)
		changes.Node, changes.Entries = l.cfg.Node(), slices.DeleteFunc(changes.Entries, malformedEntry)
		if size(changes.Running) > (b.PageLimit()-size(pauses))*3/4 {
			changes.Whole, changes.Running = false, nil // the list would leave no room for records
		}
		if whole {
			changes.After = 0 // older changes are not available
		}
		page, err := json.Marshal(message{Changes: &changes, Pauses: pauses, Seen: seen})
		if err == nil && len(page) <= b.PageLimit() {
			b.Publish(page)
			return true
		}
	}
	return false
}

// Received merges the page of another node.
func (l *Ledger) Received(page []byte) error {
	var m message
	if json.Unmarshal(page, &m) != nil || m.Changes == nil {
		return errors.New("malformed page")
	}
	if _, err := l.merge(m.Changes); err != nil {
		return err
	}
	l.mergePauses(m.Pauses)
	l.storeSeen(m.Changes.Node, m.Seen)
	l.markSynced(m.Changes.Node, m.Changes.Origin)
	return nil
}
