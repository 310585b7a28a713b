package agent

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/internal/timing"
)

// A node with static peers that loses its cluster section would repeat the jobs of its cluster. It therefore remembers its
// peers, and holds these jobs while any peer accepts connections. Unlike a member (see leaving.go), it cannot ask the peers
// anything, because the section also named its certificate.
//
// A node with a lease backend cannot reach its peers at all. It remembers the other nodes that the store last listed as
// running, and holds the jobs if there were any.

const (
	// peersFile lists the peers in the data directory. Deleting it releases the jobs.
	peersFile = "peers.json"
	// peerDialLimit is how long a former peer may take to accept a connection.
	peerDialLimit = 2 * time.Second
	// peerCheckInterval is short, because firings run twice until the agent notices that a former peer has returned.
	peerCheckInterval = 3 * time.Second
)

// peerList is the content of peersFile. At most one of the fields is set.
type peerList struct {
	addresses  []string // of static peers
	leaseNodes []string // the names of the other nodes on a lease
}

// storedLeaseNodes is the stored form of peerList.leaseNodes. The addresses are stored as a plain array.
type storedLeaseNodes struct {
	Nodes []string `json:"lease_nodes"`
}

func (l peerList) isEmpty() bool { return len(l.addresses)+len(l.leaseNodes) == 0 }

func (l peerList) equal(other peerList) bool {
	return slices.Equal(l.addresses, other.addresses) && slices.Equal(l.leaseNodes, other.leaseNodes)
}

func (l peerList) encode() []byte {
	var value any = l.addresses
	if len(l.leaseNodes) > 0 {
		value = storedLeaseNodes{l.leaseNodes}
	}
	data, _ := json.Marshal(value) // only strings
	return data
}

// formerPeers describes the peers with which this node has last elected a leader. The zero value has none.
type formerPeers struct {
	peerList
	file    string   // that contains the list; "" if the list is only in memory
	running []string // the peers for which jobs are held
}

// storedPeers reads the list of an earlier agent. The dataDir may be "".
func storedPeers(dataDir string) formerPeers {
	if dataDir == "" {
		return formerPeers{}
	}
	p := formerPeers{file: filepath.Join(dataDir, peersFile)}
	data, err := readfile.Regular(p.file, config.MaxFileSize)
	var lease storedLeaseNodes
	if err != nil || json.Unmarshal(data, &p.addresses) != nil && json.Unmarshal(data, &lease) != nil {
		return formerPeers{}
	}
	p.leaseNodes = lease.Nodes
	return p
}

// review finds the former peers that are running, if cfg has no cluster section.
func (p formerPeers) review(ctx context.Context, opts Options, cfg *config.Config) formerPeers {
	p.running = nil
	if cfg.Cluster != nil || p.isEmpty() {
		return p
	}
	if p.wasDeleted() {
		return formerPeers{}
	}
	if len(p.leaseNodes) > 0 {
		p.running = p.leaseNodes
		return p
	}
	dial := opts.rosterDialer()
	if dial == nil {
		dial = new(net.Dialer).DialContext
	}
	ctx, cancel := context.WithTimeout(ctx, peerDialLimit)
	defer cancel()
	accepted := make([]string, len(p.addresses))
	lists.Parallel(p.addresses, func(i int, address string) {
		if conn, err := dial(ctx, "tcp", address); err == nil {
			_ = conn.Close() // Nothing was sent.
			accepted[i] = address
		}
	})
	p.running = slices.DeleteFunc(accepted, func(address string) bool { return address == "" })
	return p
}

func (p formerPeers) wasDeleted() bool {
	if p.file == "" {
		return false
	}
	_, err := readfile.Within(p.file, func() (fs.FileInfo, error) { return os.Stat(p.file) })
	return errors.Is(err, fs.ErrNotExist)
}

func (p formerPeers) holds() bool { return len(p.running) > 0 }

// restrict returns the configuration to put into effect.
func (p formerPeers) restrict(cfg *config.Config) *config.Config {
	if !p.holds() {
		return cfg
	}
	return cfg.WithClusterJobsHeld(p.file, "the cluster section is gone, but a former peer may still be running")
}

