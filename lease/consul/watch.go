package consul

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/consul/api"
	"golang.org/x/time/rate"

	"github.com/yacron2/yacron2/lease"
)

const (
	// blocking is the wait time of a blocking query. Consul adds up to a sixteenth as jitter. The
	// query times out grace after that.
	blocking = time.Minute
	grace    = 10 * time.Second

	// Queries are limited to a burst of watchBurst and then one per watchPause, so that a server
	// that responds immediately does not cause a busy loop.
	watchBurst = 10
	watchPause = 5 * time.Second
)

// Watch implements lease.Store.
func (s *Store) Watch(ctx context.Context, changed func()) error {
	var last keyState
	query := newBlockingQuery()
	for {
		var pair *api.KVPair
		err := s.next(ctx, query, func(c *api.Client, o *api.QueryOptions) (meta *api.QueryMeta, err error) {
			pair, meta, err = c.KV().Get(s.key, o)
			return meta, err
		})
		if err != nil {
			return err
		}
		if now := stateOf(pair); now != last {
			last = now
			if !s.own(now) {
				changed()
			}
		}
	}
}

// blockingQuery is a query that Consul answers once the result has changed.
type blockingQuery struct {
	index uint64 // of the newest answer; 0: answer at once
	limit *rate.Limiter
}

func newBlockingQuery() *blockingQuery {
	return &blockingQuery{limit: rate.NewLimiter(rate.Every(watchPause), watchBurst)}
}

// next waits for the next result and stores its index for the following query. If the index
// decreases, the servers were restored, and it is reset as Consul recommends.
func (s *Store) next(ctx context.Context, q *blockingQuery, ask func(*api.Client, *api.QueryOptions) (*api.QueryMeta, error)) error {
	if err := lease.Sleep(ctx, q.limit.Reserve().Delay()); err != nil {
		return err
	}
	c, err := s.dialer.client()
	if err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, s.blocking+s.blocking/16+grace)
	defer cancel()
	options := consistent(limited)
	options.WaitIndex, options.WaitTime = q.index, s.blocking
	meta, err := ask(c, options)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, context.DeadlineExceeded):
		return errors.New("consul: blocking query timed out")
	case err != nil:
		return s.failure(err)
	}
	// An index of 0 would not block.
	next := max(meta.LastIndex, 1)
	if next < q.index {
		next = 0
	}
	q.index = next
	return nil
}

// keyState is what a watch compares. The zero value differs from every observed state, including
// that of a missing key.
type keyState struct {
	known    bool
	modified uint64
	session  string
}

func stateOf(pair *api.KVPair) keyState {
	if pair == nil {
		return keyState{known: true}
	}
	return keyState{known: true, modified: pair.ModifyIndex, session: pair.Session}
}

// own reports whether this process holds the key.
func (s *Store) own(v keyState) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return v.session != "" && v.session == s.session
}
