package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"

	"github.com/yacron2/yacron2/lease"
)

const (
	// An idle connection is pinged after probe, the minimum that gRPC allows, and closed if there
	// is no response within probeTimeout. health.silent detects this sooner while calls fail.
	probe, probeTimeout = 10 * time.Second, 3 * time.Second

	// connectPause is the longest pause between connection attempts, plus or minus 20%. gRPC's
	// default grows to two minutes, during which no job would run although etcd is back.
	connectPause = time.Second
	// connectLimit is the timeout of a connection attempt. TCP retransmits with backoff, so a new
	// attempt notices sooner that the network is back.
	connectLimit = 5 * time.Second
)

type client struct {
	*clientv3.Client
	login *login // nil without a user
}

// connect returns the connection without sending anything. It creates a new connection at first use, after the
// credentials have changed, and after a third of the TTL without a response, which leaves time to renew the lease.
// With several endpoints, it switches to the next endpoint as soon as one call goes unanswered.
func (s *Store) connect() (*client, error) {
	s.connMu.Lock()
	defer s.connMu.Unlock()
	if s.closed {
		return nil, errors.New("closed")
	}
	maxUnheard := s.cfg.TTL / 3
	if len(s.cfg.Endpoints) > 1 {
		maxUnheard = 0
	}
	hangs := s.conn != nil && s.conn.ActiveConnection().GetState() == connectivity.Ready && s.health.silent(maxUnheard)
	if s.conn == nil || hangs {
		if err := s.dial(); err != nil && s.conn == nil { // a silent connection may answer again
			return nil, err
		}
	}
	return s.conn, nil
}

// dial replaces the connection. connMu is held.
func (s *Store) dial() error {
	m, err := s.cfg.credentials().Load()
	if err != nil {
		return err
	}
	if s.conn != nil {
		s.preferred = (s.preferred + 1) % len(s.cfg.Endpoints)
	}
	cfg := clientv3.Config{
		Endpoints:            slices.Concat(s.cfg.Endpoints[s.preferred:], s.cfg.Endpoints[:s.preferred]),
		DialTimeout:          s.cfg.ConnectTimeout,
		DialKeepAliveTime:    probe,
		DialKeepAliveTimeout: probeTimeout,
		Logger:               zap.NewNop(),
	}
	if slices.ContainsFunc(s.cfg.Endpoints, func(e string) bool { return strings.HasPrefix(e, "https://") }) {
		cfg.TLS = m.TLS
	}
	cfg.DialOptions = []grpc.DialOption{grpc.WithConnectParams(grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: connectPause / 4, Multiplier: 1.6, Jitter: 0.2, MaxDelay: connectPause},
		MinConnectTimeout: connectLimit,
	})}
	if len(cfg.Endpoints) > 1 {
		// The library's round robin would keep sending a share of the requests to a member that is connected, but
		// hangs or has no majority.
		cfg.DialOptions = append(cfg.DialOptions, grpc.WithDisableServiceConfig(), grpc.WithDefaultServiceConfig(`{"loadBalancingPolicy": "pick_first"}`))
	}
	c := new(client)
	if s.cfg.Username != "" {
		c.login = newLogin(&s.cfg)
		cfg.DialOptions = append(cfg.DialOptions, grpc.WithChainUnaryInterceptor(c.login.unary), grpc.WithChainStreamInterceptor(c.login.stream))
	}
	// This interceptor comes after the login, so that a call that waits for a login does not count as unanswered.
	cfg.DialOptions = append(cfg.DialOptions, grpc.WithChainUnaryInterceptor(s.health.unary))
	c.Client, err = clientv3.New(cfg)
	if err != nil {
		return err
	}
	s.disconnect()
	s.conn = c
	s.used = m
	s.health.restart()
	return nil
}

// disconnect closes the connection, if there is one. connMu is held.
func (s *Store) disconnect() {
	if s.conn == nil {
		return
	}
	if s.conn.login != nil {
		s.conn.login.close()
	}
	_ = s.conn.Close() // it only fails if it is closed already
	s.conn = nil
}

// Reload closes the connection if the credentials have changed. If the new credentials are invalid, it returns an
// error and keeps the connection.
func (s *Store) Reload() error {
	m, err := s.cfg.credentials().Load()
	if err != nil {
		return fmt.Errorf("etcd: %w", err)
	}
	s.connMu.Lock()
	defer s.connMu.Unlock()
	if !m.Equal(s.used) {
		s.disconnect()
	}
	return nil
}

// Close implements lease.Store.
func (s *Store) Close() error {
	s.connMu.Lock()
	defer s.connMu.Unlock()
	s.closed = true
	s.disconnect()
	return nil
}

// call runs one request on the connection, and adds a remedy to its error.
func call[T any](s *Store, request func(*client) (T, error)) (response T, err error) {
	c, err := s.connect()
	if err == nil {
		response, err = request(c)
	}
	if err != nil {
		err = s.failure(err)
	}
	return response, err
}

func (s *Store) get(ctx context.Context, key string, options ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	return call(s, func(c *client) (*clientv3.GetResponse, error) { return c.Get(lease.Request(ctx), key, options...) })
}

// txn applies the operations if all conditions hold. Otherwise it reads the record.
func (s *Store) txn(ctx context.Context, conditions []clientv3.Cmp, ops ...clientv3.Op) (*clientv3.TxnResponse, error) {
	return call(s, func(c *client) (*clientv3.TxnResponse, error) {
		return c.Txn(lease.Request(ctx)).If(conditions...).Then(ops...).Else(clientv3.OpGet(s.key)).Commit()
	})
}

// keepAlive renews a lease and returns its TTL in seconds, or 0 if it has expired. The library's
// KeepAliveOnce would retry until ctx ends, and hide the cause of a failure.
func (c *client) keepAlive(ctx context.Context, id int64, h *health) (ttl int64, err error) {
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancel()
	err = c.authorized(ctx, func(ctx context.Context) (err error) {
		defer func(start time.Time) { h.observe(start, err) }(time.Now())
		stream, err := etcdserverpb.NewLeaseClient(c.ActiveConnection()).LeaseKeepAlive(ctx)
		if err != nil {
			return err
		}
		_ = stream.Send(&etcdserverpb.LeaseKeepAliveRequest{ID: id}) // Recv reports why it has failed
		r, err := stream.Recv()
		ttl = r.GetTTL()
		if err == nil {
			// Close the stream only now, or etcd's gRPC proxy drops the response. Wait for its end, because
			// etcd counts a cancelled stream as a failed request.
			_ = stream.CloseSend()
			_, _ = stream.Recv()
		}
		return err
	})
	return ttl, err
}

// authorized makes a call whose context has the current token, if there is a user.
func (c *client) authorized(ctx context.Context, call func(context.Context) error) error {
	if c.login == nil {
		return call(ctx)
	}
	return c.login.do(ctx, c.ActiveConnection(), call)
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
		s.full.Store(true)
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
