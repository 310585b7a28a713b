package watch

import (
	"context"
	"crypto/sha256"
	"errors"
	"io/fs"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/internal/retry"
)

// Stamps holds the fingerprints of the files of one load. The zero value has none.
type Stamps struct {
	states map[string]fileState // by path
	links  readfile.Links
}

// fileState is a fingerprint used to detect changes to a file.
type fileState struct {
	exists   bool
	modified time.Time
	size     int64
	mode     fs.FileMode
	owner    uint32            // user ID: a crontab can be refused for it
	target   string            // what a symbolic link leads to: projected volumes swap links
	sum      [sha256.Size]byte // of the content, unless version is set
	version  readfile.Version  // of a large file
}

// Add takes the fingerprint of a file. It reads a small file: an edit can keep the size and the modification time.
// It first waits up to writerWait for a process that is still writing the file.
func (s *Stamps) Add(path string) {
	state := stateOf(path, &s.links)
	if state.mode.IsRegular() && time.Since(state.modified).Abs() < writerWait && isBeingWritten(path) {
		ctx, cancel := context.WithTimeout(context.Background(), writerWait)
		defer cancel()
		retry.Until(ctx, func() bool { return !isBeingWritten(path) })
		state = stateOf(path, &s.links)
	}
	if s.states == nil {
		s.states = map[string]fileState{}
	}
	s.states[path] = state
}

const writerWait = 10 * time.Second

// isBeingWritten is hasWriter with a time limit.
func isBeingWritten(path string) bool {
	written, _ := readfile.Within(path, func() (bool, error) { return hasWriter(path), nil }) // the read reports a timeout
	return written
}

// Changed reports whether any file differs from its fingerprint.
func (s *Stamps) Changed() bool {
	var links readfile.Links
	for path, was := range s.states {
		if stateOf(path, &links) != was {
			return true
		}
	}
	return false
}

func stateOf(name string, links *readfile.Links) (state fileState) {
	info, err := readfile.Stat(name)
	if err != nil {
		return fileState{exists: !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, readfile.ErrTimeout)}
	}
	state.exists, state.mode = true, info.Mode()
	if info.IsDir() || state.mode.IsRegular() { // a pipe changes by being used
		state.modified, state.size = info.ModTime(), info.Size()
	}
	state.target, _ = links.Resolve(name) // after an error, the other fields detect changes
	state.owner, _ = config.FileOwner(info)
	if version, isLarge := readfile.VersionOfLarge(name, info); isLarge {
		state.version = version
	} else if state.mode.IsRegular() {
		if text, err := readfile.Regular(name, config.MaxFileSize); err == nil {
			state.sum = sha256.Sum256(text)
		}
	}
	return state
}
