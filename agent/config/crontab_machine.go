package config

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/config/crontab"
	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/agent/pam"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/scheduler/run"
)

// machineCrontabs reads this machine's crontabs in place of cron. Errors become warnings, so that one
// crontab does not affect the others.
type machineCrontabs struct {
	*jobReader
	mailer   *report.Mail // sends the output of jobs if there is no sendmail; may be nil
	session  []tree.Entry // variables of every job
	pam      *pam.Service
	sessions memo[string, run.Session] // by account
	kind     crontab.Kind              // of the file being read
	jobs     []rawJob

	readByCron bool // cron reads the path that is being read

	formerAccounts map[string]uint32 // Config.CrontabAccounts of the previous load
}

// crontabs reads the section, adds its jobs to the configuration and returns them. defaults are
// those of the file with the section.
func (jr *jobReader) crontabs(s *tree.Entry, defaults *tree.Node, formerAccounts map[string]uint32) []rawJob {
	if runtime.GOOS == "windows" {
		jr.Fail(s.Pos, "crontabs", "crontabs cannot be used on Windows", "write the jobs in a YAML or HCL file")
		return nil
	}
	m := &machineCrontabs{jobReader: jr, formerAccounts: formerAccounts}
	m.cfg.CrontabAccounts = map[string]uint32{}
	m.mailer, m.session, m.pam = m.defaultMail(defaults), m.sessionVariables(), m.readPAM()
	m.session = append(m.session, tree.TextEntry("PATH", tree.Pos{}, m.defaultPath()))
	for _, item := range s.Value.Get("system").Elements() {
		m.path(item, "crontabs.system", crontab.SystemFile)
	}
	m.path(s.Value.Get("users"), "crontabs.users", crontab.UserFile)
	m.addJobs()
	m.applyOverrides(s.Value.Get("overrides"))
	m.acceptSystemdGuards()
	m.reportCron(s.Pos)
	return m.jobs
}

// path reads the crontab or the directory at one path of the section.
func (m *machineCrontabs) path(n *tree.Node, key string, kind crontab.Kind) {
	if !n.Is(tree.Scalar) {
		return
	}
	if !filepath.IsAbs(n.Text) {
		m.Fail(n.Pos, key, "crontab paths must be absolute, not "+diag.Quote(n.Text), "")
		return
	}
	root := filepath.Clean(n.Text)
	m.disk.watch(root)
	m.cfg.Crontabs = append(m.cfg.Crontabs, root)
	info, err := m.disk.stat(root)
	m.readByCron = err == nil && readByCron(root, info.IsDir())
	switch {
	case errors.Is(err, readfile.ErrTimeout):
		m.ignore(root, "these crontabs are not used: "+reason(err), "")
	case err != nil:
		m.Warn(n.Pos, key, "cannot read "+root+": "+reason(err), "")
	case info.IsDir():
		m.readDir(root, kind)
	case kind == crontab.SystemFile:
		m.readFile(root, root, kind)
	default:
		m.Warn(tree.InFile(root), "", "this is not a directory with one crontab for each account", "list crontabs that have a user column under crontabs.system")
	}
}

// packageName matches the names that Debian's cron reads in /etc/cron.d. Package managers and
// editors leave others there, such as php.dpkg-old and backup~.
var packageName = lazyregexp.New(`^[A-Za-z0-9_-]+$`)

// leftover matches the names that cronie ignores there.
var leftover = lazyregexp.New(`^[.#]|~$|.\.rpm(?:save|orig|new)$`)

