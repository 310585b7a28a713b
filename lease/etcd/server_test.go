package etcd

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/realstore"
	"github.com/yacron2/yacron2/test/testcluster"
)

// hold acquires the record of a test for a process, each member by a link of its own.
func (e *etcd) hold(t *testing.T, key string) (*Store, *realstore.Proxy, lease.Hold) {
	t.Helper()
	c := e.open(t, leasetest.Process{Identity: lease.Identity{NodeName: "node-a", InstanceID: "a"}}, key, patient)
	t.Cleanup(func() {
		if err := c.Store.Close(); err != nil {
			t.Error(err)
		}
	})
	seen, err := c.Store.Read(limited(t))
	if err != nil {
		t.Fatal(err)
	}
	hold, err := c.Store.Acquire(limited(t), seen.Record)
	if err != nil {
		t.Fatal(err)
	}
	s, ok := c.Store.(*Store)
	if !ok {
		t.Fatalf("the store is a %T", c.Store)
	}
	return s, c.Links[0], hold
}

func limited(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testcluster.Patience)
	t.Cleanup(cancel)
	return ctx
}

// Failover still works after a compaction while a watch was disconnected.
func TestCompactedUnderAWatch(t *testing.T) {
	t.Parallel()
	for _, flavour := range realstore.Flavours() {
		t.Run(string(flavour), func(t *testing.T) {
			t.Parallel()
			e := newEtcd(t, realstore.EtcdOptions{Flavour: flavour})
			c := leasetest.Start(t, e.record(patient), 2, nil)
			leader, _ := c.AwaitLeader()
			c.AwaitFirings()
			follower := c.Nodes[0]
			if follower == leader {
				follower = c.Nodes[1]
			}
			follower.Cut()
			e.Do(func(ctx context.Context, admin *clientv3.Client) error {
				r, err := admin.Put(ctx, "elsewhere", "x")
				if err != nil {
					return err
				}
				_, err = admin.Compact(ctx, r.Header.Revision, clientv3.WithCompactPhysical())
				return err
			})
			c.AwaitFirings()
			follower.Heal()
			c.AwaitLeader()
			leader.Stop(t)
			_, took := c.AwaitLeader()
			t.Logf("the next leader is known after %v; reads are %v apart", took, Timing(patient).Observe)
		})
	}
}

// Authentication is turned on while agents run that know a user and were not asked for
// one so far: their next call logs in. So does the first after it was off for a while.
func TestUsersTurnedOn(t *testing.T) {
	t.Parallel()
	for _, flavour := range realstore.Flavours() {
		t.Run(string(flavour), func(t *testing.T) {
			t.Parallel()
			e := newEtcd(t, realstore.EtcdOptions{Flavour: flavour})
			setup := e.record(patient)
			plain := setup.Open
			e.options.Users = []realstore.EtcdUser{user()} // of the agents' configuration
			c := leasetest.Start(t, setup, 3, nil)
			leader, _ := c.AwaitLeader()
			token := c.Token(leader)
			e.Do(func(ctx context.Context, admin *clientv3.Client) error {
				u := user()
				for _, step := range []func() error{
					func() error { _, err := admin.UserAdd(ctx, "root", "root"); return err },
					func() error { _, err := admin.UserGrantRole(ctx, "root", "root"); return err },
					func() error { _, err := admin.RoleAdd(ctx, u.Name); return err },
					func() error {
						_, err := admin.RoleGrantPermission(ctx, u.Name, u.Prefix, clientv3.GetPrefixRangeEnd(u.Prefix), clientv3.PermissionType(clientv3.PermReadWrite))
						return err
					},
					func() error { _, err := admin.UserAdd(ctx, u.Name, u.Password); return err },
					func() error { _, err := admin.UserGrantRole(ctx, u.Name, u.Name); return err },
					func() error { _, err := admin.AuthEnable(ctx); return err },
				} {
					if err := step(); err != nil {
						return err
					}
				}
				return nil
			})
			// Log in only while authentication is enabled. Otherwise the client would send an invalid token.
			step := func(what string, cfg clientv3.Config, do func(*clientv3.Client) error) {
				t.Helper()
				cfg.Endpoints, cfg.DialTimeout, cfg.Logger = e.Endpoints(), testcluster.Patience, zap.NewNop()
				testcluster.Eventually(t, what, func() error {
					admin, err := clientv3.New(cfg)
					if err != nil {
						return err
					}
					defer admin.Close()
					return do(admin)
				})
			}
			for range 2 {
				c.AwaitFirings()
				if now, _ := c.AwaitLeader(); now != leader || c.Token(now) != token {
					t.Errorf("leadership went from %s to %s", leader.NodeName, now.NodeName)
				}
				step("users are turned off", clientv3.Config{Username: "root", Password: "root"}, func(admin *clientv3.Client) error {
					_, err := admin.AuthDisable(limited(t))
					return err
				})
				c.AwaitFirings()
				step("users are turned on", clientv3.Config{}, func(admin *clientv3.Client) error {
					_, err := admin.AuthEnable(limited(t))
					return err
				})
			}
			// A node without a configured user gets a hint.
			e.options.Users = nil
			stranger := plain(t, leasetest.Process{Identity: lease.Identity{NodeName: "stranger", InstanceID: "9"}})
			defer stranger.Store.Close()
			if _, err := stranger.Store.Read(limited(t)); err == nil || !strings.Contains(err.Error(), "set username and password") {
				t.Errorf("without a user: %v", err)
			}
		})
	}
}

