package etcd

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestManagers(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]realstore.EtcdOptions{
		"current": {Members: 3},
		"debian":  {Flavour: realstore.Debian, Users: []realstore.EtcdUser{user()}, TLS: true, TokenTTL: 2 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newEtcd(t, o)
			leasetest.RunManagers(t, e.setup, e.lasting)
		})
	}
}

// The user has the narrow role of the documentation.
func TestStates(t *testing.T) {
	onFlavours(t, func(t *testing.T, flavour realstore.Flavour) {
		e := newEtcd(t, realstore.EtcdOptions{Flavour: flavour, Users: []realstore.EtcdUser{user()}})
		leasetest.RunStates(t, e.record(patient))
		leasetest.RunFences(t, e.lasting(t), func(s lease.Store) *lease.Records { return s.(*Store).Records })
	})
}

func TestLargestStates(t *testing.T) {
	testutil.Long(t, "it writes 10,000 states")
	t.Parallel()
	for _, flavour := range realstore.Flavours() {
		t.Run(string(flavour), func(t *testing.T) {
			e := newEtcd(t, realstore.EtcdOptions{Flavour: flavour, Users: []realstore.EtcdUser{user()}})
			leasetest.RunLimits(t, e.record(patient))
		})
	}
}

func TestFaults(t *testing.T) {
	onFlavours(t, func(t *testing.T, flavour realstore.Flavour) {
		o := realstore.EtcdOptions{Flavour: flavour}
		own := func(t *testing.T) *leasetest.Setup { return newEtcd(t, o).setup(t) }
		leasetest.RunFaults(t, own, newEtcd(t, o).setup)
	})
}
