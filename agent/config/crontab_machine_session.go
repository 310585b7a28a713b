package config

import (
	"cmp"
	"path"
	"strings"

	"github.com/yacron2/yacron2/agent/config/crontab"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/agent/pam"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// systemFile reads a file of the machine's own configuration, and reloads when it changes.
func (m *machineCrontabs) systemFile(name string) ([]byte, error) {
	if !strings.HasPrefix(name, "/proc/") { // times of these files change without an edit
		m.disk.watch(name)
	}
	text, err := m.host.ReadFile(name)
	return readfile.UTF8(text), err
}

// readPAM reads cron's PAM configuration, and notes what the agent does not apply.
func (m *machineCrontabs) readPAM() *pam.Service {
	service := pam.Cron(pam.Machine{
		ReadFile: m.systemFile,
		Glob: func(pattern string) []string {
			m.disk.watch(path.Dir(pattern))
			return m.host.Glob(pattern)
		},
		Exists: func(pattern string) bool { return len(m.host.Glob(pattern)) > 0 },
		GroupID: func(name string) (uint32, bool) {
			gid, err := m.host.lookupGroup(&jobspec.Identity{Name: name})
			return gid, err == nil
		},
		Debian: m.host.Debian(),
	})
	for _, n := range service.Notes {
		at := tree.InFile(n.File)
		at.Line = int32(n.Line)
		m.Note(at, "", n.Message, "")
	}
	return service
}

// sessionVariables reads the variables that cron's jobs get from PAM, such as LANG.
func (m *machineCrontabs) sessionVariables() (vars []tree.Entry) {
	for _, name := range pam.EnvironmentFiles {
		text, _ := m.systemFile(name) // most machines lack one of them
		for line := range strings.Lines(string(text)) {
			line = strings.TrimPrefix(strings.TrimSpace(line), "export ")
			if variable, value, _ := crontab.CutAssignment(line); variable != "" {
				vars = append(vars, tree.TextEntry(variable, tree.Pos{}, strings.Trim(value, `"'`)))
			}
		}
	}
	return vars
}

// addSession gives a job what PAM gives it under cron. user is where its account is named.
func (m *machineCrontabs) addSession(c *jobspec.Crontab, as Account, user *tree.Node) {
	if !m.host.Debian() && m.kind == crontab.SystemFile && *as.UID == 0 {
		return // cronie does not use PAM for these
	}
	c.Session, _ = m.sessions.get(as.Login, func(string) (run.Session, error) {
		return m.pam.Session(pam.Account{Name: as.Login, UID: *as.UID, GID: *cmp.Or(as.GID, as.UID), Groups: as.Groups}), nil
	})
	c.Expires, c.Expired = m.pam.Expiry(as.Login)
	if c.Refusal(m.host.now) != "" {
		m.Warn(tree.InFile(user.Src.Path), "user", c.Expired+": as under cron, its jobs do not start", "see chage -l "+as.Login)
	}
}
