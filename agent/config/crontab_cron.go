package config

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// This file finds the entries that a cron daemon would start too. The scheduler skips their firings while cron runs.

// cronPaths are the crontabs and the directories that the cron daemons of Linux, FreeBSD and macOS read.
var cronPaths = []string{
	"/etc/crontab", "/etc/cron.d", "/usr/local/etc/cron.d", "/etc/crontabs",
	"/var/spool/cron", "/var/spool/cron/crontabs", "/var/spool/cron/tabs", "/var/cron/tabs", "/usr/lib/cron/tabs",
}

// readByCron reports whether cron reads a crontab or a directory of crontabs, possibly under a different path.
func readByCron(root string, isDir bool) bool {
	target, err := filepath.EvalSymlinks(root)
	if err != nil {
		return false
	}
	return isCronPath(target) || !isDir && (isCronPath(filepath.Dir(root)) || isCronPath(filepath.Dir(target)))
}

func isCronPath(path string) bool {
	info, _ := os.Stat(path) // SameFile is false for a missing file.
	return slices.ContainsFunc(cronPaths, func(cronPath string) bool {
		other, _ := os.Stat(cronPath)
		return os.SameFile(info, other)
	})
}

// reportCron marks the entries that a running cron reads, and reports them as a problem. at is the position of the section.
func (m *machineCrontabs) reportCron(at tree.Pos) {
	if !slices.ContainsFunc(m.cfg.Jobs, isReadByCron) || !m.host.CronRuns() {
		return
	}
	for _, j := range m.cfg.Jobs {
		if isReadByCron(j) {
			j.Crontab.Held = true
		}
	}
	m.Add(at, Diagnostic{Severity: Warning, Key: "crontabs", Ignored: true, Hint: howToStopCron(),
		Message: "cron is running on this machine, so the agent does not start the entries that cron also reads"})
}

func isReadByCron(j *jobspec.Job) bool { return j.Crontab != nil && j.Crontab.ReadByCron }

// CronChanged reports whether a cron that reads entries of cfg has started or stopped since cfg was loaded.
func CronChanged(cfg *Config, host Host) bool {
	i := slices.IndexFunc(cfg.Jobs, isReadByCron)
	return i >= 0 && cfg.Jobs[i].Crontab.Held != host.CronRuns()
}
