// Package boot records which crontabs have run their @reboot jobs since the machine booted. As with cron,
// these jobs run once per boot, not after an agent restart or an edit. The entry point is [Ran].
package boot

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/internal/pki"
)

type record struct {
	path string // a line with the boot, then one for each configured path; "" remembers nothing
	boot string // "" if every start of the agent counts as a boot

	// former is read if path does not exist, because the previous agent may not have had a data directory.
	former string
}

// Ran returns the configured paths whose @reboot jobs have run since the boot, and marks all paths as
// run. It does so before the jobs start: a duplicate run can do harm, while a job missed because of a
// crash runs after the next boot.
//
// The record is in the data directory or, without one, in the runtime directory, which is cleared at boot.
// If it cannot be written, that is tried again until stop is called.
func Ran(log hclog.Logger, dataDir string, roots []string) (done map[string]bool, stop func()) {
	r := record{boot: ID(), path: runtimePath()}
	if dataDir != "" {
		r.path, r.former = filepath.Join(dataDir, "reboot"), r.path
	}
	return r.ran(log, roots)
}

// runtimePath returns the path of the record of an agent without a data directory, or "".
func runtimePath() string {
	switch runtimeDir := os.Getenv("XDG_RUNTIME_DIR"); {
	case filepath.Base(os.Getenv("RUNTIME_DIRECTORY")) == "yacron2": // set by the unit, also with User=
		return filepath.Join(os.Getenv("RUNTIME_DIRECTORY"), "reboot")
	case os.Geteuid() == 0:
		return filepath.Join(systemRuntimeDir, "yacron2", "reboot")
	case runtimeDir != "":
		return filepath.Join(runtimeDir, "yacron2", "reboot")
	}
	return ""
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// cronPaths are the crontabs that cron reads. cronRan are the marker files that Debian's cron and
// cronie create after running @reboot jobs.
var (
	cronPaths = []string{"/etc/crontab", "/etc/cron.d", "/var/spool/cron/crontabs", "/var/spool/cron"}
	cronRan   = []string{"/run/crond.reboot", "/run/cron.reboot"}
)

func (r record) ran(log hclog.Logger, roots []string) (done map[string]bool, stop func()) {
	done = map[string]bool{}
	if r.boot == "" || len(roots) == 0 {
		return done, func() {}
	}
	if slices.ContainsFunc(cronRan, exists) {
		for _, path := range cronPaths {
			done[path] = true
		}
	}
	if r.path == "" {
		log.Warn("without a data directory, @reboot jobs of crontabs run again when the agent restarts")
		return done, func() {}
	}
	text, err := os.ReadFile(r.path)
	if errors.Is(err, fs.ErrNotExist) {
		text, err = os.ReadFile(r.former)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("cannot read which @reboot jobs have run since the boot", "error", err)
	}
	lines := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	if lines[0] != r.boot {
		lines = []string{r.boot}
	}
	for _, root := range lines[1:] {
		done[root] = true
	}
	for _, root := range roots {
		if !slices.Contains(lines[1:], root) {
			lines = append(lines, root)
		}
	}
	if err := r.write(lines); err != nil {
		log.Warn("cannot record that the @reboot jobs of crontabs have run, so a restart of the agent would repeat them; trying again", "error", err)
		return done, r.retry(lines)
	}
	return done, func() {}
}

func (r record) write(lines []string) error {
	return cmp.Or(os.MkdirAll(filepath.Dir(r.path), 0o700), pki.WriteFile(r.path, []byte(strings.Join(lines, "\n")+"\n"), 0o600))
}

// retryEvery is the time between two attempts to write the record.
const retryEvery = 5 * time.Second

// retry calls write in the background until that succeeds, and for the last time in stop.
func (r record) retry(lines []string) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var writer sync.WaitGroup
	writer.Go(func() {
		for {
			select {
			case <-time.After(retryEvery):
			case <-ctx.Done():
			}
			if r.write(lines) == nil || ctx.Err() != nil {
				return
			}
		}
	})
	return func() {
		cancel()
		writer.Wait()
	}
}
