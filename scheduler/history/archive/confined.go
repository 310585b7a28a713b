package archive

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
)

// confinedTurn is how long one page of a confined worker's log may take. The other nodes wait meanwhile.
const confinedTurn = 15 * time.Second

// confinedReply is the size of a worker's replies in bytes. Several of them fit into one turn even on a slow link.
const confinedReply = 32 << 10

// A failed request to a worker is retried after confinedPause, which lets the worker's quota refill. The number of
// attempts is limited, because the worker may have left permanently.
const (
	confinedPause = 2 * time.Minute
	confinedTries = 30
)

// CatchUpConfined is CatchUp for a confined worker. The worker's archive does not affect this node's coverage.
func (a *Archive) CatchUpConfined(node string) {
	p := &a.puller
	p.mu.Lock()
	defer p.mu.Unlock()
	if a.hasFile() && !slices.Contains(p.confined, node) {
		p.confined = append(p.confined, node)
		notify.Send(p.wake)
	}
}

// pullNextConfined copies one page from the next confined worker, so that no worker can monopolize the puller.
func (p *puller) pullNextConfined() {
	p.mu.Lock()
	if len(p.confined) == 0 {
		p.mu.Unlock()
		return
	}
	node := p.confined[0]
	p.confined = p.confined[1:]
	p.mu.Unlock()

	start := time.Now()
	more, err := p.pullPage(node)
	failures := p.failures[node] + 1
	delete(p.failures, node)
	switch {
	case more:
		p.CatchUpConfined(node)
	case err == nil:
	case failures < confinedTries:
		p.failures[node] = failures
		time.AfterFunc(confinedPause, func() { p.CatchUpConfined(node) })
	default:
		p.cfg.Logger.Warn("cannot copy the older records of a confined worker", "node", node, "error", err)
	}
	p.wait(time.Since(start), nil) // Use at most half of a CPU core.
	notify.Send(p.wake)
}

// pullPage copies the records that this node lacks from the next page of a node's log.
func (p *puller) pullPage(node string) (more bool, err error) {
	ctx, cancel := context.WithTimeout(p.ctx, confinedTurn)
	defer cancel()
	var at cursor
	err = p.file.view(func(t *txn) error {
		at = p.cursorOf(t, node)
		return nil
	})
	if err != nil {
		return false, err
	}

	r, err := p.cfg.Ask(ctx, node, Request{Cursor: at, Room: confinedReply})
	if err != nil || len(r.Offers) == 0 {
		return false, err
	}
	if received, err := p.fetch(ctx, node, r.Offers, confinedReply); err != nil {
		onlySlow := received > 0 && ctx.Err() != nil // The next turn continues with the rest of the page.
		return onlySlow, err
	}
	p.setCursor(node, r.Cursor)
	return r.More, nil
}
