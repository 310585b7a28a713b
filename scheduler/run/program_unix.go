//go:build unix

package run

import (
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// program returns the file to execute: Argv[0], or what a shell would find under
// that name with the run's own PATH and directory.
func (s *Spec) program() (string, error) {
	name := s.Argv[0]
	if strings.Contains(name, "/") {
		return name, nil
	}
	search := DefaultPath
	for _, entry := range s.Env {
		if value, ok := strings.CutPrefix(entry, "PATH="); ok {
			search = value
		}
	}
	missing := &notInPath{name: name}
	for _, dir := range filepath.SplitList(search) {
		if dir == "" {
			dir = "."
		}
		path := filepath.Join(dir, name)
		if !filepath.IsAbs(dir) {
			path = "./" + path // relative to Dir, where the child will be
		}
		info, err := os.Stat(s.abs(path))
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		if unix.Access(s.abs(path), unix.X_OK) == nil {
			return path, nil
		}
		if missing.notExecutable == "" {
			missing.notExecutable = s.abs(path)
		}
	}
	return "", missing
}

// abs makes a path relative to Dir one that the agent can look at.
func (s *Spec) abs(path string) string {
	if s.Dir == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(s.Dir, path)
}

// tryFiles opens what the child will need: the directory, the program unless that is "", and the interpreter of a
// script. It ignores errors, because the child may have other permissions.
func (s *Spec) tryFiles(program string) {
	if s.Dir != "" {
		if dir, err := os.OpenFile(s.Dir, os.O_RDONLY|unix.O_DIRECTORY, 0); err == nil {
			dir.Close()
		}
	}
	if program == "" || program == systemShell { // If the system's own files hang, the agent cannot work anyway.
		return
	}
	if by := interpreter(s.abs(program)); by != "" {
		if f, err := openRegular(s.abs(by)); err == nil {
			f.Close()
		}
	}
}
