package kubernetes

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/lease"
)

// pageAge is how long a page is kept after it was last written: a Lease has little room, and pods get
// a new name with each start. The replicator writes a page again every six hours.
const pageAge = 24 * time.Hour

const (
	// pageRate is how many bytes a second all nodes together may store with their pages. Each page writes the whole
	// Lease, and the API server keeps each version for minutes.
	pageRate = 200_000
	// writerAge is how long after its last page a node still has a share of pageRate.
	writerAge = time.Minute
)

// lastPagesKept is how many last pages stay in the Lease although a newer page has passed on their essential
// records. They contain recent history that the newer page had no room for.
const lastPagesKept = 3

var (
	_ lease.PagePacer  = (*Store)(nil)
	_ lease.PagePruner = (*Store)(nil)
)

type storedPage struct {
	Node     string `json:"node"`
	Instance string `json:"instance"`
	Written  int64  `json:"written"` // in seconds since 1970
	Data     []byte `json:"data"`
	Last     bool   `json:"last,omitempty"` // the node has exited
}

// PageLimit implements lease.Store. The limit is small because each renewal writes the whole Lease. Pages are dropped
// if the states need the space.
func (s *Store) PageLimit() int { return 12 << 10 }

// LastPageLimit implements lease.PagePruner. A last page replaces older pages, so it needs room for the last
// results of all jobs. This size is enough for about 200 jobs.
func (s *Store) LastPageLimit() int { return 3 * s.PageLimit() }

// PutPage implements lease.Store. It also removes pages that are too old.
func (s *Store) PutPage(ctx context.Context, page []byte) error {
	return s.putPage(ctx, page, false)
}

// PutLastPage implements lease.PagePruner.
func (s *Store) PutLastPage(ctx context.Context, page []byte) error {
	return s.putPage(ctx, page, true)
}

func (s *Store) putPage(ctx context.Context, page []byte, last bool) error {
	now := s.cfg.WallClock()
	text := lease.JSON(storedPage{Node: s.cfg.Identity.NodeName, Instance: s.cfg.Identity.InstanceID, Written: now.Unix(), Data: page, Last: last})
	return s.annotateOnly(ctx, func(next *coordination.Lease) (bool, error) {
		maps.DeleteFunc(next.Annotations, func(key, text string) bool {
			return strings.HasPrefix(key, pageKeyPrefix) && writtenAt(text) < now.Add(-pageAge).Unix()
		})
		if last {
			dropLastPages(next, s.pagesAtStart)
		}
		annotate(next, pageKey(s.cfg.Identity.NodeName), string(text))
		return true, nil
	})
}

// dropLastPages removes the pages of nodes that have exited, except the newest ones and those that are not in
// passedOn. The page of a node that was killed stays, because it shows which runs were in progress.
func dropLastPages(l *coordination.Lease, passedOn map[string]string) {
	written := make(map[string]int64)
	for _, key := range keysOf(l, pageKeyPrefix) {
		var p storedPage
		if json.Unmarshal([]byte(l.Annotations[key]), &p) == nil && p.Last {
			written[key] = p.Written
		}
	}
	newestFirst := slices.SortedFunc(maps.Keys(written), func(a, b string) int { return cmp.Compare(written[b], written[a]) })
	for i, key := range newestFirst {
		if i >= lastPagesKept && l.Annotations[key] == passedOn[key] {
			delete(l.Annotations, key)
		}
	}
}

// PagePause implements lease.PagePacer.
func (s *Store) PagePause() time.Duration {
	s.mu.Lock()
	l := s.latest
	s.mu.Unlock()
	if l == nil {
		return 0
	}
	since := s.cfg.WallClock().Add(-writerAge).Unix()
	writers := 0
	for _, key := range keysOf(l, pageKeyPrefix) {
		if writtenAt(l.Annotations[key]) >= since {
			writers++
		}
	}
	return time.Duration(max(writers, 1)*annotationSize(l, "")) * time.Second / pageRate
}

// Pages implements lease.Store. Only the first call sends a request; later calls use the results of
// the watch, reads and renewals.
func (s *Store) Pages(ctx context.Context) ([]lease.Page, error) {
	first := s.pagesRead == nil
	if first {
		if _, err := s.read(ctx); err != nil {
			return nil, err
		}
	}
	for {
		s.mu.Lock()
		l := s.latest
		s.mu.Unlock()
		if pages := s.newPages(l); first || len(pages) > 0 {
			return pages, nil
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-s.updated:
		}
	}
}

// newPages returns the pages of other processes that Pages has not returned yet.
func (s *Store) newPages(l *coordination.Lease) []lease.Page {
	before := s.pagesRead
	s.pagesRead = make(map[string]string)
	var pages []lease.Page
	for _, key := range keysOf(l, pageKeyPrefix) {
		text := l.Annotations[key]
		s.pagesRead[key] = text
		var p storedPage
		if before[key] != text && json.Unmarshal([]byte(text), &p) == nil && p.Instance != s.cfg.Identity.InstanceID {
			pages = append(pages, lease.Page{NodeName: p.Node, InstanceID: p.Instance, Data: p.Data})
		}
	}
	if before == nil {
		s.pagesAtStart = s.pagesRead
	}
	return pages
}
