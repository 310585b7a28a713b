package etcd

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/realstore"
	"github.com/yacron2/yacron2/test/testutil"
)

func TestUnreachable(t *testing.T) {
	t.Parallel()
	leasetest.RunUnreachable(t, func(t *testing.T, url, ca string) lease.Store {
		s, err := New(Config{Identity: lease.Identity{NodeName: "a", InstanceID: "1"}, Endpoints: []string{url},
			ElectionName: "yacron2/leader", TTL: patient, CA: ca, ConnectTimeout: 10 * time.Second})
		testutil.Must(t, err)
		return s
	})
}

// However long etcd is away, the pauses between attempts to connect stay short. With gRPC's
// own pauses the attempts that are counted here would take ten minutes.
func TestConnectsAgainSoon(t *testing.T) {
	t.Parallel()
	e := newEtcd(t, realstore.EtcdOptions{Flavour: realstore.Debian})
	s, link, _ := e.hold(t)
	link.Cut()
	before := link.Traffic()
	testutil.Await(t, "15 attempts to connect", func() bool { return link.Traffic().Sub(before).Connections >= 15 })
	link.Heal()
	if _, err := s.Read(leasetest.Context(t)); err != nil {
		t.Error(err)
	}
}

// A connection on which nothing arrives any more is replaced before the lease ends: sooner
// than gRPC's own check would end it.
func TestSilentConnection(t *testing.T) {
	t.Parallel()
	e := newEtcd(t, realstore.EtcdOptions{Flavour: realstore.Debian})
	c := leasetest.Start(t, e.record(12*time.Second), 1, nil)
	leader, unchanged := c.AwaitHold()
	link := leader.Links[0]
	link.Strand()
	before := link.Traffic().Connections
	testutil.Await(t, "another connection", func() bool { return link.Traffic().Connections > before })
	unchanged()
}
