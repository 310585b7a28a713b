package run

import (
	"errors"
	"strings"
)

// DefaultPath is searched on Unix when the environment has no PATH.
const DefaultPath = "/usr/local/bin:/usr/bin:/bin"

var (
	errNoCommand = errors.New("the command is empty")
	errNUL       = errors.New("the command or its environment contains a NUL byte")
)

// notInPath says that a bare program name was found nowhere in PATH.
type notInPath struct {
	name          string
	notExecutable string // a file of that name which may not be executed
}

func (e *notInPath) Error() string {
	if e.notExecutable != "" {
		return e.notExecutable + " is not executable"
	}
	return "program " + e.name + " not found in PATH"
}

// check returns why the command cannot be executed on any system, or nil.
func (s *Spec) check() error {
	if s.Refusal != "" {
		return refusal(s.Refusal)
	}
	if len(s.Argv) == 0 || s.Argv[0] == "" {
		return errNoCommand
	}
	for _, list := range [...][]string{s.Argv, s.Env, {s.Dir}} {
		for _, text := range list {
			if strings.IndexByte(text, 0) >= 0 {
				return errNUL
			}
		}
	}
	return nil
}
