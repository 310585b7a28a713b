package pki

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

const (
	certMode fs.FileMode = 0o644
	keyMode  fs.FileMode = 0o600
)

// Write stores the pair in two PEM files, the key first. Each file is replaced atomically. If one
// exists and overwrite is false, nothing is written and the error matches fs.ErrExist.
func (p *Pair) Write(certFile, keyFile string, overwrite bool) error {
	keyPEM, err := p.KeyPEM()
	if err != nil {
		return err
	}
	if !overwrite {
		for _, name := range []string{keyFile, certFile} {
			if _, err := os.Lstat(name); err == nil {
				return &fs.PathError{Op: "write", Path: name, Err: fs.ErrExist}
			} else if !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	if err := WriteFile(keyFile, keyPEM, keyMode); err != nil {
		return err
	}
	return WriteFile(certFile, p.CertPEM(), certMode)
}

// WriteFile is ReplaceFile for a content in memory.
func WriteFile(name string, data []byte, mode fs.FileMode) error {
	return ReplaceFile(name, mode, func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	})
}

// ReplaceFile replaces name by a complete new file, which write fills. After an error, an existing file is unchanged.
// The content is synced before the rename: otherwise a crash could leave an empty file under the final name.
// A link at name is replaced. The caller checks those in its directory, with package safefile.
func ReplaceFile(name string, mode fs.FileMode, write func(io.Writer) error) (err error) {
	f, err := os.CreateTemp(filepath.Dir(name), "."+filepath.Base(name)+".*")
	if err != nil {
		return &fs.PathError{Op: "write", Path: name, Err: errors.Unwrap(err)} // without the temporary name
	}
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("write %s: %w", name, err), os.Remove(f.Name()))
		}
	}()
	if err = errors.Join(write(f), f.Chmod(mode), f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := os.Rename(f.Name(), name); err != nil {
		return err
	}
	if dir, err := os.Open(filepath.Dir(name)); err == nil {
		_, _ = dir.Sync(), dir.Close() // not all systems can sync a directory
	}
	return nil
}
