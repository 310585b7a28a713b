package agent

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/fsnotify/fsnotify"

	"github.com/yacron2/yacron2/agent/config"
)

const (
	// settleTime is the debounce delay. Editors and deployment tools write files in several steps.
	settleTime = 200 * time.Millisecond
	// settleLimit bounds the wait if files change continuously.
	settleLimit = 2 * time.Second
	// checkInterval is the polling interval. Network file systems send no change notifications.
	checkInterval = time.Minute
)

// watcher reads the configuration again when one of its files changes.
type watcher struct {
	agent  *Agent
	notify *fsnotify.Watcher // nil if notifications are unavailable; polling still works
	paths  watchPaths        // guarded by Agent.change
	cancel context.CancelFunc
	done   sync.WaitGroup
}

// watched lists the files whose changes trigger a reload.
func (a *Agent) watched() []string { return watchedFiles(a.opts, a.config.Load()) }

// watchedFiles lists the paths in opts and the files read for cfg.
func watchedFiles(opts Options, cfg *config.Config) []string {
	return slices.Concat(opts.ConfigDirs, opts.ConfigFiles, cfg.Files)
}

// startWatch starts the goroutine that reloads after file changes.
func (a *Agent) startWatch() {
	ctx, cancel := context.WithCancel(context.Background())
	notify, err := fsnotify.NewWatcher()
	if err != nil {
		a.log.Warn("cannot watch configuration files; polling every minute instead", "error", err)
	}
	w := &watcher{agent: a, notify: notify, cancel: cancel}
	a.watch = w
	a.rewatch()
	w.done.Go(func() { w.run(ctx) })
}

// stop ends the watch and waits for its goroutine.
func (w *watcher) stop(context.Context) error {
	w.cancel()
	w.done.Wait()
	if w.notify == nil {
		return nil
	}
	return w.notify.Close()
}

// rewatch updates the watch list for the current configuration. It watches directories, because files
// are often replaced by a rename.
func (a *Agent) rewatch() {
	w := a.watch
	if w == nil || w.notify == nil {
		return
	}
	w.paths = newWatchPaths(a.config.Load())
	wanted := maps.Clone(w.paths.dirs)
	for _, have := range w.notify.WatchList() {
		if _, ok := wanted[have]; !ok {
			_ = w.notify.Remove(have)
		}
		delete(wanted, have)
	}
	for folder := range wanted {
		if err := w.notify.Add(folder); err != nil && !errors.Is(err, fs.ErrNotExist) {
			a.log.Debug("cannot watch directory", "folder", folder, "error", err)
		}
	}
}

// matters reports whether an event for a path can affect the configuration. After a failed reload
// any event can, because the files of the rejected configuration are unknown.
func (w *watcher) matters(path string) bool {
	w.agent.change.Lock()
	defer w.agent.change.Unlock()
	return w.agent.loaded.Load().Failure != nil || w.paths.match(path)
}

func (w *watcher) run(ctx context.Context) {
	var events <-chan fsnotify.Event
	var faults <-chan error
	if w.notify != nil {
		events, faults = w.notify.Events, w.notify.Errors
	}
	check := time.NewTicker(checkInterval)
	defer check.Stop()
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
			if !w.matters(event.Name) {
				continue
			}
			now := time.Now()
			if settled == nil {
				first = now
			}
			settled = time.After(max(0, min(settleTime, settleLimit-now.Sub(first))))
		case err := <-faults:
			if err != nil {
				w.agent.log.Debug("file events were lost; checking all files", "error", err)
				settled = time.After(0)
			}
		case <-settled:
			settled = nil
			w.reloadIfChanged(ctx, TriggerFile)
		case <-check.C:
			w.reloadIfChanged(ctx, TriggerCheck)
		}
	}
}

// reloadIfChanged reloads if a file has changed since it was read. The periodic check also retries a
// failed reload, whose cause may be outside the files, and enables jobs whose account exists again.
func (w *watcher) reloadIfChanged(ctx context.Context, trigger Trigger) {
	a := w.agent
	a.change.Lock()
	seen := a.seen
	stopped := a.stopped
	a.change.Unlock()
	failed := a.loaded.Load().Failure != nil
	if stopped {
		return
	}
	if maps.Equal(seen, stampFiles(a.watched())) &&
		(trigger != TriggerCheck || !failed && !config.AccountsReturned(a.config.Load())) {
		return
	}
	// reloadFor logs its errors.
	_ = a.reloadFor(ctx, trigger)
}
