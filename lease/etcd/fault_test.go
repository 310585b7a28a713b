package etcd

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// patient is a ttl that leaves a busy machine the time for several attempts, for tests in
// which leadership must stay.
const patient = 15 * time.Second

// One of three members is lost, be it etcd's own leader, and comes back.
func TestMemberLost(t *testing.T) {
	t.Parallel()
	e := newEtcd(t, realstore.EtcdOptions{Members: 3})
	c := leasetest.Start(t, e.record(patient), 3, nil)
	for _, end := range []struct {
		lose, back func(...int)
	}{
		{e.Kill, func(i ...int) { e.Start(i...); e.AwaitReady() }},
		{e.Pause, e.Resume},
	} {
		c.AwaitLeader()
		c.AwaitFirings()
		lost := e.Leader()
		end.lose(lost)
		c.AwaitFirings()
		leader, took := c.AwaitLeader()
		t.Logf("%s leads, seen by all after %v", leader.NodeName, took)
		end.back(lost)
		c.AwaitLeader()
		c.AwaitFirings()
	}
}

// Two of three members are too many.
func TestMajorityLost(t *testing.T) {
	t.Parallel()
	e := newEtcd(t, realstore.EtcdOptions{Members: 3})
	c := leasetest.Start(t, e.setup(t), 3, nil)
	c.AwaitLeader()
	c.AwaitFirings()
	e.Pause(0, 1)
	c.AwaitNone(c.Nodes...)
	e.Resume(0, 1)
	_, took := c.AwaitLeader()
	t.Logf("one node leads %v after the members are back", took)
	c.AwaitFirings()
}

// A change of etcd's own leader does not affect leadership.
func TestLeaderOfEtcdMoves(t *testing.T) {
	testutil.Long(t, "TestMemberLost also changes the leader of etcd")
	t.Parallel()
	e := newEtcd(t, realstore.EtcdOptions{Members: 3})
	c := leasetest.Start(t, e.record(patient), 3, nil)
	_, unchanged := c.AwaitHold()
	for range 6 {
		e.MoveLeader()
		c.AwaitFirings()
	}
	unchanged()
}

// After a connection reset, the keepalive stream and the watch are reopened, and leadership
// continues.
func TestStreamsEnd(t *testing.T) {
	t.Parallel()
	e := newEtcd(t, realstore.EtcdOptions{})
	c := leasetest.Start(t, e.record(patient), 3, nil)
	leader, unchanged := c.AwaitHold()
	for range 10 {
		for _, n := range c.Nodes {
			n.Links[0].Reset()
		}
		c.AwaitFirings()
	}
	unchanged()
	// The watch works again: a new leader is noticed before the next read.
	leader.Stop(t)
	_, took := c.AwaitLeader()
	t.Logf("the next leader is known after %v; reads are %v apart", took, Timing(patient).Observe)
}

// Tokens end between two calls, and all at once when etcd restarts. Leadership stays in
// the first case, and comes back in the second.
func TestTokensExpire(t *testing.T) {
	testutil.Long(t, "it waits for a whole lease and a restart")
	onFlavours(t, func(t *testing.T, flavour realstore.Flavour) {
		e := newEtcd(t, realstore.EtcdOptions{Flavour: flavour, TLS: true, TokenTTL: time.Second,
			Users: []realstore.EtcdUser{user()}})
		c := leasetest.Start(t, e.record(patient), 2, nil)
		_, unchanged := c.AwaitHold()
		// The follower reads every third of the ttl, each time with a token that has
		// ended, and the leader renews as often; a whole ttl without either would show.
		testcluster.SleepUntil(time.Now().Add(patient))
		unchanged()
		e.Restart()
		_, took := c.AwaitLeader()
		t.Logf("one node leads %v after the restart of etcd", took)
		c.AwaitFirings()
	})
}

// A wrong password gives a clear error and few login attempts. A corrected one is used without a
// restart.
func TestWrongPassword(t *testing.T) {
	t.Parallel()
	e := newEtcd(t, realstore.EtcdOptions{Users: []realstore.EtcdUser{user()}})
	cfg, links := e.linked(t, leasetest.First(t), testKey, shortest)
	var right atomic.Bool
	good := cfg.Password
	cfg.Password = func() (string, error) {
		if right.Load() {
			return good()
		}
		return "guess", nil
	}
	store := leasetest.Open(t, New, cfg)
	read := func() error { _, err := store.Read(leasetest.Context(t)); return err }
	const reads = 200
	start := time.Now()
	for range reads {
		if err := read(); !errors.Is(err, rpctypes.ErrAuthFailed) || !strings.Contains(err.Error(), "check username and password") {
			t.Fatalf("a read with a wrong password: %v", err)
		}
	}
	// One login a second at most, and ever fewer.
	if sent, most := links[0].Traffic().Messages, uint64(2+time.Since(start)/minLoginPause); sent > most {
		t.Errorf("%d reads sent %d messages, want at most %d", reads, sent, most)
	}
	right.Store(true)
	testcluster.Eventually(t, "the right password is tried", read)
}

// Missing permissions and a missing user give clear errors.
func TestErrorMessages(t *testing.T) {
	t.Parallel()
	e := newEtcd(t, realstore.EtcdOptions{Users: []realstore.EtcdUser{user()}})
	closed := "127.0.0.1:" + strconv.Itoa(testcluster.FreePorts(t, 1)[0])
	for _, test := range []struct {
		name, want string
		limit      time.Duration
		change     func(*Config)
	}{
		{"role", "its role needs to read and write the election key", testcluster.Patience, func(c *Config) { c.ElectionName = "elsewhere" }},
		{"no user", "set username and password", testcluster.Patience, func(c *Config) { c.Username, c.Password = "", nil }},
		{"no server", closed, time.Second, func(c *Config) { c.Username, c.Endpoints = "", []string{"http://" + closed} }},
	} {
		t.Run(test.name, func(t *testing.T) {
			cfg := e.config(t, leasetest.First(t), testKey, shortest)
			test.change(&cfg)
			store := leasetest.Open(t, New, cfg)
			ctx, cancel := context.WithTimeout(t.Context(), test.limit)
			defer cancel()
			if _, err := store.Read(ctx); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("%v, want words like %q", err, test.want)
			}
		})
	}
}
