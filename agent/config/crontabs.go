package config

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/report"
)

// machineCrontabs reads this machine's crontabs in place of cron. Errors become warnings, so that one
// crontab does not affect the others.
type machineCrontabs struct {
	*loader
	mailer  *report.Mail // sends the output of jobs if there is no sendmail; may be nil
	session []entry      // variables of every job
	jobs    []rawJob
}

// crontabs reads the section, adds its jobs to the configuration and returns them. defaults are
// those of the file with the section.
func (l *loader) crontabs(s *entry, defaults *node) []rawJob {
	if runtime.GOOS == "windows" {
		l.fail(s.pos, "crontabs", "crontabs cannot be used on Windows", "write the jobs in a YAML or HCL file")
		return nil
	}
	if l.host.CronRuns() {
		l.warn(s.pos, "crontabs", "cron is running on this machine: both cron and the agent will start the jobs in these files", "systemctl disable --now cron (or crond)")
	}
	m := &machineCrontabs{loader: l, mailer: l.defaultMail(defaults), session: l.sessionVariables()}
	for _, item := range s.value.get("system").elements() {
		m.path(item, "crontabs.system", systemCrontab)
	}
	m.path(s.value.get("users"), "crontabs.users", userCrontab)
	m.addJobs()
	return m.jobs
}

// path reads the crontab or the directory at one path of the section.
func (m *machineCrontabs) path(n *node, key string, kind crontabKind) {
	if !n.is(scalar) {
		return
	}
	if !filepath.IsAbs(n.text) {
		m.fail(n.pos, key, "crontab paths must be absolute, not "+quote(n.text), "")
		return
	}
	root := filepath.Clean(n.text)
	m.watch(root)
	m.cfg.Crontabs = append(m.cfg.Crontabs, root)
	switch info, err := os.Stat(root); {
	case err != nil:
		m.warn(n.pos, key, "cannot read "+root+": "+reason(err), "")
	case info.IsDir():
		m.readDir(root, kind)
	case kind == systemCrontab:
		m.read(root, root, kind)
	default:
		m.warn(inFile(root), "", "this is not a directory with one crontab for each account", "list files with a user column below system")
	}
}

// packageName matches the names that cron reads in /etc/cron.d. Package managers and
// editors leave others there, such as php.dpkg-old and backup~.
var packageName = lazyRegexp(`^[A-Za-z0-9_-]+$`)

func (m *machineCrontabs) readDir(root string, kind crontabKind) {
	entries, err := os.ReadDir(root)
	if err != nil {
		m.warn(inFile(root), "", "cannot read this directory: "+reason(err), "")
	}
	for _, e := range entries {
		switch name, path := e.Name(), filepath.Join(root, e.Name()); {
		case name == ".placeholder": // Debian's, to keep the directory
		case kind == userCrontab && (strings.HasPrefix(name, ".") || strings.HasPrefix(name, "tmp.")): // temporary files of crontab -e
		case kind == systemCrontab && !packageName().MatchString(name):
			m.note(inFile(path), "", "this file is not read: as in cron, file names may only contain letters, digits, - and _", "")
		default:
			m.read(path, root, kind)
		}
	}
}

// read loads the jobs of one crontab. A user crontab is named after its account.
func (m *machineCrontabs) read(path, root string, kind crontabKind) {
	m.watch(path)
	account := filepath.Base(path)
	var owner *uint32
	if kind == userCrontab {
		as, ok := m.account(account)
		if !ok {
			m.warn(inFile(path), "", "this crontab is not used: there is no account "+quote(account)+" on this machine", "remove the file, or create the account")
			return
		}
		owner = as.UID
	}
	text, err := readOwned(path, owner)
	if refusal, ok := errors.AsType[*crontabRefusal](err); ok {
		m.warn(inFile(path), "", "this crontab is not used: "+refusal.message, refusal.hint)
		return
	} else if err != nil {
		m.warn(inFile(path), "", "this crontab cannot be read: "+reason(err), "")
		return
	}
	src := &source{name: path, path: path, text: text, dialect: crontabDialect}
	// Collected separately: an error in this crontab does not reject the configuration.
	outer := m.out
	m.out = newCollector()
	if n := len(text); n > 0 && text[n-1] != '\n' && m.host.Debian() {
		m.fail(src.place(bytes.LastIndexByte(text, '\n')+1), "", "the last line does not end with a newline", "add one")
	}
	entries, problems := m.readCrontab(src, kind)
	for _, p := range problems {
		m.out.add(p.at, p)
	}
	var jobs []rawJob
	for _, e := range entries {
		before := m.out.errors
		if job := m.build(e, account, root); m.out.errors == before {
			jobs = append(jobs, job)
		}
	}
	found := m.out
	m.out = outer
	for _, d := range found.list {
		if d.Severity == Note {
			continue
		}
		d.Severity, d.Job = Warning, "" // the job has no final name yet
		m.out.add(d.at, d)
	}
	if found.errors > 0 && m.host.Debian() {
		m.warn(inFile(path), "", "this crontab is not used: like Debian's cron, the agent ignores the whole file if it has an error", "correct the error")
		return
	}
	m.jobs = append(m.jobs, jobs...)
}

// account looks up a user. It records a missing one, so that its crontab is loaded once it exists.
func (m *machineCrontabs) account(name string) (scheduler.RunAs, bool) {
	as, err := m.lookupUser(&scheduler.Identity{Name: name})
	if err != nil && !slices.Contains(m.cfg.AbsentAccounts, name) {
		m.watch(passwdFile)
		m.cfg.AbsentAccounts = append(m.cfg.AbsentAccounts, name)
	}
	return as, err == nil
}
