package config

import (
	"os"
	"path/filepath"

	"github.com/yacron2/yacron2/internal/safefile"
)

// refusesWritable reports an error if the agent runs as root and every account can change a file.
//
// The error also keeps an agent from starting. The agent cannot use any part of such a file, because settings such as
// tokens and peers grant access too. It cannot skip the file either. The file may contain the cluster section, or may
// have lost it, and the agent would then repeat the jobs of its cluster.
func (r *fileReader) refusesWritable(src *source) bool {
	if !r.root || r.disk.portable || r.disk.replay {
		return false
	}
	path := r.disk.writableByAll(src.path)
	if path == "" {
		return false
	}
	r.fail(inFile(src.name), "", "every account on this machine can change "+path+", and the agent runs as root",
		"check that nobody has changed the configuration, and then run chmod o-w "+path+", or mount it read-only")
	return true
}

// writableByAll returns the file or parent directory through which every account can change a file, or "".
func (d *disk) writableByAll(path string) string {
	// The sticky bit protects the existing files, but every account can still add one for the agent to find.
	isOpen := func(dir, file string) bool { return d.listed[dir] && !d.belongsToRoot(file) }
	if found := safefile.WritableOnPath(path, d.stat, isOpen); found != "" {
		return found
	}
	if target, err := filepath.EvalSymlinks(d.locate(path)); err == nil && target != d.locate(path) {
		return safefile.WritableOnPath(target, d.stat, isOpen)
	}
	return ""
}

// belongsToRoot reports whether root owns a file or, if it is a symbolic link, the link.
func (d *disk) belongsToRoot(path string) bool {
	info, err := os.Lstat(d.locate(path))
	if err != nil {
		return false
	}
	owner, known := FileOwner(info)
	return known && owner == 0
}
