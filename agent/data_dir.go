package agent

import (
	"cmp"
	"errors"
	"fmt"
	"syscall"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/scheduler/history"
)

// DefaultDataDir returns the data directory for a configuration without the key dataDir, or "" for memory. It never
// returns the directory of a different account.
func (o Options) DefaultDataDir() string {
	dir := o.defaultDataPath()
	if dir == "" || checkDirOwner(dir) != nil {
		return ""
	}
	return dir
}

// defaultDataPath is DefaultDataDir without the check of the owner.
func (o Options) defaultDataPath() string {
	if o.Account.DataDir == "" || len(o.ConfigDirs)+len(o.ConfigFiles) == 0 {
		return ""
	}
	return cmp.Or(o.formerDataDir(), o.Account.DataDir)
}

// DataDirFor returns the data directory of an agent with these options and this configuration, or "" for memory.
func (o Options) DataDirFor(cfg *config.Config) string {
	if o.usesDefaultDataDir(cfg) {
		return o.DefaultDataDir()
	}
	return cmp.Or(o.DataDir, cfg.DataDir)
}

func (o Options) usesDefaultDataDir(cfg *config.Config) bool {
	return o.DataDir == "" && cfg.DataDir == "" && !cfg.InMemory && o.defaultDataPath() != ""
}

// dataDirAtStart chooses the data directory, and reports whether the agent may run in memory if the directory cannot be
// written. An upgrade in place keeps the directory of the previous agent, which may be nil.
func dataDirAtStart(opts Options, cfg *config.Config, previous *handover) (dir string, optional bool) {
	optional = opts.usesDefaultDataDir(cfg)
	if previous != nil && (previous.DataDir != "" || !optional) {
		return previous.DataDir, false
	}
	return opts.DataDirFor(cfg), optional
}

// openDefaultStorage is openStorage for the default data directory. If that directory cannot be written or belongs to a
// different account, the agent gives it up and runs in memory.
func (a *Agent) openDefaultStorage(cfg *config.Config) (s storage, err error) {
	err = checkDataDir(cfg, a.dataInUse, a.node())
	err = cmp.Or(checkDirOwner(a.opts.defaultDataPath()), err) // only now, so that no other account can create it in between
	if err == nil {
		s, err = openStorage(a.base, a.previous, a.askArchive, &a.down)
	}
	_, isRefusedBySystem := errors.AsType[syscall.Errno](err)
	isUnusable := isRefusedBySystem || errors.Is(err, errForeignDir)
	// The previous agent ran in memory, and has stopped. A refusal would leave no agent.
	staysInMemory := a.opts.Handover != nil || errors.Is(err, history.ErrOutdated)
	switch {
	case err == nil:
		a.log.Info("using the default data directory", "data-dir", a.dataInUse)
		return s, a.checkDirJobs(cfg, s.history)
	case errors.Is(err, history.ErrLocked) && !staysInMemory:
		return s, fmt.Errorf("%w; a second agent with different jobs needs its own dataDir or -data-dir", err)
	case !isUnusable && !staysInMemory:
		return s, err
	case cfg.Apply != nil:
		return s, fmt.Errorf("%w: %w", errApplyNeedsDataDir, err)
	}
	a.dataInUse, a.dataDirFailure = "", err
	if a.previous != nil && a.previous.History == nil { // Its records are in the directory.
		a.previous = nil
	}
	return openStorage(a.base, a.previous, a.askArchive, &a.down)
}

// dataDirDiagnostics reports a problem if the agent does not use the data directory that cfg asks for.
func (a *Agent) dataDirDiagnostics(cfg *config.Config) config.Diagnostics {
	dir := a.opts.DataDirFor(cfg)
	lacksDefault := a.dataDirFailure != nil && a.opts.usesDefaultDataDir(cfg)
	if dir == a.dataInUse && !lacksDefault {
		return nil
	}
	d := config.Diagnostic{Severity: config.Warning, Key: "dataDir", Ignored: true,
		Message: "the data directory cannot change while the agent runs: a restart is required"}
	if lacksDefault {
		d.Message = "a restart loses the history, because the agent cannot use its default directory: " + a.dataDirFailure.Error()
		d.Hint = `set dataDir to a different directory and restart the agent, or accept this with dataDir: ""`
		isOutdated := !a.defaultDataDirIsMarked || errors.Is(a.dataDirFailure, history.ErrOutdated)
		if isOutdated && dir != "" {
			// The states in the directory lack the firings that start from now on, which could therefore run again.
			d.Hint += "; before you use " + dir + " again, delete its outdated contents"
		}
	}
	return config.Diagnostics{d}
}
