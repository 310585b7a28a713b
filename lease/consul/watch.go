package consul

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/hashicorp/consul/api"
	"golang.org/x/time/rate"

	"github.com/yacron2/yacron2/internal/timing"
)

const (
	// blocking is the wait time of a blocking query. Consul adds up to a sixteenth as jitter. grace is how much
	// longer the client waits before the query times out.
	blocking = time.Minute
	grace    = 10 * time.Second

	// Queries are limited to a burst of watchBurst and then one per watchPause, so that a server
	// that responds immediately does not cause a busy loop.
	watchBurst = 10
	watchPause = 5 * time.Second
	// pagesPause replaces watchPause for pages and states, which change twice a second on each busy node.
	pagesPause = 100 * time.Millisecond
)

// Watch reports the initial state of the election key and each change, except while this process holds the key.
func (s *Store) Watch(ctx context.Context, changed func()) error {
	var last *api.KVPair
	query := newBlockingQuery(watchPause)
	for {
		pair, err := s.nextPair(ctx, query, s.key)
		if err != nil {
			return err
		}
		differs := last == nil || pair.ModifyIndex != last.ModifyIndex || pair.Session != last.Session
		if differs && !s.own(pair.Session) {
			changed()
		}
		last = pair
	}
}

// blockingQuery is a query that Consul answers once the result has changed.
type blockingQuery struct {
	index uint64 // the index of the newest response; 0 requests an immediate response
	limit *rate.Limiter
}

func newBlockingQuery(pause time.Duration) *blockingQuery {
	return &blockingQuery{limit: rate.NewLimiter(rate.Every(pause), watchBurst)}
}

// nextPair calls next for a single key. It returns the zero pair if the key does not exist.
func (s *Store) nextPair(ctx context.Context, q *blockingQuery, key string) (pair *api.KVPair, err error) {
	err = s.next(ctx, q, func(c *api.Client, o *api.QueryOptions) (meta *api.QueryMeta, err error) {
		pair, meta, err = c.KV().Get(key, o)
		return meta, err
	})
	return cmp.Or(pair, new(api.KVPair)), err
}

// next waits for the next result and stores its index for the following query. A lower index means that the servers
// were restored, so next resets the index, as Consul recommends.
func (s *Store) next(ctx context.Context, q *blockingQuery, ask func(*api.Client, *api.QueryOptions) (*api.QueryMeta, error)) error {
	if err := timing.Sleep(ctx, q.limit.Reserve().Delay()); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, s.blocking+s.blocking/16+grace)
	defer cancel()
	options := consistent(limited)
	options.WaitIndex, options.WaitTime = q.index, s.blocking
	meta, err := ask(s.client.Load().Client, options)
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
