package config

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/yacron2/yacron2/scheduler/report"
)

// machineCrontabs reads this machine's crontabs in place of cron. Errors become warnings, so that one
// crontab does not affect the others.
type machineCrontabs struct {
	*loader
	mailer  *report.Mail // sends the output of jobs where there is no sendmail; may be nil
	session variables    // of every job
	jobs    []machineJob
	roots   []string // the configured paths
	absent  []string // accounts that crontabs name and this machine lacks
}

// crontabs reads the section.
func (l *loader) crontabs(s *entry) *machineCrontabs {
	m := &machineCrontabs{loader: l}
	if s == nil || s.value.kind != mapping {
		return m
	}
	if runtime.GOOS == "windows" {
		l.fail(s.pos, "crontabs", "crontabs cannot be used on Windows", "write the jobs in a YAML or HCL file")
		return m
	}
	if l.host.CronRuns() {
		l.warn(s.pos, "crontabs", "cron is running on this machine: both cron and the agent will start the jobs in these files", "systemctl disable --now cron (or crond)")
	}
	m.mailer = l.defaultMail(l.mailAt)
	m.session = m.sessionVariables()
	if n := s.value.get("system"); n != nil {
		for _, item := range n.items {
			m.path(item, "system", m.system)
		}
	}
	if n := s.value.get("users"); n != nil {
		m.path(n, "users", m.users)
	}
	return m
}

// path checks one path of the section and reads what is there.
func (m *machineCrontabs) path(n *node, key string, read func(root string, isDir bool)) {
	if n.kind != scalar {
		return
	}
	key = "crontabs." + key
	if !filepath.IsAbs(n.text) {
		m.fail(n.pos, key, "crontab paths must be absolute, not "+quote(n.text), "")
		return
	}
	root := filepath.Clean(n.text)
	m.watch(root)
	m.roots = append(m.roots, root)
	info, err := os.Stat(root)
	if err != nil {
		m.warn(n.pos, key, "cannot read "+root+": "+reason(err), "")
		return
	}
	read(root, info.IsDir())
}

// packageName matches the names that cron reads in /etc/cron.d. Package managers and
// editors leave others there, such as php.dpkg-old and backup~.
var packageName = lazyRegexp(`^[A-Za-z0-9_-]+$`)

// system reads a crontab whose lines name accounts, or a directory of such files.
func (m *machineCrontabs) system(root string, isDir bool) {
	if !isDir {
		m.read(root, root, "")
		return
	}
	for _, name := range m.list(root) {
		path := filepath.Join(root, name)
		switch {
		case name == ".placeholder": // Debian's, to keep the directory
		case !packageName().MatchString(name):
			m.note(inFile(path), "", "this file is not read: as in cron, file names may only contain letters, digits, - and _", "")
		default:
			m.read(path, root, "")
		}
	}
}

// users reads a directory of crontabs that are named after their accounts.
func (m *machineCrontabs) users(root string, isDir bool) {
	if !isDir {
		m.warn(inFile(root), "", "this is not a directory with one crontab for each account", "list files with a user column below system")
		return
	}
	for _, name := range m.list(root) {
		// crontab -e writes a temporary file first.
		if !strings.HasPrefix(name, ".") && !strings.HasPrefix(name, "tmp.") {
			m.read(filepath.Join(root, name), root, name)
		}
	}
}

func (m *machineCrontabs) list(dir string) []string {
	entries, err := os.ReadDir(dir)
	if err != nil {
		m.warn(inFile(dir), "", "cannot read this directory: "+reason(err), "")
	}
	names := make([]string, len(entries))
	for i, e := range entries {
		names[i] = e.Name()
	}
	return names
}
