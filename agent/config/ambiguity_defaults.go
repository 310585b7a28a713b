package config

import "github.com/yacron2/yacron2/agent/config/tree"

// defaultsUse finds the defaults sections that have no effect. Their authors usually expect them to apply to the other
// files of the directory, or to included files.
type defaultsUse struct {
	files []*file // with a defaults section of their own
	used  map[*file]bool
}

// add is called once for each file.
func (u *defaultsUse) add(f *file) {
	if f.ownDefaults != nil {
		u.files = append(u.files, f)
	}
	// An empty list of jobs counts, so that the last job of a file can be removed.
	if f.listsJobs || mailsForCrontabs(f) {
		u.use(f)
	}
}

// use records that the defaults of a file are in use, including those that the file inherits.
func (u *defaultsUse) use(f *file) {
	if f.defaults == nil || u.used[f] { // The parent of a pattern's matches has no defaults.
		return
	}
	u.used[f] = true
	for _, included := range f.includes {
		u.use(included)
	}
}

// mailsForCrontabs reports whether a file has the crontabs section, and defaults that can deliver the mail of its entries.
func mailsForCrontabs(f *file) bool {
	_, report := defaultMailReport(f.defaults)
	return report != nil && tree.MappingOf(tree.Pos{}, f.sections...).Get("crontabs").Is(tree.Mapping)
}

// markUnused marks each defaults section that is not in use.
func (u *defaultsUse) markUnused(d *decoder) {
	for _, f := range u.files {
		if u.used[f] {
			continue
		}
		d.ambiguities.mark(d.collector, ambiguity{
			at: f.ownDefaults.Pos, key: "defaults", owner: f.src.Path, value: contentOf(f.ownDefaults.Value),
			message: "these defaults do not apply to any job, because they reach only the jobs in this file and in files that include it",
			hint:    "to use them, move them to a file such as _defaults.yaml, and include that file in each file with jobs; to keep the jobs as they are, delete them",
		})
	}
}
