package lease

import (
	"bytes"
	"compress/flate"
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/timing"
)

const (
	// pagePause is the shortest time between two writes of this node's page, so that a node
	// that runs many jobs does not fill the store with versions of it. It is below the delay between
	// two pages of package ledger, which have different records.
	pagePause = 300 * time.Millisecond
	// pageRefresh is how often an unchanged page is written again, because stores remove
	// pages that were not replaced for PageAge.
	pageRefresh = 24 * time.Hour
	// PageAge is how long a store keeps a page after it was last written.
	PageAge = 30 * 24 * time.Hour
)

// Page is what a node keeps in the store for the other nodes to read. There is one page for
// each node name. It outlives the process that wrote it.
type Page struct {
	NodeName   string
	InstanceID string // of the process that wrote it
	Data       []byte
}

// PageLimit returns how many bytes a page may have.
func (m *Manager) PageLimit() int { return m.store.PageLimit() }

// Publish stores this node's page for the other nodes as soon as the store accepts it. A
// newer page replaces one that still waits. The slice must not be changed afterwards.
func (m *Manager) Publish(page []byte) {
	if limit := m.store.PageLimit(); len(page) > limit {
		m.log.Error("history page is too large and was not stored", "bytes", len(page), "limit", limit)
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.page = page
	notify.Send(m.dirty)
}

// receivePages passes on changed pages of other processes.
func (m *Manager) receivePages(ctx context.Context) {
	for first := true; ctx.Err() == nil; {
		pages, err := m.store.Pages(ctx)
		if err != nil {
			m.log.Debug("failed to read history pages; retrying", "error", err)
			_ = timing.Sleep(ctx, jitter(m.cfg.Timing.Retry)) // the loop checks ctx
			continue
		}
		for i, p := range pages {
			if pages[i].Data, err = decompress(p.Data); err != nil {
				m.log.Warn("failed to decompress history page", "node", p.NodeName, "error", err)
			}
		}
		if own := slices.IndexFunc(pages, func(p Page) bool { return p.NodeName == m.cfg.Identity.NodeName }); own >= 0 {
			m.sawOwnPage(pages[own], first)
		}
		if pages = slices.DeleteFunc(pages, func(p Page) bool { return len(p.Data) == 0 }); len(pages) > 0 || first {
			m.cfg.Received(pages)
		}
		if first {
			first = false
			notify.Send(m.dirty)
			m.workers.Go(func() { m.sendPages(ctx) })
		}
	}
}

// sawOwnPage handles a page that another process wrote under this node's name. Every process writes a
// page when it starts, after it has read that of its predecessor. So any later one is of a duplicate.
func (m *Manager) sawOwnPage(page Page, first bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case first && m.page == nil:
		m.page = page.Data // until Publish is called
	case !first && m.phase == running:
		m.duplicates.warn(m.log, m.clock(), "another running process has this node's name: set a unique nodeName on each node",
			errors.New("duplicate node name "+page.NodeName), "instance", page.InstanceID)
	}
}

// sendPages writes this node's page after each Publish.
func (m *Manager) sendPages(ctx context.Context) {
	for pause := time.Duration(0); timing.Sleep(ctx, pause) == nil; {
		select {
		case <-ctx.Done():
			return
		case <-m.dirty:
		case <-time.After(pageRefresh):
		}
		pause = pagePause
		m.mu.Lock()
		if err := m.putPage(ctx); err != nil {
			notify.Send(m.dirty)
			if pause = max(pause, m.cfg.Timing.Retry); ctx.Err() == nil {
				m.unpublished.warn(m.log, m.clock(), "failed to store history page; retrying", err)
			}
		}
		m.mu.Unlock()
	}
}

// putPage writes this node's page. mu is held.
func (m *Manager) putPage(ctx context.Context) error {
	page := m.page
	return m.call(ctx, "page", func(ctx context.Context) error { return m.store.PutPage(ctx, compress(page)) })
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
