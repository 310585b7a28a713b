package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/retry"
)

// How long the steps of Apply may take, besides checkLimit.
const (
	readLimit   = 5 * time.Second
	commitLimit = 10 * time.Second
	switchLimit = 10 * time.Second
)

// A worker that is still downloading a committed version cannot start its shared jobs, so the check waits for the
// download. The wait depends only on the size of the archive, because one of many hosts must not hold up the others.
const (
	slowestWorker     = 16_000 // bytes per second
	maxWorkerDownload = 2 * time.Minute
)

// ErrUnconfirmed means that the cluster may or may not have committed a version.
var ErrUnconfirmed = errors.New("it is not known")

// Apply checks a version on all reachable nodes, commits it, and waits until they have switched. A dry run ends after
// the check. A failed check is reported in the result, not as an error. Errors include ErrDisabled, ErrWorker,
// ErrInvalid, ErrUntrusted, ErrConflict, config.ErrOlderMember and config.ErrProject. ErrUnconfirmed is the only error after which the version
// may still take effect.
func (n *Node) Apply(ctx context.Context, b api.Bundle) (api.ApplyResult, error) {
	v, archive, err := n.receive(ctx, b)
	if err != nil {
		return api.ApplyResult{}, err
	}
	if v.DryRun {
		return n.dryRun(ctx, v, archive)
	}
	if err := n.versions.put(v, archive); err != nil {
		return api.ApplyResult{}, fmt.Errorf("nothing has changed: %w", err)
	}
	result, err := n.checkCluster(ctx, v, len(archive))
	if !result.Passed {
		return result, err
	}
	if err := n.commit(v.Signed); err != nil {
		return api.ApplyResult{}, err
	}
	result.Applied = true
	n.awaitSwitch(ctx, &result)
	return result, nil
}

// checkCluster asks all reachable nodes to check a version. The check passes if those nodes form a majority and none of
// them rejects the version.
func (n *Node) checkCluster(ctx context.Context, v version, archiveSize int) (api.ApplyResult, error) {
	result := api.ApplyResult{Version: v.Version, Nodes: n.checkAll(ctx, v.Signed, archiveSize)}
	if slices.ContainsFunc(result.Nodes, func(node api.ApplyNode) bool { return node.Error != "" }) {
		if err := n.checkFollowsHead(ctx, v.Signed); errors.Is(err, ErrConflict) { // the conflict explains the rejection
			return api.ApplyResult{}, err
		}
		return result, nil
	}
	checked := func(p Peer) bool {
		return slices.ContainsFunc(result.Nodes, func(node api.ApplyNode) bool { return node.Node == p.Name && !node.Unreachable })
	}
	if !n.cfg.Cluster().isMajority(checked) || ctx.Err() != nil {
		return api.ApplyResult{}, fmt.Errorf("nothing has changed: %w", cmp.Or(ctx.Err(), errNoMajority))
	}
	result.Passed = true
	return result, nil
}

// checkFollowsHead returns an error unless a version directly follows the agreed head.
func (n *Node) checkFollowsHead(ctx context.Context, s *bundle.Signed) error {
	switch h, err := n.awaitHead(ctx, 0, readLimit); {
	case err != nil:
		return fmt.Errorf("nothing has changed: %w", err)
	case !h.precedes(s):
		return conflict(h)
	}
	return nil
}

func (h head) precedes(s *bundle.Signed) bool {
	return s.Version == h.Version+1 && s.Previous == h.Hash
}

func conflict(h head) error { return fmt.Errorf("%w: the current one is %d", ErrConflict, h.Version) }

