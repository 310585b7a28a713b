package config

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lists"
)

// This file reads the directories of a Bundle that is being packed, as if they were one directory.

// duplicateError means that two directories have a file with the same path. Its value is the second file.
type duplicateError string

func (e duplicateError) Error() string {
	return string(e) + " has the same path: remove or rename one of the two"
}

// openDirs begins a Bundle with the configuration files at the top of some directories. The files are nil only if a
// directory cannot be opened. The caller must close the Bundle.
func (l *loader) openDirs(dirs []string) (*Bundle, []*file) {
	b := &Bundle{Name: dirs[0], Files: map[string][]byte{}}
	var names []string
	for _, dir := range dirs {
		root, err := os.OpenRoot(dir)
		if err != nil {
			l.Fail(tree.InFile(dir), "", "cannot read this directory: "+reason(err), "")
			return b, nil
		}
		b.dirs = append(b.dirs, root)
		names = append(names, l.files.configNames(dir)...)
	}
	slices.Sort(names)
	return b, lists.Map(names, func(name string) *file { return l.files.openBundled(b, name, nil) })
}

// close closes the directories of the Bundle. Afterwards, the Bundle provides only the files that have already been read.
func (b *Bundle) close() {
	for _, dir := range b.dirs {
		_ = dir.Close() // Nothing was written.
	}
	b.dirs = nil
}

// dirsWith returns the directories that contain a path.
func (b *Bundle) dirsWith(name string) []*os.Root {
	return slices.DeleteFunc(slices.Clone(b.dirs), func(dir *os.Root) bool {
		_, err := dir.Lstat(name)
		return errors.Is(err, fs.ErrNotExist)
	})
}

// hasOnDisk reports whether any directory contains a regular file with a name.
func (b *Bundle) hasOnDisk(name string) bool {
	return slices.ContainsFunc(b.dirs, func(dir *os.Root) bool {
		info, err := dir.Stat(name)
		return err == nil && info.Mode().IsRegular()
	})
}

// add reads a file from the disk.
func (b *Bundle) add(name string) ([]byte, error) {
	found := b.dirsWith(name)
	switch {
	case len(found) == 0:
		return nil, &fs.PathError{Op: "stat", Path: name, Err: syscall.ENOENT}
	case len(found) > 1 && b.hasOnDisk(name):
		return nil, duplicateError(filepath.Join(found[1].Name(), filepath.FromSlash(name)))
	}
	info, err := found[0].Stat(name) // opening a pipe would block
	switch {
	case err != nil && strings.Contains(err.Error(), "path escapes"): // package os does not export that error
		return nil, errors.New("it is a symbolic link whose target is an absolute path or is outside the directory")
	case err != nil:
		return nil, err
	case info.IsDir():
		return nil, errIsDirectory
	case !info.Mode().IsRegular():
		return nil, errors.New("it is not a regular file")
	}
	total := b.total.with(sizedFile{shippedName{name: name}, info.Size()})
	if err := total.check(); err != nil {
		return nil, err
	}
	f, err := found[0].Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, MaxBundleSize+1)) // The file may have grown.
	b.Files[name] = text
	b.total = total
	return text, err
}

// readDir returns the sorted names in a directory on the disk. A path that is not a directory has no entries.
func (b *Bundle) readDir(name string) (names []string, err error) {
	for _, dir := range b.dirsWith(name) {
		info, err := dir.Stat(name) // opening a pipe would block
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || err == nil && !info.IsDir() {
			continue
		}
		entries, err := fs.ReadDir(dir.FS(), name)
		if err != nil {
			return nil, err
		}
		names = append(names, lists.Map(entries, fs.DirEntry.Name)...)
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}
