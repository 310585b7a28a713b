package etcd

import (
	"errors"
	"testing"
	"time"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/realstore"
	"github.com/yacron2/yacron2/test/testcluster"
)

func TestUnreachable(t *testing.T) {
	t.Parallel()
	leasetest.RunUnreachable(t, func(t *testing.T, url, ca string) lease.Store {
		s, err := New(Config{Identity: lease.Identity{NodeName: "a", InstanceID: "1"}, Endpoints: []string{url},
			ElectionName: "yacron2/leader", TTL: patient, CA: ca, ConnectTimeout: 10 * time.Second})
		if err != nil {
			t.Fatal(err)
		}
		return s
	})
}

// However long etcd is away, the pauses between attempts to connect stay short. With gRPC's
// own pauses the attempts that are counted here would take ten minutes.
func TestConnectsAgainSoon(t *testing.T) {
	t.Parallel()
	e := newEtcd(t, realstore.EtcdOptions{Flavour: realstore.Debian})
	s, link, _ := e.hold(t, "yacron2/leader")
	link.Cut()
	before := link.Traffic()
	testcluster.Eventually(t, "15 attempts to connect", func() error {
		if n := link.Traffic().Sub(before).Connections; n < 15 {
			return errors.New("there were fewer")
		}
		return nil
	})
	link.Heal()
	if _, err := s.Read(limited(t)); err != nil {
		t.Error(err)
	}
}

// A connection on which nothing arrives any more is replaced before the lease ends: sooner
// than gRPC's own check would end it.
func TestSilentConnection(t *testing.T) {
	t.Parallel()
	e := newEtcd(t, realstore.EtcdOptions{Flavour: realstore.Debian})
	c := leasetest.Start(t, e.record(12*time.Second), 1, nil)
	leader, _ := c.AwaitLeader()
	token := c.Token(leader)
	link := leader.Links[0]
	link.Strand()
	before := link.Traffic().Connections
	testcluster.Eventually(t, "another connection", func() error {
		if link.Traffic().Connections == before {
			return errors.New("there is none")
		}
		return nil
	})
	if now := c.Token(leader); now != token {
		t.Errorf("the lease was lost: the token went from %d to %d", token, now)
	}
}
