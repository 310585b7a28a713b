package jobfiles

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"time"
)

// readOnly is the mode of all files and directories behind a gate. Git and ConfigMaps often lose the execute permission,
// so every file gets it.
const readOnly = 0o555

// filesDir is the name of the directory inside a gate that contains the job's files.
const filesDir = "files"

// Copy is a Set on the disk.
type Copy struct {
	gate
	key   key
	dir   string // Set.Dir
	files []placedFile
}

// Path returns the absolute path of a file in the copy. name is a File.Name.
func (c *Copy) Path(name string) string {
	return filepath.Join(c.path, filesDir, filepath.FromSlash(name))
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

// withdraw keeps later copies from linking to the files of this one.
func (c *Copy) withdraw() {
	for _, f := range c.files {
		if c.area.newest[f.version].path == f.path {
			delete(c.area.newest, f.version)
		}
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
	return err == nil && os.SameFile(info, f.info) && info.Mode() == f.info.Mode() && stampOf(info) == stampOf(f.info)
}

// write makes a copy in the area.
func (a *area) write(n Need) (*Copy, error) {
	a.copies++
	c := &Copy{area: a, path: filepath.Join(a.path, strconv.Itoa(a.copies)), Jobs: n.Jobs, key: n.key(), dir: n.Set.Dir}
	if err := c.fill(n); err != nil {
		c.withdraw()
		c.discard()
		return nil, err
	}
	return c, nil
}

// fill writes the files. The job's account can enter the gate only after all files are there.
func (c *Copy) fill(n Need) error {
	if err := os.Mkdir(c.path, 0o700); err != nil {
		return err
	}
	if err := os.MkdirAll(c.Dir(), 0o700); err != nil {
		return err
	}
	stamps := make(map[string]stamp)
	for _, f := range n.files() {
		placed, err := c.area.place(f, c.Path(f.Name))
		if err != nil {
			return err
		}
		c.files = append(c.files, placed)
		stamps[path.Join(filesDir, f.Name)] = stampOf(placed.info)
	}
	c.Files = stamps
	if err := c.saveInventory(); err != nil {
		return err
	}
	if err := setDirModes(c.Path("."), readOnly); err != nil {
		return err
	}
	if n.UID == os.Geteuid() {
		return nil
	}
	return admit(c.path, n.UID)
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

// writeFile creates a file of a copy. It sets the mode first, because isOwn recognises the files of an unfinished copy by it.
func writeFile(path string, content []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	err = f.Chmod(readOnly)
	if err == nil {
		_, err = f.Write(content)
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	// File times are coarse. Without an earlier time, a write by a job that starts at once might not change the stamp.
	return os.Chtimes(path, time.Time{}, time.Now().Add(-time.Minute))
}
