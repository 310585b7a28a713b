package replication

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"

	"github.com/yacron2/yacron2/scheduler/history"
)

// Board is a store in which each node keeps a page that the others read.
type Board interface {
	// Publish replaces the page, and calls stored once the store has the page. A newer page may supersede an unwritten
	// page.
	Publish(page []byte, stored func())
	PageLimit() int // bytes
}

// formerKept bounds message.Former.
const formerKept = 8

// Post sets the Board used to reach other nodes in place of a Network; nil removes it.
func (r *Replicator) Post(b Board) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.page.use(b)
	r.listen()
}

// Shows reports whether a page of this node has the newest decision on the job or pattern of a pause.
func (r *Replicator) Shows(page []byte, pause history.Pause) bool {
	return slices.ContainsFunc(r.cfg.History.Pauses.Cluster(), func(p history.ClusterPause) bool {
		if p.Job != pause.Job || p.Pattern != pause.Pattern {
			return false
		}
		text, err := json.Marshal(p)
		return err == nil && bytes.Contains(page, text)
	})
}

// PagesRead signals that Received was called with every page in the store. Until then, this node does not write a page.
func (r *Replicator) PagesRead() { r.page.begin() }

// Received merges the page of another node.
func (r *Replicator) Received(page []byte) error {
	var m message
	if json.Unmarshal(page, &m) != nil || m.Changes == nil {
		return errors.New("malformed page")
	}
	_, metBefore := r.synced.Load(m.Changes.ReplicaID)
	for i, b := range append(m.Older, *m.Changes) {
		b.Paged = true
		b.Asked = i < len(m.Older)
		if b.ReplicaID != m.Changes.ReplicaID {
			b.Relay = m.Changes.ReplicaID
		}
		if _, err := r.merge(&b); err != nil {
			return err
		}
	}
	r.registerFormer(&m)
	r.page.updateOrphans(&m)
	r.pauses.merge(m.Pauses)
	r.mergeSilences(m.Silences)
	r.mergePlanned(m.Planned)
	r.storeSeen(m.Changes.Node, m.Seen)
	r.markSynced(m.Changes.Node, m.Changes.ReplicaID)
	r.page.updateBacklog(&m)
	if _, readAll := r.page.target(); readAll && !metBefore { // The writer of the page has started after this node.
		r.page.essentials.offer()
		r.page.hurry()
	}
	return r.mergeEssentials(m.Essentials)
}

// registerFormer registers the former replicas that a page lists. If the page is from a predecessor with this node's
// name, this node will list those replicas and the predecessor's replica in its own pages.
func (r *Replicator) registerFormer(page *message) {
	former, upto, node := page.Former, page.FormerUpto, page.Changes.Node
	if own, _ := r.cfg.History.ReplicaID(); node == r.cfg.Node() && page.Changes.ReplicaID != own {
		former = slices.Insert(former, 0, page.Changes.ReplicaID)
		upto = page.Changes.Upto
	}
	former = former[:min(len(former), formerKept)]
	for i, replicaID := range former {
		b := history.Batch{ReplicaID: replicaID, Node: node, Upto: 1}
		if i == 0 && upto > 0 { // If this node has read pages of the replica, any changes that it missed form a gap.
			b.Upto = upto
			b.Paged = r.cfg.History.Replica.NodeOf(replicaID) != ""
			if b.Paged {
				b.After = upto
			}
		}
		_, _ = r.merge(&b) // A malformed replica ID is ignored.
	}
	if node == r.cfg.Node() {
		r.page.setFormer(former, upto)
	}
}
