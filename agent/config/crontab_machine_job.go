package config

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"path/filepath"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/yacron2/yacron2/agent/config/crontab"
	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// crontabOutputLines is the saveLimit of an entry. If the output is mailed, it limits only the end of output that exceeds
// jobspec.MailedBytes.
const crontabOutputLines = 100_000

// entryJob makes the job of an entry as cron would run it. owner is the user of an entry without a
// user column.
func (m *machineCrontabs) entryJob(e crontab.Entry, owner, root string) rawJob {
	user := cmp.Or(e.User, &tree.Node{Pos: e.CommandAt, Text: owner})
	as, lookupErr := m.account(user.Text)
	if as.UID == nil && !errors.Is(lookupErr, ErrNoAnswer) {
		m.Fail(user.Pos, "user", "there is no account "+diag.Quote(user.Text)+" on this machine", "")
		return rawJob{}
	}
	vars := m.variables(e, as)
	_, err := m.host.localZone()
	unnamedZone := err != nil && e.Node.Get("timezone") == nil
	set := func(key, text string) { e.Node.Set(tree.TextEntry(key, e.At, text)) }
	e.Node.Set(tree.Entry{Key: "user", Pos: e.At, Value: user})
	e.Node.Set(tree.Entry{Key: "environment", Pos: e.At, Value: tree.PairsOf(vars)})
	set("clusterPolicy", jobspec.PolicyLocal)
	set("utc", strconv.FormatBool(unnamedZone)) // local time; an unnamed zone is set below, without a warning
	set("captureStdout", "true")
	set("captureStderr", "false") // it is part of standard output
	set("saveLimit", strconv.Itoa(crontabOutputLines))
	set("maxLineLength", strconv.Itoa(jobspec.MailedBytes))
	if home := vars.Str("HOME"); filepath.IsAbs(home) {
		set("workingDirectory", home)
	}
	raw := rawJob{own: e.Node, inheritsNothing: true}
	job := m.build(&raw)
	if unnamedZone {
		job.UTC, job.Timezone, job.Location = false, "", time.Local
	}
	job.Crontab = &jobspec.Crontab{Root: root, Input: e.Input, ReadByCron: m.readByCron}
	if lookupErr == nil { // Otherwise build has disabled the job.
		m.addSession(job.Crontab, as, user)
	}
	if job.RunAs != nil {
		job.OnFailure = m.mailHooks(e, vars, job.RunAs, m.mailer)
		job.OnSuccess = job.OnFailure
	}
	return raw
}

// variables returns the environment of a job as a mapping: the session's variables, cron's, then the
// crontab's. A crontab cannot change LOGNAME, and can change USER only on Debian.
func (m *machineCrontabs) variables(e crontab.Entry, as jobspec.RunAs) *tree.Node {
	v := func(name, value string) tree.Entry { return tree.TextEntry(name, e.At, value) }
	cron := []tree.Entry{v("SHELL", "/bin/sh"), v("HOME", as.Home), v("USER", as.Login)}
	vars := slices.Concat(m.session, cron, e.Variables.Entries, []tree.Entry{v("LOGNAME", as.Login)})
	if !m.host.Debian() {
		vars = append(vars, v("USER", as.Login))
	}
	for i, old := range vars {
		vars[i] = v(old.Key, old.Value.Text) // the entry is the origin of all of them
	}
	return tree.MappingOf(e.At, tree.LastEntries(vars)...)
}

// ubuntu matches /etc/os-release of Ubuntu and its descendants, and oldUbuntu that of releases to 20.04.
var (
	ubuntu    = lazyregexp.New(`(?m)^ID(?:_LIKE)?=.*\bubuntu\b`)
	oldUbuntu = lazyregexp.New(`(?m)^UBUNTU_CODENAME=.*(?:xenial|bionic|focal)`)
)

// defaultPath returns the PATH of jobs whose crontab sets none.
func (m *machineCrontabs) defaultPath() string {
	release, _ := m.host.ReadFile("/etc/os-release") // only Ubuntu's matters
	switch {
	case !m.host.Debian():
		return "/usr/bin:/bin:/usr/sbin:/sbin"
	case ubuntu().Match(release) && !oldUbuntu().Match(release):
		// Its cron runs with -P and sets no PATH. The fallback is that of systemd's services.
		return cmp.Or(tree.MappingOf(tree.Pos{}, tree.LastEntries(m.session)...).Str("PATH"), "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin")
	}
	return "/usr/bin:/bin"
}

// machineJobName returns a valid job name of the form FILE:SUFFIX. cronie reads files with any name.
func machineJobName(path, suffix string) string {
	const checksum = len("-01234567-99") // see addJobs
	file := []rune(filepath.Base(path))
	for i, c := range file {
		if c == utf8.RuneError || election.Misleads(c) {
			file[i] = '_'
		}
	}
	return string(file[:min(len(file), maxNameLength-checksum-1-len(suffix))]) + ":" + suffix
}

// addJobs adds the jobs to the configuration with unique names of the form FILE:PROGRAM, and a checksum
// of the command on collisions. Names omit line numbers and schedules, so they survive most edits.
func (m *machineCrontabs) addJobs() {
	taken, repeats, equalLines := map[string]int{}, map[string]int{}, map[string]int{}
	for _, j := range m.cfg.Jobs {
		taken[j.Name]++
		taken[j.RenamedFrom]++ // An error would let the owner of a crontab keep the agent from starting.
	}
	for _, j := range m.jobs {
		j.job.Name = machineJobName(j.own.Src.Path, programOf(j.job.Command.Line))
		taken[j.job.Name]++
	}
	for _, j := range m.jobs {
		name := j.job.Name
		if taken[name] > 1 {
			sum := sha256.Sum256([]byte(name + "\x00" + j.job.Command.Line))
			name += "-" + hex.EncodeToString(sum[:4])
			for first := name; taken[name] > 0; repeats[first]++ { // the same command at several times
				name = first + "-" + strconv.Itoa(repeats[first]+2)
			}
			taken[name]++
		}
		j.job.Name = name
		j.job.Entry = machineEntry(j, equalLines)
		m.cfg.Jobs = append(m.cfg.Jobs, j.job)
	}
}
