package config

import (
	"errors"
	"os"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/safefile"
)

// refusesWritable reports an error if the agent runs as root and every account can change a file.
//
// The error also keeps an agent from starting. The agent cannot use any part of such a file, because settings such as
// tokens and peers grant access too. It cannot skip the file either. The file may contain the cluster section, or may
// have lost it, and the agent would then repeat the jobs of its cluster.
func (r *fileReader) refusesWritable(src *tree.Source) bool {
	writable, ok := errors.AsType[writableError](r.checkWritable(src.Path))
	if ok {
		r.Fail(tree.InFile(src.Name), "", writable.Error(), writable.hint())
	}
	return ok
}

// checkWritable returns a writableError if the agent runs as root and every account can change a file.
func (r *fileReader) checkWritable(path string) error {
	if !r.root || r.disk.portable || r.disk.replay {
		return nil
	}
	if part := r.disk.writableByAll(path); part != "" {
		return writableError(part)
	}
	return nil
}

// writableError is the file or directory that every account can change.
type writableError string

func (e writableError) Error() string {
	return "every account on this machine can change " + string(e) + ", and the agent runs as root"
}

func (e writableError) hint() string {
	return "check that nobody has changed the configuration, and then run chmod o-w " + string(e) + ", or mount it read-only"
}

// writableByAll returns the file or parent directory through which every account can change a file, or "".
func (d *disk) writableByAll(path string) string {
	// The sticky bit protects the existing files, but every account can still add one for the agent to find.
	isOpen := func(dir, file string) bool { return d.listed[dir] && !d.belongsToRoot(file) }
	if found := safefile.WritableOnPath(path, d.stat, isOpen); found != "" {
		return found
	}
	if target, err := d.target(path); err == nil && target != d.locate(path) {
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
