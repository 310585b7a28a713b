package apply

import (
	"context"
	"encoding/json"
	"time"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/retry"
	"github.com/yacron2/yacron2/store"
)

const settingName = store.ApplySetting

// head is the agreed value: it names the current version of the cluster. It is zero before the first.
type head struct {
	Cluster string `json:"cluster"`
	Version int64  `json:"version"`
	Hash    string `json:"hash"`
}

func headOf(s *bundle.Signed) head { return head{s.Cluster, s.Version, s.Hash} }

// decodeHead takes a value that cannot be read for none, so that it is replaced.
func decodeHead(value []byte) (h head) {
	if json.Unmarshal(value, &h) != nil {
		return head{}
	}
	return h
}

func (h head) encode() []byte {
	data, _ := json.Marshal(h) // strings and numbers cannot fail
	return data
}

// keeper is the store.Keeper of the head.
type keeper struct{ *Node }

// Newest implements store.Keeper. A node that comes from another cluster does not impose its version.
func (k keeper) Newest(stored []byte) []byte {
	h := decodeHead(stored)
	own, _, _ := k.versions.newest()
	if own.Signed == nil {
		return stored
	}
	storedIsOlder := h.Cluster == own.Cluster && h.Version < own.Version
	if h.Version == 0 || storedIsOlder {
		return headOf(own.Signed).encode()
	}
	return stored
}

// Agreed implements store.Keeper. A version that this node has checked becomes its current one at once, because
// that is the commit of a single agent.
func (k keeper) Agreed(value []byte) error {
	h := decodeHead(value)
	if v, ok := k.versions.get(h.Hash); ok && k.awaitsCommit(v) {
		if err := k.advance(v); err != nil && k.cfg.Current().Cluster == nil {
			return err
		}
	}
	k.learn(h)
	return nil
}

// awaitsCommit reports whether a stored version is a new one whose check still counts. So a signer that is removed
// during the commit does not split the nodes.
func (n *Node) awaitsCommit(v version) bool {
	id, err := n.ClusterID()
	if current, _, _ := n.versions.newest(); current.Signed != nil && current.Hash == v.Hash {
		return false
	}
	isForThisCluster := err == nil && v.Cluster == id
	return isForThisCluster && time.Now().Before(v.Deadline) && n.checkFollowsCurrent(v.Signed) == nil
}

// learn notes the agreed head, and starts a sync if there is work for one.
func (n *Node) learn(h head) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if h != n.agreed || n.changed {
		notify.Send(n.wake)
	}
	if h != n.agreed {
		n.agreed = h
		n.failure = nil
		n.window.close(time.Now())
	}
}

// readHead returns the head that a majority has.
func (n *Node) readHead(ctx context.Context) (head, error) { return n.updateHead(ctx, nil) }

// awaitHead tries readHead until limit has passed. It gives up after connect if no majority is reachable.
func (n *Node) awaitHead(ctx context.Context, connect, limit time.Duration) (h head, err error) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	retry.Until(ctx, func() bool {
		if !n.cfg.Cluster().isMajority(func(p Peer) bool { return p.Reachable }) {
			err = errNoMajority
			return time.Since(began) >= connect
		}
		h, err = n.readHead(ctx)
		return err == nil
	})
	return h, err
}

// updateHead makes a checked version the head if it is the next one and in time, and returns the head after that.
// With nil it only reads. A node without a vote has another do that.
func (n *Node) updateHead(ctx context.Context, s *bundle.Signed) (head, error) {
	c := n.cfg.Cluster()
	if !c.NoVote {
		value, err := n.setting().Update(ctx, func(value []byte) ([]byte, error) {
			if s != nil && decodeHead(value).precedes(s) && checkDeadline(s) == nil {
				return headOf(s).encode(), nil
			}
			return value, nil
		})
		return decodeHead(value), err
	}
	q := Request{Update: true}
	if s != nil {
		q.Commit = s.Hash
	}
	for _, p := range c.Peers {
		if p.Vote && p.Reachable {
			if r, err := n.cfg.Ask(ctx, p.Name, q); err == nil {
				return r.Agreed, n.cfg.Settings.Take(ctx, map[string][]byte{settingName: r.Agreed.encode()})
			}
		}
	}
	return head{}, errNoMajority
}
