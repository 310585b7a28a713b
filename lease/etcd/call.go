package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"

	"github.com/yacron2/yacron2/lease"
)

// A call that can be repeated is sent up to maxAttempts times, to one member after the other.
const maxAttempts, attemptPause = 100, 25 * time.Millisecond

// call runs do with a connection and a valid token. If a member is unavailable, the outcome is
// unknown, so only idempotent calls are repeated. A learner rejects calls without applying them.
func (s *Store) call(ctx context.Context, idempotent bool, do func(context.Context, *client) error) error {
	c, err := s.client()
	if err != nil {
		return s.failure(err)
	}
	for attempt := 1; ; attempt++ {
		err := c.login.with(ctx, func(ctx context.Context) error { return do(ctx, c) })
		if err == nil {
			return nil
		}
		again := idempotent && codeOf(err) == codes.Unavailable ||
			len(s.cfg.Endpoints) > 1 && rpctypes.ErrorDesc(err) == rpctypes.ErrorDesc(rpctypes.ErrGRPCNotSupportedForLearner)
		if !again || attempt == maxAttempts || lease.Sleep(ctx, attemptPause) != nil {
			return s.failure(cmp.Or(ctx.Err(), err))
		}
	}
}

// invoke calls a unary method of etcd's gRPC API.
func (s *Store) invoke(ctx context.Context, method string, request, response any) error {
	idempotent := slices.Contains([]string{pb.KV_Range_FullMethodName, pb.Lease_LeaseGrant_FullMethodName, pb.Lease_LeaseRevoke_FullMethodName}, method)
	return s.call(ctx, idempotent, func(ctx context.Context, c *client) error { return c.Invoke(ctx, method, request, response) })
}

// requireLeader makes a member end a stream when it loses etcd's leader. Otherwise the stream
// would stay open and silent.
func requireLeader(ctx context.Context) context.Context {
	return metadata.AppendToOutgoingContext(ctx, rpctypes.MetadataRequireLeaderKey, rpctypes.MetadataHasLeader)
}

// watch passes the responses of a watch to handle until that returns true. After a connection
// failure it sends the request again.
func (s *Store) watch(ctx context.Context, request *pb.WatchCreateRequest, handle func(*pb.WatchResponse) (done bool)) error {
	return s.call(ctx, true, func(ctx context.Context, c *client) error {
		ctx, cancel := context.WithCancel(requireLeader(ctx))
		defer cancel()
		stream, err := pb.NewWatchClient(c).Watch(ctx)
		if err != nil {
			return err
		}
		_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: request}}) // Recv returns the cause
		for {
			switch r, err := stream.Recv(); {
			case err != nil:
				return rpctypes.Error(err) // converted, so that errors of etcd itself are not retried
			case r.CompactRevision != 0:
				return rpctypes.ErrCompacted
			case r.Canceled:
				return fmt.Errorf("watch cancelled: %s", r.CancelReason)
			case handle(r):
				return nil
			}
		}
	})
}

// keepAlive renews a lease and returns its TTL in seconds, or 0 if it has expired. It reuses the
// stream until an attempt fails, and so stays with a member that responds.
func (c *client) keepAlive(ctx context.Context, id int64) (ttl int64, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	streaming := requireLeader(context.WithoutCancel(ctx))
	if c.stream == nil {
		streaming, c.cancel = context.WithCancel(streaming)
	}
	stop := context.AfterFunc(ctx, c.cancel)
	defer func() {
		if !stop() || err != nil {
			c.cancel()
			c.stream, err = nil, cmp.Or(ctx.Err(), err)
		}
	}()
	if c.stream == nil {
		// Without a connection, this fails at once with the cause.
		if c.stream, err = pb.NewLeaseClient(c).LeaseKeepAlive(streaming, grpc.WaitForReady(false)); err != nil {
			return 0, err
		}
	}
	_ = c.stream.Send(&pb.LeaseKeepAliveRequest{ID: id}) // Recv returns the cause
	r, err := c.stream.Recv()
	return r.GetTTL(), err
}

// failure adds the endpoints and a remedy to an error.
func (s *Store) failure(err error) error {
	err = rpctypes.Error(err)
	endpoints := strings.Join(s.cfg.Endpoints, ", ")
	hint := ""
	switch {
	case errors.Is(err, rpctypes.ErrAuthFailed):
		hint = fmt.Sprintf("etcd refused the login of user %s: check username and password", s.cfg.Username)
	case errors.Is(err, rpctypes.ErrPermissionDenied):
		hint = fmt.Sprintf("access denied for user %s: its role needs to read and write the election key and all keys below it", s.cfg.Username)
	case errors.Is(err, rpctypes.ErrUserEmpty):
		hint = "etcd requires authentication: set username and password, or a client certificate whose common name is a user"
	case errors.Is(err, rpctypes.ErrNoSpace):
		s.mu.Lock()
		defer s.mu.Unlock()
		s.full = true
		return errFull
	case codeOf(err) == codes.DeadlineExceeded, codeOf(err) == codes.Unavailable:
		if cause := s.health.cause(); cause != "" {
			return fmt.Errorf("etcd at %s cannot be reached: %s", endpoints, cause)
		}
		hint = "timeout waiting for " + endpoints
		if codeOf(err) == codes.Unavailable {
			hint = "etcd at " + endpoints + " cannot serve requests"
		}
	case codeOf(err) == codes.Canceled:
		hint = "the call was cancelled, or its connection to etcd was replaced"
	default:
		return fmt.Errorf("etcd: %w", err)
	}
	return fmt.Errorf("%s: %w", hint, err)
}
