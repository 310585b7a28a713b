package consul

import (
	"context"
	"errors"
	"strconv"
	"time"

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

// Watch reports the first state of the key and each change, unless this process holds it.
func (s *Store) Watch(ctx context.Context, changed func()) error {
	var last *pair
	query := newBlockingQuery()
	for {
		var found [1]pair
		if err := s.next(ctx, query, readRequest(s.key), &found); err != nil {
			return err
		}
		p := &found[0]
		differs := last == nil || p.ModifyIndex != last.ModifyIndex || p.Session != last.Session
		if differs && !s.own(p.Session) {
			changed()
		}
		last = p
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
func (s *Store) next(ctx context.Context, q *blockingQuery, r request, result any) error {
	if err := lease.Sleep(ctx, q.limit.Reserve().Delay()); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, s.blocking+s.blocking/16+grace)
	defer cancel()
	if q.index != 0 {
		r.query.Set("index", strconv.FormatUint(q.index, 10))
	}
	r.query.Set("wait", s.blocking.String())
	resp, err := s.do(limited, r, result)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, context.DeadlineExceeded):
		return errors.New("consul: blocking query timed out")
	case err != nil:
		return err
	}
	// An index of 0 would not block.
	next := max(resp.index, 1)
	if next < q.index {
		next = 0
	}
	q.index = next
	return nil
}
