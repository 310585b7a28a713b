package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/crypto/ssh"
	"golang.org/x/sync/singleflight"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/store"
)

// Config holds the dependencies of a Node.
type Config struct {
	DataDir  string // required if the configuration has an apply section
	Logger   hclog.Logger
	Settings *store.Settings
	Name     func() string         // of this node
	Current  func() *config.Config // the configuration in effect

	// ClusterID returns the ID that comes from the cluster's CA or member list, or "" on a single agent.
	ClusterID func() string
	Cluster   func() Cluster
	// NoVote reports whether this node lacks a vote, and therefore cannot change the agreed version.
	NoVote func() bool
	// Ask passes a request to Node.Answer of another node.
	Ask func(ctx context.Context, node string, q Request) (Reply, error)

	// OlderMembers returns the members that are older than this release.
	OlderMembers func() []string

	// Try loads the host's files together with the files of a version, without putting them into effect. The version
	// may be nil.
	Try func(*config.Bundle) (*config.Config, config.Diagnostics)
	// Reload loads the host's files together with the result of Node.Files, and puts them into effect.
	Reload func(context.Context) error
}

// Cluster is what a node knows of the others. It is the zero value on a single agent.
type Cluster struct {
	Peers  []Peer
	Needed int // the number of voting peers that this node needs for a majority
}

// Peer is another node.
type Peer struct {
	Name      string // its address while the name is unknown
	Vote      bool
	Worker    bool // the peer is not eligible for a vote
	Confined  bool // the peer is a confined worker, whose errors count only as warnings
	Reachable bool
}

// Node is one agent's part in applying versions. It is idle without an apply section. Its methods are safe for
// concurrent use.
type Node struct {
	cfg       Config
	versions  *versionStore
	setting   func() *store.Setting
	checks    checks
	dryRuns   dryRuns
	downloads singleflight.Group // by the hash of the version
	offer     atomic.Pointer[offer]
	changes   changes
	window    window
	doubt     doubt

	ctx       context.Context
	cancel    context.CancelFunc
	workers   sync.WaitGroup
	wake      chan struct{}
	advanceMu sync.Mutex // held while the current version is replaced

	mu      sync.Mutex
	agreed  head  // the newest known head
	failure error // why the agreed version is not in effect
	changed bool  // the current version has changed since the last Reload
}

// New reads the stored versions. Stop must be called.
func New(cfg Config) *Node {
	n := &Node{cfg: cfg, versions: openVersionStore(cfg.DataDir), wake: make(chan struct{}, 1)}
	n.checks.running = map[string]*check{}
	n.doubt.raised = make(chan struct{}, 1)
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.setting = sync.OnceValue(func() *store.Setting {
		n.doubt.raise() // Copies of the head may have arrived already.
		return cfg.Settings.Keep(settingName, keeper{n})
	})
	if current, _, _ := n.versions.newest(); current.Signed != nil {
		n.agreed = headOf(current.Signed)
	}
	return n
}

// Stop ends all work in the background, and waits for it. It returns nil.
func (n *Node) Stop(context.Context) error {
	n.mu.Lock()
	n.cancel()
	n.mu.Unlock()
	n.workers.Wait()
	return nil
}

// spawn runs f in the background, unless the Node has stopped.
func (n *Node) spawn(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.ctx.Err() == nil {
		n.workers.Go(f)
	}
}

// Configured is called after a configuration was put into effect. The new configuration may have different signers.
func (n *Node) Configured() {
	if n.enabled() {
		if cfg := n.cfg.Current(); !cfg.Incomplete {
			if err := n.versions.markLoaded(cfg.Version); err != nil {
				n.cfg.Logger.Warn("cannot record which version is in effect", "error", err)
			}
		}
		n.setting()
		notify.Send(n.wake)
	}
}

func (n *Node) enabled() bool { return n.cfg.Current().Apply != nil }

// Files returns the files of the current version, or nil if no version has been applied.
func (n *Node) Files() (*config.Bundle, error) {
	_, files, err := n.versions.newest()
	return files, err
}

// ClusterID returns the ID of the cluster for which a version must be signed. The ID is never taken from a version
// that another node offers.
func (n *Node) ClusterID() (string, error) {
	var configured, stored string
	if section := n.cfg.Current().Apply; section != nil {
		configured = section.Cluster
	}
	if current, _, _ := n.versions.newest(); current.Signed != nil {
		stored = current.Cluster // keeps the ID when the CA changes, or a single agent becomes a cluster
	}
	if id := cmp.Or(configured, stored, n.cfg.ClusterID()); id != "" {
		return id, nil
	}
	return n.versions.id()
}