// diagnostics reports that jobs are held, and says how to release them. Pass the configuration from before restrict.
func (p formerPeers) diagnostics(cfg *config.Config) config.Diagnostics {
	if !p.holds() || !cfg.HasClusterJobs() {
		return nil
	}
	release := "restart the agent"
	if p.file != "" {
		release = "delete " + p.file
	}
	cause := "former peers still accept connections"
	if len(p.leaseNodes) > 0 {
		cause = "other nodes were running when this node last reached its lease store"
		release = "make sure that these nodes have stopped, and " + release
	} else {
		release = "stop these agents or " + release
	}
	return config.Diagnostics{{
		Severity: config.Warning, Key: "cluster", Ignored: true,
		Message: "there is no cluster section, but " + cause + " (" + strings.Join(p.running, ", ") + "): " +
			"the agent does not run Leader jobs, PreferLeader jobs, or jobs that use a shared limit",
		Hint: "restore the cluster section; or, to run all jobs here, " + release,
	}}
}

// rememberPeers updates the list from the cluster section of the configuration in effect, or else starts to watch the peers.
func (a *Agent) rememberPeers(c *config.Cluster) {
	if c == nil || c.Gossip == nil {
		notify.Send(a.peerCheck)
		return
	}
	var list peerList
	if c.ElectLeader {
		list.addresses = c.Gossip.Peers
	}
	isStored := a.formerPeers.file != "" || list.isEmpty()
	if !isStored || !list.equal(a.formerPeers.peerList) {
		a.storePeers(list)
	}
}

// rememberLeaseNodes updates the list from the running lease backend, if there is one. The caller must hold a.change.
func (a *Agent) rememberLeaseNodes() {
	b := a.runningLease()
	if b == nil {
		return
	}
	nodes, known := b.OtherNodes()
	if list := (peerList{leaseNodes: nodes}); known && !list.equal(a.formerPeers.peerList) {
		a.storePeers(list)
	}
}

func (a *Agent) storePeers(list peerList) {
	a.formerPeers = formerPeers{peerList: list}
	if !a.durable() {
		return
	}
	path := filepath.Join(a.dataInUse, peersFile)
	// A disk that hangs must not block the reload.
	if _, err := readfile.Within(path, func() (any, error) { return nil, pki.WriteFile(path, list.encode(), 0o600) }); err != nil {
		a.log.Warn("cannot store the list of the peers", "error", err)
		return
	}
	a.formerPeers.file = path
}

// startPeerWatch holds and releases the jobs as former peers come and go, and follows the nodes on a lease. It is idle
// while there are no such peers and no lease.
func (a *Agent) startPeerWatch() {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			select {
			case <-ctx.Done():
				return
			case <-a.peerCheck:
			}
			if timing.Sleep(ctx, peerCheckInterval) == nil {
				a.followFormerPeers(ctx)
			}
		}
	}()
	a.down.push("former peers", func(limit context.Context) error {
		cancel()
		select {
		case <-done:
			return nil
		case <-limit.Done():
			return limit.Err()
		}
	})
}

// followFormerPeers checks the former peers once, and schedules the next check. It holds the jobs even if the configuration
// files have become invalid.
func (a *Agent) followFormerPeers(ctx context.Context) {
	a.change.Lock()
	a.rememberLeaseNodes()
	before, cfg, status := a.formerPeers, a.config.Load(), a.loaded.Load()
	a.change.Unlock()
	usesLease := cfg.Cluster != nil && cfg.Cluster.Gossip == nil
	hasLostPeers := cfg.Cluster == nil && !before.isEmpty()
	if usesLease || hasLostPeers {
		notify.Send(a.peerCheck)
	}
	if !hasLostPeers {
		return
	}
	now := before.review(ctx, a.opts, cfg)
	if now.holds() == before.holds() || ctx.Err() != nil {
		return
	}
	reloaded := status.Failure == nil && a.reloadFor(ctx, TriggerCheck) == nil
	if reloaded || !now.holds() { // A release waits for the periodic check, which repeats a failed reload.
		return
	}
	a.change.Lock()
	defer a.change.Unlock()
	if a.stopped {
		return
	}
	if err := a.activate(ctx, a.config.Load()); err != nil {
		a.log.Error("cannot hold the jobs of the former cluster", "error", err)
	}
}