// receive verifies a version that a client has sent, and returns it with its archive. The client may omit the
// archive of a kept version. It also offers the version's changes to the other nodes.
func (n *Node) receive(ctx context.Context, b api.Bundle) (v version, archive []byte, err error) {
	if n.cfg.Current().Role.Worker {
		return v, nil, ErrWorker
	}
	if v, err = n.admit(b); err != nil {
		return v, nil, err
	}
	if err := n.checkFollowsHead(ctx, v.Signed); err != nil {
		return v, nil, err
	}
	archive = b.Content
	if len(archive) == 0 {
		archive, _ = n.versions.archive(v.Signed) // a missing archive fails the hash check in Unpack
	}
	if len(archive) > bundle.MaxArchive {
		return v, nil, fmt.Errorf("%w: %w", ErrInvalid, config.ErrBundleSize)
	}
	files, err := v.Unpack(archive)
	if err != nil {
		return v, nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	// The check on the nodes is not enough, because it lets a version pass despite a member that is down or confined.
	if err := config.CheckOlderMembers(n.cfg.OlderMembers(), files); err != nil {
		return v, nil, err
	}
	if !b.ReplaceProject {
		if err := n.checkSameProject(files); err != nil {
			return v, nil, err
		}
	}
	n.offerChanges(v.Signed, files.Files)
	return v, archive, nil
}

// checkSameProject returns an error if the current version names a project and next does not belong to that project.
// The apply command checks this too, but other clients of the API may not.
func (n *Node) checkSameProject(next *config.Bundle) error {
	current, _ := n.Files() // a damaged version must be replaceable
	if current == nil {
		return nil
	}
	return config.CheckProject(current.Project(), next)
}

// checkAll asks each reachable node to check a version, and returns the results. This node's result comes first.
func (n *Node) checkAll(ctx context.Context, s *bundle.Signed, archiveSize int) []api.ApplyNode {
	peers := append([]Peer{{Name: n.cfg.Name(), Reachable: true}}, n.cfg.Cluster().Peers...)
	results := make([]checkResult, len(peers))
	workersUntil := time.Now().Add(min(time.Duration(archiveSize/slowestWorker)*time.Second, maxWorkerDownload))
	n.checkEach(ctx, s, peers, results, workersUntil)
	for awaitsDownload(peers, results, workersUntil) && ctx.Err() == nil && checkDeadline(s) == nil {
		n.checkEach(ctx, s, peers, results, workersUntil)
	}

	own := results[0]
	nodes := make([]api.ApplyNode, len(peers))
	for i, r := range results {
		if peers[i].Confined {
			nodes[i] = r.ofConfined(peers[i].Name, s)
			continue
		}
		if peers[i].Worker {
			nodes[i] = r.ofWorker(peers[i].Name, s)
			continue
		}
		nodes[i] = r.ofNode(peers[i].Name)
		bothLoaded := r.JobSetID != "" && own.JobSetID != ""
		if bothLoaded && !r.jobSet().Matches(own.jobSet()) {
			nodes[i].Error = "it would have a different job set than node " + peers[0].Name + differing(own.Sums, r.Sums) +
				": compare the hosts' own jobs, and the local time zones"
		}
	}
	return nodes
}

// checkEach asks the peers for up to checkLimit, and updates their results. The first peer is this node. Nodes that have
// already passed are asked again, which keeps their windows open. A dry run has no window.
func (n *Node) checkEach(ctx context.Context, s *bundle.Signed, peers []Peer, results []checkResult, workersUntil time.Time) {
	ctx, cancel := context.WithTimeout(ctx, checkLimit)
	defer cancel()
	askEach(ctx, peers, max(confinedWait, time.Until(workersUntil)), func(ctx context.Context, i int, p Peer) {
		switch {
		case i == 0:
			results[i] = n.checkHere(ctx, s.Wire)
		case !s.DryRun:
			results[i] = n.checkOn(ctx, p, Request{Check: &s.Wire})
		case !results[i].finished:
			results[i] = n.checkOn(ctx, p, Request{DryRun: &s.Wire})
		}
	})
}

// awaitsDownload reports whether a node needs more time because of its link. A download that stops making progress
// fails by itself.
func awaitsDownload(peers []Peer, results []checkResult, workersUntil time.Time) bool {
	for i, r := range results {
		hasTime := !peers[i].Worker || time.Now().Before(workersUntil)
		if r.slow && hasTime {
			return true
		}
	}
	return false
}

// checkHere checks a version on this node.
func (n *Node) checkHere(ctx context.Context, b api.Bundle) (r checkResult) {
	retry.Until(ctx, func() bool {
		r.Reply = n.awaitCheck(ctx, b, "")
		return !r.Pending
	})
	return r
}

// checkOn asks a peer to check a version. It repeats the request until the peer has a result or is unreachable.
func (n *Node) checkOn(ctx context.Context, p Peer, q Request) (r checkResult) {
	q.From = n.cfg.Name()
	retry.Until(ctx, func() bool {
		if !n.stillReaches(p) {
			r = checkResult{unreachable: true}
			return true
		}
		r.Reply, r.askErr = n.cfg.Ask(ctx, p.Name, q)
		r.finished = r.askErr == nil && !r.Pending
		r.slow = !r.finished && (r.slow || r.Fetching)
		return r.finished
	})
	return r
}

// stillReaches reports whether a peer is reachable. Listing the peers again for each confined worker would take
// quadratic time, and the wait for these workers is short anyway.
func (n *Node) stillReaches(p Peer) bool {
	if p.Confined {
		return p.Reachable
	}
	return slices.Contains(reachable(n.cfg.Cluster().Peers), p.Name)
}

// differing names some of the jobs that differ, for a message.
func differing(a, b config.JobSums) string {
	const most = 10
	all := config.JobSums{}
	maps.Copy(all, a)
	maps.Copy(all, b)
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool { return a[name] == b[name] })
	if len(names) == 0 || len(all) >= maxSums { // one of the nodes may have omitted its checksums
		return ""
	}
	if len(names) > most {
		names = append(names[:most], "…")
	}
	return " (in " + strings.Join(names, ", ") + ")"
}

