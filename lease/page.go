package lease

import (
	"bytes"
	"cmp"
	"compress/flate"
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/timing"
)

const (
	// pagePause is the shortest time between two writes of this node's page, so that a busy node does not fill the
	// store with old versions. It is shorter than the interval at which package replication produces pages, because
	// each of those pages contains different records.
	pagePause = 300 * time.Millisecond
	// pageRefresh is how often an unchanged page is written again, because stores remove
	// pages that were not replaced for PageAge.
	pageRefresh = 24 * time.Hour
	// PageAge is how long a store keeps a page after it was last written.
	PageAge = 30 * 24 * time.Hour
)

// Page is the history that a node keeps in the store for the other nodes to read. There is one page for each node
// name. A page stays in the store after its writer has exited.
type Page struct {
	NodeName   string
	InstanceID string // identifies the process that wrote the page
	Data       []byte
}

// PagePacer is implemented by a Store that must write much more data than the page itself to store a page.
type PagePacer interface {
	// PagePause returns how long this node should wait after it has written its page. It does not block.
	PagePause() time.Duration
}

// PagePruner is implemented by a Store that is too small to keep the page of every node that has exited.
type PagePruner interface {
	// PutLastPage is PutPage for a node that exits. The page passes on the essential records of the pages that
	// the first call of Pages returned, so the store may remove those of nodes that had already exited.
	// It is never called concurrently with Pages.
	PutLastPage(ctx context.Context, page []byte) error
	// LastPageLimit replaces PageLimit for a node that is about to exit.
	LastPageLimit() int
}

// pages exchanges the nodes' pages through the store.
type pages struct {
	cfg     *Config
	own     atomic.Pointer[draft]  // the page from the last call of Publish, or nil
	stored  atomic.Pointer[[]byte] // the last page that the store has accepted
	dirty   chan struct{}          // signalled while own still needs to be written
	merging chan struct{}          // holds a value during a call of Config.Received
	awaited atomic.Int32           // the calls of AwaitPage in progress
	drafted atomic.Bool            // Publish has been called
	exiting atomic.Bool            // see PrepareExit
	leaving atomic.Bool            // a successor with this node's name may be running
}

// draft holds the arguments of Publish.
type draft struct {
	data   []byte
	stored func() // may be nil
}

// PageLimit returns how many bytes a page may have.
func (p *pages) PageLimit() int {
	if pruner, ok := p.cfg.Store.(PagePruner); ok && p.exiting.Load() {
		return pruner.LastPageLimit()
	}
	return p.cfg.Store.PageLimit()
}

// PrepareExit must be called before the page for Manager.Exit is made. It may raise PageLimit.
//
// A node cannot make a page until it has merged the pages that it found at its start. PrepareExit therefore waits for a
// call of Config.Received that is in progress, or until ctx ends.
func (p *pages) PrepareExit(ctx context.Context) {
	p.exiting.Store(true)
	select {
	case p.merging <- struct{}{}:
		<-p.merging
	case <-ctx.Done():
	}
}

// Publish stores this node's page for the other nodes as soon as the store accepts it, and then calls stored, which may
// be nil. A newer page replaces one that still waits. The slice must not be changed afterwards.
func (p *pages) Publish(page []byte, stored func()) {
	if limit := p.PageLimit(); len(page) > limit {
		p.cfg.Logger.Error("history page is too large and was not stored", "bytes", len(page), "limit", limit)
		return
	}
	p.own.Store(&draft{page, stored})
	p.drafted.Store(true)
	notify.Send(p.dirty)
}

// AwaitPage waits until the store has accepted a page of this process that satisfies wanted. It returns false if ctx
// ends first.
func (p *pages) AwaitPage(ctx context.Context, wanted func(page []byte) bool) bool {
	p.awaited.Add(1)
	defer p.awaited.Add(-1)
	for !wanted(*cmp.Or(p.stored.Load(), new([]byte))) {
		if timing.Sleep(ctx, pagePause/10) != nil {
			return false
		}
	}
	return true
}

// run passes the changed pages of other processes to Config.Received. It starts writing this node's page only after
// the first successful read.
func (p *pages) run(ctx context.Context) {
	var sending sync.WaitGroup
	defer sending.Wait()
	var duplicates warnings
	for first := true; ctx.Err() == nil; {
		pages, err := p.cfg.Store.Pages(ctx)
		if err != nil {
			p.cfg.Logger.Debug("failed to read history pages; retrying", "error", err)
			_ = timing.Sleep(ctx, jitter(p.cfg.Timing.Retry)) // the loop checks ctx
			continue
		}
		for i, page := range pages {
			pages[i].Data, err = decompress(page.Data)
			if err != nil {
				p.cfg.Logger.Warn("failed to decompress history page", "node", page.NodeName, "error", err)
			}
		}
		if own := slices.IndexFunc(pages, func(page Page) bool { return page.NodeName == p.cfg.Identity.NodeName }); own >= 0 {
			p.handleOwnName(pages[own], first, &duplicates)
		}
		pages = slices.DeleteFunc(pages, func(p Page) bool { return len(p.Data) == 0 })
		if len(pages) > 0 || first {
			p.merging <- struct{}{}
			p.cfg.Received(pages)
			<-p.merging
		}
		if first {
			first = false
			notify.Send(p.dirty)
			sending.Go(func() { p.send(ctx) })
		}
	}
}

