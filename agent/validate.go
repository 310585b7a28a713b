package agent

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/agent/logging"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/gossip/states"
	"github.com/yacron2/yacron2/internal/safefile"
)

// Validate is like Load, but refuses ambiguous settings, and warns about problems that would prevent the agent from
// starting on this machine. It changes nothing, and contacts no other node.
func Validate(opts Options) (*config.Config, config.Diagnostics) {
	s := sources(opts)
	s.CheckPaths, s.RefuseAmbiguous = true, true
	cfg, diags := config.Load(s)
	if cfg == nil {
		return nil, diags
	}
	dataDir := opts.DataDirFor(cfg)
	if c := cfg.Cluster; c != nil {
		// Ignore a mismatch of node names, because the agent may get its name from the command line.
		if err := checkStates(cfg, dataDir, c.NodeName); errors.Is(err, states.ErrDamaged) {
			diags = append(diags, config.Diagnostic{Severity: config.Warning, Key: "dataDir", Message: "the agent does not start: " + err.Error()})
		}
	}
	if err := checkIdentity(cfg, dataDir); err != nil {
		diags = append(diags, config.Diagnostic{Severity: config.Warning, Key: "dataDir", Message: err.Error()})
	}
	left, _ := findLeftover(cfg, dataDir)
	return cfg, append(diags, left.diagnostics(cfg)...)
}

// Check returns an error if an agent with these options could not take over from the running agent. Set
// opts.DataDir to the running agent's directory, which only a restart can change. Check must detect everything
// that would make New fail, because the old agent has already stopped when New is called.
func Check(opts Options) error {
	cfg, diags := Load(opts)
	if diags.HasErrors() {
		return diags.Errors()
	}
	node, err := configuredName(opts, cfg)
	if err != nil {
		return err
	}
	if err := checkWeb(cfg.Web, node); err != nil {
		return fmt.Errorf("web: %w", err)
	}
	if err := checkDataDir(cfg, opts.DataDir, node); err != nil {
		return err
	}
	if err := checkIdentity(cfg, opts.DataDir); err != nil {
		return err
	}
	left, err := leftoverAtStart(opts, cfg, opts.DataDir)
	if err != nil {
		return err
	}
	if left.stopsJobsOf(cfg) {
		return left.diagnostics(cfg)
	}
	return checkLog(logSettings(opts, cfg))
}

// checkIdentity checks that a member can read its key, if it has one.
func checkIdentity(cfg *config.Config, dataDir string) error {
	if dataDir == "" || cfg.Cluster == nil || !cfg.Cluster.HasRoster() {
		return nil
	}
	if _, err := roster.Find(dataDir); err != nil {
		return fmt.Errorf("this node cannot take part in its cluster: %w", err)
	}
	return nil
}

// checkWeb checks the web section, except for its addresses, which the running agent has bound.
func checkWeb(web *config.Web, node string) error {
	if _, err := httpapi.NewSettings(web, node); err != nil {
		return err
	}
	return web.CheckSocketDirs()
}

// checkDataDir checks a data directory, which may be "", without taking the locks that the running agent
// holds.
func checkDataDir(cfg *config.Config, dir, node string) error {
	if dir == "" && cfg.Apply != nil {
		return errApplyNeedsDataDir
	}
	if dir == "" {
		return nil
	}
	if err := safefile.PrivateDir(dir); err != nil {
		return fmt.Errorf("data directory: %w", err)
	}
	if err := checkWritable(filepath.Join(dir, historyFile)); err != nil {
		return fmt.Errorf("history file: %w", err)
	}
	return checkStates(cfg, dir, node)
}

// checkWritable returns why a file that exists cannot be read and written.
func checkWritable(path string) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return f.Close()
}

// checkStates checks the node's part of the gossip store, if it needs one.
func checkStates(cfg *config.Config, dataDir, node string) error {
	c := cfg.Cluster
	electsByGossip := c != nil && c.Gossip != nil && c.ElectLeader
	if dataDir == "" || !electsByGossip {
		return nil
	}
	return states.Check(dataDir, node)
}

func checkLog(settings config.Logging) error {
	logs := logging.New(io.Discard, io.Discard, "")
	target, err := logs.Open(settings)
	if err != nil {
		return err
	}
	logs.Use(target)
	logs.Close()
	return nil
}

// ValidateListen returns what would keep the HTTP API from starting now. It binds each address for a moment.
func ValidateListen(cfg *config.Config) (diags config.Diagnostics) {
	for _, err := range httpapi.CheckListen(cfg.Web) {
		diags = append(diags, config.Diagnostic{Severity: config.Error, Key: "web", Message: err.Error()})
	}
	return diags
}
