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

// PageLimit implements lease.Store. A server takes requests of 1.5 MiB.
func (s *Store) PageLimit() int { return 256 << 10 }

// PutPage implements lease.Store. The page is bound to a lease, so that etcd removes it when
// nobody has replaced it for a long time.
func (s *Store) PutPage(ctx context.Context, page []byte) error {
	c, err := s.dialer.client()
	if err != nil {
		return err
	}
	key := s.pagesPrefix() + s.cfg.Identity.NodeName
	// All processes of a node share one lease a day, so that restarts do not pile up leases.
	name := fnv.New64a()
	_, _ = name.Write([]byte(time.Now().UTC().Format(time.DateOnly) + key)) // never fails
	id := int64(name.Sum64() & math.MaxInt64)
	s.mu.Lock()
	granted := s.pageLease == id
	s.mu.Unlock()
	if !granted {
		_, err := etcdserverpb.NewLeaseClient(c.ActiveConnection()).LeaseGrant(ctx,
			&etcdserverpb.LeaseGrantRequest{ID: id, TTL: int64(lease.PageAge / time.Second)})
		if err != nil && !errors.Is(rpctypes.Error(err), rpctypes.ErrLeaseExist) {
			return s.failure(err)
		}
	}
	_, err = c.Put(ctx, key, s.cfg.Identity.InstanceID+"\n"+string(page), clientv3.WithLease(clientv3.LeaseID(id)))
	s.mu.Lock()
	s.pageLease = id
	if err != nil {
		s.pageLease = 0 // it may have been revoked
	}
	s.mu.Unlock()
	if err != nil {
		return s.failure(err)
	}
	return nil
}

// Pages implements lease.Store.
func (s *Store) Pages(ctx context.Context) ([]lease.Page, error) {
	c, err := s.dialer.client()
	if err != nil {
		return nil, err
	}
	if s.pagesRead == 0 {
		r, err := c.Get(ctx, s.pagesPrefix(), clientv3.WithPrefix())
		if err != nil {
			return nil, s.failure(err)
		}
		s.pagesRead = r.Header.Revision
		return s.pages(r.Kvs), nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	events := c.Watch(clientv3.WithRequireLeader(ctx), s.pagesPrefix(),
		clientv3.WithPrefix(), clientv3.WithRev(s.pagesRead+1), clientv3.WithCreatedNotify())
	for {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-c.replaced:
			return nil, errors.New("the connection was replaced")
		case r, open := <-events:
			switch {
			case !open:
				return nil, errors.New("the watch has ended")
			case errors.Is(r.Err(), rpctypes.ErrCompacted), r.Created && r.Header.Revision < s.pagesRead:
				// Changes since the last call are gone, or etcd was restored: read all again.
				s.pagesRead = 0
				return nil, nil
			case r.Err() != nil:
				return nil, s.failure(r.Err())
			}
			var written []*mvccpb.KeyValue
			for _, e := range r.Events {
				s.pagesRead = e.Kv.ModRevision
				if e.Type == clientv3.EventTypePut {
					written = append(written, e.Kv)
				}
			}
			if pages := s.pages(written); len(pages) > 0 {
				return pages, nil
			}
		}
	}
}

// pages decodes the pages that other processes have written.
func (s *Store) pages(kvs []*mvccpb.KeyValue) []lease.Page {
	var pages []lease.Page
	for _, kv := range kvs {
		instance, data, ok := strings.Cut(string(kv.Value), "\n")
		if ok && instance != s.cfg.Identity.InstanceID {
			pages = append(pages, lease.Page{NodeName: strings.TrimPrefix(string(kv.Key), s.pagesPrefix()), InstanceID: instance, Data: []byte(data)})
		}
	}
	return pages
}
