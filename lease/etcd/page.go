package etcd

import (
	"context"
	"errors"
	"hash/fnv"
	"math"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/yacron2/yacron2/lease"
)

func (s *Store) pagesPrefix() string { return s.key + "/pages/" }

// PageLimit implements lease.Store. etcd accepts requests of up to 1.5 MiB.
func (s *Store) PageLimit() int { return 256 << 10 }

// PutPage implements lease.Store. The page is bound to a lease, so that etcd removes it when
// it has not been replaced for lease.PageAge.
func (s *Store) PutPage(ctx context.Context, page []byte) error {
	key := s.pagesPrefix() + s.cfg.Identity.NodeName
	// All processes of a node share one lease a day, so that restarts do not pile up leases.
	name := fnv.New64a()
	_, _ = name.Write([]byte(time.Now().UTC().Format(time.DateOnly) + key)) // never fails
	id := int64(name.Sum64() & math.MaxInt64)
	_, err := call(s, func(c *client) (any, error) {
		value := s.cfg.Identity.InstanceID + "\n" + string(page)
		bind := clientv3.WithLease(clientv3.LeaseID(id))
		if _, err := c.Put(lease.Request(ctx), key, value, bind); !errors.Is(err, rpctypes.ErrLeaseNotFound) {
			return nil, err
		}
		_, err := etcdserverpb.NewLeaseClient(c.ActiveConnection()).LeaseGrant(lease.Request(ctx),
			&etcdserverpb.LeaseGrantRequest{ID: id, TTL: int64(lease.PageAge / time.Second)})
		if err != nil && !errors.Is(rpctypes.Error(err), rpctypes.ErrLeaseExist) {
			return nil, err
		}
		return c.Put(lease.Request(ctx), key, value, bind)
	})
	return err
}

// Pages implements lease.Store.
func (s *Store) Pages(ctx context.Context) (pages []lease.Page, err error) {
	if s.pagesRead == 0 {
		r, err := s.get(ctx, s.pagesPrefix(), clientv3.WithPrefix())
		if err != nil {
			return nil, err
		}
		s.pagesRead = r.Header.Revision
		return s.pages(r.Kvs...), nil
	}
	restored := false
	err = s.watch(ctx, s.pagesPrefix(), func(r clientv3.WatchResponse) bool {
		restored = r.Created && r.Header.Revision < s.pagesRead
		for _, e := range r.Events {
			s.pagesRead = e.Kv.ModRevision
			pages = append(pages, s.pages(e.Kv)...) // a deleted key has no value and is skipped
		}
		return restored || len(pages) > 0
	}, clientv3.WithPrefix(), clientv3.WithRev(s.pagesRead+1))
	if restored || errors.Is(err, rpctypes.ErrCompacted) {
		s.pagesRead = 0 // the changes are unknown, so the next call reads all pages
		return nil, nil
	}
	return pages, err
}

// pages decodes the pages that other processes have written.
func (s *Store) pages(kvs ...*mvccpb.KeyValue) []lease.Page {
	var pages []lease.Page
	for _, kv := range kvs {
		instance, data, ok := strings.Cut(string(kv.Value), "\n")
		if ok && instance != s.cfg.Identity.InstanceID {
			pages = append(pages, lease.Page{NodeName: strings.TrimPrefix(string(kv.Key), s.pagesPrefix()), InstanceID: instance, Data: []byte(data)})
		}
	}
	return pages
}
