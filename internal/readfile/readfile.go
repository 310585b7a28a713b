// Package readfile reads the files that a configuration refers to. Such a file may be a pipe without a writer or a
// device that never ends, or it may be on an unresponsive network mount. Every call therefore has a time limit,
// and reads a limited number of bytes. Start with [Regular], or with [Credential] for secrets and certificates.
package readfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"github.com/yacron2/yacron2/internal/safefile"
)

const (
	// Timeout is how long one call may take.
	Timeout = 10 * time.Second
	// MaxCredential is the size limit, in bytes, of files with a secret, certificates or a key.
	MaxCredential = 4 << 20
)

// ErrTimeout is returned for files that could not be read within Timeout.
var ErrTimeout = fmt.Errorf("it could not be read within %v: is it on a network mount that does not respond, or a pipe that nothing writes to?", Timeout)

// Regular returns the content of a regular file, or of one that a link leads to. It fails
// for all other kinds of files and for more than limit bytes.
func Regular(path string, limit int64) ([]byte, error) { return RegularWith(os.Open, path, limit) }

// Opener opens a file for reading, like os.Open.
type Opener func(path string) (*os.File, error)

// RegularWith is Regular with another way to open the file.
func RegularWith(open Opener, path string, limit int64) ([]byte, error) {
	return Within(path, func() ([]byte, error) {
		info, err := os.Stat(path)
		switch {
		case err != nil:
			return nil, err
		case !info.IsDir() && !info.Mode().IsRegular():
			return nil, &fs.PathError{Op: "read", Path: path, Err: errors.New("it is a pipe, a socket or a device, not a regular file")}
		}
		return read(open, path, limit)
	})
}

// Trusted is RegularWith for a file that decides what a job does or who gets access. For root, it fails if every account
// can change the file.
func Trusted(open Opener, path string, limit int64) ([]byte, error) {
	return RegularWith(func(path string) (*os.File, error) {
		if err := safefile.CheckWriters(path); err != nil {
			return nil, &fs.PathError{Op: "read", Path: path, Err: err}
		}
		return open(path)
	}, path, limit)
}

// Any is Regular for files of every kind but directories. It reads pipes up to their end.
func Any(path string, limit int64) ([]byte, error) {
	return Within(path, func() ([]byte, error) { return read(os.Open, path, limit) })
}

// Dir lists a directory by name.
func Dir(path string) ([]os.DirEntry, error) {
	return Within(path, func() ([]os.DirEntry, error) { return os.ReadDir(path) })
}

// Stat is os.Stat with a time limit.
func Stat(path string) (fs.FileInfo, error) {
	return Within(path, func() (fs.FileInfo, error) { return os.Stat(path) })
}

func read(open Opener, path string, limit int64) ([]byte, error) {
	f, err := open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	fail := func(reason string) ([]byte, error) {
		return nil, &fs.PathError{Op: "read", Path: path, Err: errors.New(reason)}
	}
	tooLarge := func() ([]byte, error) { return fail(fmt.Sprintf("it is larger than the limit of %d MiB", limit>>20)) }
	switch {
	case info.IsDir():
		return fail("it is a directory")
	case info.Size() > limit:
		return tooLarge()
	}
	// With room for the whole file, its text is not copied while it is read.
	text := bytes.NewBuffer(make([]byte, 0, info.Size()+bytes.MinRead))
	if _, err := text.ReadFrom(io.LimitReader(f, limit+1)); err != nil {
		return nil, err
	}
	if int64(text.Len()) > limit {
		return tooLarge()
	}
	return text.Bytes(), nil
}
