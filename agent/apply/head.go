package apply

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/retry"
	"github.com/yacron2/yacron2/store"
)

const settingName = store.ApplySetting

// head is the agreed value: it names the current version of the cluster. It is zero until the first version is applied.
type head struct {
	Cluster string `json:"cluster"`
	Version int64  `json:"version"`
	Hash    string `json:"hash"`
}

func headOf(s *bundle.Signed) head { return head{s.Cluster, s.Version, s.Hash} }

// decodeHead decodes a stored head. It treats an unreadable value as the zero head, so that the value gets replaced.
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

// Agreed implements store.Keeper. A version that this node has checked becomes the current version immediately, because
// on a single agent this step is the commit.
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

// awaitsCommit reports whether a stored version is new and can still be committed. It does not verify the signer again,
// so that removing a signer during the commit does not leave the nodes on different versions.
func (n *Node) awaitsCommit(v version) bool {
	id, err := n.ClusterID()
	if current, _, _ := n.versions.newest(); current.Signed != nil && current.Hash == v.Hash {
		return false
	}
	isForThisCluster := err == nil && v.Cluster == id
	return isForThisCluster && time.Now().Before(v.Deadline) && n.checkFollowsCurrent(v.Signed) == nil
}

// learn records the agreed head. It starts a sync if the head has changed or a reload is pending.
func (n *Node) learn(h head) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.doubt.learn(h.Version)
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
func (n *Node) readHead(ctx context.Context) (head, error) {
	if n.cfg.NoVote() {
		return n.askVoters(ctx, Request{Update: true})
	}
	value, err := n.setting().Read(ctx)
	return decodeHead(value), err
}

func (n *Node) reachesMajority() bool {
	return n.cfg.Cluster().isMajority(func(p Peer) bool { return p.Reachable })
}

// awaitHead tries readHead until limit has passed. If no majority is reachable, it gives up as soon as the duration
// connect has passed.
func (n *Node) awaitHead(ctx context.Context, connect, limit time.Duration) (h head, err error) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	retry.Until(ctx, func() bool {
		if !n.reachesMajority() {
			err = errNoMajority
			return time.Since(began) >= connect
		}
		h, err = n.readHead(ctx)
		return err == nil
	})
	return h, err
}

// updateHead makes the checked version s the head, if s directly follows the head and has not expired. It returns the
// resulting head. If s is nil, updateHead writes the head again, so that no earlier write can take effect later. A node
// without a vote forwards the request to a voter.
func (n *Node) updateHead(ctx context.Context, s *bundle.Signed) (head, error) {
	if n.cfg.NoVote() {
		q := Request{Update: true}
		if s != nil {
			q.Commit = s.Hash
		}
		return n.askVoters(ctx, q)
	}
	value, err := n.setting().Update(ctx, func(value []byte) ([]byte, error) {
		if s != nil && decodeHead(value).precedes(s) && checkDeadline(s) == nil {
			return headOf(s).encode(), nil
		}
		return value, nil
	})
	return decodeHead(value), err
}

// askVoters sends a request with Update to one voter after the other, and takes the head from the first reply.
func (n *Node) askVoters(ctx context.Context, q Request) (head, error) {
	failure := errNoMajority
	for _, p := range n.cfg.Cluster().Peers {
		if !p.Vote || !p.Reachable {
			continue
		}
		r, err := n.cfg.Ask(ctx, p.Name, q)
		if err == nil {
			return r.Agreed, n.cfg.Settings.Take(ctx, map[string][]byte{settingName: r.Agreed.encode()})
		}
		failure = fmt.Errorf("node %s: %w", p.Name, err)
	}
	return head{}, failure
}
