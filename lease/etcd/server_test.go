package etcd

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// hold acquires the record for a process, which reaches the first member through the returned link.
func (e *etcd) hold(t *testing.T) (*Store, *realstore.Proxy, lease.Hold) {
	t.Helper()
	cfg, links := e.linked(t, leasetest.First(t), testKey, patient)
	s := leasetest.Open(t, New, cfg)
	return s, links[0], leasetest.Acquire(t, s)
}

// compact makes one more revision, and drops all earlier ones.
func (e *etcd) compact() {
	e.Do(func(ctx context.Context, admin *clientv3.Client) error {
		r, err := admin.Put(ctx, "elsewhere", "x")
		if err == nil {
			_, err = admin.Compact(ctx, r.Header.Revision, clientv3.WithCompactPhysical())
		}
		return err
	})
}

// Failover still works after a compaction while a watch was disconnected.
func TestCompactedUnderAWatch(t *testing.T) {
	onFlavours(t, func(t *testing.T, flavour realstore.Flavour) {
		e := newEtcd(t, realstore.EtcdOptions{Flavour: flavour})
		c := leasetest.Start(t, e.record(patient), 2, nil)
		leader, _ := c.AwaitLeader()
		c.AwaitFirings()
		follower := c.Others(leader)[0]
		follower.Cut()
		e.compact()
		c.AwaitFirings()
		follower.Heal()
		c.AwaitLeader()
		leader.Stop(t)
		_, took := c.AwaitLeader()
		t.Logf("the next leader is known after %v; reads are %v apart", took, Timing(patient).Observe)
	})
}

// Authentication is turned on while agents run that know a user and were not asked for
// one so far: their next call logs in. So does the first after it was off for a while.
func TestUsersTurnedOn(t *testing.T) {
	onFlavours(t, func(t *testing.T, flavour realstore.Flavour) {
		e := newEtcd(t, realstore.EtcdOptions{Flavour: flavour})
		e.options.Users = []realstore.EtcdUser{user()} // of the agents' configuration
		c := leasetest.Start(t, e.record(patient), 3, nil)
		_, unchanged := c.AwaitHold()
		e.EnableUsers(user())
		root := realstore.EtcdRoot()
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
			unchanged()
			step("users are turned off", clientv3.Config{Username: root.Name, Password: root.Password}, func(admin *clientv3.Client) error {
				_, err := admin.AuthDisable(leasetest.Context(t))
				return err
			})
			c.AwaitFirings()
			step("users are turned on", clientv3.Config{}, func(admin *clientv3.Client) error {
				_, err := admin.AuthEnable(leasetest.Context(t))
				return err
			})
		}
		// A node without a configured user gets a hint.
		e.options.Users = nil
		stranger := leasetest.Open(t, New, e.config(t, leasetest.First(t), testKey, patient))
		if _, err := stranger.Read(leasetest.Context(t)); err == nil || !strings.Contains(err.Error(), "set username and password") {
			t.Errorf("without a user: %v", err)
		}
	})
}

// A role that changes while agents run ends their tokens on some servers; nothing else does.
func TestRoleChanges(t *testing.T) {
	onFlavours(t, func(t *testing.T, flavour realstore.Flavour) {
		e := newEtcd(t, realstore.EtcdOptions{Flavour: flavour, Users: []realstore.EtcdUser{user()}})
		c := leasetest.Start(t, e.record(patient), 3, nil)
		_, unchanged := c.AwaitHold()
		for i := range 10 {
			e.Do(func(ctx context.Context, admin *clientv3.Client) error {
				_, err := admin.RoleAdd(ctx, fmt.Sprintf("another-%d", i))
				return err
			})
			c.AwaitFirings()
		}
		unchanged()
	})
}

// etcd grants a longer lease than was asked for: the holder leads for that time.
func TestLongerGrant(t *testing.T) {
	t.Parallel()
	const longest = 20 * time.Second
	e := newEtcd(t, realstore.EtcdOptions{Flavour: realstore.Debian, ElectionTimeout: longest * 2 / 3})
	if _, _, hold := e.hold(t); hold.Duration <= patient {
		t.Errorf("granted for %v, want more than %v", hold.Duration, patient)
	}
}

// A page is received although the revision that wrote it was compacted.
func TestPagesAfterCompaction(t *testing.T) {
	t.Parallel()
	e := newEtcd(t, realstore.EtcdOptions{})
	s := leasetest.Open(t, New, e.config(t, leasetest.First(t), testKey, patient))
	pages, err := s.Pages(t.Context())
	e.Do(func(ctx context.Context, admin *clientv3.Client) error {
		_, err := admin.Put(ctx, s.pagesPrefix()+"b", "2\npage")
		return err
	})
	e.compact()
	for err == nil && len(pages) == 0 {
		pages, err = s.Pages(t.Context())
	}
	require.NoError(t, err, "reading the pages after the compaction")
	require.Len(t, pages, 1, "pages")
	assert.Equal(t, "page", string(pages[0].Data), "content of the page")
}

// Pages are received after the token has ended with which the watch of the record was started.
func TestPagesAfterTokenEnds(t *testing.T) {
	t.Parallel()
	e := newEtcd(t, realstore.EtcdOptions{Users: []realstore.EtcdUser{user()}})
	s, _, _ := e.hold(t)
	if _, err := s.Pages(leasetest.Context(t)); err != nil {
		t.Fatal(err)
	}
	leasetest.StartWatch(t, s).AwaitHeard("the start of the watch", 1)
	e.Do(func(ctx context.Context, admin *clientv3.Client) error {
		if _, err := admin.Put(ctx, s.pagesPrefix()+"b", "2\npage"); err != nil {
			return err
		}
		_, err := admin.UserChangePassword(ctx, user().Name, user().Password) // ends the user's tokens
		return err
	})
	if pages, err := s.Pages(leasetest.Context(t)); err != nil || len(pages) != 1 {
		t.Errorf("pages %+v, %v", pages, err)
	}
}
