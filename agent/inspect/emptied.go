package inspect

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/scheduler/history"
)

// A full disk or a crash can truncate a file. An empty file is valid, so its jobs would disappear without an alert.

// jobFilesValue is the name of JobFiles.files in history.LocalKV.
const jobFilesValue = "job files"

// emptiedListed is how long an emptied file waits for a sender of onProblem.
const emptiedListed = time.Hour

// jobFile is a configuration file that has, or recently had, jobs. Its JSON form is stored.
type jobFile struct {
	Jobs      int       `json:"jobs"`
	EmptiedAt time.Time `json:"emptied_at,omitzero"`
}

// JobFiles remembers which files had jobs, even across a restart. The zero value is ready for concurrent use.
type JobFiles struct {
	mu    sync.Mutex
	files map[string]jobFile // by path
}

// Loaded compares the files of a configuration that takes effect with the files of the previous one.
func (j *JobFiles) Loaded(db *history.DB, cfg *config.Config, now time.Time) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.files == nil {
		_ = json.Unmarshal(db.LocalKV.Get(jobFilesValue), &j.files) // absent at the first start
	}
	files := make(map[string]jobFile)
	for path, jobs := range cfg.JobFiles {
		switch old, hadJobs := j.files[path]; {
		case jobs > 0:
			files[path] = jobFile{Jobs: jobs}
		case hadJobs && old.EmptiedAt.IsZero():
			files[path] = jobFile{Jobs: old.Jobs, EmptiedAt: now}
		case hadJobs:
			files[path] = old
		}
	}
	if !maps.Equal(files, j.files) {
		data, _ := json.Marshal(files) // it has only text, numbers and times
		db.LocalKV.Set(jobFilesValue, data)
	}
	j.files = files
}

// emptiedFiles returns the messages about the job files that have recently become empty.
func (in *Inspector) emptiedFiles() (problems []health.Problem) {
	j := in.cfg.JobFiles
	j.mu.Lock()
	defer j.mu.Unlock()
	for path, f := range j.files {
		if !f.EmptiedAt.IsZero() && in.clock.Now().Sub(f.EmptiedAt).Abs() < emptiedListed {
			problems = append(problems, health.EmptiedFile(in.local.Name(), path, f.Jobs))
		}
	}
	slices.SortFunc(problems, func(a, b health.Problem) int { return strings.Compare(a.Key, b.Key) })
	return problems
}
