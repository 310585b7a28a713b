package run

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
)

// Obstacle returns why a command certainly cannot start, or "". It starts nothing, and blocks while a mount hangs. A
// file that the agent may not look at is no obstacle, because the command may have another account.
func Obstacle(s Spec) string {
	if err := s.check(); err != nil {
		return err.Error()
	}
	if s.Dir != "" && !s.DirOptional {
		if _, err := os.Stat(s.Dir); errors.Is(err, fs.ErrNotExist) {
			return "working directory " + s.Dir + " does not exist"
		}
	}
	program, err := s.program()
	if err != nil {
		return err.Error()
	}
	if runtime.GOOS == "windows" { // The lookup has checked the file, which has no mode bits.
		return ""
	}
	if !filepath.IsAbs(program) {
		program = filepath.Join(s.Dir, program)
	}
	switch info, err := os.Stat(program); {
	case errors.Is(err, fs.ErrNotExist):
		return "program " + s.Argv[0] + " not found"
	case err == nil && info.Mode()&0o111 == 0:
		return s.Argv[0] + " is not executable"
	}
	return ""
}
