package order

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// An order is stored in history.LocalKV: its terms once, then one value for each batch, and finally its ending. The values are
// written together with the records of the runs, so a result costs no write of its own. Version 0.12 ignores them.

const (
	termsPrefix = "order "
	presenceKey = "orders present at" // the last time at which the agent was running with an order in progress
)

func termsKey(id string) string        { return termsPrefix + id }
func batchKey(id string, n int) string { return "results " + strconv.Itoa(n) + " of order " + id }
func endKey(id string) string          { return "end of order " + id }

// encodeTerms returns the stored form of some terms. It keeps only the names of secret parameters.
func encodeTerms(t terms) []byte {
	t.Work = slices.Clone(t.Work)
	for i := range t.Work {
		values := maps.Clone(t.Work[i].Parameters)
		for name := range values {
			if slices.Contains(t.Secrets, name) {
				values[name] = ""
			}
		}
		t.Work[i].Parameters = values
	}
	data, _ := json.Marshal(t) // It has only text and times.
	return data
}

func (b *Book) put(key string, value any) {
	data, _ := json.Marshal(value) // It has only text, numbers and times.
	b.cfg.History.LocalKV.Set(key, data)
}

func (b *Book) get(key string, value any) (exists bool) {
	return json.Unmarshal(b.cfg.History.LocalKV.Get(key), value) == nil
}

// awaitStored waits until all changes would survive a crash. A disk that fails or hangs is reported elsewhere, and must not keep
// people from repairing their jobs.
func (b *Book) awaitStored(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_ = b.cfg.History.LocalKV.AwaitWritten(ctx)
}

// load returns the stored orders, oldest first, and the value of presenceKey.
func (b *Book) load() (orders []*order, lastPresent time.Time) {
	for key := range b.cfg.History.LocalKV.All() {
		var t terms
		if !strings.HasPrefix(key, termsPrefix) || !b.get(key, &t) {
			continue
		}
		o := newOrder(t)
		for next := new(batch); b.get(batchKey(o.ID, o.batches), next); next = new(batch) {
			o.add(*next)
		}
		if b.get(endKey(o.ID), &o.end) {
			close(o.ended)
		}
		orders = append(orders, o)
	}
	slices.SortFunc(orders, func(a, b *order) int { return a.CreatedAt.Compare(b.CreatedAt) })
	b.get(presenceKey, &lastPresent)
	return orders, lastPresent
}

// delete removes the stored form of an order. The terms go first, so that a crash cannot leave an order without its results.
func (b *Book) delete(o *order) {
	values := b.cfg.History.LocalKV
	values.Set(termsKey(o.ID), nil)
	values.Set(endKey(o.ID), nil)
	for n := range o.batches {
		values.Set(batchKey(o.ID, n), nil)
	}
}
