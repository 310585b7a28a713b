package lease

import (
	"context"
	"slices"
)

// coalescer sends one request at a time, and merges the calls that arrive meanwhile into the next one.
// Concurrent compare-and-swap writes of one key would otherwise need a quadratic number of attempts.
type coalescer[Item, Result any] struct {
	send    func(context.Context, []Item) []Result // one result per item, in order
	sending chan struct{}                          // full while send runs
	waiting chan coalescedCall[Item, Result]       // unbuffered, so that a cancelled call leaves nothing behind
}

type coalescedCall[Item, Result any] struct {
	items   []Item
	results chan []Result
}

func newCoalescer[Item, Result any](send func(context.Context, []Item) []Result) *coalescer[Item, Result] {
	return &coalescer[Item, Result]{send: send, sending: make(chan struct{}, 1), waiting: make(chan coalescedCall[Item, Result])}
}

// do returns the results for the items. If ctx ends first, it returns ctx.Err(), and the items may have
// been sent. A merged request uses the context of one of its calls.
func (c *coalescer[Item, Result]) do(ctx context.Context, items []Item) ([]Result, error) {
	own := coalescedCall[Item, Result]{items, make(chan []Result, 1)}
	select {
	case c.sending <- struct{}{}:
		defer func() { <-c.sending }()
		c.flush(ctx, own)
		return <-own.results, nil
	case c.waiting <- own:
	case <-ctx.Done():
	}
	select {
	case results := <-own.results:
		return results, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// flush sends the items of first and of all waiting calls, and distributes the results.
func (c *coalescer[Item, Result]) flush(ctx context.Context, first coalescedCall[Item, Result]) {
	calls := []coalescedCall[Item, Result]{first}
	items := slices.Clone(first.items)
	for more := true; more; {
		select {
		case call := <-c.waiting:
			calls = append(calls, call)
			items = append(items, call.items...)
		default:
			more = false
		}
	}
	results := c.send(ctx, items)
	for _, call := range calls {
		call.results <- slices.Clip(results[:len(call.items)])
		results = results[len(call.items):]
	}
}
