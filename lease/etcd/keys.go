package etcd

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/yacron2/yacron2/lease"
)

// Limits of one transaction. By default a server allows 128 operations and 1.5 MiB.
const (
	maxWrites = 100
	maxBytes  = 1 << 20
)

// keys implements lease.KV.
type keys struct{ *Store }

func (k keys) Get(ctx context.Context, key string) (lease.KeyValue, error) {
	r, err := k.find(ctx, exactly(key))
	if err != nil || len(r.Kvs) == 0 {
		return lease.KeyValue{}, err
	}
	return keyValues(r.Kvs)[0], nil
}

func (k keys) List(ctx context.Context, prefix string) ([]lease.KeyValue, error) {
	r, err := k.find(ctx, below(prefix))
	return keyValues(r.Kvs), err
}

func (k keys) Keys(ctx context.Context, prefix string) (names []string, err error) {
	request := below(prefix)
	request.KeysOnly = true
	r, err := k.find(ctx, request)
	for _, kv := range r.Kvs {
		names = append(names, string(kv.Key))
	}
	return names, err
}

func (k keys) Commit(ctx context.Context, hold *lease.Hold, writes []lease.KeyWrite) (done bool, err error) {
	t := &pb.TxnRequest{Failure: []*pb.RequestOp{opGet(exactly(k.key))}}
	if hold != nil {
		t.Compare = k.createdAt(hold.Token)
	}
	for _, w := range writes {
		if w.If != nil {
			t.Compare = append(t.Compare, &pb.Compare{Key: []byte(w.Key), Result: pb.Compare_EQUAL,
				Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: int64(*w.If)}})
		}
		switch {
		case w.Check:
		case w.Value == nil:
			t.Success = append(t.Success, opDelete(w.Key))
		default:
			t.Success = append(t.Success, opPut(w.Key, w.Value, 0))
		}
	}
	r, err := k.txn(ctx, t)
	switch {
	case err != nil:
		return false, err
	case !r.Succeeded && hold != nil && uint64(first(r.Responses[0]).GetCreateRevision()) != hold.Token:
		return false, lease.ErrLost
	}
	return r.Succeeded, nil
}

// createdAt is the condition that the record has the create revision; 0: it does not exist.
func (s *Store) createdAt(revision uint64) []*pb.Compare {
	return []*pb.Compare{{Key: []byte(s.key), Result: pb.Compare_EQUAL,
		Target: pb.Compare_CREATE, TargetUnion: &pb.Compare_CreateRevision{CreateRevision: int64(revision)}}}
}

func (s *Store) find(ctx context.Context, request *pb.RangeRequest) (*pb.RangeResponse, error) {
	r := new(pb.RangeResponse)
	return r, s.invoke(ctx, pb.KV_Range_FullMethodName, request, r)
}

func (s *Store) txn(ctx context.Context, request *pb.TxnRequest) (*pb.TxnResponse, error) {
	r := new(pb.TxnResponse)
	return r, s.invoke(ctx, pb.KV_Txn_FullMethodName, request, r)
}

func exactly(key string) *pb.RangeRequest { return &pb.RangeRequest{Key: []byte(key)} }

// below selects the keys with a prefix, which must end with a slash.
func below(prefix string) *pb.RangeRequest {
	end := []byte(prefix)
	end[len(end)-1]++
	return &pb.RangeRequest{Key: []byte(prefix), RangeEnd: end}
}

func opGet(r *pb.RangeRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: r}}
}

func opPut(key string, value []byte, leaseID int64) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte(key), Value: value, Lease: leaseID}}}
}

func opDelete(key string) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: []byte(key)}}}
}

func keyValues(kvs []*mvccpb.KeyValue) []lease.KeyValue {
	out := make([]lease.KeyValue, len(kvs))
	for i, kv := range kvs {
		out[i] = lease.KeyValue{Key: string(kv.Key), Value: kv.Value, Revision: uint64(kv.ModRevision)}
	}
	return out
}

// first returns the first key of a range response, or nil.
func first(r *pb.ResponseOp) *mvccpb.KeyValue {
	if kvs := r.GetResponseRange().Kvs; len(kvs) > 0 {
		return kvs[0]
	}
	return nil
}
