package etcd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// An etcd that has reached its quota rejects writes. All nodes report that, the leader can
// still give the lease back, and the cluster recovers when there is space again.
func TestOutOfSpace(t *testing.T) {
	onFlavours(t, func(t *testing.T, flavour realstore.Flavour) {
		e := newEtcd(t, realstore.EtcdOptions{Flavour: flavour, Quota: 2 << 20, Users: []realstore.EtcdUser{user()}})
		c := leasetest.Start(t, e.record(patient), 2, nil)
		leader, _ := c.AwaitLeader()
		c.AwaitFirings()
		e.fill()

		err := leader.Manager.Update(t.Context(), []string{"job"}, func(string, store.Read) ([]byte, error) { return []byte("state"), nil })[0]
		_, reachable := leader.Manager.Heard()
		assert.False(t, reachable, "a full store should count as unreachable")
		assert.ErrorIs(t, err, lease.ErrFull, "a write without space")
		assert.ErrorContains(t, err, "etcdctl alarm disarm", "a write without space")
		testcluster.Eventually(t, "the leader reports it", func() error {
			if v := leader.Manager.View(); v.Quorate() || !v.IsLeader() {
				return fmt.Errorf("quorate %t, leads %t", v.Quorate(), v.IsLeader())
			}
			return nil
		})
		start := time.Now()
		leader.Stop(t)
		e.Do(func(ctx context.Context, admin *clientv3.Client) error {
			r, err := admin.Get(ctx, "yacron2/leader-1")
			if err == nil && len(r.Kvs) > 0 {
				err = fmt.Errorf("the key is still held %v after the leader stopped", time.Since(start))
			}
			return err
		})

		e.makeRoom()
		next, _ := c.AwaitLeader()
		c.AwaitFirings()
		if !next.Manager.View().Quorate() {
			t.Error("the next leader is not quorate although there is space again")
		}
	})
}

// fill writes until etcd has no space left.
func (e *etcd) fill() {
	e.Do(func(ctx context.Context, admin *clientv3.Client) error {
		for {
			_, err := admin.Put(ctx, "filler", strings.Repeat("x", 100<<10))
			if errors.Is(err, rpctypes.ErrNoSpace) {
				return nil
			}
			if err != nil {
				return err
			}
		}
	})
}

// makeRoom does what the agent's message asks for.
func (e *etcd) makeRoom() {
	e.Do(func(ctx context.Context, admin *clientv3.Client) error {
		r, err := admin.Get(ctx, "filler")
		if err != nil {
			return err
		}
		if _, err := admin.Compact(ctx, r.Header.Revision, clientv3.WithCompactPhysical()); err != nil {
			return err
		}
		if _, err := admin.Defragment(ctx, e.Endpoints()[0]); err != nil {
			return err
		}
		_, err = admin.AlarmDisarm(ctx, &clientv3.AlarmMember{MemberID: r.Header.MemberId, Alarm: etcdserverpb.AlarmType_NOSPACE})
		return err
	})
}
