package jobfiles

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// readOnly is the mode of all files and directories behind a gate. Git and ConfigMaps often lose the execute permission,
// so every file gets it.
const readOnly = 0o555

// Every start checks the first alwaysChecked files of its copy. To keep frequent starts cheap, the other files are
// checked only once in checkAllEvery.
const (
	alwaysChecked = 32
	checkAllEvery = time.Minute
)

// Copy is a Set on the disk.
type Copy struct {
	key     key
	area    *area
	gate    string
	dir     string // Set.Dir
	files   []placedFile
	checked atomic.Pointer[time.Time] // when all files were last found unchanged
}

// Path returns the absolute path of the file with a File.Name.
func (c *Copy) Path(name string) string {
	return filepath.Join(c.gate, "files", filepath.FromSlash(name))
}

// Dir returns the directory that stands for that of the job's definition.
func (c *Copy) Dir() string { return c.Path(c.dir) }

// isIntact reports whether the copy is as it was written. A cleaner of temporary files or a privileged job may have
// damaged it.
func (c *Copy) isIntact() bool {
	if !c.area.isInPlace() {
		return false
	}
	now := time.Now()
	files := c.files
	if now.Sub(*c.checked.Load()) < checkAllEvery {
		files = files[:min(len(files), alwaysChecked)]
	} else {
		c.checked.Store(&now)
	}
	for _, f := range files {
		if !f.isUnchanged() {
			return false
		}
	}
	return true
}

func (c *Copy) remove() {
	maps.DeleteFunc(c.area.newest, func(_ string, f placedFile) bool { return strings.HasPrefix(f.path, c.Path(".")) })
	if c.area.isInPlace() {
		removeTree(c.gate)
	}
}

// placedFile is a file of a Copy, with its state after it was written.
type placedFile struct {
	path string
	info fs.FileInfo
}

func (f placedFile) isUnchanged() bool {
	info, err := os.Lstat(f.path)
	return err == nil && os.SameFile(info, f.info) && info.Size() == f.info.Size() && info.ModTime().Equal(f.info.ModTime())
}

// write makes a copy in the area.
func (a *area) write(n Need) (*Copy, error) {
	a.copies++
	c := &Copy{key: n.key(), area: a, gate: filepath.Join(a.path, strconv.Itoa(a.copies)), dir: n.Set.Dir}
	c.checked.Store(new(time.Now()))
	if err := c.fill(n); err != nil {
		c.remove()
		return nil, err
	}
	return c, nil
}

// fill writes the files, and opens the gate last.
func (c *Copy) fill(n Need) error {
	if err := os.Mkdir(c.gate, 0o700); err != nil {
		return err
	}
	if err := os.MkdirAll(c.Dir(), 0o700); err != nil {
		return err
	}
	for _, f := range n.files() {
		placed, err := c.area.place(f, c.Path(f.Name))
		if err != nil {
			return err
		}
		c.files = append(c.files, placed)
	}
	if err := setDirModes(c.Path("."), readOnly); err != nil {
		return err
	}
	if n.UID == os.Geteuid() {
		return nil
	}
	return admit(c.gate, n.UID)
}

// place creates a file. It links to an equal file if it can, because many jobs may share a large library.
func (a *area) place(f *File, path string) (placed placedFile, err error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return placed, err
	}
	equal, known := a.newest[f.Sum]
	if !known || !equal.isUnchanged() || os.Link(equal.path, path) != nil {
		if err := writeFile(path, f.Content); err != nil {
			return placed, err
		}
	}
	placed.path = path
	if placed.info, err = os.Lstat(path); err == nil {
		a.newest[f.Sum] = placed
	}
	return placed, err
}

func writeFile(path string, content []byte) error {
	if err := os.WriteFile(path, content, 0o600); err != nil {
		return err
	}
	return os.Chmod(path, readOnly) //nolint:gosec // The gate keeps other accounts out.
}
