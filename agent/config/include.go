package config

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/readfile"
)

// include reads what a file includes, in order.
func (r *fileReader) include(f *file, paths *tree.Node) {
	for _, p := range paths.Items {
		switch {
		case r.full:
			return
		case p.Text == "":
			r.Fail(p.Pos, "include", "include path is empty", "")
		case isPattern(p.Text):
			// Their parent has no defaults, so those of one team do not reach the jobs of the including file.
			f.includes = append(f.includes, &file{includes: r.includeMatches(p)})
		default:
			if included := r.includeFile(p); included != nil {
				f.includes = append(f.includes, included)
			}
		}
	}
}

// includeFile reads the file that a value of include names. It returns nil if the path is not allowed.
func (r *fileReader) includeFile(p *tree.Node) *file {
	if bundleOf(p.Src) == nil {
		if r.closesCycle(p, absolute(p.Path())) {
			return nil
		}
		return cmp.Or(r.open(p.Path(), readfile.Regular, p), &file{})
	}
	name := within(r.collector, p, "include")
	if name == "" || r.closesCycle(p, bundledPath+name) {
		return nil
	}
	return cmp.Or(r.openBundled(bundleOf(p.Src), name, p), &file{})
}

// includeMatches reads the files that a pattern matches, except the one in which it is written.
func (r *fileReader) includeMatches(pattern *tree.Node) (files []*file) {
	if bundleOf(pattern.Src) != nil && within(r.collector, pattern, "include") == "" {
		return nil
	}
	matches, err := r.expand(pattern, isIncludeOnly)
	if err != nil {
		r.Fail(pattern.Pos, "include", diag.Quote(pattern.Text)+": "+err.Error(), "use one * for each directory level, as in teams/*/*.yaml")
		return nil
	}
	matches = slices.DeleteFunc(matches, func(file string) bool { return !isConfigName(path.Base(file)) })
	if len(matches) == 0 {
		r.Note(pattern.Pos, "include", "no file matches "+diag.Quote(pattern.Text), "the pattern is relative to this file's directory")
	}
	for _, match := range matches {
		p := &tree.Node{Pos: pattern.Pos, Text: match}
		isSelf := absolute(p.Path()) == absolute(p.Src.Name)
		if !isSelf && !r.full {
			files = append(files, r.includeFile(p))
		}
	}
	return files
}

// closesCycle reports an error if the file with a Source.Path is being read. p is the value that names it.
func (r *fileReader) closesCycle(p *tree.Node, path string) bool {
	open := r.files[path]
	if open == nil || open.depth == 0 {
		return false
	}
	const shown = 10 // at each end of a long cycle
	cycle := r.chain[open.depth-1:]
	if len(cycle) > 2*shown {
		cycle = slices.Concat(cycle[:shown], []string{"…"}, cycle[len(cycle)-shown:])
	}
	r.Fail(p.Pos, "include", "include cycle: "+strings.Join(cycle, " → ")+" → "+p.Path(), "")
	return true
}
