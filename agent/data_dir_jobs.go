package agent

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/scheduler/history"
)

// All configurations of an account have the same default data directory, so the directory lists the jobs that it was last
// used for. The list is not in the history, because agents read it while a different agent holds the lock.

// dirJobsFile is the name of that list in the directory.
const dirJobsFile = "jobs.json"

// dirJob identifies a job in dirJobsFile.
type dirJob struct {
	Name    string `json:"name"`
	EntryID string `json:"entry,omitempty"` // see jobspec.Job.EntryID
	// CatchesUp is set if the firings that are due while no agent runs the job are pending work.
	CatchesUp bool `json:"catches_up,omitempty"`
}

// key identifies the job across configurations. The name of a crontab entry is only its position.
func (j dirJob) key() string { return cmp.Or(j.EntryID, j.Name) }

// dirJobs are the jobs for which a directory was last used.
type dirJobs []dirJob

// dirJobsOf lists the jobs of a configuration. The result is never nil, because an empty list differs from a missing one.
func dirJobsOf(cfg *config.Config) dirJobs {
	jobs := dirJobs{}
	for _, j := range cfg.Jobs {
		hasFirings := j.Schedule.Timed() && !j.SwitchedOff()
		jobs = append(jobs, dirJob{j.Name, j.EntryID, j.CatchesUp() && hasFirings})
	}
	return jobs
}

func (jobs dirJobs) keys() (keys []string) {
	for _, j := range jobs {
		keys = append(keys, j.key())
	}
	return keys
}

// split separates the jobs that have one of the keys from the other jobs.
func (jobs dirJobs) split(keys []string) (with, without dirJobs) {
	isListed := make(map[string]bool, len(keys))
	for _, key := range keys {
		isListed[key] = true
	}
	for _, j := range jobs {
		if isListed[j.key()] {
			with = append(with, j)
		} else {
			without = append(without, j)
		}
	}
	return with, without
}

// readDirJobs returns nil if the directory has no readable list.
func readDirJobs(dir string) (jobs dirJobs) {
	data, err := readfile.Regular(filepath.Join(dir, dirJobsFile), config.MaxFileSize)
	if err != nil || json.Unmarshal(data, &jobs) != nil {
		return nil
	}
	return jobs
}

// storeDirJobs updates the list if this agent uses the default data directory.
func (b *base) storeDirJobs(cfg *config.Config) {
	if !b.isInDefaultDir || cfg.Incomplete {
		return
	}
	jobs := dirJobsOf(cfg)
	if stored := readDirJobs(b.dataInUse); stored != nil && slices.Equal(jobs, stored) {
		return
	}
	if err := b.storeJSON(dirJobsFile, jobs); err != nil {
		b.log.Warn("cannot store which jobs use the data directory", "error", err)
	}
}

// storeJSON writes a value as JSON to a file in the data directory. The value must contain only text and numbers, so that
// encoding cannot fail. A disk that hangs does not block the caller indefinitely.
func (b *base) storeJSON(name string, value any) error {
	data, _ := json.Marshal(value)
	path := filepath.Join(b.dataInUse, name)
	_, err := readfile.Within(path, func() (any, error) { return nil, pki.WriteFile(path, data, 0o600) })
	return err
}

// overlap reports whether cfg has any of the jobs.
func (jobs dirJobs) overlap(cfg *config.Config) bool {
	keys := dirJobsOf(cfg).keys()
	for _, j := range cfg.Jobs {
		keys = append(keys, j.RenamedFrom)
	}
	shared, _ := jobs.split(keys)
	return len(shared) > 0
}

// checkDirJobs returns an error if cfg would drop the pauses or the pending work of a different configuration.
func (b *base) checkDirJobs(cfg *config.Config, db *history.DB) error {
	jobs := readDirJobs(b.dataInUse)
	if len(jobs) == 0 || cfg.Incomplete || jobs.overlap(cfg) {
		return nil
	}
	isPausedOrCatchesUp := func(j dirJob) bool {
		pause, _ := db.Pause(j.Name)
		return pause.Active(b.clock.Now()) || j.CatchesUp
	}
	example := jobWithPendingWork(db)
	if i := slices.IndexFunc(jobs, isPausedOrCatchesUp); i >= 0 {
		example = jobs[i].Name
	}
	if example == "" && len(db.Pauses.InForce()) == 0 && len(db.Planned().Open()) == 0 {
		return nil
	}
	return fmt.Errorf("the default data directory holds pauses or pending work of other jobs, such as %q: "+
		"give this configuration its own directory with dataDir or -data-dir; "+
		"or, if it replaces those jobs, start it once with -data-dir %s", cmp.Or(example, jobs[0].Name), b.dataInUse)
}

// jobWithPendingWork returns a job that has a backlog, or work that waits, runs or may be retried. It returns "" if there is none.
func jobWithPendingWork(db *history.DB) string {
	if started := db.Started(); len(started) > 0 {
		return started[0].Job
	}
	for key, value := range db.LocalKV.All() {
		if core.LaneOf(key) != core.Local {
			continue
		}
		state, err := core.Decode(key, value)
		if err != nil {
			continue
		}
		if len(state.Backlog.Firings) > 0 {
			return string(core.JobOf(key))
		}
		for _, round := range state.Rounds {
			for _, work := range round.Work {
				if work.Phase != core.Settled && !hasSucceeded(db, work) {
					return string(work.Job)
				}
			}
		}
	}
	return ""
}

// hasSucceeded reports whether the history has a success for the work. The history records the end of a run before the state
// does. If the agent was killed in between, the state still shows the work as granted.
func hasSucceeded(db *history.DB, work core.Work) bool {
	if work.Phase != core.Granted {
		return work.Result == core.Succeeded
	}
	last, _ := db.LastRun(string(work.Job))
	return last.Outcome == history.Success
}
