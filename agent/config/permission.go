package config

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// privateFile warns if a secret or key file is world-readable. If missing is true, it also warns if
// the file is inaccessible. An empty path is ignored.
func (l *loader) privateFile(at *node, key, path string, missing bool) {
	if path == "" {
		return
	}
	l.watch(path)
	switch info, err := l.stats.get(path, os.Stat); {
	case err != nil && missing:
		hint := ""
		if errors.Is(err, fs.ErrNotExist) {
			hint = "the path is relative to the working directory of the agent"
		}
		l.warn(at.pos, key, "the file "+quote(path)+" cannot be read now: "+reason(err), hint)
	case err == nil && readableByAll(info):
		l.warn(at.pos, key, "all users on this machine can read "+quote(path), "chmod o-rwx "+path)
	}
	l.trust(absolute(path), false)
}

func readableByAll(info fs.FileInfo) bool {
	return info.Mode().IsRegular() && info.Mode().Perm()&0o004 != 0
}

// trust reports whether only root and the agent's account can modify a file or its parent directories.
// This matters because the agent runs the file's commands. It warns about the topmost unsafe path. If
// listed is true, the right to create files in the directory also counts.
func (l *loader) trust(path string, listed bool) bool {
	if safe, known := l.trusted[path]; known {
		return safe
	}
	parent := filepath.Dir(path)
	safe := parent == path || l.trust(parent, false)
	if info, err := l.stats.get(path, os.Stat); safe && err == nil && (info.IsDir() || info.Mode().IsRegular()) {
		// In a directory with the sticky bit, such as /tmp, only its owner replaces a file.
		ownerOnly := info.IsDir() && info.Mode()&fs.ModeSticky != 0 && !listed
		if message, hint := othersCanChange(path, info, ownerOnly); message != "" {
			safe = false
			l.warn(inFile(path), "", message, hint)
		}
	}
	l.trusted[path] = safe
	return safe
}
