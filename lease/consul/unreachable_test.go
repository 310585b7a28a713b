package consul

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestUnreachable(t *testing.T) {
	t.Parallel()
	leasetest.RunUnreachable(t, func(t *testing.T, url, ca string) lease.Store {
		s, err := New(Config{Identity: lease.Identity{NodeName: "a", InstanceID: "1"}, Address: url,
			ElectionKey: "yacron2/leader", TTL: MinTTL, CA: ca, ConnectTimeout: 10 * time.Second})
		testutil.Must(t, err)
		return s
	})
}
