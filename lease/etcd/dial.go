package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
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

// dialer connects when that is first needed, and again after the credentials have changed.
type dialer struct {
	cfg *Config

	mu      sync.Mutex
	current *client
	closed  bool
	used    lease.Material // the credentials of current
	health  health
}

type client struct {
	*clientv3.Client
	login    *login        // nil without a user
	replaced chan struct{} // closed when a new client replaces this one
	health   *health       // of the dialer

	mu     sync.Mutex
	stream etcdserverpb.Lease_LeaseKeepAliveClient
	cancel context.CancelFunc
}

// client returns the connection without sending anything. It replaces one that has been silent for
// a third of the TTL, early enough for the new one to renew the lease.
func (d *dialer) client() (*client, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.closed:
		return nil, errors.New("etcd: closed")
	case d.current != nil && !(d.current.ActiveConnection().GetState() == connectivity.Ready && d.health.silent(d.cfg.TTL/3)):
		return d.current, nil
	}
	c, used, err := d.dial()
	if err != nil && d.current != nil {
		return d.current, nil // it may answer again
	}
	if err != nil {
		return nil, fmt.Errorf("etcd: %w", err)
	}
	old := d.current
	d.current, d.used = c, used
	d.health.restart()
	if old != nil {
		_ = old.close() // nothing uses it any more
	}
	return c, nil
}

func (d *dialer) dial() (*client, lease.Material, error) {
	m, err := d.cfg.credentials().Load()
	if err != nil {
		return nil, m, err
	}
	cfg := clientv3.Config{
		Endpoints:            d.cfg.Endpoints,
		DialTimeout:          d.cfg.ConnectTimeout,
		DialKeepAliveTime:    probe,
		DialKeepAliveTimeout: probeTimeout,
		Logger:               zap.NewNop(),
	}
	for _, e := range d.cfg.Endpoints {
		if strings.HasPrefix(e, "https://") {
			cfg.TLS = m.TLS
		}
	}
	out := &client{replaced: make(chan struct{}), health: &d.health}
	cfg.DialOptions = []grpc.DialOption{grpc.WithConnectParams(grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: connectPause / 4, Multiplier: 1.6, Jitter: 0.2, MaxDelay: connectPause},
		MinConnectTimeout: connectLimit,
	})}
	if d.cfg.Username != "" {
		out.login = newLogin(d.cfg)
		cfg.DialOptions = append(cfg.DialOptions, out.login.options()...)
	}
	// After the login, so that calls that wait for one do not count as unanswered.
	cfg.DialOptions = append(cfg.DialOptions, grpc.WithChainUnaryInterceptor(out.health.unary))
	if out.Client, err = clientv3.New(cfg); err != nil {
		return nil, m, err
	}
	return out, m, nil
}

// reload replaces the connection if the credentials have changed. New ones that are not
// valid are an error, and the connection stays.
func (d *dialer) reload() error {
	m, err := d.cfg.credentials().Load()
	if err != nil {
		return fmt.Errorf("etcd: %w", err)
	}
	d.mu.Lock()
	old := d.current
	if old == nil || d.closed || m.Equal(d.used) {
		d.mu.Unlock()
		return nil
	}
	d.current = nil
	d.mu.Unlock()
	return old.close()
}

func (d *dialer) close() error {
	d.mu.Lock()
	old := d.current
	d.current, d.closed = nil, true
	d.mu.Unlock()
	if old == nil {
		return nil
	}
	return old.close()
}

func (c *client) close() error {
	close(c.replaced)
	if c.login != nil {
		c.login.close()
	}
	err := c.Close() // ends a keepAlive, which holds mu
	c.mu.Lock()
	c.closeStream()
	c.mu.Unlock()
	if err != nil && !errors.Is(err, context.Canceled) {
		return fmt.Errorf("etcd: %w", err)
	}
	return nil
}

// keepAlive renews a lease and returns its TTL in seconds, or 0 if it has expired.
func (c *client) keepAlive(ctx context.Context, id clientv3.LeaseID) (int64, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	count := uint64(0)
	if c.login != nil {
		count = c.login.logins()
	}
	start := time.Now()
	ttl, err := c.sendKeepAlive(ctx, id)
	if c.login != nil && needsLogin(err) {
		if err := c.login.renew(ctx, c.ActiveConnection(), count); err != nil {
			return 0, err
		}
		start = time.Now()
		ttl, err = c.sendKeepAlive(ctx, id)
	}
	c.health.note(start, err)
	return ttl, err
}

// sendKeepAlive is one attempt of keepAlive. It reuses the stream until an attempt fails or times out. mu is
// held.
func (c *client) sendKeepAlive(ctx context.Context, id clientv3.LeaseID) (int64, error) {
	if c.stream == nil {
		streaming, cancel := context.WithCancel(c.Ctx())
		stop := context.AfterFunc(ctx, cancel)
		stream, err := etcdserverpb.NewLeaseClient(c.ActiveConnection()).
			LeaseKeepAlive(clientv3.WithRequireLeader(streaming)) // fails with the cause if not connected
		if !stop() && err == nil {
			err = ctx.Err()
		}
		if err != nil {
			cancel()
			return 0, cmp.Or(ctx.Err(), err)
		}
		c.stream, c.cancel = stream, cancel
	}
	stop := context.AfterFunc(ctx, c.cancel)
	err := c.stream.Send(&etcdserverpb.LeaseKeepAliveRequest{ID: int64(id)})
	var r *etcdserverpb.LeaseKeepAliveResponse
	if err == nil || errors.Is(err, context.Canceled) {
		r, err = c.stream.Recv()
	} else if _, reason := c.stream.Recv(); reason != nil {
		err = reason // Send reports only that the stream has ended
	}
	if !stop() && err == nil {
		err = ctx.Err() // the stream was cancelled
	}
	if err != nil {
		c.closeStream()
		return 0, cmp.Or(ctx.Err(), err)
	}
	return r.TTL, nil
}

// closeStream ends the stream. mu is held.
func (c *client) closeStream() {
	if c.cancel != nil {
		c.cancel()
	}
	c.stream, c.cancel = nil, nil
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
		if cause := s.dialer.health.cause(); cause != "" {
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
