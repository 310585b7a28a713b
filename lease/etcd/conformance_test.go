package etcd

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// shortest is the lowest ttl that a configuration may have.
const shortest = 3 * time.Second

// brief is a ttl whose end a test can wait for, although it outlasts a stall. It also outlasts tokenTTL.
const brief, tokenTTL = 9 * time.Second, 5 * time.Second

const testKey = "yacron2/leader"

// user is who the agents are where etcd has users; its role is as narrow as the
// documentation's.
func user() realstore.EtcdUser {
	return realstore.EtcdUser{Name: "yacron", Password: "open sesame", Prefix: "yacron2/"}
}

// The store passes the suite with each supported etcd setup.
func TestConformance(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]realstore.EtcdOptions{
		"one":          {},
		"three":        {Members: 3, ElectionTimeout: 5 * time.Second}, // an election would fail the calls
		"debian":       {Flavour: realstore.Debian},
		"users":        {Users: []realstore.EtcdUser{user()}, TLS: true, TokenTTL: tokenTTL},
		"debian users": {Flavour: realstore.Debian, Users: []realstore.EtcdUser{user()}, TLS: true, TokenTTL: tokenTTL},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if o.Members > 1 {
				testutil.Long(t, "TestManagers also runs on three members")
			}
			e := newEtcd(t, o)
			leasetest.Run(t, func(*testing.T) *leasetest.Setup { return e.record(brief) }, e.lasting)
		})
	}
}

// onFlavours runs a test on each version of etcd, in parallel.
func onFlavours(t *testing.T, test func(*testing.T, realstore.Flavour)) {
	t.Parallel()
	for _, flavour := range realstore.Flavours() {
		t.Run(string(flavour), func(t *testing.T) {
			t.Parallel()
			test(t, flavour)
		})
	}
}

// etcd is one etcd, with a new record for each test.
type etcd struct {
	*realstore.Etcd
	options realstore.EtcdOptions
	records atomic.Uint64
}

func newEtcd(t testing.TB, o realstore.EtcdOptions) *etcd {
	t.Helper()
	return &etcd{Etcd: realstore.StartEtcd(t, o), options: o}
}

// setup makes a record that nothing has touched.
func (e *etcd) setup(t *testing.T) *leasetest.Setup {
	t.Helper()
	return e.record(shortest)
}

// lasting is setup with leases that outlast a test on a busy machine.
func (e *etcd) lasting(*testing.T) *leasetest.Setup { return e.record(time.Minute) }

func (e *etcd) record(ttl time.Duration) *leasetest.Setup {
	key := fmt.Sprintf("yacron2/leader-%d", e.records.Add(1))
	return &leasetest.Setup{
		Backend: "etcd",
		Timing:  Timing(ttl),
		Open: func(tb testing.TB, p leasetest.Process) leasetest.Client {
			cfg, links := e.linked(tb, p, key, ttl)
			store, err := New(cfg)
			testutil.Must(tb, err)
			return leasetest.Client{Store: store, Links: links}
		},
		Delete: func(testing.TB) { e.delete(key) },
		Revoke: func(testing.TB) { e.revoke(key) },
		Kill:   func() { e.Kill() },
		Start:  func() { e.Start() },
		Pause:  func() { e.Pause() },
		Resume: func() { e.Resume() },
	}
}

// linked is the configuration of a process that reaches each member by a link of its own.
func (e *etcd) linked(tb testing.TB, p leasetest.Process, key string, ttl time.Duration) (cfg Config, links []*realstore.Proxy) {
	tb.Helper()
	cfg = e.config(tb, p, key, ttl)
	for i, endpoint := range cfg.Endpoints {
		links = append(links, realstore.NewProxy(tb, endpoint))
		cfg.Endpoints[i] = links[i].URL()
	}
	return cfg, links
}

// config is that of a process without anything between it and etcd.
func (e *etcd) config(tb testing.TB, p leasetest.Process, key string, ttl time.Duration) Config {
	tb.Helper()
	cfg := Config{Identity: p.Identity, Endpoints: e.Endpoints(), ElectionName: key, TTL: ttl,
		ConnectTimeout: 10 * time.Second, Logger: p.Logger}
	if e.Certificates != nil {
		files := e.Certificates.Client(tb, "agent")
		cfg.CA, cfg.Cert, cfg.Key = files.CA, files.Cert, files.Key
	}
	if len(e.options.Users) > 0 {
		u := e.options.Users[0]
		cfg.Username, cfg.Password = u.Name, func() (string, error) { return u.Password, nil }
	}
	return cfg
}

func (e *etcd) delete(key string) {
	e.Do(func(ctx context.Context, admin *clientv3.Client) error {
		_, err := admin.Delete(ctx, key)
		return err
	})
}

// revoke ends the lease to which the key is bound, if it is there.
func (e *etcd) revoke(key string) {
	e.Do(func(ctx context.Context, admin *clientv3.Client) error {
		got, err := admin.Get(ctx, key)
		if err != nil {
			return err
		}
		for _, kv := range got.Kvs {
			// Its holder may be giving it back at the same moment.
			if _, err := admin.Revoke(ctx, clientv3.LeaseID(kv.Lease)); err != nil && !errors.Is(err, rpctypes.ErrLeaseNotFound) {
				return err
			}
		}
		return nil
	})
}
