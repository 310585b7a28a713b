package agent

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"
)

// bootRecord remembers for which of the machine's crontabs the @reboot jobs have run since
// the machine booted. As with cron, they run when the first agent of a boot starts, and
// neither a restart of the agent nor an edit runs them again.
type bootRecord struct {
	path string // a line with the boot, then one for each configured path; "" remembers nothing
	boot string // "" if every start of the agent counts as a boot
}

// newBootRecord returns the record in the data directory or, without one, in the runtime directory,
// which is cleared at boot.
func newBootRecord(dataDir string) bootRecord {
	if dataDir == "" {
		dataDir = "/run/yacron2"
		if os.Geteuid() != 0 {
			runtimeDir := os.Getenv("XDG_RUNTIME_DIR")
			if runtimeDir == "" {
				return bootRecord{boot: bootID()}
			}
			dataDir = filepath.Join(runtimeDir, "yacron2")
		}
	}
	return bootRecord{filepath.Join(dataDir, "reboot"), bootID()}
}

// bootID identifies the boot of the machine. In a container it returns "", because the
// kernel that it shares boots at other times than the container starts.
func bootID() string {
	if inContainer() {
		return ""
	}
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(id))
}

// inContainer reports whether the agent runs in a container.
func inContainer() bool {
	if os.Getpid() == 1 || os.Getenv("KUBERNETES_SERVICE_HOST") != "" || os.Getenv("container") != "" {
		return true
	}
	return slices.ContainsFunc([]string{"/.dockerenv", "/run/.containerenv", "/run/systemd/container"}, exists)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// cronPaths are the crontabs that cron reads itself, and cronRan the files by which it
// remembers that it has run their @reboot jobs since the boot: Debian's cron and cronie.
var (
	cronPaths = []string{"/etc/crontab", "/etc/cron.d", "/var/spool/cron/crontabs", "/var/spool/cron"}
	cronRan   = []string{"/run/crond.reboot", "/run/cron.reboot"}
)

// ran returns for which of the configured paths the @reboot jobs have run since the boot,
// and records that they have run for all of them. The record is written first: a job that
// runs twice can do harm, and one that is missed because the machine fails right then
// runs after the next boot.
func (r bootRecord) ran(log hclog.Logger, roots []string) map[string]bool {
	done := map[string]bool{}
	if r.boot == "" || len(roots) == 0 {
		return done
	}
	if slices.ContainsFunc(cronRan, exists) {
		for _, path := range cronPaths {
			done[path] = true
		}
	}
	if r.path == "" {
		log.Warn("without a data directory, @reboot jobs of crontabs run again when the agent restarts")
		return done
	}
	text, err := os.ReadFile(r.path)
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
	if err := writeDurably(r.path, strings.Join(lines, "\n")+"\n"); err != nil {
		log.Warn("@reboot jobs of crontabs run again when the agent restarts: cannot record that they have run", "error", err)
	}
	return done
}

// writeDurably replaces a file as a whole, so that it survives a crash of the machine.
func writeDurably(path, text string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*")
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	err = errors.Join(err, f.Sync(), f.Close())
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		_ = os.Remove(f.Name())
	}
	return err
}
