package output

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// File is the unit in which output is removed: the output of one run, or a job's short outputs of one day.
type File struct {
	Job    string    // the name of the job's folder
	Run    string    // a run ID, or the name of a day's file
	At     time.Time // the time of the last write
	Size   int64     // bytes on disk
	Failed bool      // its runs have not succeeded, or their outcome is unknown
}

// onDisk rounds the size of a file up to the block size of common file systems.
func onDisk(size int64) int64 { return (size + 4095) &^ 4095 }

// Size returns the disk usage of all output in bytes, including runs in progress. The first call reads all folders.
func (s *Store) Size() int64 {
	s.scanned.Do(func() { _, _ = s.List() }) // Unreadable files are not counted.
	return s.size.Load()
}

// List returns the readable files of the runs that have ended. It also recalculates Size.
func (s *Store) List() (files []File, err error) {
	before := s.size.Load()
	total := int64(0)
	folders, err := os.ReadDir(s.cfg.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	for _, folder := range folders {
		if !folder.IsDir() {
			continue
		}
		total += onDisk(1)
		for _, f := range s.listJob(folder.Name()) {
			total += f.Size
			if s.writer(f.Run) == nil {
				files = append(files, f)
			}
		}
	}
	s.size.Add(total - before)
	return files, err
}

func (s *Store) listJob(folder string) (files []File) {
	entries, _ := os.ReadDir(filepath.Join(s.cfg.Dir, folder)) // the other folders must be pruned regardless
	for _, e := range entries {                                // The entries are sorted, so the files of a run are adjacent.
		name := e.Name()
		if id, _, _ := strings.Cut(name, "."); validID(id) {
			name = id
		}
		if len(files) == 0 || files[len(files)-1].Run != name {
			files = append(files, File{Job: folder, Run: name, Failed: true})
		}
		f := &files[len(files)-1]
		size, at := usage(filepath.Join(s.cfg.Dir, folder, e.Name()))
		f.Size += size
		if at.After(f.At) {
			f.At = at
		}
		f.Failed = f.Failed && !strings.HasSuffix(e.Name(), suffixSuccess)
	}
	return files
}

// usage returns the bytes on disk of a file or folder, and when it was last written.
func usage(path string) (size int64, at time.Time) {
	_ = filepath.WalkDir(path, func(_ string, e fs.DirEntry, _ error) error {
		if e == nil {
			return nil // it is gone
		}
		if info, err := e.Info(); err == nil {
			size += onDisk(info.Size())
			if info.ModTime().After(at) {
				at = info.ModTime()
			}
		}
		return nil
	})
	return size, at
}

// Remove deletes a file that List has returned.
func (s *Store) Remove(f File) (err error) {
	p := runPaths{filepath.Join(s.cfg.Dir, f.Job), f.Run}
	suffixes := []string{""}
	if validID(f.Run) {
		suffixes = []string{suffixParts, suffixTemp, suffixOther, suffixSuccess}
	}
	for _, suffix := range suffixes {
		err = errors.Join(err, s.remove(p.file(suffix)))
	}
	_ = os.Remove(p.folder) // only if it is empty
	return err
}

func (s *Store) remove(path string) error {
	size, _ := usage(path)
	err := os.RemoveAll(path)
	if err == nil {
		s.size.Add(-size)
	}
	return err
}
