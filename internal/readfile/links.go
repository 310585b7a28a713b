package readfile

import (
	"io/fs"
	"os"
	"path/filepath"
)

// Links follows the symbolic links in many paths, and looks at each directory only once. It does not notice later changes,
// so use it for one pass over some files. The zero value is ready to use, but not by several goroutines at once.
type Links struct {
	dirs map[string]string
}

// Resolve is filepath.EvalSymlinks with a time limit.
func (l *Links) Resolve(path string) (string, error) {
	dir, name := filepath.Split(path)
	dir, err := l.ResolveDir(dir)
	if err != nil {
		return "", err
	}
	target := filepath.Join(dir, name)
	return Within(path, func() (string, error) {
		info, err := os.Lstat(target)
		if err != nil || info.Mode().Type() == fs.ModeSymlink {
			return filepath.EvalSymlinks(target)
		}
		return target, nil
	})
}

// ResolveDir is like Resolve, but remembers the result.
func (l *Links) ResolveDir(dir string) (string, error) {
	if target, known := l.dirs[dir]; known {
		return target, nil
	}
	target, err := Within(filepath.Clean(dir), func() (string, error) { return filepath.EvalSymlinks(dir) })
	if err != nil {
		return "", err
	}
	if l.dirs == nil {
		l.dirs = map[string]string{}
	}
	l.dirs[dir] = target
	return target, nil
}
