package agent

import (
	"errors"
	"io/fs"
	"os"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/gossip/states"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/internal/readfile"
)

// The states in the default data directory lack the firings that an agent starts while it runs without that directory.
// Such an agent therefore creates a mark, which is an empty file. The next agent that opens the directory keeps the
// history, but does not start the firings that were due before its own start.

// outdatedSuffix turns the path of the directory into the path of its mark. The mark is next to the directory, because
// the directory itself may not be writable.
const outdatedSuffix = ".outdated"

// defaultDataDirStatus reports whether the default data directory exists, and whether this agent uses it. The key dataDir
// can name the same directory by a different path.
func (b *base) defaultDataDirStatus() (exists, isInUse bool) {
	path := b.opts.DefaultDataDir()
	if path == "" {
		return false, false
	}
	dir, err := readfile.Stat(path)
	if err != nil {
		return false, false
	}
	inUse, err := os.Stat(b.dataInUse)
	return true, err == nil && os.SameFile(dir, inUse)
}

func (b *base) outdatedMark() string { return b.opts.DefaultDataDir() + outdatedSuffix }

// markUnusedDefaultDataDir marks the default data directory if this agent runs that directory's jobs without it. It reports
// whether it has done so. A failure does not stop the agent, just as a full disk does not.
func (b *base) markUnusedDefaultDataDir(cfg *config.Config) bool {
	exists, isInUse := b.defaultDataDirStatus()
	if !exists || isInUse || !mayHaveUsed(cfg, b.opts.DefaultDataDir()) {
		return false
	}
	return b.markOutdated(b.opts.DefaultDataDir())
}

// markOtherDefaultDataDirs marks the default data directories in which the account has run the same jobs with a different
// environment. If this agent uses its default directory, it lets later agents do the same.
func (b *base) markOtherDefaultDataDirs(cfg *config.Config) {
	for _, dir := range b.opts.registry().DataDirs() {
		if dir != b.opts.DefaultDataDir() && readDirJobs(dir).overlap(cfg) {
			b.markOutdated(dir)
		}
	}
	if b.isInDefaultDir {
		_ = b.opts.registry().RememberDataDir(b.opts.DefaultDataDir()) // The agent has logged that it cannot register.
	}
}

// markOutdated marks a directory, and reports whether it has done so. It leaves out a directory that an agent has locked,
// because that agent keeps the states current.
func (b *base) markOutdated(dir string) bool {
	if isDataDirLocked(dir) {
		return false
	}
	err := pki.WriteFile(dir+outdatedSuffix, nil, 0o600)
	if err != nil {
		b.log.Warn("cannot mark the default data directory as outdated: empty it before you use it again, or firings could repeat",
			"directory", dir, "error", err)
	}
	return err == nil
}

// mayHaveUsed reports whether a directory may have states of the jobs of cfg. That includes a directory without a
// readable list of jobs.
func mayHaveUsed(cfg *config.Config, dir string) bool {
	jobs := readDirJobs(dir)
	return jobs == nil || cfg.Incomplete || jobs.overlap(cfg)
}

// dataDirIsMarked reports whether this agent uses the default data directory, and that directory has a mark.
func (b *base) dataDirIsMarked() bool {
	if _, isInUse := b.defaultDataDirStatus(); !isInUse {
		return false
	}
	_, err := os.Lstat(b.outdatedMark())
	return !errors.Is(err, fs.ErrNotExist)
}

// clearOutdatedMark removes the mark. If the directory was outdated, it first removes this node's copy of the gossip
// store, which the node then gets from its peers. The caller must hold the lock of the history.
func (b *base) clearOutdatedMark(wasOutdated bool) error {
	if wasOutdated {
		if err := states.Remove(b.dataInUse); err != nil {
			return err
		}
	}
	if err := os.Remove(b.outdatedMark()); err != nil {
		b.log.Warn("cannot remove the mark of the data directory: until you delete it, no restart catches up firings", "error", err)
	}
	return nil
}