// commit makes a checked version the agreed one. It continues even if the client disconnects.
func (n *Node) commit(s *bundle.Signed) error {
	ctx, cancel := context.WithTimeout(n.ctx, commitLimit)
	defer cancel()
	var h head
	var err error
	retry.Until(ctx, func() bool {
		h, err = n.updateHead(ctx, s)
		return err == nil
	})
	later, _ := n.versions.get(h.Hash) // if the result of an attempt was lost, the head may already be the next version
	switch {
	case err != nil:
		return fmt.Errorf("%w whether version %d was applied; either all nodes will switch to it or none will: %w", ErrUnconfirmed, s.Version, err)
	case h.Hash == s.Hash, later.Signed != nil && later.Previous == s.Hash:
		return nil
	case h.precedes(s):
		return cmp.Or(checkDeadline(s), ErrConflict)
	}
	return conflict(h)
}

// awaitSwitch waits until each reachable node runs the version or has failed to load it. It stores the states of the
// nodes in result.
func (n *Node) awaitSwitch(ctx context.Context, result *api.ApplyResult) {
	nodes := n.awaitVersion(ctx, result.Version, switchLimit, Cluster.trusted)
	if slices.ContainsFunc(result.Nodes, func(node api.ApplyNode) bool { return node.Confined }) {
		nodes = n.awaitVersion(ctx, result.Version, confinedSwitchLimit, func(c Cluster) []Peer { return c.Peers })
	}
	for i := range nodes {
		s := &nodes[i]
		s.Behind = s.Version < result.Version
		if k := slices.IndexFunc(result.Nodes, func(checked api.ApplyNode) bool { return checked.Node == s.Node }); k >= 0 {
			s.JobSetID, s.Warnings = result.Nodes[k].JobSetID, result.Nodes[k].Warnings
		}
	}
	result.Nodes = nodes
}

// awaitVersion polls this node and the selected peers until none is still switching to a version, or limit has passed.
func (n *Node) awaitVersion(ctx context.Context, version int64, limit time.Duration, peers func(Cluster) []Peer) (nodes []api.ApplyNode) {
	waiting, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	isSwitching := func(s api.ApplyNode) bool { return s.Version < version && !s.Unreachable && s.Error == "" }
	retry.Until(waiting, func() bool {
		nodes, _ = n.collectStates(ctx, peers(n.cfg.Cluster()))
		return !slices.ContainsFunc(nodes, isSwitching)
	})
	return nodes
}
