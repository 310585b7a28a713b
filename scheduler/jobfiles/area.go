package jobfiles

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

const areaPrefix = "yacron2-files-"

// DefaultParents returns the directories for copies, in order of preference.
//
// The system does not clean /var/cache, and programs there may usually be executed, unlike in /run. systemd creates the
// first directory for a service with CacheDirectory. /dev/shm is for containers with a read-only root.
func DefaultParents() []string {
	if runtime.GOOS == "windows" {
		return []string{os.TempDir()}
	}
	return []string{"/var/cache/yacron2", "/var/cache", os.TempDir(), "/var/tmp", "/dev/shm"}
}

// area is the directory with the copies of one agent process.
type area struct {
	path   string
	dir    *os.File    // holds the lock, which also keeps systemd-tmpfiles out
	info   fs.FileInfo // of dir
	copies int         // the number of copies made so far, which names the gates

	// newest has the latest file of each version, to which the next copy can link.
	newest map[fileVersion]placedFile
}

func newArea(parent string) (*area, error) {
	parent, err := filepath.Abs(parent)
	if err != nil {
		return nil, err
	}
	if err := checkParent(parent); err != nil {
		return nil, err
	}
	a := &area{newest: map[fileVersion]placedFile{}}
	if a.path, err = os.MkdirTemp(parent, areaPrefix); err != nil {
		return nil, err
	}
	if a.dir, err = openLocked(a.path); err == nil {
		a.info, err = a.dir.Stat()
	}
	if err == nil {
		err = os.Chmod(a.path, 0o711) //nolint:gosec // Other accounts must reach their gates.
	}
	if err != nil {
		a.close()
		return nil, err
	}
	return a, nil
}

// isInPlace reports whether the path still leads to the area. Once an area in /tmp is deleted, any account can create a
// directory with its name.
func (a *area) isInPlace() bool {
	info, err := os.Lstat(a.path)
	return err == nil && os.SameFile(info, a.info)
}

// close releases the lock, and removes the area if it is empty.
func (a *area) close() {
	a.dir.Close()
	_ = os.Remove(a.path)
}

// closeIfEmpty closes the area if it is empty or gone, and reports whether it has done so.
func (a *area) closeIfEmpty() bool {
	if a.isInPlace() && os.Remove(a.path) != nil {
		return false
	}
	a.dir.Close()
	return true
}

// gateNames returns the names of the area's gates. It includes the gates of which only the inventory is left.
func (a *area) gateNames() (names []string) {
	entries, _ := os.ReadDir(a.path) // What cannot be read stays.
	for _, entry := range entries {
		name := strings.TrimSuffix(strings.TrimSuffix(entry.Name(), inventoryEnding), keptEnding)
		if entry.IsDir() || name != entry.Name() {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// setDirModes sets the mode of a directory and of all directories below it.
func setDirModes(top string, mode fs.FileMode) error {
	return filepath.WalkDir(top, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		return os.Chmod(path, mode) //nolint:gosec // Only this account can change these directories.
	})
}
