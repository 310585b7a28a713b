package config

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/readfile"
)

// Staged is a file that a load reads as if it had already been copied to its destination. The zero value means that
// there is no such file.
type Staged struct{ File, Destination string }

// locate returns the path that has the content of a file.
func (d *disk) locate(path string) string {
	if d.staged.File != "" && absolute(path) == absolute(d.staged.Destination) {
		return d.staged.File
	}
	return path
}

// names returns the sorted names in a directory, including the name that leads to the destination of a staged file.
func (d *disk) names(dir string) ([]string, error) {
	entries, err := readfile.Dir(dir)
	names := lists.Map(entries, fs.DirEntry.Name)
	name := d.staged.nameIn(dir)
	if name == "" || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return names, err
	}
	names = append(names, name)
	slices.Sort(names)
	return slices.Compact(names), nil
}

// nameIn returns the first element of the path from dir to the destination, or "" if the destination is not below dir.
func (s Staged) nameIn(dir string) string {
	if s.File == "" {
		return ""
	}
	path, err := filepath.Rel(absolute(dir), absolute(s.Destination))
	if err != nil || !filepath.IsLocal(path) {
		return ""
	}
	name, _, _ := strings.Cut(path, string(filepath.Separator))
	return name
}

// checkStagedIsRead keeps a staged file from passing only because nothing has read it.
func (l *loader) checkStagedIsRead() {
	path := l.sources.Staged.Destination
	if path == "" || l.disk.watched[absolute(path)] {
		return
	}
	name := filepath.Base(path)
	if isIncludeOnly(name) && isConfigName(name) { // Such a file must be installed before the file that includes it.
		l.files.named(path)
		l.Note(tree.InFile(path), "", "no file includes this file yet, so only its syntax and its keys were checked", "")
		return
	}
	l.Fail(tree.InFile(path), "", "the configuration would not read a file at this path",
		"use a name that ends in .yaml, .yml, .hcl or .crontab, or pass the -config-dir that refers to the file")
}
