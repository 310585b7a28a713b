// Package pam reads the settings that cron's PAM configuration applies to an account's jobs: resource limits,
// the umask, and the account's expiry date. The static binary cannot load PAM modules, so this package
// interprets the files of pam_limits, pam_umask and pam_unix itself. It reports other modules with a [Note].
// Start with [Cron], which reads the configuration as a [Service].
package pam

import (
	"cmp"
	"errors"
	"io/fs"
	"iter"
	"path"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/scheduler/run"
)

// Machine is the system whose configuration is read.
type Machine struct {
	// ReadFile and Glob take absolute paths.
	ReadFile func(path string) ([]byte, error)
	Glob     func(pattern string) []string
	// Exists reports whether a pattern matches any file.
	Exists func(pattern string) bool
	// GroupID returns the ID of a group, and whether it exists.
	GroupID func(name string) (uint32, bool)
	// Debian selects Debian's changes to the modules.
	Debian bool
}

// Account is a user whose jobs run.
type Account struct {
	Name     string
	UID, GID uint32
	Groups   []uint32
}

// Note describes a line that has an effect under cron and none here, or that is invalid.
type Note struct {
	File    string
	Line    int // from 1; 0: the whole file
	Message string
}

// Service is the PAM configuration of cron.
type Service struct {
	Notes []Note

	machine   Machine
	steps     []func(Account, *run.Session) // of the session modules, in order
	expiry    bool                          // accounts expire
	passwords bool                          // so do their passwords
	graceDays int64                         // see passwordGraceDays
	databases map[string]map[string][]string
}

// module is one line of the configuration.
type module struct {
	place
	kind, control, name string
	args                []string
}

// place is a line of a file.
type place struct {
	file string
	line int
}

// directories hold the files of services, in order of precedence.
var directories = []string{"/etc/pam.d", "/usr/lib/pam.d", "/usr/etc/pam.d"}

// Cron reads the service of Debian's cron or of cronie. Without one, only the expiry of accounts applies.
func Cron(m Machine) *Service {
	s := &Service{machine: m, databases: map[string]map[string][]string{}}
	for _, name := range []string{"cron", "crond", "cronie"} {
		if file := s.find(name); file != "" {
			s.interpret(s.modules(file, "", map[[2]string]bool{}))
			return s
		}
	}
	s.expiry = true
	return s
}

// Session returns the process attributes of the account's jobs.
func (s *Service) Session(a Account) (session run.Session) {
	for _, step := range s.steps {
		step(a, &session)
	}
	return session
}

func (s *Service) note(at place, message string) {
	s.Notes = append(s.Notes, Note{at.file, at.line, message})
}

// find returns the file of a service or an include, or "".
func (s *Service) find(name string) string {
	if path.IsAbs(name) {
		return name
	}
	for _, dir := range directories {
		if _, err := s.machine.ReadFile(path.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
			return path.Join(dir, name)
		}
	}
	return ""
}

