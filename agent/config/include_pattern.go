package config

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/yacron2/yacron2/agent/config/tree"
)

// maxMatches bounds each level of a pattern. Links to parent directories would multiply the paths.
const maxMatches = 10_000

// isPattern reports whether a path has a wildcard. Without a *, the characters ? and [ belong to a file's name.
func isPattern(text string) bool { return strings.Contains(text, "*") }

// expand returns the paths that a pattern matches, in name order. They begin as the pattern does. A hidden name matches
// only a part of the pattern that is hidden too.
func (r *fileReader) expand(pattern *tree.Node, hidden func(name string) bool) ([]string, error) {
	text := filepath.ToSlash(pattern.Text)
	if strings.Contains(text, "**") {
		return nil, errors.New("** is not supported")
	}
	fixed, _, _ := strings.Cut(text, "*")
	base, _ := path.Split(fixed)
	paths := []string{base}
	for element := range strings.SplitSeq(strings.TrimPrefix(text, base), "/") {
		if _, err := path.Match(element, ""); err != nil {
			return nil, err
		}
		var matches []string
		for _, dir := range paths {
			names, err := r.namesIn(&tree.Node{Pos: pattern.Pos, Text: dir})
			if err != nil {
				return nil, fmt.Errorf("cannot read %s: %s", dir, reason(err))
			}
			for _, name := range names {
				if isMatch, _ := path.Match(element, name); isMatch && hidden(name) == hidden(element) {
					matches = append(matches, path.Join(dir, name))
				}
			}
			if len(matches) > maxMatches {
				return nil, fmt.Errorf("the pattern matches more paths than the limit of %d", maxMatches)
			}
		}
		paths = matches
	}
	return paths, nil
}

// namesIn returns the sorted names in the directory that a value refers to; none if that is no directory.
func (r *fileReader) namesIn(dir *tree.Node) ([]string, error) {
	var names []string
	var err error
	switch b := bundleOf(dir.Src); {
	case b != nil && b.dirs != nil:
		names, err = b.readDir(within(r.collector, dir, "include"))
	case b != nil:
		return r.listingOf(b, b.Files).names(within(r.collector, dir, "include")), nil
	case r.disk.replay:
		return r.listingOf(nil, r.disk.texts).names(absolute(dir.Path())), nil
	default:
		r.disk.watch(dir.Path())
		r.disk.patternDirs[absolute(dir.Path())] = true
		r.disk.checkWriters(absolute(dir.Path()), true)
		names, err = r.disk.names(dir.Path())
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, nil
	}
	return names, err
}

// listing has the names in each directory of some files in memory.
type listing map[string]map[string]bool

// listingOf returns the listing of the files of a Bundle or, for nil, of the host. It is made once.
func (r *fileReader) listingOf(b *Bundle, files map[string][]byte) listing {
	all, _ := r.listings.get(b, func(*Bundle) (listing, error) { return newListing(files), nil })
	return all
}

func newListing(files map[string][]byte) listing {
	all := listing{}
	for file := range files {
		all.add(filepath.Clean(file))
	}
	return all
}

// add adds a path, and its parent directories unless they are known.
func (l listing) add(path string) {
	dir := filepath.Dir(path)
	if dir == path {
		return
	}
	if l[dir] == nil {
		l[dir] = map[string]bool{}
		l.add(dir)
	}
	l[dir][filepath.Base(path)] = true
}

func (l listing) names(dir string) []string { return slices.Sorted(maps.Keys(l[filepath.Clean(dir)])) }
