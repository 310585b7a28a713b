package etcd

import (
	"context"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// proxiedStream behaves like a stream through etcd's gRPC proxy: responses that are outstanding when
// the client closes its side are lost.
type proxiedStream struct {
	grpc.ClientStream
	closed bool
}

func (s *proxiedStream) CloseSend() error {
	s.closed = true
	return s.ClientStream.CloseSend()
}

func (s *proxiedStream) RecvMsg(m any) error {
	if s.closed {
		return context.Canceled
	}
	return s.ClientStream.RecvMsg(m)
}

func TestRenewalThroughGRPCProxy(t *testing.T) {
	t.Parallel()
	e := newEtcd(t, realstore.EtcdOptions{})
	proxy := func(ctx context.Context, desc *grpc.StreamDesc, cc *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
		s, err := open(ctx, desc, cc, method, opts...)
		return &proxiedStream{ClientStream: s}, err
	}
	c, err := clientv3.New(clientv3.Config{Endpoints: e.Endpoints(), Logger: zap.NewNop(),
		DialOptions: []grpc.DialOption{grpc.WithChainStreamInterceptor(proxy)}})
	testutil.Must(t, err)
	defer c.Close()
	granted, err := c.Grant(leasetest.Context(t), 600)
	testutil.Must(t, err)
	if ttl, err := (&client{Client: c}).keepAlive(leasetest.Context(t), int64(granted.ID), new(health)); err != nil || ttl != granted.TTL {
		t.Errorf("renewed for %d s, %v; want %d s", ttl, err, granted.TTL)
	}
}
