// Package watch detects changes to the files of a configuration. [Start] returns a [Watcher], which triggers a
// check after file system events and at regular intervals. [Stamps] holds file fingerprints that show whether
// anything has really changed.
package watch

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"sync"
	"time"

	"github.com/fsnotify/fsnotify"
	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/readfile"
)

const (
	// settleTime is the debounce delay. Editors and deployment tools write files in several steps.
	settleTime = 200 * time.Millisecond
	// settleLimit bounds the wait if files change continuously.
	settleLimit = 2 * time.Second
	// checkInterval is the polling interval. Network file systems send no change notifications.
	checkInterval = time.Minute
)

// Watcher watches directories, because files are often replaced by a rename.
type Watcher struct {
	log    hclog.Logger
	notify *fsnotify.Watcher // nil if notifications are unavailable; polling still works
	paths  watchPaths
	dirs   map[string]fs.FileInfo // what the watched paths led to at the last call of Watch
	added  chan struct{}          // signalled by Watch
	cancel context.CancelFunc
	done   sync.WaitGroup
}

// Start calls check periodically, and after events for which matters holds have settled.
func Start(log hclog.Logger, matters func(path string) bool, check func(ctx context.Context, periodic bool)) *Watcher {
	ctx, cancel := context.WithCancel(context.Background())
	events, err := fsnotify.NewWatcher()
	if err != nil {
		log.Warn("cannot watch configuration files; polling every minute instead", "error", err)
	}
	w := &Watcher{log: log, notify: events, added: make(chan struct{}, 1), cancel: cancel}
	w.done.Go(func() { w.run(ctx, matters, check) })
	return w
}

// Stop ends the watch and waits for its goroutine.
func (w *Watcher) Stop(context.Context) error {
	w.cancel()
	w.done.Wait()
	if w.notify == nil {
		return nil
	}
	return w.notify.Close()
}

// Watch replaces the watched directories by those of cfg. A check follows, because a file may have changed before
// its directory was watched. Watch must not run concurrently with Match.
func (w *Watcher) Watch(cfg *config.Config) {
	if w.notify == nil {
		return
	}
	w.paths = newWatchPaths(cfg)
	before := w.dirs
	w.dirs = map[string]fs.FileInfo{}
	wanted := maps.Clone(w.paths.dirs)
	for dir := range w.paths.dirs {
		info, err := readfile.Stat(dir)
		w.dirs[dir] = info // nil if it is missing
		if errors.Is(err, readfile.ErrTimeout) {
			delete(wanted, dir) // Adding a watch would hang too. Polling notices when the mount responds again.
		}
	}
	for _, have := range w.notify.WatchList() {
		// A watch stays with its directory when one above it is renamed.
		if os.SameFile(before[have], w.dirs[have]) {
			delete(wanted, have)
		} else {
			_ = w.notify.Remove(have)
		}
	}
	for folder := range wanted {
		if err := w.notify.Add(folder); err != nil && !errors.Is(err, fs.ErrNotExist) {
			w.log.Debug("cannot watch directory", "folder", folder, "error", err)
		}
	}
	if len(wanted) > 0 {
		notify.Send(w.added)
	}
}

// Match reports whether an event for a path can affect the watched configuration.
func (w *Watcher) Match(path string) bool { return w.paths.match(path) }

func (w *Watcher) run(ctx context.Context, matters func(string) bool, check func(context.Context, bool)) {
	var events <-chan fsnotify.Event
	var faults <-chan error
	if w.notify != nil {
		events, faults = w.notify.Events, w.notify.Errors
	}
	poll := time.NewTicker(checkInterval)
	defer poll.Stop()
	var settled <-chan time.Time
	var first time.Time // of the pending events
	for {
		select {
		case <-ctx.Done():
			return
		case event, ok := <-events:
			if !ok {
				events = nil
				continue
			}
			if !matters(event.Name) {
				continue
			}
			now := time.Now()
			if settled == nil {
				first = now
			}
			settled = time.After(max(0, min(settleTime, settleLimit-now.Sub(first))))
		case <-w.added:
			if settled == nil {
				first, settled = time.Now(), time.After(settleTime)
			}
		case err := <-faults:
			if err != nil {
				w.log.Debug("file events were lost; checking all files", "error", err)
				settled = time.After(0)
			}
		case <-settled:
			settled = nil
			check(ctx, false)
		case <-poll.C:
			check(ctx, true)
		}
	}
}
