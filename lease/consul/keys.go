package consul

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/hashicorp/consul/api"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/lease"
)

// keys implements lease.KV.
type keys struct{ *Store }

// get reads a key. It returns the zero KVPair if the key does not exist.
func (s *Store) get(ctx context.Context, key string) (api.KVPair, error) {
	pair, _, err := s.client.Load().KV().Get(key, consistent(ctx))
	if pair == nil {
		return api.KVPair{}, s.failure(err)
	}
	return *pair, nil
}

func (k keys) Get(ctx context.Context, key string) (lease.KeyValue, error) {
	p, err := k.get(ctx, key)
	return keyValue(&p), err
}

func keyValue(p *api.KVPair) lease.KeyValue {
	return lease.KeyValue{Key: p.Key, Value: p.Value, Revision: p.ModifyIndex}
}

func (k keys) List(ctx context.Context, prefix string) ([]lease.KeyValue, error) {
	pairs, _, err := k.client.Load().KV().List(prefix, consistent(ctx))
	return lists.Map(pairs, keyValue), k.failure(err)
}

func (k keys) Keys(ctx context.Context, prefix string) ([]string, error) {
	names, _, err := k.client.Load().KV().Keys(prefix, "", consistent(ctx))
	return names, k.failure(err)
}

func (k keys) Await(ctx context.Context, key string, done func(revision uint64) bool) error {
	for {
		pair, err := k.nextPair(ctx, k.stateQuery, key)
		if err != nil {
			k.stateQuery.index = 0 // the servers may have been restored
			return err
		}
		if done(pair.ModifyIndex) {
			return nil
		}
	}
}

func (k keys) Commit(ctx context.Context, hold *lease.Hold, writes []lease.KeyWrite) (revision uint64, err error) {
	var ops []*api.TxnOp
	add := func(op api.KVTxnOp) {
		// Operations do not inherit these from the client.
		op.Namespace, op.Partition = k.cfg.Namespace, k.cfg.Partition
		ops = append(ops, &api.TxnOp{KV: &op})
	}
	if hold != nil {
		add(api.KVTxnOp{Verb: api.KVCheckSession, Key: k.key, Session: sessionOf(*hold)})
	}
	for _, w := range writes {
		op := api.KVTxnOp{Verb: api.KVSet, Key: w.Key, Value: w.Value}
		switch {
		case w.Value == nil:
			op.Verb = api.KVDelete
		case w.If != nil:
			op.Verb, op.Index = api.KVCAS, *w.If // index 0 requires that the key does not exist
		}
		add(op)
	}
	done, r, _, err := k.client.Load().Txn().Txn(ops, (&api.QueryOptions{}).WithContext(ctx))
	switch {
	case err != nil:
		return 0, k.failure(err)
	case done:
		for _, result := range r.Results {
			if result.KV != nil {
				revision = max(revision, result.KV.ModifyIndex)
			}
		}
		return max(revision, 1), nil // a deletion has no result
	}
	var what []string
	for _, e := range r.Errors {
		if strings.Contains(e.What, "Permission denied") { // the hold may still be valid
			return 0, k.failure(api.StatusError{Code: http.StatusForbidden, Body: e.What})
		}
		what = append(what, e.What)
	}
	if hold != nil && slices.ContainsFunc(r.Errors, func(e *api.TxnError) bool { return e.OpIndex == 0 }) {
		return 0, fmt.Errorf("%w: %s", lease.ErrLost, strings.Join(what, ", "))
	}
	k.Log.Debug("a transaction was refused", "reasons", what)
	return 0, nil
}
