package config

import (
	"maps"
	"slices"
)

// This file contains what only version 0.11 needs. The next release can delete it.

// newJobKeys are the keys of a job that version 0.11 does not know.
var newJobKeys = []string{"script", "files"}

// NewKey names a key of the files that version 0.11 cannot load, with its place. It returns "" if there is none.
func (b *Bundle) NewKey() string {
	l := newPortableLoader(Sources{})
	l.files.bundle(b)
	for _, path := range slices.Sorted(maps.Keys(l.files.files)) {
		if e := l.files.files[path].newKey(); e != nil {
			return spell(e.value, e.key) + " (" + fileLine(e.pos) + ")"
		}
	}
	return ""
}

// newKey returns an entry that version 0.11 refuses in an applied file, or nil. f may be nil.
func (f *file) newKey() *entry {
	if f == nil {
		return nil
	}
	for _, key := range newJobKeys {
		if e := f.defaults.find(key); e != nil {
			return e
		}
		for _, job := range f.jobs {
			if e := job.own.find(key); e != nil {
				return e
			}
		}
	}
	return nil
}