// Signers returns the contents of the signers file and the cluster's ID, which a joining node needs for its apply
// section. Both are empty if this node has no apply section.
func (n *Node) Signers() (file []byte, cluster string, err error) {
	section := n.cfg.Current().Apply
	if section == nil {
		return nil, "", nil
	}
	if section.Unusable != "" {
		return nil, "", errors.New(section.Unusable)
	}
	cluster, err = n.ClusterID()
	return section.Text, cluster, err
}

// The kinds of errors of Node.Apply and Node.Bundle.
var (
	ErrDisabled  = errors.New("this node has no apply section")
	ErrInvalid   = errors.New("invalid version")
	ErrUntrusted = errors.New("untrusted version")
	ErrConflict  = errors.New("another version was applied meanwhile")
	ErrWorker    = errors.New("a worker cannot change the applied version: use the address of a voter")
	ErrUnknown   = errors.New("this node does not keep that version")
)

// trust checks that a version was signed for this cluster by one of this node's signers.
func (n *Node) trust(s *bundle.Signed) (version, error) {
	section := n.cfg.Current().Apply
	if section == nil {
		return version{}, ErrDisabled
	}
	id, err := n.ClusterID()
	switch signer, known := s.Among(section.Keys); {
	case err != nil:
		return version{}, err
	case section.Unusable != "":
		return version{}, fmt.Errorf("%w: no signing keys are configured: %s", ErrUntrusted, section.Unusable)
	case !known:
		return version{}, fmt.Errorf("%w: the key %s is not in %s", ErrUntrusted, s.Fingerprint(), section.Signers)
	case s.Cluster != id:
		return version{}, fmt.Errorf("%w: the version is signed for the cluster %q, and this node is in %q: if both names mean the same cluster, set the same apply.cluster on all nodes",
			ErrUntrusted, s.Cluster, id)
	default:
		return version{s, signer.Name}, nil
	}
}

// checkFollowsCurrent checks that a trusted version may come after the current one.
func (n *Node) checkFollowsCurrent(s *bundle.Signed) error {
	const fix = "if the cluster has lost the version that this node runs, stop this agent and remove "
	switch current, _, _ := n.versions.newest(); {
	case current.Signed == nil || current.Hash == s.Hash || current.Cluster != s.Cluster:
	case s.Version <= current.Version:
		return fmt.Errorf("this node has version %d, and never goes back to an earlier version; %s%s", current.Version, fix, n.versions.dir)
	case s.Version == current.Version+1 && s.Previous != current.Hash:
		return fmt.Errorf("version %d is based on a version %d that differs from this node's copy; %s%s", s.Version, current.Version, fix, n.versions.dir)
	}
	return nil
}

// Status returns the kept versions, and asks each reachable node for its state.
func (n *Node) Status(ctx context.Context) (api.ApplyStatus, error) {
	section := n.cfg.Current().Apply
	if section == nil {
		return api.ApplyStatus{}, nil
	}
	id, err := n.ClusterID()
	out := api.ApplyStatus{Enabled: true, Cluster: id}
	var newest head
	out.Nodes, newest = n.collectStates(ctx, n.cfg.Cluster().Peers)
	out.Version, out.Hash = newest.Version, newest.Hash
	for _, signer := range section.Keys {
		out.Signers = append(out.Signers, ssh.FingerprintSHA256(signer.Key))
	}
	for _, v := range n.versions.history() {
		out.Versions = append(out.Versions, api.AppliedVersion{
			Version: v.Version, Time: api.At(v.Time), Key: v.Fingerprint(), Signer: v.signer, Note: v.Note, Bundle: v.Wire,
		})
	}
	return out, err
}

// Bundle returns a kept version with its archive, or ErrUnknown.
func (n *Node) Bundle(number int64) (b api.Bundle, err error) {
	for _, v := range n.versions.history() {
		if v.Version == number && n.enabled() {
			b = v.Wire
			b.Content, err = n.versions.archive(v.Signed)
			return b, err
		}
	}
	return b, ErrUnknown
}

// Trouble says why this node does not run the agreed version, or returns "".
func (n *Node) Trouble() string {
	var text string
	s, unanswered := n.state(), n.doubt.overdue()
	switch {
	case !n.enabled():
		return ""
	case s.Error != "":
		text = fmt.Sprintf("version %d of the applied jobs is not in effect: %s", s.Agreed.Version, s.Error)
	case unanswered != nil:
		text = "cannot get the current version of the applied jobs from the voters: " + unanswered.Error()
	default:
		return ""
	}
	if s.Version == 0 {
		text += "; this node runs no applied job"
	}
	return text
}
