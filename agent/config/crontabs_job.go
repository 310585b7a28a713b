package config

import (
	"bytes"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/yacron2/yacron2/scheduler"
)

// machineJob is a job of one of this machine's crontabs.
type machineJob struct {
	job *scheduler.Job
	raw rawJob // the job as a YAML file would have it, for Explain
}

// read takes over the jobs of one crontab. account is the one that the crontab belongs to,
// "" for a crontab whose lines name accounts.
func (m *machineCrontabs) read(path, root, account string) {
	m.watch(path)
	kind := systemCrontab
	var owner *uint32
	if account != "" {
		kind = userCrontab
		found := m.lookupUser(&scheduler.Identity{Name: account})
		if found.err != nil {
			m.lacks(account)
			m.warn(inFile(path), "", "this crontab is not used: there is no account "+quote(account)+" on this machine", "remove the file, or create the account")
			return
		}
		owner = found.runAs.UID
	}
	text, err := readOwned(path, owner)
	if err != nil {
		m.refuse(path, err)
		return
	}
	src := &source{name: path, path: path, text: text, dialect: crontabDialect}
	// Collected apart: an error in this crontab does not reject the configuration.
	outer := m.out
	m.out = &collector{}
	if n := len(text); n > 0 && text[n-1] != '\n' && m.host.Debian() {
		m.fail(src.place(bytes.LastIndexByte(text, '\n')+1), "", "the last line does not end with a newline", "add one")
	}
	entries, problems := m.readCrontab(src, kind)
	for _, p := range problems {
		m.out.add(p.at, p)
	}
	var jobs []machineJob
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

// lacks records a missing account, so that its crontab is loaded once the account exists.
func (m *machineCrontabs) lacks(account string) {
	m.watch(passwdFile)
	if !slices.Contains(m.absent, account) {
		m.absent = append(m.absent, account)
	}
}

// crontabOutputLines is how many lines of output a mail can have.
const crontabOutputLines = 100_000

// build makes the job of an entry as cron would run it.
func (m *machineCrontabs) build(e crontabJob, account, root string) machineJob {
	n := &node{kind: mapping, pos: e.node.pos, entries: slices.Clone(e.node.entries)}
	at := n.get("command").pos
	set := func(key string, value *node) {
		if old := n.find(key); old != nil {
			old.value = value
			return
		}
		n.entries = append(n.entries, entry{key, value.pos, value})
	}
	if account == "" {
		account = n.get("user").text
		at = n.get("user").pos
	}
	found := m.lookupUser(&scheduler.Identity{Name: account})
	if found.err != nil {
		m.lacks(account)
		m.fail(at, "user", "there is no account "+quote(account)+" on this machine", "")
		return machineJob{}
	}
	vars := m.variables(n.get("environment"), found.runAs)
	scalarOf := func(text string) *node { return &node{pos: n.pos, text: text} }
	set("user", &node{pos: at, text: account})
	set("environment", vars.node(n.pos))
	set("captureStdout", scalarOf("true"))
	set("captureStderr", scalarOf("false")) // it is part of standard output
	set("saveLimit", scalarOf(strconv.Itoa(crontabOutputLines)))
	if home := vars.get("HOME"); filepath.IsAbs(home) {
		set("workingDirectory", scalarOf(home))
	}
	nameless := n.get("timezone") == nil && m.localZone().err != nil
	if nameless {
		set("utc", scalarOf("true")) // the machine's zone has no name: see below
	}
	b := jobBuilder{loader: m.loader, own: n, all: n}
	job := b.build()
	if nameless {
		job.UTC, job.Timezone, job.Location = false, "", time.Local
	}
	job.Crontab = &scheduler.Crontab{Root: root, Input: e.input}
	if job.RunAs != nil {
		job.OnSuccess = m.mail(e.node, vars, job)
		job.OnFailure = job.OnSuccess
	}
	return machineJob{job: job, raw: rawJob{node: n}}
}
