package scheduler

import (
	"github.com/yacron2/yacron2/scheduler/jobfiles"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// filesNeeded returns the copies that this node needs for some jobs.
func filesNeeded(jobs []*jobspec.Job) (needs []jobfiles.Need) {
	for _, j := range jobs {
		if j.Files != nil && j.Enabled && !j.Excluded {
			needs = append(needs, j.FilesNeeded())
		}
	}
	return needs
}

// acquireFiles gives a run the copy of its job's files. After an error, the run fails without starting. mu is not held.
func (active *activeRun) acquireFiles(copies *jobfiles.Copies) {
	if active.job.Files == nil || active.files != nil || active.valueError != "" {
		return
	}
	active.releaseFiles() // An adopted run holds the copies of the earlier agent.
	var err error
	if active.files, active.releaseCopy, err = copies.Acquire(active.job.FilesNeeded()); err != nil {
		active.valueError = err.Error()
	}
}

// releaseFiles tells the copies that a run has ended, so that its copy of the files can be removed.
func (active *activeRun) releaseFiles() {
	if active.releaseCopy != nil {
		active.releaseCopy()
	}
}
