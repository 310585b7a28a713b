package config

import (
	"cmp"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/scheduler"
)

// crontabOutputLines is how many lines of output a mail can have.
const crontabOutputLines = 100_000

// build makes the job of an entry as cron would run it. owner is the user of an entry without a
// user column.
func (m *machineCrontabs) build(e crontabEntry, owner, root string) rawJob {
	user := cmp.Or(e.user, &node{pos: e.commandAt, text: owner})
	as, ok := m.account(user.text)
	if !ok {
		m.fail(user.pos, "user", "there is no account "+quote(user.text)+" on this machine", "")
		return rawJob{}
	}
	vars := m.variables(e, as)
	_, err := m.localZone()
	unnamedZone := err != nil && e.node.get("timezone") == nil
	set := func(key, text string) { e.node.set(textEntry(key, e.at, text)) }
	e.node.set(entry{"user", e.at, user})
	e.node.set(entry{"environment", e.at, pairsOf(vars)})
	set("clusterPolicy", "EveryNode")
	set("utc", strconv.FormatBool(unnamedZone)) // local time; an unnamed zone is set below, without a warning
	set("captureStdout", "true")
	set("captureStderr", "false") // it is part of standard output
	set("saveLimit", strconv.Itoa(crontabOutputLines))
	if home := vars.str("HOME"); filepath.IsAbs(home) {
		set("workingDirectory", home)
	}
	raw := rawJob{own: e.node}
	job := m.builder(&raw).build()
	if unnamedZone {
		job.UTC, job.Timezone, job.Location = false, "", time.Local
	}
	job.Crontab = &scheduler.Crontab{Root: root, Input: e.input}
	if job.RunAs != nil {
		job.OnSuccess = m.mail(e, vars, job.RunAs)
		job.OnFailure = job.OnSuccess
	}
	return raw
}

// variables returns the environment of a job as a mapping: the session's variables, cron's, then the
// crontab's. A crontab cannot change LOGNAME, and can change USER only on Debian.
func (m *machineCrontabs) variables(e crontabEntry, as scheduler.RunAs) *node {
	v := func(name, value string) entry { return textEntry(name, e.at, value) }
	cron := []entry{v("SHELL", "/bin/sh"), v("PATH", "/usr/bin:/bin"), v("HOME", as.Home), v("USER", as.Login)}
	vars := slices.Concat(m.session, cron, e.variables.entries, []entry{v("LOGNAME", as.Login)})
	if !m.host.Debian() {
		vars = append(vars, v("USER", as.Login))
	}
	for i, old := range vars {
		vars[i] = v(old.key, old.value.text) // the entry is the origin of all of them
	}
	return mappingOf(e.at, lastEntries(vars)...)
}

// sessionVariables reads the variables that cron's jobs get from PAM, such as LANG.
func (l *loader) sessionVariables() (vars []entry) {
	for _, path := range []string{"/etc/environment", "/etc/default/locale"} {
		l.watch(path)
		text, _ := readFile(path) // most machines lack one of them
		for line := range strings.Lines(string(text)) {
			line = strings.TrimPrefix(strings.TrimSpace(line), "export ")
			if m := crontabAssignment().FindStringSubmatch(line); m != nil {
				vars = append(vars, textEntry(m[1], pos{}, strings.Trim(m[2], `"'`)))
			}
		}
	}
	return vars
}
