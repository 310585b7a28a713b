package trail

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// jobsValue is the name of loadedJobs in history.LocalKV.
const jobsValue = "loaded jobs"

// loadedJobs is the jobs that this node had last, so that the next agent can name the changes too.
type loadedJobs struct {
	JobSetID string         `json:"job_set_id,omitempty"` // "" if it does not cover all of them
	Sums     config.JobSums `json:"sums"`
}

// Compare adds to an action the names of the jobs in which cfg differs from the configuration of the previous
// call, which may have been that of an earlier agent. It reports whether there are any. old is the configuration
// that cfg replaces, nil at a start.
func (s Actions) Compare(a *api.Action, old, cfg *config.Config) bool {
	now := loadedJobs{JobSetID: cfg.JobSetID}
	if slices.ContainsFunc(cfg.Jobs, func(j *jobspec.Job) bool { return j.Local }) {
		now.JobSetID = ""
	}
	var before loadedJobs
	known := json.Unmarshal(s.History.LocalKV.Get(jobsValue), &before) == nil
	now.Sums = before.Sums
	if now.JobSetID == "" || now.JobSetID != before.JobSetID {
		now.Sums = config.AllSums(cfg.Jobs)
		data, _ := json.Marshal(now) // it has only text
		s.History.LocalKV.Set(jobsValue, data)
	}
	if !known {
		return false
	}
	// The values of variables may be secrets, so they are not part of the sums.
	variables := make(map[string][]jobspec.EnvVar)
	if old != nil {
		for _, j := range old.Jobs {
			variables[j.Name] = j.Environment
		}
	}
	for _, j := range cfg.Jobs {
		switch sum, had := before.Sums[j.Name]; {
		case !had:
			a.Added = append(a.Added, j.Name)
		case sum != now.Sums[j.Name], old != nil && !slices.Equal(variables[j.Name], j.Environment):
			a.Changed = append(a.Changed, j.Name)
		}
	}
	a.Removed = slices.DeleteFunc(slices.Sorted(maps.Keys(before.Sums)), func(name string) bool { return now.Sums[name] != "" })
	return len(a.Added)+len(a.Changed)+len(a.Removed) > 0
}