// A role that changes while agents run ends their tokens on some servers; nothing else does.
func TestRoleChanges(t *testing.T) {
	t.Parallel()
	for _, flavour := range realstore.Flavours() {
		t.Run(string(flavour), func(t *testing.T) {
			t.Parallel()
			e := newEtcd(t, realstore.EtcdOptions{Flavour: flavour, Users: []realstore.EtcdUser{user()}})
			c := leasetest.Start(t, e.record(patient), 3, nil)
			leader, _ := c.AwaitLeader()
			token := c.Token(leader)
			for i := range 10 {
				e.Do(func(ctx context.Context, admin *clientv3.Client) error {
					_, err := admin.RoleAdd(ctx, fmt.Sprintf("another-%d", i))
					return err
				})
				c.AwaitFirings()
			}
			if now, _ := c.AwaitLeader(); now != leader || c.Token(now) != token {
				t.Errorf("leadership went from %s to %s", leader.NodeName, now.NodeName)
			}
		})
	}
}

// etcd grants a longer lease than was asked for: the holder leads for that time.
func TestLongerGrant(t *testing.T) {
	t.Parallel()
	const longest = 20 * time.Second
	e := newEtcd(t, realstore.EtcdOptions{Flavour: realstore.Debian, ElectionTimeout: longest * 2 / 3})
	if _, _, hold := e.hold(t, "yacron2/leader"); hold.Duration <= patient {
		t.Errorf("granted for %v, want more than %v", hold.Duration, patient)
	}
}

// A page is received although the revision that wrote it was compacted.
func TestPagesAfterCompaction(t *testing.T) {
	t.Parallel()
	e := newEtcd(t, realstore.EtcdOptions{})
	s, err := New(e.config(t, leasetest.Process{Identity: lease.Identity{NodeName: "a", InstanceID: "1"}}, "yacron2/leader", patient))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	pages, err := s.Pages(t.Context())
	e.Do(func(ctx context.Context, admin *clientv3.Client) error {
		if _, err := admin.Put(ctx, s.pagesPrefix()+"b", "2\npage"); err != nil {
			return err
		}
		r, err := admin.Put(ctx, "elsewhere", "x")
		if err == nil {
			_, err = admin.Compact(ctx, r.Header.Revision, clientv3.WithCompactPhysical())
		}
		return err
	})
	for err == nil && len(pages) == 0 {
		pages, err = s.Pages(t.Context())
	}
	if err != nil || len(pages) != 1 || string(pages[0].Data) != "page" {
		t.Errorf("pages %+v, %v", pages, err)
	}
}

// Pages are received after the token has ended with which the watch of the record was started.
func TestPagesAfterTokenEnds(t *testing.T) {
	t.Parallel()
	e := newEtcd(t, realstore.EtcdOptions{Users: []realstore.EtcdUser{user()}})
	s, _, _ := e.hold(t, "yacron2/leader")
	if _, err := s.Pages(limited(t)); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(limited(t))
	watching, ended := make(chan struct{}, 1), make(chan error, 1)
	go func() { ended <- s.Watch(ctx, func() { notify.Send(watching) }) }()
	select {
	case <-watching:
		defer func() { cancel(); <-ended }()
	case err := <-ended:
		cancel()
		t.Fatal(err)
	}
	e.Do(func(ctx context.Context, admin *clientv3.Client) error {
		if _, err := admin.Put(ctx, s.pagesPrefix()+"b", "2\npage"); err != nil {
			return err
		}
		_, err := admin.UserChangePassword(ctx, user().Name, user().Password) // ends the user's tokens
		return err
	})
	if _, err := s.Read(limited(t)); err != nil { // logs in again
		t.Fatal(err)
	}
	if pages, err := s.Pages(limited(t)); err != nil || len(pages) != 1 {
		t.Errorf("pages %+v, %v", pages, err)
	}
}
