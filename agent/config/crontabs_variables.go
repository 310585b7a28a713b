package config

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/scheduler"
)

// sessionFiles hold the variables of every session. Cron's jobs get them from PAM.
var sessionFiles = []string{"/etc/environment", "/etc/default/locale"}

// variables are names and values in order. A later value replaces an earlier one.
type variables []scheduler.EnvVar

func (v *variables) set(name, value string) {
	if i := v.index(name); i >= 0 {
		(*v)[i].Value = value
		return
	}
	*v = append(*v, scheduler.EnvVar{Key: name, Value: value})
}

func (v variables) index(name string) int {
	return slices.IndexFunc(v, func(e scheduler.EnvVar) bool { return e.Key == name })
}

// get returns the value of a variable, "" if it is not set.
func (v variables) get(name string) string {
	if i := v.index(name); i >= 0 {
		return v[i].Value
	}
	return ""
}

// node returns the variables as the value of the key environment.
func (v variables) node(at pos) *node {
	list := &node{kind: list, pos: at}
	for _, e := range v {
		list.items = append(list.items, &node{kind: mapping, pos: at, entries: []entry{textEntry("key", at, e.Key), textEntry("value", at, e.Value)}})
	}
	return list
}

// variables returns the whole environment of a job: cron's own variables, then those of
// the crontab. The name of the account cannot be changed, except that Debian's cron leaves
// USER to the crontab.
func (m *machineCrontabs) variables(file *node, as scheduler.RunAs) variables {
	vars := append(variables(nil), m.session...)
	vars.set("SHELL", "/bin/sh")
	vars.set("PATH", "/usr/bin:/bin")
	vars.set("HOME", as.Home)
	vars.set("USER", as.Login)
	if file != nil {
		for _, item := range file.items {
			vars.set(item.get("key").text, item.get("value").text)
		}
	}
	vars.set("LOGNAME", as.Login)
	if !m.host.Debian() {
		vars.set("USER", as.Login)
	}
	return vars
}

// sessionVariables reads the variables of every session, such as LANG.
func (m *machineCrontabs) sessionVariables() variables {
	var vars variables
	for _, path := range sessionFiles {
		m.watch(path)
		text, err := readFile(path)
		if err != nil {
			continue // most machines lack one of them
		}
		for line := range strings.Lines(string(text)) {
			line = strings.TrimPrefix(strings.TrimSpace(line), "export ")
			if m := crontabAssignment().FindStringSubmatch(line); m != nil {
				vars.set(m[1], strings.Trim(m[2], `"'`))
			}
		}
	}
	return vars
}
