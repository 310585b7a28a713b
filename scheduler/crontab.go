package scheduler

import "os"

// Crontab holds the settings of a job from one of this machine's own crontabs. The job runs as under
// cron: Job.Environment is its whole environment, standard error goes into standard output, and it
// starts in the root directory if it has no other.
type Crontab struct {
	Root  string // the configured path: the crontab itself, or the directory that holds it
	Input string // standard input: the text after the first % of the command
}

// startDirectory returns where a job starts. Cron runs a command even if its directory is missing, as
// the home of the user "nobody" always is.
func startDirectory(job *Job) string {
	if job.Crontab == nil {
		return job.WorkingDirectory
	}
	if info, err := os.Stat(job.WorkingDirectory); err != nil || !info.IsDir() {
		return "/"
	}
	return job.WorkingDirectory
}

// SkipReboots sets, before Start, for which values of Crontab.Root the @reboot jobs have run since the
// machine booted.
func (d *Dispatcher) SkipReboots(ran map[string]bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.bootRan = ran
}
