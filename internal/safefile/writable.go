package safefile

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// CheckWriters returns an error if this process is root and every account can change or replace a file. The error is
// meant to follow the file's name.
func CheckWriters(path string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	path, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	for _, name := range slices.Compact([]string{path, target}) {
		if part := WritableOnPath(name, os.Stat, func(_, _ string) bool { return false }); part != "" {
			return fmt.Errorf("every account on this machine can change it, so root does not use it: check its contents, and then run chmod o-w %s", part)
		}
	}
	return nil
}

// OpenOwn opens a file that only this program writes. It checks the file as CheckWriters does, but ignores the permissions of
// the directory if this account owns the file and others cannot write to it. Other accounts can then delete the file, but
// cannot forge it.
func OpenOwn(path string) (*os.File, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && ownedBy(info, os.Geteuid()) && info.Mode()&0o002 == 0 {
		return f, nil
	}
	if err := CheckWriters(path); err != nil {
		f.Close()
		return nil, &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return f, nil
}

// WritableOnPath returns the first part of an absolute path that every account can reach and write to, or "". A directory
// with the sticky bit counts only if isOpen says that the bit does not protect the file. A read-only mount does not count.
func WritableOnPath(path string, stat func(string) (fs.FileInfo, error), isOpen func(dir, file string) bool) string {
	parts := []string{path}
	for p := path; p != filepath.Dir(p); p = filepath.Dir(p) {
		parts = append(parts, filepath.Dir(p))
	}
	for _, part := range slices.Backward(parts) {
		info, err := stat(part)
		if err != nil || info.IsDir() && info.Mode()&0o001 == 0 {
			return ""
		}
		protected := info.Mode()&fs.ModeSticky != 0 && info.IsDir() && !isOpen(part, path)
		if info.Mode()&0o002 == 0 || protected || !info.IsDir() && !info.Mode().IsRegular() {
			continue
		}
		if modeAllowsWrites(part) {
			return part
		}
	}
	return ""
}
