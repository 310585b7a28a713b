package main

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// files maps paths to contents. Archives contain all of common/, and only packages use package/.
type files map[string][]byte

// addSources adds files and directories of the source tree.
func (f files) addSources() error {
	tree := os.DirFS(".")
	for from, to := range map[string]string{
		"LICENSE": "common/LICENSE", "README.md": "common/README.md",
		"CHANGELOG.md": "common/CHANGELOG.md", "CHANGELOG-OLDER.md": "common/CHANGELOG-OLDER.md",
		"example": "common/example", "example/systemd": "common",
		"tools/release/package": "package",
	} {
		err := fs.WalkDir(tree, from, func(name string, d fs.DirEntry, err error) error {
			if err == nil && !d.IsDir() {
				f[to+strings.TrimPrefix(name, from)], err = fs.ReadFile(tree, name)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// addHelp builds the program for this machine, and adds its shell completion and manual page.
func (f files) addHelp(version string, date time.Time) error {
	dir, err := os.MkdirTemp("", "yacron2-release-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	program := filepath.Join(dir, "yacron2")
	if _, err := output([]string{"CGO_ENABLED=0", "GOOS=", "GOARCH="}, "go", "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", program, "."); err != nil {
		return err
	}
	for _, shell := range []string{"bash", "zsh", "fish"} {
		script, err := output(nil, program, "completion", shell)
		if err != nil {
			return err
		}
		if shell == "zsh" {
			// zsh finds a completion function by its first line, and first runs it to complete a word.
			script = "#compdef yacron2\n" + script + "[[ $funcstack[1] != _yacron2 ]] || _bash_complete -o nospace -C yacron2\n"
		}
		// The script contains the path of this build. An installed program is found through PATH.
		f["common/completion/yacron2."+shell] = []byte(strings.ReplaceAll(script, program, "yacron2"))
	}
	f["common/yacron2.1.gz"], err = manual(program, version, date)
	return err
}

// write creates dir with all files. GoReleaser copies some modes and times from the disk, so those must not
// depend on the checkout or the umask.
func (f files) write(dir string, at time.Time) error {
	for name, content := range f {
		name = filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, content, 0o644)); err != nil {
			return err
		}
	}
	return filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		mode := fs.FileMode(0o644)
		if d.IsDir() {
			mode = 0o755
		}
		return errors.Join(os.Chmod(name, mode), os.Chtimes(name, at, at))
	})
}
