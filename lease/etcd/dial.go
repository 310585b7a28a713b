package etcd

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/url"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"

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
	health  health
}

// client is a connection to all members.
type client struct {
	*grpc.ClientConn
	credentials lease.Material
	login       *login

	mu     sync.Mutex // guards the stream for renewals
	stream pb.Lease_LeaseKeepAliveClient
	cancel context.CancelFunc
}

// client returns the connection without sending anything. It replaces one that has been silent for
// a third of the TTL, early enough for the new one to renew the lease.
func (d *dialer) client() (*client, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.closed:
		return nil, errors.New("closed")
	case d.current != nil && !(d.current.GetState() == connectivity.Ready && d.health.silent(d.cfg.TTL/3)):
		return d.current, nil
	}
	c, err := d.dial()
	if err != nil && d.current != nil {
		return d.current, nil // it may answer again
	}
	if err != nil {
		return nil, err
	}
	d.replace(c)
	return c, nil
}

func (d *dialer) dial() (*client, error) {
	m, err := d.cfg.credentials().Load()
	if err != nil {
		return nil, err
	}
	var state resolver.State
	security := insecure.NewCredentials()
	for i, endpoint := range d.cfg.Endpoints {
		u, err := url.Parse(endpoint)
		if err != nil {
			return nil, err
		}
		if i == 0 && u.Scheme == "https" { // as in etcd's own client, the first endpoint decides
			security = credentials.NewTLS(m.TLS)
		}
		state.Addresses = append(state.Addresses, resolver.Address{Addr: u.Host, ServerName: u.Host})
	}
	members := manual.NewBuilderWithScheme("etcd")
	members.InitialState(state)
	conn, err := grpc.NewClient("etcd:///"+url.PathEscape(state.Addresses[0].Addr),
		grpc.WithResolvers(members),
		grpc.WithDefaultServiceConfig(`{"loadBalancingPolicy": "round_robin"}`),
		grpc.WithTransportCredentials(security),
		grpc.WithDefaultCallOptions(grpc.WaitForReady(true), grpc.MaxCallRecvMsgSize(math.MaxInt32)),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: probe, Timeout: probeTimeout}),
		grpc.WithUnaryInterceptor(d.health.unary),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: connectPause / 4, Multiplier: 1.6, Jitter: 0.2, MaxDelay: connectPause},
			MinConnectTimeout: connectLimit,
		}))
	if err != nil {
		return nil, err
	}
	return &client{ClientConn: conn, credentials: m, login: &login{cfg: d.cfg, auth: pb.NewAuthClient(conn)}}, nil
}

// replace closes the current connection, which ends its calls and streams. next may be nil. mu is held.
func (d *dialer) replace(next *client) {
	if d.current != nil {
		_ = d.current.Close() // fails only if it is already closed
		d.current.login.wait()
	}
	d.current = next
	d.health.restart()
}

// Reload replaces the connection if the credentials have changed.
func (d *dialer) Reload() error {
	m, err := d.cfg.credentials().Load()
	if err != nil {
		return fmt.Errorf("etcd: %w", err)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.current != nil && !m.Equal(d.current.credentials) {
		d.replace(nil)
	}
	return nil
}

// Close closes the connection. Later calls fail.
func (d *dialer) Close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.closed = true
	d.replace(nil)
	return nil
}