// handleOwnName handles a page that another process wrote under this node's name. In the first read, such a page comes from
// this process's predecessor. In a later read, it shows that two running processes have the same name. Every process
// writes a page when it starts, so an idle duplicate is detected too.
func (p *pages) handleOwnName(page Page, first bool, duplicates *warnings) {
	if first {
		p.own.CompareAndSwap(nil, &draft{data: page.Data}) // until Publish is called
	} else if !p.leaving.Load() {
		duplicates.warn(p.cfg.Logger, p.cfg.Clock(), "another running process has this node's name: set a unique nodeName on each node",
			errors.New("duplicate node name "+page.NodeName), "instance", page.InstanceID)
	}
}

// send writes this node's page after each Publish.
func (p *pages) send(ctx context.Context) {
	var failures warnings
	for first := true; ctx.Err() == nil; first = false {
		select {
		case <-ctx.Done():
			return
		case <-p.dirty:
		case <-time.After(pageRefresh):
		}
		if err := p.put(ctx, p.cfg.Store.PutPage); err != nil {
			notify.Send(p.dirty)
			if ctx.Err() == nil {
				failures.warn(p.cfg.Logger, p.cfg.Clock(), "failed to store history page; retrying", err)
			}
			_ = timing.Sleep(ctx, max(pagePause, p.cfg.Timing.Retry)) // the loop checks ctx
		} else if !first { // The first write may only repeat a predecessor's page, so the second write is not delayed.
			p.pauseAfterWrite(ctx)
		}
	}
}

// pauseAfterWrite waits after a write: for pagePause, and then for as long as the store asks, unless a caller awaits a page.
func (p *pages) pauseAfterWrite(ctx context.Context) {
	end := time.Now()
	if pacer, ok := p.cfg.Store.(PagePacer); ok {
		end = end.Add(pacer.PagePause())
	}
	for timing.Sleep(ctx, pagePause) == nil {
		if p.awaited.Load() > 0 || !time.Now().Before(end) {
			return
		}
	}
}

// flush writes this node's page if it has not been stored yet. run must have returned.
func (p *pages) flush(ctx context.Context) error {
	if len(p.dirty) == 0 {
		return nil
	}
	return p.put(ctx, p.cfg.Store.PutPage)
}

// putLast is flush for a node that exits. It reports whether the store has the page.
func (p *pages) putLast(ctx context.Context) bool {
	var err error
	if pruner, ok := p.cfg.Store.(PagePruner); ok && p.drafted.Load() {
		err = p.put(ctx, pruner.PutLastPage)
	} else {
		err = p.flush(ctx)
	}
	if err != nil {
		p.cfg.Logger.Info("failed to store this node's latest history", "error", err)
	}
	return err == nil
}

// put writes this node's page with the given method of the store.
func (p *pages) put(ctx context.Context, write func(context.Context, []byte) error) error {
	page := cmp.Or(p.own.Load(), new(draft))
	err := p.cfg.call(ctx, "page", func(ctx context.Context) error { return write(ctx, compress(page.data)) })
	if err == nil {
		p.stored.Store(&page.data)
		if page.stored != nil {
			page.stored()
		}
	}
	return err
}

// compressors are reused, because each has a megabyte of tables.
var compressors = sync.Pool{New: func() any {
	w, _ := flate.NewWriter(nil, flate.DefaultCompression) // the level is valid
	return w
}}

// compress makes a page or a bucket smaller, because etcd keeps every version of it until it is compacted,
// and Consul keeps thousands in its log.
func compress(page []byte) []byte {
	var out bytes.Buffer
	w := compressors.Get().(*flate.Writer)
	defer compressors.Put(w)
	w.Reset(&out)
	_, _ = w.Write(page) // writes to a buffer cannot fail
	_ = w.Close()
	return out.Bytes()
}

// decompress is the inverse of compress. On error the page is nil.
func decompress(data []byte) ([]byte, error) {
	const limit = 4 << 20 // far above every PageLimit
	page, err := io.ReadAll(io.LimitReader(flate.NewReader(bytes.NewReader(data)), limit))
	if err != nil {
		return nil, err
	}
	return page, nil
}
