package apply

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/retry"
)

// How long a starting node waits: for peers to connect, for a connected majority to answer, and for the archive.
const (
	connectWait  = time.Second
	majorityWait = 10 * time.Second
	fetchWait    = 30 * time.Second
)

// A version that could not be fetched or verified is tried again after a pause that grows from retryMin to retryMax.
const retryMin, retryMax = 250 * time.Millisecond, 10 * time.Second

// CatchUp puts the agreed version into effect, before the first job starts. Without a majority it returns within
// seconds, and the node keeps its version until a majority answers.
func (n *Node) CatchUp(ctx context.Context) {
	if !n.enabled() {
		return
	}
	began := time.Now()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	defer context.AfterFunc(n.ctx, stop)()
	h, err := n.awaitHead(ctx, connectWait, majorityWait)
	if err != nil {
		n.cfg.Logger.Warn("cannot get the current version of the applied jobs from a majority of the nodes: running the last verified version", "version", n.cfg.Current().Version, "error", err)
		return
	}
	n.doubt.settle(h.Version)
	fetching, cancel := context.WithTimeout(ctx, fetchWait)
	defer cancel()
	// The peers that have the version may be the last to connect.
	retry.Until(fetching, func() bool { return !errors.Is(n.sync(fetching), errNotFetched) || time.Since(began) > majorityWait })
}

// Start follows the agreed version in the background.
func (n *Node) Start() {
	if current, _, _ := n.versions.newest(); n.enabled() && current.Signed != nil && current.Version != n.cfg.Current().Version {
		n.mu.Lock()
		n.changed = true // the agent started without the current version, and a reload will report why
		n.mu.Unlock()
	}
	n.spawn(n.resolveDoubts)
	n.spawn(func() {
		var again <-chan time.Time
		for pause := retryMin; ; {
			select {
			case <-n.ctx.Done():
				return
			case <-n.wake:
				pause = retryMin
			case <-again:
			}
			again = nil
			if !n.enabled() {
				continue
			}
			failed := n.sync(n.ctx) != nil
			lacksHistory := !failed && !n.fetchHistory(n.ctx)
			// Earlier versions may no longer exist on any node, so they are requested only a few times.
			if failed || lacksHistory && pause < retryMax {
				again = time.After(pause)
				pause = min(2*pause, retryMax)
			}
		}
	})
}

// sync fetches the agreed version and puts it into effect. Only an error in fetching or verifying is returned: the
// agent repeats a failed reload itself.
func (n *Node) sync(ctx context.Context) error {
	n.mu.Lock()
	h := n.agreed
	n.mu.Unlock()
	err := n.adopt(ctx, h)

	n.mu.Lock()
	if err != nil && h == n.agreed && ctx.Err() == nil {
		if n.failure == nil || n.failure.Error() != err.Error() {
			n.cfg.Logger.Error("cannot get the current version; trying again", "version", h.Version, "error", err)
		}
		n.failure = err
	}
	h = n.agreed // a later version may have become the current one meanwhile
	changed := n.changed
	loadsAgreed := n.versions.isCurrent(h.Hash)
	n.changed = false
	n.mu.Unlock()
	if !changed {
		return err
	}
	failure := n.cfg.Reload(context.WithoutCancel(ctx))
	if diags, ok := errors.AsType[config.Diagnostics](failure); ok {
		failure = diags[0] // the log contains the other diagnostics
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if loadsAgreed && h == n.agreed {
		n.failure = failure
	}
	return err
}

// adopt fetches and verifies the version that h refers to, and makes it this node's current version.
func (n *Node) adopt(ctx context.Context, h head) error {
	if h.Version == 0 || n.versions.isCurrent(h.Hash) {
		return nil
	}
	s, from, err := n.find(ctx, h.Hash)
	if err != nil {
		return err
	}
	v, err := n.trust(s)
	if err == nil {
		err = n.checkFollowsCurrent(s)
	}
	if err == nil {
		_, err = n.store(ctx, v, from)
	}
	if err != nil {
		return err
	}
	return n.advance(v)
}

// advance makes v, which must be stored, the current version. It never goes back to an older version. The next sync
// reloads the configuration.
func (n *Node) advance(v version) error {
	n.advanceMu.Lock()
	defer n.advanceMu.Unlock()
	if n.versions.isCurrent(v.Hash) {
		return nil
	}
	if err := n.checkFollowsCurrent(v.Signed); err != nil {
		return err
	}
	files, err := n.versions.unpack(v.Signed)
	if err == nil {
		err = n.versions.advance(v, files)
	}
	if err != nil {
		return err
	}
	n.cfg.Logger.Info("switching to a new version", "version", v.Version, "signer", v.signer, "key", v.Fingerprint(), "note", v.Note)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.changed = true
	return nil
}

var errNotFetched = errors.New("no reachable node has sent the files of that version")

// find returns the statement of a version from the versionStore or from another node, and the nodes to ask for its archive.
func (n *Node) find(ctx context.Context, hash string) (s *bundle.Signed, from []string, err error) {
	from = reachable(n.cfg.Cluster().trusted())
	if v, ok := n.versions.get(hash); ok {
		return v.Signed, from, nil
	}
	for i, node := range from {
		if r, err := n.cfg.Ask(ctx, node, Request{Fetch: hash, Offset: -1}); err == nil && r.Bundle != nil {
			if s, err := bundle.Parse(*r.Bundle); err == nil && s.Hash == hash {
				return s, from[i:], nil
			}
		}
	}
	return nil, nil, errNotFetched
}

// store puts a version in the versionStore, and returns its archive. If the archive is not stored locally, it is
// downloaded from one of the nodes in from.
func (n *Node) store(ctx context.Context, v version, from []string) ([]byte, error) {
	archive, err := n.versions.archive(v.Signed)
	if _, stored := n.versions.get(v.Hash); err == nil && stored {
		return archive, nil
	} else if err != nil {
		err = errNotFetched
	}
	for i := 0; err != nil && i < len(from); i++ {
		archive, err = n.download(ctx, from[i], v.Signed)
		if err != nil {
			err = fmt.Errorf("%w: node %s: %w", errNotFetched, from[i], err)
		}
	}
	if err != nil {
		return nil, err
	}
	return archive, n.versions.put(v, archive)
}

// fetchHistory downloads the earlier versions that this node has missed, and reports whether the history is complete.
// It stops early if a sync is pending. Each version is authenticated by the hash in its successor, so its signer does
// not need to be trusted any more.
func (n *Node) fetchHistory(ctx context.Context) bool {
	for len(n.wake) == 0 {
		list := n.versions.history()
		if len(list) == 0 || len(list) == keptVersions || list[len(list)-1].Version == 1 {
			return true
		}
		s, from, err := n.find(ctx, list[len(list)-1].Previous)
		section := n.cfg.Current().Apply
		if err != nil || section == nil {
			break
		}
		signer, _ := s.Among(section.Keys)
		if _, err := n.store(ctx, version{s, signer.Name}, from); err != nil {
			break
		}
	}
	return false
}
