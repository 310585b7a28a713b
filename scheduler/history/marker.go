package history

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/internal/boltfile"
)

// marker stores the time up to which jobs may have started without a stored grant. Jobs keep starting when neither the log
// nor the database can be written, because one of them may be the job that frees the disk. The next agent turns the
// marker into a fence, so that it does not repeat these starts; see LocalKV.Fence.
//
// The marker is an empty file, such as history.db.marker-1767225600000, whose name ends with the time in Unix
// milliseconds. Renaming a file is atomic and needs no data block, so it works on a full disk. A cleared marker has the
// time 0, which keeps its inode reserved.
type marker struct {
	prefix string // the path without the time
	until  int64
}

// openMarker finds or creates the marker of a history file.
func openMarker(path string) (*marker, error) {
	m := &marker{prefix: path + ".marker-"}
	files, err := os.ReadDir(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		digits, isMarker := strings.CutPrefix(file.Name(), filepath.Base(m.prefix))
		if until, err := strconv.ParseInt(digits, 10, 64); isMarker && err == nil {
			m.keepNewer(until)
		}
	}
	_ = m.create(m.until) // set tries again.
	return m, nil
}

// keepNewer takes in a marker file. If there are several, as after a restore, only the newest is kept.
func (m *marker) keepNewer(until int64) {
	if until != m.until {
		_ = os.Remove(m.path(min(m.until, until)))
		m.until = max(m.until, until)
	}
}

func (m *marker) path(until int64) string { return m.prefix + strconv.FormatInt(until, 10) }

func (m *marker) create(until int64) error { return os.WriteFile(m.path(until), nil, 0o600) }

// time returns the marker's time, or the zero time if the marker is cleared.
func (m *marker) time() time.Time {
	if m.until == 0 {
		return time.Time{}
	}
	return time.UnixMilli(m.until)
}

// advance durably moves the marker forward to the given time.
func (m *marker) advance(to time.Time) error { return m.set(max(m.until, to.UnixMilli())) }

// clear is called once the database contains all grants. If it fails, the next commit tries again.
func (m *marker) clear() {
	if m.until != 0 {
		_ = m.set(0)
	}
}

func (m *marker) set(until int64) error {
	err := os.Rename(m.path(m.until), m.path(until))
	if errors.Is(err, fs.ErrNotExist) {
		err = m.create(until)
	}
	if err != nil {
		return err
	}
	m.until = until
	return boltfile.SyncDir(filepath.Dir(m.prefix))
}
