// Package safefile keeps root from following symbolic links that other accounts have made. Such a link could
// lead to any file. If the process is not root, only the usual file permissions apply. Start with [Check];
// [Open], [OpenFile] and [MkdirAll] add that check to the functions of package os. [CheckWriters] keeps root from
// trusting a file that every account can change.
package safefile

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// ErrForeignLink means that a path leads through a link that root does not own.
var ErrForeignLink = errors.New("a symbolic link of another account, which root does not follow")

// maxLinks is how many links Linux follows in one path.
const maxLinks = 40

// Check returns ErrForeignLink if root would follow a link of another account in any part of a path. The path
// need not exist.
func Check(path string) error {
	_, err := Resolve(path)
	return err
}

// Resolve is Check, and returns the path without its links.
func Resolve(path string) (string, error) {
	if os.Geteuid() == 0 {
		return resolve(path, 0)
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target, nil
	}
	return path, nil
}

// resolve replaces the links in a path, which must all belong to the account with the ID trusted.
func resolve(path string, trusted int) (string, error) {
	return followLinks(path, trusted, func(l link) error {
		return fmt.Errorf("%q is %w: remove it, or name its target", l.path, ErrForeignLink)
	})
}

// link is a symbolic link.
type link struct {
	path string
	info fs.FileInfo
}

// followLinks replaces the links in a path. It calls foreign for each link that does not belong to the account with
// the ID trusted, and stops at an error.
func followLinks(path string, trusted int, foreign func(link) error) (string, error) {
	resolved, rest := ".", path
	for links := 0; rest != ""; {
		if filepath.IsAbs(rest) {
			resolved = "/"
		}
		name, after, _ := strings.Cut(rest, "/")
		rest = strings.TrimLeft(after, "/")
		next := filepath.Join(resolved, name)
		info, err := os.Lstat(next) // The write reports an error, unless it creates the file.
		if err != nil || info.Mode().Type() != fs.ModeSymlink {
			resolved = next
			continue
		}
		// /dev/stderr leads through /proc/self, which seems to have another owner in a user namespace.
		if !ownedBy(info, trusted) && next != "/proc/self" {
			if err := foreign(link{next, info}); err != nil {
				return "", err
			}
		}
		links++
		if links > maxLinks {
			return "", &fs.PathError{Op: "resolve", Path: path, Err: syscall.ELOOP}
		}
		target, err := os.Readlink(next)
		if err != nil {
			return "", err
		}
		rest = target + "/" + rest
	}
	return resolved, nil
}

// OpenFile is os.OpenFile after Check. It also refuses a link that takes the place of the file after the check.
func OpenFile(path string, flag int, mode fs.FileMode) (*os.File, error) {
	if err := Check(path); err != nil {
		return nil, err
	}
	info, err := os.Lstat(path)
	linkOfRoot := err == nil && info.Mode().Type() == fs.ModeSymlink && ownedBy(info, 0)
	if os.Geteuid() == 0 && !linkOfRoot {
		flag |= noFollow
	}
	return os.OpenFile(path, flag, mode)
}

// Open is os.Open after Check, for a file whose content another account may get. It also refuses a link that takes
// the place of any part of the path after the check.
func Open(path string) (*os.File, error) {
	if os.Geteuid() != 0 {
		return os.Open(path)
	}
	resolved, err := Resolve(path)
	if err != nil {
		return nil, err
	}
	return openWithoutLinks(resolved)
}

// OpenReadable is Open, but follows the link of another account to a file which that account can read itself.
// Deployment tools make such links, for example to the current release.
func OpenReadable(path string) (*os.File, error) {
	if os.Geteuid() != 0 {
		return os.Open(path)
	}
	if f, err := openWithoutLinks(path); err == nil { // Most paths have no link.
		return f, nil
	}
	var foreign []link
	resolved, err := followLinks(path, 0, func(l link) error {
		foreign = append(foreign, l)
		return nil
	})
	if err != nil {
		return nil, err
	}
	if len(foreign) > 0 && !filepath.IsAbs(resolved) { // The directories above the working directory count too.
		dir, err := syscall.Getwd() // os.Getwd can return a path with links.
		if err != nil {
			return nil, err
		}
		resolved = filepath.Join(dir, resolved)
	}
	return openWithoutLinks(resolved, foreign...)
}

// MkdirAll is os.MkdirAll after Check.
func MkdirAll(dir string, mode fs.FileMode) error {
	// filepath.Join cleans the paths of the files in it, which changes the meaning of ".." after a link.
	if err := cmp.Or(Check(dir), Check(filepath.Clean(dir))); err != nil {
		return err
	}
	return os.MkdirAll(dir, mode)
}

// PrivateDir creates a directory for this account alone. If it exists, it must pass CheckDir.
func PrivateDir(dir string) error {
	if err := MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return CheckDir(dir)
}

// CheckDir is Check for an existing directory and each of its entries.
func CheckDir(dir string) error {
	if err := cmp.Or(Check(dir), Check(filepath.Clean(dir))); err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		err = errors.Join(err, Check(filepath.Join(dir, entry.Name())))
	}
	return err
}

// IsPrivate reports whether a path is a regular file of this account that no other one may use.
func IsPrivate(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode().IsRegular() && info.Mode().Perm()&0o077 == 0 && ownedBy(info, os.Geteuid())
}

// IsOwn reports whether a path exists and belongs to this account. It does not follow a link at the end of the path.
func IsOwn(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && ownedBy(info, os.Geteuid())
}
