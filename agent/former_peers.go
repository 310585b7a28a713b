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

const (
	// peersFile lists the addresses of the static peers in the data directory. Deleting it releases the jobs.
	peersFile = "peers.json"
	// peerDialLimit is how long a former peer may take to accept a connection.
	peerDialLimit = 2 * time.Second
	// peerCheckInterval is short, because firings run twice until the agent notices that a former peer has returned.
	peerCheckInterval = 3 * time.Second
)

// formerPeers describes the static peers with which this node has last elected a leader. The zero value has none.
type formerPeers struct {
	addresses []string
	file      string   // that contains the addresses; "" if they are only in memory
	running   []string // the addresses for which jobs are held
}

// storedPeers reads the list of an earlier agent. The dataDir may be "".
func storedPeers(dataDir string) formerPeers {
	if dataDir == "" {
		return formerPeers{}
	}
	p := formerPeers{file: filepath.Join(dataDir, peersFile)}
	data, err := readfile.Regular(p.file, config.MaxFileSize)
	if err != nil || json.Unmarshal(data, &p.addresses) != nil {
		return formerPeers{}
	}
	return p
}

// review finds the former peers that are running, if cfg has no cluster section.
func (p formerPeers) review(ctx context.Context, opts Options, cfg *config.Config) formerPeers {
	p.running = nil
	if cfg.Cluster != nil || len(p.addresses) == 0 {
		return p
	}
	if p.wasDeleted() {
		return formerPeers{}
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
	return cfg.WithClusterJobsHeld(p.file, "the cluster section is gone, but a former peer is still running")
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
	return config.Diagnostics{{
		Severity: config.Warning, Key: "cluster", Ignored: true,
		Message: "there is no cluster section, but former peers still accept connections (" + strings.Join(p.running, ", ") + "): " +
			"the agent does not run Leader jobs, PreferLeader jobs, or jobs that use a shared limit",
		Hint: "restore the cluster section; or, to run all jobs here, stop these agents or " + release,
	}}
}

// rememberPeers updates the list from the cluster section of the configuration in effect, or else starts to watch the peers.
func (a *Agent) rememberPeers(c *config.Cluster) {
	if c == nil {
		notify.Send(a.peersLost)
		return
	}
	var p formerPeers
	if c.Gossip != nil && c.ElectLeader {
		p.addresses = c.Gossip.Peers
	}
	isStored := a.formerPeers.file != "" || len(p.addresses) == 0
	if isStored && slices.Equal(p.addresses, a.formerPeers.addresses) {
		return
	}
	if a.durable() {
		path := filepath.Join(a.dataInUse, peersFile)
		data, _ := json.Marshal(p.addresses) // only strings
		// A disk that hangs must not block the reload.
		if _, err := readfile.Within(path, func() (any, error) { return nil, pki.WriteFile(path, data, 0o600) }); err != nil {
			a.log.Warn("cannot store the addresses of the peers", "error", err)
		} else {
			p.file = path
		}
	}
	a.formerPeers = p
}

// startPeerWatch holds and releases the jobs as former peers come and go. It is idle while there are none.
func (a *Agent) startPeerWatch() {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			select {
			case <-ctx.Done():
				return
			case <-a.peersLost:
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
	before, cfg, status := a.formerPeers, a.config.Load(), a.loaded.Load()
	a.change.Unlock()
	if cfg.Cluster != nil || len(before.addresses) == 0 {
		return
	}
	notify.Send(a.peersLost)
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
