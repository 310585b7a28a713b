package valuefile

import (
	"os"
	"path/filepath"
	"runtime"

	"github.com/yacron2/yacron2/internal/diskspace"
	"github.com/yacron2/yacron2/scheduler/run"
)

// A job whose values no step reads also gets a file of its own. A shared path such as /dev/null is not safe, because a
// job can rename another file to that path, or change its mode.

const unreadPrefix = "yacron2-unread-"

// Unavailable is the path for a run whose file could not be created. By convention, the directory never exists.
const Unavailable = "/nonexistent/yacron2-output"

// minFree is the number of bytes that must be free. An empty file can be created even if the job could not write to it.
const minFree = 64 << 10

// unreadParents returns the directories for unread files, in order of preference.
//
// Nearly every run gets such a file. /run is usually in memory, where the file costs much less than on a disk, and where
// a disk that hangs does not affect the run. Only root can write there. /dev/shm is for containers with a read-only root.
// It comes last, because systemd-logind deletes an account's files there when the account logs out.
func unreadParents() []string {
	if runtime.GOOS == "linux" {
		return []string{"/run", os.TempDir(), "/var/tmp", "/dev/shm"}
	}
	return []string{os.TempDir()}
}

// CreateUnread makes an empty file for a run whose values no step reads. It returns the path, or else Unavailable.
// The path follows from runID, so that a later agent can remove the file without a record of it.
func CreateUnread(runID string, user *run.Credential) string {
	for _, parent := range unreadParents() {
		dir, err := filepath.Abs(filepath.Join(parent, unreadPrefix+runID))
		if err != nil || diskspace.Of(parent).Free < minFree {
			continue
		}
		if err := os.Mkdir(dir, 0o700); err != nil {
			continue
		}
		if path, err := createFile(dir, user); err == nil {
			return path
		}
	}
	return Unavailable
}

// RemoveUnread deletes the file from CreateUnread and its directory, if the run has such a file.
func RemoveUnread(runID string) {
	for _, parent := range unreadParents() {
		dir := filepath.Join(parent, unreadPrefix+runID)
		if _, err := os.Lstat(dir); err == nil {
			removeDir(dir)
			return
		}
	}
}