func (m *machineCrontabs) readDir(root string, kind crontab.Kind) {
	names, err := m.disk.names(root)
	if err != nil {
		m.ignore(root, "cannot read this directory: "+reason(err), "")
	}
	for _, name := range names {
		switch path := filepath.Join(root, name); {
		case name == ".placeholder": // Debian's, to keep the directory
		case kind == crontab.UserFile && (strings.HasPrefix(name, ".") || strings.HasPrefix(name, "tmp.")): // temporary files of crontab -e
		case kind == crontab.SystemFile && !m.host.Debian() && leftover().MatchString(name):
			m.Note(tree.InFile(path), "", "this file is not read: as in cronie, hidden files and backups are ignored", "")
		case kind == crontab.SystemFile && m.host.Debian() && !packageName().MatchString(name):
			m.Note(tree.InFile(path), "", "this file is not read: as in cron, file names may only contain letters, digits, - and _", "")
		default:
			m.readFile(path, root, kind)
		}
	}
}

// readFile loads the jobs of one crontab. A user crontab is named after its account.
func (m *machineCrontabs) readFile(path, root string, kind crontab.Kind) {
	m.disk.watch(path)
	m.kind = kind
	account := filepath.Base(path)
	var owner *uint32
	if kind == crontab.UserFile {
		as, err := m.account(account)
		switch {
		case as.UID != nil:
		case errors.Is(err, ErrNoAnswer):
			m.ignore(path, "this crontab is not used: the account "+diag.Quote(account)+" cannot be looked up: "+err.Error(), "")
			return
		default:
			m.Warn(tree.InFile(path), "", "this crontab is not used: there is no account "+diag.Quote(account)+" on this machine", "remove the file, or create the account")
			return
		}
		owner = as.UID
	}
	text, err := readfile.Within(path, func() ([]byte, error) { return m.readOwned(m.disk.locate(path), owner) })
	if err != nil {
		d, ok := errors.AsType[Diagnostic](err)
		if !ok {
			d.Message = "this crontab cannot be read: " + reason(err)
		}
		m.ignore(path, d.Message, d.Hint)
		return
	}
	text = readfile.UTF8(text)
	src := &tree.Source{Name: path, Path: path, Text: text, Dialect: tree.Crontab}
	// Collected separately: an error in this crontab does not reject the configuration.
	outer := *m.collector
	*m.collector = *newCollector()
	if last := bytes.LastIndexByte(text, '\n') + 1; !crontab.IsComment(string(text[last:])) && m.host.Debian() {
		m.Fail(src.Position(last), "", "the last line does not end with a newline", "add one")
	}
	entries, problems := m.readCrontab(src, kind)
	m.AddAll(problems)
	var jobs []rawJob
	for _, e := range entries {
		before := m.ErrorCount()
		if job := m.entryJob(e, account, root); m.ErrorCount() == before {
			jobs = append(jobs, job)
		}
	}
	found := *m.collector
	*m.collector = outer
	for _, d := range found.Kept() {
		if d.Severity != Note {
			d.Ignored = d.Ignored || d.Severity == Error
			d.Severity = Warning
			d.Job = "" // the job has no final name yet
			m.Add(d.At, d)
		} else if d.File != path || d.Key == crontab.InputKey { // the other notes describe what cron does too
			m.Add(d.At, d)
		}
	}
	if found.ErrorCount() > 0 && m.host.Debian() {
		m.ignore(path, "this crontab is not used: like Debian's cron, the agent ignores the whole file if it has an error", correctionHint(found.Kept().Errors()[0]))
		return
	}
	m.jobs = append(m.jobs, jobs...)
}

// correctionHint repeats the error for which a crontab is ignored, because an alert may contain only this hint.
func correctionHint(first Diagnostic) string {
	if first.Line == 0 {
		return first.Message
	}
	return "correct line " + strconv.Itoa(first.Line) + ": " + first.Reason()
}

// ignore warns that the jobs at a path do not run.
func (m *machineCrontabs) ignore(path, message, hint string) {
	m.Add(tree.InFile(path), Diagnostic{Severity: Warning, Message: message, Hint: hint, Ignored: true})
}

