package etcd

import (
	"cmp"
	"context"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/lease"
)

// keys implements lease.KV.
type keys struct{ *Store }

func (k keys) Get(ctx context.Context, key string) (lease.KeyValue, error) {
	found, err := k.find(ctx, key)
	if err != nil || len(found) == 0 {
		return lease.KeyValue{}, err
	}
	return found[0], nil
}

func (k keys) List(ctx context.Context, prefix string) ([]lease.KeyValue, error) {
	return k.find(ctx, prefix, clientv3.WithPrefix())
}

func (k keys) Keys(ctx context.Context, prefix string) ([]string, error) {
	found, err := k.find(ctx, prefix, clientv3.WithPrefix(), clientv3.WithKeysOnly())
	return lists.Map(found, func(kv lease.KeyValue) string { return kv.Key }), err
}

func (k keys) find(ctx context.Context, key string, options ...clientv3.OpOption) ([]lease.KeyValue, error) {
	r, err := k.get(ctx, key, options...)
	if err != nil {
		return nil, err
	}
	out := make([]lease.KeyValue, len(r.Kvs))
	for i, kv := range r.Kvs {
		out[i] = lease.KeyValue{Key: string(kv.Key), Value: kv.Value, Revision: uint64(kv.ModRevision)}
	}
	return out, nil
}

func (k keys) Commit(ctx context.Context, hold *lease.Hold, writes []lease.KeyWrite) (revision uint64, err error) {
	var conditions []clientv3.Cmp
	var ops []clientv3.Op
	if hold != nil {
		conditions = k.createdAt(hold.Token)
	}
	for _, w := range writes {
		if w.If != nil {
			conditions = append(conditions, clientv3.Compare(clientv3.ModRevision(w.Key), "=", int64(*w.If)))
		}
		if w.Value == nil {
			ops = append(ops, clientv3.OpDelete(w.Key))
		} else {
			ops = append(ops, clientv3.OpPut(w.Key, string(w.Value)))
		}
	}
	t, err := k.txn(ctx, conditions, ops...)
	if err != nil {
		return 0, err
	}
	if !t.Succeeded && hold != nil && uint64(first(t.Responses[0]).GetCreateRevision()) != hold.Token {
		return 0, lease.ErrLost
	}
	if !t.Succeeded {
		return 0, nil
	}
	return uint64(t.Header.Revision), nil
}

func (k keys) Await(ctx context.Context, key string, done func(revision uint64) bool) error {
	var failed error
	err := k.watch(ctx, key, func(r clientv3.WatchResponse) bool {
		var kv lease.KeyValue
		if n := len(r.Events); n == 0 { // the watch has begun
			kv, failed = k.Get(ctx, key)
		} else {
			kv.Revision = uint64(r.Events[n-1].Kv.ModRevision)
		}
		return failed != nil || done(kv.Revision)
	})
	return cmp.Or(err, failed)
}
