package config

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/readfile"
)

// include reads what a file includes, in order.
func (l *loader) include(f *file, paths *node) {
	for _, p := range paths.items {
		if l.full {
			return
		}
		name := p.text
		if name == "" {
			l.fail(p.pos, "include", "include path is empty", "")
			continue
		}
		if !filepath.IsAbs(name) {
			name = filepath.Join(filepath.Dir(f.src.name), name)
		}
		path := absolute(name)
		if i := slices.IndexFunc(l.chain, func(s *source) bool { return s.path == path }); i >= 0 {
			var names []string
			for _, s := range l.chain[i:] {
				names = append(names, s.name)
			}
			l.fail(p.pos, "include", "include cycle: "+strings.Join(append(names, name), " → "), "")
			continue
		}
		f.includes = append(f.includes, cmp.Or(l.open(name, readfile.Regular, p), &file{}))
	}
}

// noteKeptDefaults adds a note about defaults that stay in effect after a later include, because yacron2 1.2
// reset them. layers are the defaults of each included path, then the file's own.
func (l *loader) noteKeptDefaults(paths, layers []*node) {
	if len(layers) != len(paths)+1 {
		return // reported as an error
	}
	for i := range len(paths) - 1 {
		if kept := onlyIn(layers[i], layers[i+1:], jobKeys, ""); len(kept) > 0 {
			l.note(paths[i].pos, "include", "jobs in this file inherit "+andList(kept)+" from here; yacron2 1.2 reset it when it read the next include", "")
		}
	}
}

// onlyIn lists the paths of the single values that n sets and none of the others does.
// Lists and mappings of free keys are left out: they were merged in 1.2, too.
func onlyIn(n *node, others []*node, f *field, prefix string) []string {
	var found []string
	for _, e := range n.members() {
		k := f.key(e.key)
		if k == nil {
			continue
		}
		var below []*node
		set := false
		for _, other := range others {
			if v := other.get(e.key); v != nil {
				below = append(below, v)
				set = set || v.kind == scalar
			}
		}
		switch {
		case e.value.kind == mapping && (k.kind == mapKind || k.kind == secretKind):
			found = append(found, onlyIn(e.value, below, k, prefix+spell(e.value, e.key)+".")...)
		case e.value.kind == scalar && !set:
			found = append(found, prefix+spell(e.value, e.key))
		}
	}
	return found
}