// account looks up a user. It records a missing one, so that its crontab is loaded once it exists. If the account has
// existed before, the result has its former ID despite the error. Its entries then become disabled jobs, and are reported.
func (m *machineCrontabs) account(name string) (Account, error) {
	as, err := m.host.lookupUser(&jobspec.Identity{Name: name})
	if err != nil && !slices.Contains(m.cfg.AbsentAccounts, name) {
		m.disk.watch(passwdFile)
		m.cfg.AbsentAccounts = append(m.cfg.AbsentAccounts, name)
	}
	if uid, existed := m.formerAccounts[name]; existed && as.UID == nil {
		as = Account{UID: &uid, Login: name}
	}
	if as.UID != nil {
		m.cfg.CrontabAccounts[name] = *as.UID
	}
	return as, err
}

// formerCrontabAccounts returns Config.CrontabAccounts from the previous load. After a restart, the accounts come from
// the data directory.
func (l *loader) formerCrontabAccounts(top *tree.Node) map[string]uint32 {
	switch s := l.sources; {
	case s.Previous != nil:
		return s.Previous.CrontabAccounts
	case s.CrontabAccounts != nil:
		return s.CrontabAccounts(l.dataDir(top))
	}
	return nil
}

// Limits of one crontab, so that an account cannot fill the agent's memory. Debian's cron
// reads as many lines.
const (
	crontabMaxSize  = 4 << 20    // bytes
	crontabMaxLines = 10_000 + 3 // the command crontab adds a header
)

// unusable returns the error for a crontab that is rejected as a whole.
func unusable(reason, hint string) error {
	return Diagnostic{Message: "this crontab is not used: " + reason, Hint: hint}
}

// readOwned reads a crontab after checking its owner and mode. It must belong to root, the agent's
// account or, for a user crontab, that user.
func (m *machineCrontabs) readOwned(path string, account *uint32) ([]byte, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return nil, err
	}
	if info.Mode().Type() == fs.ModeSymlink {
		if account != nil {
			return nil, unusable("a user crontab must not be a symbolic link", "install it with the crontab command")
		}
		if err := checkOwner(path, info, nil, "this link"); err != nil {
			return nil, err
		}
		if info, err = os.Stat(path); err != nil {
			return nil, err
		}
	}
	if !info.Mode().IsRegular() { // opening a pipe or a device can block or change it
		return nil, unusable("this is not a regular file", "remove it")
	}
	f, err := openCrontab(path, account == nil)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err = f.Stat(); err != nil {
		return nil, err
	}
	switch links := linkCount(info); {
	case !info.Mode().IsRegular():
		return nil, unusable("this is not a regular file", "remove it")
	case info.Mode().Perm()&0o022 != 0:
		return nil, unusable("other accounts can write this file", "chmod go-w "+path)
	case links > 1 && (account != nil || m.host.Debian()):
		return nil, unusable("this file has "+strconv.FormatUint(links, 10)+" hard links, and one of them may belong to another user", "replace it with a copy")
	}
	if err := checkOwner(path, info, account, "this file"); err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(f, crontabMaxSize+1))
	switch {
	case err != nil:
		return nil, err
	case len(text) > crontabMaxSize:
		return nil, unusable("a crontab can have at most 4 MiB", "")
	case bytes.Count(text, []byte("\n")) > crontabMaxLines:
		return nil, unusable("a crontab can have at most 10000 lines", "")
	}
	return text, nil
}

// checkOwner accepts root, the agent's account and, if it is given, the crontab's account.
func checkOwner(path string, info fs.FileInfo, account *uint32, what string) error {
	owner, known := FileOwner(info)
	if !known || owner == 0 || int64(owner) == int64(os.Geteuid()) || account != nil && owner == *account {
		return nil
	}
	should, option := "root", ""
	if account != nil {
		should = strconv.FormatUint(uint64(*account), 10)
	}
	if info.Mode().Type() == fs.ModeSymlink {
		option = "-h "
	}
	return unusable(what+" belongs to the account "+strconv.FormatUint(uint64(owner), 10)+", which is not an allowed owner",
		"chown "+option+should+" "+path)
}