// lines returns the words of each line of a file that has any, without comments. A missing file is empty.
func (s *Service) lines(file string) iter.Seq2[place, []string] {
	return func(yield func(place, []string) bool) {
		text, err := s.machine.ReadFile(file)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			s.note(place{file: file}, "this file cannot be read, so it does not apply to the jobs of crontabs")
		}
		var words []string
		number, first := 0, 1
		for line := range strings.Lines(string(text) + "\n") {
			number++
			line, _, _ = strings.Cut(line, "#")
			line, continued := strings.CutSuffix(strings.TrimSpace(line), `\`)
			if words = append(words, strings.Fields(line)...); continued {
				continue
			}
			if len(words) > 0 && !yield(place{file, first}, words) {
				return
			}
			words, first = nil, number+1
		}
	}
}

// modules lists the modules of a file and its includes: those of one kind, or all if kind is "". Each file
// is read once for a kind, which ends cycles.
func (s *Service) modules(file, kind string, seen map[[2]string]bool) (list []module) {
	if seen[[2]string{file, kind}] {
		return nil
	}
	seen[[2]string{file, kind}] = true
	include := func(at place, name, kind string) {
		if found := s.find(name); found != "" {
			list = append(list, s.modules(found, kind, seen)...)
		} else {
			s.note(at, "the included file "+name+" does not exist")
		}
	}
	for at, words := range s.lines(file) {
		if words[0] == "@include" && len(words) > 1 {
			include(at, words[1], kind)
			continue
		}
		end := 1 // the last word of the control
		if len(words) > 1 && strings.HasPrefix(words[1], "[") {
			end = slices.IndexFunc(words, func(w string) bool { return strings.HasSuffix(w, "]") })
		}
		if end < 1 || end+1 >= len(words) {
			s.note(at, "this line is ignored: expected a type, a control and a module")
			continue
		}
		m := module{at, strings.ToLower(strings.TrimPrefix(words[0], "-")), strings.ToLower(strings.Join(words[1:end+1], " ")), words[end+1], words[end+2:]}
		switch {
		case m.kind == "password", kind != "" && m.kind != kind: // cron changes no passwords
		case m.control == "include", m.control == "substack":
			include(at, m.name, m.kind)
		default:
			m.name = strings.TrimSuffix(path.Base(m.name), ".so")
			list = append(list, m)
		}
	}
	return list
}

// interpret prepares the known modules, and adds one note for each of the others. It does not follow
// controls: every listed module applies.
func (s *Service) interpret(modules []module) {
	noted, jumps := map[string]bool{}, map[string]bool{}
	for _, m := range modules {
		switch {
		case m.name == "pam_limits" && m.kind == "session":
			s.steps = append(s.steps, s.limits(m))
		case m.name == "pam_umask" && m.kind == "session":
			s.steps = append(s.steps, s.umask(m))
		case m.name == "pam_unix" && m.kind == "account":
			s.expiry, s.passwords = true, !slices.Contains(m.args, "no_pass_expiry")
			s.graceDays = s.machine.passwordGraceDays()
		case m.name == "pam_env":
			s.noteVariables(m)
		case m.name == "pam_unix", m.name == "pam_permit": // they only log, or do nothing
		case m.name == "pam_deny" && jumps[m.kind]: // the fallback if an earlier module fails
		case !noted[m.name]:
			noted[m.name] = true
			s.note(m.place, "cron uses "+m.name+", but the agent does not apply it to the jobs of crontabs")
		}
		jumps[m.kind] = jumps[m.kind] || m.control == "sufficient" || strings.HasPrefix(m.control, "[")
	}
}

// EnvironmentFiles are the files of pam_env that the agent reads, with or without that module.
var EnvironmentFiles = []string{"/etc/environment", "/etc/default/locale"}

// noteVariables notes the other sources of pam_env.
func (s *Service) noteVariables(m module) {
	const instead = "; set the variables in /etc/environment or the crontab"
	if file := m.option("envfile"); file != "" && !slices.Contains(EnvironmentFiles, file) {
		s.note(m.place, "the agent does not read this envfile of pam_env"+instead)
	}
	if m.option("user_readenv") == "1" {
		s.note(m.place, "the agent does not apply user_readenv of pam_env"+instead)
	}
	file := cmp.Or(m.option("conffile"), "/etc/security/pam_env.conf")
	for at := range s.lines(file) {
		if !slices.ContainsFunc(s.Notes, func(n Note) bool { return n.File == file }) {
			s.note(at, "the agent does not apply this file of pam_env"+instead)
		}
		break
	}
}

// option returns the value of the last argument of the form name=value, or "".
func (m *module) option(name string) (value string) {
	for _, arg := range m.args {
		if key, v, _ := strings.Cut(arg, "="); strings.EqualFold(key, name) {
			value = v
		}
	}
	return value
}
