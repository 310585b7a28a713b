// Package jobfiles gives runs the files that belong to their jobs. A [Set] holds the files of one job in memory, and
// [Copies] writes each Set to the disk once for each account that runs it.
//
// A copy has this path:
//
//	PARENT/yacron2-files-RANDOM/NUMBER/files
//
// The directory yacron2-files-RANDOM is called an area. It belongs to one agent process, which keeps it locked. The
// directory NUMBER is called a gate, because only the accounts of the agent and of the job can enter it. The files behind
// the gate belong to the agent's account and are readable by all, so the copies for different accounts can share them by
// hard links.
//
// An area without a lock is a leftover of an earlier agent. The next agent locks it, and removes it when the runs of the
// earlier agent have ended.
//
// A read-only mode does not stop root, so a job may save its work in its copy. The agent therefore deletes only the files
// that it has written itself, which it lists in an inventory beside each gate. A copy with any other file is [Kept].
package jobfiles

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
)

// Variable is the environment variable in which a run finds Copy.Dir.
const Variable = "YACRON2_FILES"

// File is one file of a job. Jobs share Files, which must not be changed.
type File struct {
	Name    string // relative to the configuration directory, with slashes
	Content []byte `json:"-"`
	Sum     string // of Content
}

// NewFile returns a File with its Sum.
func NewFile(name string, content []byte) *File {
	sum := sha256.Sum256(content)
	return &File{Name: name, Content: content, Sum: hex.EncodeToString(sum[:])}
}

// Set holds the files of a job. It must not be changed.
type Set struct {
	Dir   string  // the directory of the file that defines the job, written like a File.Name
	Files []*File // sorted by name
	Sum   string  // of Dir, and of the names and contents of Files
}

// NewSet returns the Set of some files, which may contain duplicates.
func NewSet(dir string, files []*File) *Set {
	files = slices.SortedFunc(slices.Values(files), func(a, b *File) int { return strings.Compare(a.Name, b.Name) })
	files = slices.CompactFunc(files, func(a, b *File) bool { return a.Name == b.Name })
	hash := sha256.New()
	_, _ = fmt.Fprintf(hash, "%s\x00", dir) // A hash does not fail.
	for _, f := range files {
		_, _ = fmt.Fprintf(hash, "%s\x00%s", f.Name, f.Sum)
	}
	return &Set{Dir: dir, Files: files, Sum: hex.EncodeToString(hash.Sum(nil))}
}

// All returns the files of a Set, which may be nil.
func (s *Set) All() []*File {
	if s == nil {
		return nil
	}
	return s.Files
}

// File returns the file with a name, or nil. s may be nil.
func (s *Set) File(name string) *File {
	i, found := slices.BinarySearchFunc(s.All(), name, func(f *File, name string) int { return strings.Compare(f.Name, name) })
	if !found {
		return nil
	}
	return s.Files[i]
}

// Equal reports whether two Sets, which may be nil, have the same files.
func (s *Set) Equal(other *Set) bool {
	if s == nil || other == nil {
		return s == other
	}
	return s.Sum == other.Sum
}
