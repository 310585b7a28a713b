package readfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"time"
)

// probeTimeout is how long a directory may take to respond after a file below it has timed out.
const probeTimeout = time.Second

// blocked holds, by path, the channels of calls that have timed out. Nothing can end a
// system call that waits for a dead mount; this keeps retries from adding a thread each.
var blocked sync.Map

// Within returns the result of f, which accesses path, or ErrTimeout after Timeout. f then continues in the background,
// and calls for the same path fail immediately until f has returned. If a parent directory hangs too, the same applies
// to all paths below that directory, so that a mount with many files causes only one wait.
func Within[T any](path string, f func() (T, error)) (T, error) {
	wasBlocked := isBlocked(path)
	value, err := within(Timeout, path, f)
	if errors.Is(err, ErrTimeout) && !wasBlocked {
		probe(filepath.Dir(path), os.Stat)
	}
	return value, err
}

// probe marks the topmost unresponsive directory on the way to dir as blocked.
func probe(dir string, stat func(string) (fs.FileInfo, error)) {
	parent := filepath.Dir(dir)
	if parent == dir {
		return
	}
	probe(parent, stat)
	_, _ = within(probeTimeout, dir, func() (fs.FileInfo, error) { return stat(dir) }) // only a timeout matters
}

// isBlocked reports whether a call for path or for one of its parent directories has timed out, and still hangs.
func isBlocked(path string) bool {
	for hung, ended := range blocked.Range { // There is usually none.
		select {
		case <-ended.(chan struct{}):
			blocked.CompareAndDelete(hung, ended)
		default:
			if isAtOrBelow(path, hung.(string)) {
				return true
			}
		}
	}
	return false
}

func isAtOrBelow(path, dir string) bool {
	parent := filepath.Dir(path)
	return path == dir || parent != path && isAtOrBelow(parent, dir)
}

// within is Within with a given limit, and without probing the parent directories.
func within[T any](limit time.Duration, path string, f func() (T, error)) (T, error) {
	var none T
	timeout := &fs.PathError{Op: "read", Path: path, Err: ErrTimeout}
	if isBlocked(path) {
		return none, timeout
	}
	var value T
	var err error
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		value, err = f()
	}()
	// A ticker drops the ticks that this process misses while it is frozen or waits for a processor. That time says
	// nothing about the file.
	const ticks = 10
	ticker := time.NewTicker(limit / ticks)
	defer ticker.Stop()
	for range ticks {
		select {
		case <-ended:
			return value, err
		case <-ticker.C:
			runtime.Gosched() // Timers take precedence over f if it is waiting for a processor.
		}
	}
	blocked.Store(path, ended)
	return none, timeout
}
