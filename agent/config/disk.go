package config

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/readfile"
)

// disk reads the files of one load. It records their paths, and warns about their permissions.
type disk struct {
	out         *collector
	portable    bool              // nothing is looked up on this machine
	texts       map[string][]byte // see inputFiles.texts
	replay      bool              // texts replace the files
	watched     map[string]bool   // becomes Config.Files
	reading     func(path string) // Sources.Reading
	safePaths   map[string]bool   // see checkWriters
	listed      map[string]bool   // the directories whose files are all read
	patternDirs map[string]bool   // becomes Config.PatternDirs
	staged      Staged
	stats       memo[string, fs.FileInfo]
	links       readfile.Links
	targets     memo[string, string]
}

func (d *disk) stat(path string) (fs.FileInfo, error) {
	return d.stats.get(d.locate(path), readfile.Stat)
}

// target returns a path without its symbolic links.
func (d *disk) target(path string) (string, error) {
	return d.targets.get(d.locate(path), d.links.Resolve)
}

// watch records a path that the result depends on. It must precede the first read.
func (d *disk) watch(path string) {
	if abs := absolute(path); path != "" && !d.watched[abs] {
		if d.watched[abs] = true; d.reading != nil {
			d.reading(abs)
		}
	}
}

// absolute returns the absolute form of a path, or the path itself without a working directory.
func absolute(path string) string {
	abs, _ := filepath.Abs(path)
	return cmp.Or(abs, path)
}

// content reads a file from the disk and keeps it for Config.Definitions, or else takes it from there.
func (d *disk) content(path string, read func(path string, limit int64) ([]byte, error), limit int64) ([]byte, error) {
	if !d.replay {
		text, err := read(d.locate(path), limit)
		d.texts[absolute(path)] = text
		return text, err
	}
	if text, ok := d.texts[absolute(path)]; ok {
		return text, nil
	}
	return nil, fs.ErrNotExist
}

// warnIfPublic warns if a secret or key file is world-readable. If missing is true, it also warns if
// the file is inaccessible. An empty path is ignored.
func (d *disk) warnIfPublic(at *tree.Node, key, path string, missing bool) {
	if path == "" || d.portable {
		return
	}
	d.watch(path)
	if missing {
		d.warnIfMissing(at, key, path)
	}
	if info, err := d.stat(path); err == nil && readableByAll(info) {
		d.out.Warn(at.Pos, key, "all users on this machine can read "+diag.Quote(path), "chmod o-rwx "+path)
	}
	d.warnIfWritable(path)
}

// warnIfMissing warns if a file that is read later is inaccessible now. An empty path is ignored.
func (d *disk) warnIfMissing(at *tree.Node, key, path string) {
	if path == "" || d.portable {
		return
	}
	_, err := d.stat(path)
	if err == nil {
		return
	}
	hint := ""
	if errors.Is(err, fs.ErrNotExist) && !filepath.IsAbs(path) {
		hint = "the path is relative to the working directory of the agent"
	}
	d.out.Warn(at.Pos, key, "the file "+diag.Quote(path)+" cannot be read now: "+reason(err), hint)
}

// warnIfWritable warns if another account can change one of these files. Empty paths are ignored.
func (d *disk) warnIfWritable(paths ...string) {
	for _, path := range paths {
		if path != "" {
			d.checkWriters(absolute(path), false)
		}
	}
}

func readableByAll(info fs.FileInfo) bool {
	return info.Mode().IsRegular() && info.Mode().Perm()&0o004 != 0
}

// checkWriters reports whether only root and the agent's account can modify a file or its parent directories.
// This matters because the agent runs the file's commands. It warns about the topmost unsafe path. If
// listed is true, the right to create files in the directory also counts.
func (d *disk) checkWriters(path string, listed bool) bool {
	if listed {
		d.listed[path] = true
	}
	if safe, known := d.safePaths[path]; known || d.portable {
		return safe
	}
	parent := filepath.Dir(path)
	safe := parent == path || d.checkWriters(parent, false)
	if info, err := d.stat(path); safe && err == nil && (info.IsDir() || info.Mode().IsRegular()) {
		// In a directory with the sticky bit, such as /tmp, only its owner replaces a file.
		ownerOnly := info.IsDir() && info.Mode()&fs.ModeSticky != 0 && !listed
		if message, hint := othersCanChange(path, info, ownerOnly); message != "" {
			safe = false
			d.out.Warn(tree.InFile(path), "", message, hint)
		}
	}
	d.safePaths[path] = safe
	return safe
}

// resolve checks the permissions of a secret's file, and returns an error if the secret cannot be read.
func (d *disk) resolve(n *tree.Node, key string) error {
	s := secretOf(n)
	d.warnIfPublic(n, key, s.FromFile, false)
	_, err := s.Resolve()
	return err
}

// DeletedFiles returns the top-level configuration files and the file of signers that no longer exist. It needs
// Sources.Retain.
func (c *Config) DeletedFiles() []string {
	paths := slices.Clone(c.inputs.names)
	if c.Apply != nil {
		paths = append(paths, c.Apply.Signers)
	}
	return slices.DeleteFunc(paths, func(path string) bool {
		_, err := readfile.Stat(path)
		return !errors.Is(err, fs.ErrNotExist)
	})
}
