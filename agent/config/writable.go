package config

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// A root agent runs no command from a file that every account can change. Such a file is an error, so that a running
// agent keeps its configuration. A starting agent has none to keep. It disables the file's jobs and shell reports, but
// uses the other settings, without which it would leave its cluster and could not report the problem.

// writableReason says why the commands of a file are not run.
func writableReason(path string) string {
	return "every account on this machine can change " + path + ", and the agent runs as root"
}

// checkWritable marks a source if every account can change it, or a file that includes it. include may be nil.
func (r *fileReader) checkWritable(src *source, include *node) {
	if include != nil && include.src != nil && include.src.writable != "" {
		src.writable = include.src.writable
		return
	}
	if !r.root || r.disk.portable || r.disk.replay {
		return
	}
	if src.writable = r.disk.writableByAll(src.path); src.writable == "" {
		return
	}
	r.disk.foundWritable = true
	report := r.fail
	if r.starting {
		report = r.warn
	}
	report(inFile(src.name), "", writableReason(src.writable), "chmod o-w "+src.writable+", or mount it read-only")
}

// writableByAll returns the file or parent directory through which every account can change a file, or "".
func (d *disk) writableByAll(path string) string {
	if found := d.writableOnPath(path); found != "" {
		return found
	}
	if target, err := filepath.EvalSymlinks(d.locate(path)); err == nil && target != d.locate(path) {
		return d.writableOnPath(target)
	}
	return ""
}

// writableOnPath checks the parts of an absolute path from the top, as far as every account can reach them.
func (d *disk) writableOnPath(path string) string {
	parts := []string{path}
	for p := path; p != filepath.Dir(p); p = filepath.Dir(p) {
		parts = append(parts, filepath.Dir(p))
	}
	for _, part := range slices.Backward(parts) {
		info, err := d.stat(part)
		if err != nil || info.IsDir() && info.Mode()&0o001 == 0 {
			return ""
		}
		// The sticky bit protects the existing files, but every account can still add one for the agent to find.
		protected := info.Mode()&fs.ModeSticky != 0 && info.IsDir() && (!d.listed[part] || d.belongsToRoot(path))
		if info.Mode()&0o002 == 0 || protected || !info.IsDir() && !info.Mode().IsRegular() {
			continue
		}
		if message, _ := othersCanChange(part, info, false); message != "" { // which excludes a read-only mount
			return part
		}
	}
	return ""
}

// belongsToRoot reports whether root owns a file or, if it is a symbolic link, the link.
func (d *disk) belongsToRoot(path string) bool {
	info, err := os.Lstat(d.locate(path))
	if err != nil {
		return false
	}
	owner, known := FileOwner(info)
	return known && owner == 0
}

// writableIn returns source.writable of the first value below n that has one, or "".
func (d *disk) writableIn(n *node) (path string) {
	if d.foundWritable {
		n.each(func(n *node) bool {
			if path == "" && n.src != nil {
				path = n.src.writable
			}
			return path == "" && !n.repeated
		})
	}
	return path
}

// disableIfWritable disables a job if every account can change one of its keys, or the section that brings it in.
func (b *jobBuilder) disableIfWritable() {
	var section *node
	switch {
	case b.bundled():
		section = b.sections.get("apply")
	case b.inheritsNothing:
		section = b.sections.get("crontabs")
	}
	path := cmp.Or(b.disk.writableIn(b.own), b.disk.writableIn(b.defaults), b.disk.writableIn(section))
	if path != "" && b.starting {
		b.disable(b.own, "", writableReason(path), nil)
		b.cfg.lackingFile = append(b.cfg.lackingFile, b.job)
	}
}

// refusalIfWritable returns why a shell report must not run, or "". The report stays in place, because it is part of the
// job-set ID.
func (d *decoder) refusalIfWritable(n *node, key string) string {
	path := cmp.Or(d.disk.writableIn(n), d.disk.writableIn(d.appliedBy))
	if path == "" {
		return ""
	}
	d.add(n.pos, Diagnostic{Severity: Warning, Key: key, Message: writableReason(path) + ": this report is disabled", Ignored: true})
	return writableReason(path)
}
