package pam

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/scheduler/run"
)

// umask returns the step of pam_umask. It takes the umask from the account's comment (GECOS), else from
// the module's option, else from login.defs.
func (s *Service) umask(m module) func(Account, *run.Session) {
	value := cmp.Or(m.option("umask"), s.setting("/etc/login.defs", "UMASK"), s.setting("/usr/etc/login.defs", "UMASK"), s.setting("/etc/default/login", "UMASK"))
	userGroups := s.userGroups()
	for _, arg := range m.args {
		if arg = strings.ToLower(arg); arg == "usergroups" || arg == "nousergroups" {
			userGroups = arg == "usergroups"
		}
	}
	return func(a Account, session *run.Session) {
		set := func(text string) {
			if mask, ok := leadingNumber(text, 8); ok {
				session.Umask, session.GroupUmask = new(int(mask&0o777)), false
			}
		}
		set(value)
		if userGroups && a.UID != 0 {
			gid, ok := s.machine.GroupID(a.Name)
			session.GroupUmask = ok && gid == a.GID
		}
		for item := range strings.SplitSeq(s.field("/etc/passwd", a.Name, 4), ",") {
			key, text, _ := strings.Cut(strings.ToLower(item), "=")
			switch n, ok := leadingNumber(text, 10); {
			case !ok:
			case key == "umask":
				set(text)
			case key == "pri":
				session.Priority = new(niceLevel(n))
			case key == "ulimit":
				size := scaled(n, 512)
				setRlimit(session, "fsize", run.Rlimit{Soft: &size, Hard: &size})
			}
		}
	}
}

// userGroups returns the default of the option usergroups, which distributions choose: Debian has it from
// release 13 on, and Ubuntu follows login.defs.
func (s *Service) userGroups() bool {
	version, _ := s.machine.ReadFile("/etc/debian_version") // Ubuntu's has a name and no number
	if release, ok := leadingNumber(string(version), 10); ok {
		return release >= 13
	}
	return s.machine.Debian && strings.EqualFold(s.setting("/etc/login.defs", "USERGROUPS_ENAB"), "yes")
}

// setting returns a value from a file with lines of the form "KEY value" or "KEY=value".
func (s *Service) setting(file, key string) string {
	for _, words := range s.lines(file) {
		if words = strings.Fields(strings.Replace(strings.Join(words, " "), "=", " ", 1)); len(words) > 1 && strings.EqualFold(words[0], key) {
			return words[1]
		}
	}
	return ""
}

// leadingNumber reads the number at the start of text, as strtol does.
func leadingNumber(text string, base int) (int64, bool) {
	digits := strings.TrimLeft(text, "+-")
	rest := strings.TrimLeft(digits, "0123456789"[:base])
	n, _ := strconv.ParseInt(text[:len(text)-len(rest)], base, 64) // an overflow gives the nearest value
	return n, len(rest) < len(digits)
}
