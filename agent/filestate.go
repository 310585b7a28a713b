package agent

import (
	"crypto/sha256"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/readfile"
)

// fileState is a fingerprint used to detect changes to a file.
type fileState struct {
	exists   bool
	modified time.Time
	size     int64
	mode     fs.FileMode
	owner    uint32            // user ID: a crontab can be refused for it
	target   string            // what a symbolic link leads to: projected volumes swap links
	sum      [sha256.Size]byte // of the content; only in what stampFiles returns
}

// stampFiles reads every file: an edit can keep the size and the modification time.
func stampFiles(files []string) map[string]fileState {
	stamps := make(map[string]fileState, len(files))
	for _, name := range files {
		text, err := readfile.Regular(name, config.MaxFileSize)
		if errors.Is(err, readfile.ErrTimeout) {
			stamps[name] = fileState{} // looking at it would block as well
			continue
		}
		state := stateOf(name)
		if err == nil {
			state.sum = sha256.Sum256(text)
		}
		stamps[name] = state
	}
	return stamps
}

// stateOf returns a file's metadata without reading its content.
func stateOf(name string) fileState {
	info, err := os.Stat(name)
	if err != nil {
		return fileState{exists: !errors.Is(err, fs.ErrNotExist)}
	}
	// If EvalSymlinks fails, target is empty and only the other fields detect changes.
	target, _ := filepath.EvalSymlinks(name)
	owner, _ := config.FileOwner(info)
	return fileState{exists: true, modified: info.ModTime(), size: info.Size(), mode: info.Mode(), owner: owner, target: target}
}
