package jobfiles

import (
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
)

// readOnly is the mode of all files and directories behind a gate. Git and ConfigMaps often lose the execute permission,
// so every file gets it.
const readOnly = 0o555

// Copy is a Set on the disk.
type Copy struct {
	key   key
	area  *area
	gate  string // the directory that only the job's account can enter
	dir   string // Set.Dir
	files []placedFile
}

// Path returns the absolute path of a file in the copy. name is a File.Name.
func (c *Copy) Path(name string) string {
	return filepath.Join(c.gate, "files", filepath.FromSlash(name))
}

// Dir returns the absolute path of Set.Dir in the copy.
func (c *Copy) Dir() string { return c.Path(c.dir) }

// isIntact reports whether the copy is as it was written. A cleaner of temporary files or a privileged job may have
// damaged it.
func (c *Copy) isIntact() bool {
	if !c.area.isInPlace() {
		return false
	}
	for _, f := range c.files {
		if !f.isUnchanged() {
			return false
		}
	}
	return true
}

func (c *Copy) remove() {
	for _, f := range c.files {
		if c.area.newest[f.version].path == f.path {
			delete(c.area.newest, f.version)
		}
	}
	if c.area.isInPlace() {
		removeTree(c.gate)
	}
}

// placedFile is a file of a Copy, with its state after it was written.
type placedFile struct {
	path    string
	info    fs.FileInfo
	version fileVersion
}

func (f placedFile) isUnchanged() bool {
	info, err := os.Lstat(f.path)
	return err == nil && os.SameFile(info, f.info) &&
		info.Mode() == f.info.Mode() && info.Size() == f.info.Size() && info.ModTime().Equal(f.info.ModTime())
}

// write makes a copy in the area.
func (a *area) write(n Need) (*Copy, error) {
	a.copies++
	c := &Copy{key: n.key(), area: a, gate: filepath.Join(a.path, strconv.Itoa(a.copies)), dir: n.Set.Dir}
	if err := c.fill(n); err != nil {
		c.remove()
		return nil, err
	}
	return c, nil
}

// fill writes the files. The job's account can enter the gate only after all files are there.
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

// fileVersion identifies the files that can be hard links to each other. They must have the same name, because a
// privileged job that writes to its empty log file must not fill all other empty files too.
type fileVersion struct{ name, sum string }

// place creates a file. It makes a hard link to the same file in a different copy if it can, because many jobs may share a
// large library.
func (a *area) place(f *File, path string) (placed placedFile, err error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return placed, err
	}
	version := fileVersion{f.Name, f.Sum}
	equal, known := a.newest[version]
	if !known || !equal.isUnchanged() || os.Link(equal.path, path) != nil {
		if err := writeFile(path, f.Content); err != nil {
			return placed, err
		}
	}
	placed.path, placed.version = path, version
	if placed.info, err = os.Lstat(path); err == nil {
		a.newest[version] = placed
	}
	return placed, err
}

func writeFile(path string, content []byte) error {
	if err := os.WriteFile(path, content, 0o600); err != nil {
		return err
	}
	return os.Chmod(path, readOnly) //nolint:gosec // The gate keeps other accounts out.
}
