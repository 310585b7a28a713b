package etcd

import (
	"context"
	"net"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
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

// A member that keeps its connections but serves no request fails one call, not a share of all calls.
func TestUselessMemberIsLeft(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(*testing.T) string{
		"hung": func(t *testing.T) string {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			testutil.Must(t, err)
			server := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, s grpc.ServerStream) error {
				<-s.Context().Done()
				return s.Context().Err()
			}))
			go server.Serve(l) // it ends with Stop
			t.Cleanup(server.Stop)
			return "http://" + l.Addr().String()
		},
		"without a majority": func(t *testing.T) string {
			testutil.Long(t, "it starts three more members")
			e := realstore.StartEtcd(t, realstore.EtcdOptions{Members: 3})
			e.Kill(1, 2)
			return e.Endpoints()[0]
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cfg := newEtcd(t, realstore.EtcdOptions{}).config(t, leasetest.First(t), testKey, patient)
			cfg.Endpoints = append([]string{start(t)}, cfg.Endpoints...)
			s := leasetest.Open(t, New, cfg)
			inRow := 0
			testcluster.Eventually(t, "ten reads in a row", func() error {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				if _, err := s.Read(ctx); err != nil {
					inRow = 0
					return err
				}
				inRow++
				return testcluster.Expect("reads", inRow, 10)
			})
		})
	}
}
