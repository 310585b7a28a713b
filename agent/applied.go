package agent

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"time"

	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/agent/tlscheck"
	"github.com/yacron2/yacron2/agent/watch"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/store"
)

// errApplyNeedsDataDir rejects an apply section without a data directory. Versions kept only in memory would
// be lost when all nodes restart.
var errApplyNeedsDataDir = errors.New("apply needs a data directory: set dataDir or -data-dir, and restart the agent")

// storedFiles returns the applied files in a data directory. It ignores permission errors, so that other users
// can still validate the host's own files.
func storedFiles(dataDir string) (*config.Bundle, error) {
	files, err := apply.Stored(dataDir)
	if errors.Is(err, fs.ErrPermission) {
		return nil, nil
	}
	return files, err
}

// loadAtStart is like Load for an agent that is starting. If only the applied files have errors, it returns a
// configuration together with the errors. That configuration uses the last applied version that worked, or no
// applied jobs at all. The agent must start in this case, because only a running agent can receive a corrected
// version. The previous argument may be nil.
func loadAtStart(opts Options, previous *handover, seen *watch.Stamps) (*config.Config, config.Diagnostics) {
	read := apply.Stored
	applied := false
	s := sources(opts)
	s.Reading, s.Starting = seen.Add, true
	s.Applied = func(dataDir string) (*config.Bundle, error) {
		if previous != nil {
			dataDir = previous.DataDir
		}
		files, err := read(dataDir)
		applied = files != nil || err != nil
		return files, err
	}
	cfg, diags := config.Load(s)
	if cfg == nil && applied {
		read = apply.LastLoaded
		cfg, _ = config.Load(s)
		if cfg == nil {
			s.Applied = nil
			cfg, _ = config.Load(s)
		}
		if cfg != nil {
			cfg.Incomplete = true
		}
	}
	return cfg, diags
}

// applyAdapter describes the host and its cluster to package apply.
type applyAdapter struct {
	*base
	members  *roster.Node
	settings *store.Settings
	peers    *peer.Client
	view     func() *election.View
	reload   func(context.Context, Trigger) error
	loadNext func(config.Sources) (*config.Config, config.Diagnostics)

	olderMembers func() []string
}

func (a applyAdapter) dependencies() apply.Config {
	return apply.Config{
		DataDir: a.dataInUse, Logger: a.logger("apply"), Settings: a.settings, Name: a.node, Current: a.config.Load,
		ClusterID: a.clusterID, Cluster: a.cluster, NoVote: a.noVote, Ask: a.peers.Apply,
		Try: a.try, OlderMembers: a.olderMembers,
		Reload: func(ctx context.Context) error { return a.reload(ctx, TriggerApply) },
	}
}

// try loads the configuration with the given applied files, without activating it. It also fails if the last
// reload was refused for a reason other than errors in the files.
func (a applyAdapter) try(files *config.Bundle) (*config.Config, config.Diagnostics) {
	if err := a.loaded.Load().Failure; err != nil && !errors.As(err, new(config.Diagnostics)) {
		return nil, config.Diagnostics{{Severity: config.Error, Message: "its last reload has failed: " + err.Error()}}
	}
	s := a.reloadSources(a.members)
	s.Applied, s.Trial = func(string) (*config.Bundle, error) { return files, nil }, true
	s.Lacks = a.lacks
	return a.loadNext(s)
}

// lacks supplies config.Sources.Lacks. It finds nothing if a mount hangs, because that must not hold up a version.
func (a applyAdapter) lacks(jobs []*jobspec.Job) map[string]string {
	const limit = 2 * time.Second
	found := make(chan election.Lacks, 1)
	go func() { found <- scheduler.FindLacks(jobs, a.opts.obstacle) }()
	select {
	case lacks := <-found:
		return lacks
	case <-time.After(limit):
		return nil
	}
}

func (a applyAdapter) clusterID() string {
	if c := a.config.Load().Cluster; c != nil && c.Gossip != nil && !c.HasRoster() {
		return tlscheck.AuthorityID(c.Gossip.CAFile)
	}
	return a.members.ID()
}

func (a applyAdapter) noVote() bool {
	view := a.view()
	return a.config.Load().Cluster != nil && (a.members.LacksVote() || view != nil && view.Worker())
}

// cluster lists the nodes that take part in an apply.
func (a applyAdapter) cluster() (c apply.Cluster) {
	if a.config.Load().Cluster == nil {
		return c
	}
	c.Needed = 1
	if view := a.view(); view != nil {
		c.Needed = view.VotersNeeded()
		for _, p := range view.Peers() {
			takesPart := !p.Indirect && !a.members.Away(p.NodeName, p.Status)
			if p.Status != election.StatusSelf && p.Status != election.StatusConflict && takesPart {
				c.Peers = append(c.Peers, apply.Peer{
					Name: cmp.Or(p.NodeName, p.Host), Vote: !p.Worker, Worker: a.members.IsWorker(p.NodeName), Reachable: p.Status.Fresh(),
					Confined: p.Confined,
				})
			}
		}
	}
	return c
}

// switching is a coordinator whose view does not change while the nodes switch to a new version.
type switching struct {
	scheduler.Coordinator
	applied *apply.Node
}

func (s switching) View() *election.View { return s.applied.View(s.Coordinator.View()) }
