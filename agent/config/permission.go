package config

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// fileInfo is what os.Stat returned for a path.
type fileInfo struct {
	info fs.FileInfo
	err  error
}

// stat is a cached os.Stat.
func (l *loader) stat(path string) fileInfo {
	f, ok := l.stats[path]
	if !ok {
		f.info, f.err = os.Stat(path)
		l.stats[path] = f
	}
	return f
}

// secretFile warns of a secret whose file others can read or change, or that cannot be read.
func (l *loader) secretFile(n *node, key string, s Secret) {
	if s.FromFile != "" {
		l.privateFile(n.get("fromFile"), key, s.FromFile, true)
	}
}

// privateFile warns if a secret or key file is world-readable. If missing is true, it also warns if
// the file is inaccessible.
func (l *loader) privateFile(at *node, key, path string, missing bool) {
	l.watch(path)
	switch f := l.stat(path); {
	case f.err != nil && missing:
		hint := ""
		if errors.Is(f.err, fs.ErrNotExist) {
			hint = "the path is relative to the working directory of the agent"
		}
		l.warn(at.pos, key, "the file "+quote(path)+" cannot be read now: "+reason(f.err), hint)
	case f.err == nil && readableByAll(f.info):
		l.warn(at.pos, key, "all users on this machine can read "+quote(path), "chmod o-rwx "+path)
	}
	if abs, err := filepath.Abs(path); err == nil {
		l.trust(abs, false)
	}
}

func readableByAll(info fs.FileInfo) bool {
	return info.Mode().IsRegular() && info.Mode().Perm()&0o004 != 0
}

// inlineSecret warns of a file that holds a secret and that everybody can read.
func (l *loader) inlineSecret(src *source) {
	if src.secretAt.line > 0 {
		l.warn(src.secretAt, "", "all users on this machine can read this file, and it contains a secret",
			"chmod o-rwx "+src.name+", or move the secret to a separate file and use "+src.spell("fromFile"))
	}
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
	if f := l.stat(path); safe && f.err == nil && (f.info.IsDir() || f.info.Mode().IsRegular()) {
		// In a directory with the sticky bit, such as /tmp, only its owner replaces a file.
		ownerOnly := f.info.IsDir() && f.info.Mode()&fs.ModeSticky != 0 && !listed
		if message, hint := othersCanChange(path, f.info, ownerOnly); message != "" {
			safe = false
			l.warn(inFile(path), "", message, hint)
		}
	}
	l.trusted[path] = safe
	return safe
}
