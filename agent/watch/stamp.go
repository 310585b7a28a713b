package watch

import (
	"crypto/sha256"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/readfile"
)

// Stamps holds the fingerprints of files, by path.
type Stamps map[string]fileState

// fileState is a fingerprint used to detect changes to a file.
type fileState struct {
	exists   bool
	modified time.Time
	size     int64
	mode     fs.FileMode
	owner    uint32            // user ID: a crontab can be refused for it
	target   string            // what a symbolic link leads to: projected volumes swap links
	sum      [sha256.Size]byte // of the content
}

// Stamp reads every file: an edit can keep the size and the modification time.
func Stamp(files []string) Stamps {
	stamps := make(Stamps, len(files))
	for _, name := range files {
		stamps[name] = stateOf(name)
	}
	return stamps
}

// Before removes the files that were modified after an instant, so that they count as changed, and returns s.
func (s Stamps) Before(at time.Time) Stamps {
	maps.DeleteFunc(s, func(_ string, state fileState) bool { return state.modified.After(at) })
	return s
}

func stateOf(name string) (state fileState) {
	text, err := readfile.Regular(name, config.MaxFileSize)
	if errors.Is(err, readfile.ErrTimeout) {
		return state // Stat would block as well
	}
	if err == nil {
		state.sum = sha256.Sum256(text)
	}
	info, err := os.Stat(name)
	if state.exists = !errors.Is(err, fs.ErrNotExist); err == nil {
		state.modified, state.size, state.mode = info.ModTime(), info.Size(), info.Mode()
		state.target, _ = filepath.EvalSymlinks(name) // after an error, the other fields detect changes
		state.owner, _ = config.FileOwner(info)
	}
	return state
}
