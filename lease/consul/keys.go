package consul

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/hashicorp/consul/api"

	"github.com/yacron2/yacron2/lease"
)

// Limits of one transaction. Consul allows 64 operations (128 in newer versions) and 512 kB, with
// values in base64.
const (
	maxWrites = 60
	maxBytes  = 300 << 10
)

// keys implements lease.KV.
type keys struct{ *Store }

func (k keys) Get(ctx context.Context, key string) (lease.KeyValue, error) {
	c, err := k.dialer.client()
	if err != nil {
		return lease.KeyValue{}, err
	}
	pair, _, err := c.KV().Get(key, consistent(ctx))
	switch {
	case err != nil:
		return lease.KeyValue{}, k.failure(err)
	case pair == nil:
		return lease.KeyValue{}, nil
	}
	return lease.KeyValue{Key: key, Value: pair.Value, Revision: pair.ModifyIndex}, nil
}

func (k keys) List(ctx context.Context, prefix string) ([]lease.KeyValue, error) {
	c, err := k.dialer.client()
	if err != nil {
		return nil, err
	}
	pairs, _, err := c.KV().List(prefix, consistent(ctx))
	if err != nil {
		return nil, k.failure(err)
	}
	out := make([]lease.KeyValue, len(pairs))
	for i, p := range pairs {
		out[i] = lease.KeyValue{Key: p.Key, Value: p.Value, Revision: p.ModifyIndex}
	}
	return out, nil
}

func (k keys) Keys(ctx context.Context, prefix string) ([]string, error) {
	c, err := k.dialer.client()
	if err != nil {
		return nil, err
	}
	names, _, err := c.KV().Keys(prefix, "", consistent(ctx))
	if err != nil {
		return nil, k.failure(err)
	}
	return names, nil
}

func (k keys) Commit(ctx context.Context, hold *lease.Hold, writes []lease.KeyWrite) (done bool, err error) {
	c, err := k.dialer.client()
	if err != nil {
		return false, err
	}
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
		case w.Check && *w.If == 0:
			continue // older servers cannot check that a key does not exist
		case w.Check:
			op.Verb, op.Index = api.KVCheckIndex, *w.If
		case w.Value == nil:
			op.Verb = api.KVDelete
		case w.If != nil:
			op.Verb, op.Index = api.KVCAS, *w.If // index 0 requires that the key does not exist
		}
		add(op)
	}
	done, r, _, err := c.Txn().Txn(ops, (&api.QueryOptions{}).WithContext(ctx))
	switch {
	case err != nil:
		return false, k.failure(err)
	case done:
		return true, nil
	}
	var what []string
	for _, e := range r.Errors {
		if strings.Contains(e.What, "Permission denied") { // the hold may still be valid
			return false, k.failure(api.StatusError{Code: http.StatusForbidden, Body: e.What})
		}
		what = append(what, e.What)
	}
	if hold != nil && slices.ContainsFunc(r.Errors, func(e *api.TxnError) bool { return e.OpIndex == 0 }) {
		return false, fmt.Errorf("%w: %s", lease.ErrLost, strings.Join(what, ", "))
	}
	k.log.Debug("a transaction was refused", "reasons", what)
	return false, nil
}
