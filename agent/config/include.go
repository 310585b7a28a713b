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
		if open := l.files[absolute(name)]; open != nil && open.depth > 0 {
			const shown = 10 // at each end of a long cycle
			cycle := l.chain[open.depth-1:]
			if len(cycle) > 2*shown {
				cycle = slices.Concat(cycle[:shown], []string{"…"}, cycle[len(cycle)-shown:])
			}
			l.fail(p.pos, "include", "include cycle: "+strings.Join(cycle, " → ")+" → "+name, "")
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
	last := map[string]int{} // by path: the last layer that sets it
	for i, layer := range layers {
		visitScalars(layer, jobKeys, "", "", func(path, _ string) { last[path] = i })
	}
	for i := range len(paths) - 1 {
		var kept []string
		visitScalars(layers[i], jobKeys, "", "", func(path, spelled string) {
			if last[path] == i {
				kept = append(kept, spelled)
			}
		})
		if len(kept) > 0 {
			l.note(paths[i].pos, "include", "jobs in this file inherit "+andList(kept)+" from here; yacron2 1.2 reset it when it read the next include", "")
		}
	}
}

// visitScalars calls visit with the path of each single value, as the schema and as its file spell it.
// Lists and mappings of free keys are left out: they were merged in 1.2, too.
func visitScalars(n *node, f *field, path, spelled string, visit func(path, spelled string)) {
	for _, e := range n.members() {
		path, spelled := path+e.key, spelled+spell(e.value, e.key)
		if k := f.key(e.key); k != nil && e.value.kind == scalar {
			visit(path, spelled)
		} else if k != nil {
			visitScalars(e.value, k, path+".", spelled+".", visit)
		}
	}
}
