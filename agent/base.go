package agent

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/logging"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/internal/wallclock"
)

// base holds what most parts of the agent read: the options, the log, the identity of the node and its
// configuration. It refers to no other part, and only Agent changes it.
type base struct {
	opts  Options
	logs  *logging.Log
	log   hclog.Logger
	clock *wallclock.Clock

	instanceID string // of this process
	dataInUse  string // the data directory, if any; a reload cannot change it

	isInDefaultDir bool // dataInUse is the default data directory, possibly by a different path

	name   atomic.Pointer[string]             // of this node
	config atomic.Pointer[config.Config]      // in effect
	loaded atomic.Pointer[inspect.LoadStatus] // the result of the latest load attempt
}

// newBase opens the log. It does not put cfg into effect.
func newBase(opts Options, cfg *config.Config, dataDir string) (*base, error) {
	node, err := configuredName(opts, cfg)
	if err != nil {
		return nil, err
	}
	stdout := cmp.Or[io.Writer](opts.Stdout, os.Stdout)
	stderr := cmp.Or[io.Writer](opts.Stderr, os.Stderr)
	instance := gossip.BindInstanceID(gossip.NewInstanceID(), node)
	logs := logging.New(stdout, stderr, instance[8:16])
	target, err := logs.Open(logSettings(opts, cfg))
	if err != nil {
		return nil, err
	}
	logs.Use(target)
	opts.Stdout, opts.Stderr, err = logging.JobOutput(stdout, stderr)
	if err != nil {
		logs.Root.Warn("the output of jobs shares the log's connection to the journal", "error", err)
	}
	b := &base{opts: opts, logs: logs, log: logs.Root.Named("agent"), instanceID: instance, dataInUse: dataDir}
	b.clock = wallclock.New(nil)
	if opts.Machine != nil {
		b.clock = wallclock.New(func() (wall, monotonic time.Time) { return opts.Machine.Now(), time.Now() })
		b.opts.now = opts.Machine.Now
	}
	b.name.Store(&node)
	return b, nil
}

// logger returns the log of a component.
func (b *base) logger(name string) hclog.Logger { return b.logs.Root.Named(name) }

// durable reports whether the agent has a data directory.
func (b *base) durable() bool { return b.dataInUse != "" }

// node returns the name of this node. A reload that adds or removes the cluster section can
// change it.
func (b *base) node() string { return *b.name.Load() }

func configuredName(opts Options, cfg *config.Config) (string, error) {
	if opts.NodeName != "" {
		return opts.NodeName, nil
	}
	if cfg.Cluster != nil && cfg.Cluster.NodeName != "" {
		return cfg.Cluster.NodeName, nil
	}
	host, err := os.Hostname()
	if err != nil {
		return "", fmt.Errorf("no node name is configured and the host name cannot be read: %w", err)
	}
	return host, nil
}
