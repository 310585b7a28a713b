package lease

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/yacron2/yacron2/election"
)

// maxRanSets is how many job-set IDs a RanRecord remembers. A cluster in the middle of a change has two job sets, each
// with up to two IDs.
const maxRanSets = 4

// RanRecord stores which @reboot jobs have run, by job-set ID, least recently changed first. It is
// immutable: Add returns a new record.
type RanRecord []ranSet

type ranSet struct {
	JobSetID string            `json:"jobSetId"`
	Jobs     map[string]string `json:"jobs"` // maps each job's name to the ID of the instance that ran the job
}

// Jobs maps the @reboot jobs that ran under a job-set ID to the instances that ran them. The caller must not modify
// the map.
func (r RanRecord) Jobs(jobSetID string) map[string]string {
	for _, set := range slices.Backward(r) {
		if set.JobSetID == jobSetID {
			return set.Jobs
		}
	}
	return nil
}

// Add returns a record that also lists the named jobs as run by instance. Jobs that are already listed keep their
// instance. Only the four most recently changed job sets are kept.
func (r RanRecord) Add(jobSetID, instance string, names ...string) RanRecord {
	jobs := map[string]string{}
	known := r.Jobs(jobSetID)
	for _, name := range names {
		jobs[name] = instance
	}
	maps.Copy(jobs, known)
	if len(jobs) == len(known) {
		return r
	}
	r = slices.DeleteFunc(slices.Clone(r), func(s ranSet) bool { return s.JobSetID == jobSetID })
	r = append(r, ranSet{JobSetID: jobSetID, Jobs: jobs})
	return r[max(0, len(r)-maxRanSets):]
}

// Encode returns the record as it is stored. An empty one is [], not null.
func (r RanRecord) Encode() []byte { return JSON(append(RanRecord{}, r...)) }

// DecodeRan is the inverse of Encode. It returns an empty record for empty data.
func DecodeRan(data []byte) (r RanRecord, err error) {
	if err := json.Unmarshal(data, &r); err != nil && len(data) > 0 {
		return nil, fmt.Errorf("record of @reboot jobs: %w", err)
	}
	return r, nil
}

// Reboots returns the verdicts for Store.ClaimReboot, and the record with the granted jobs.
func Reboots(ran RanRecord, instance, jobSetID string, jobs []string) ([]election.Verdict, RanRecord) {
	verdicts := make([]election.Verdict, len(jobs))
	for i, job := range jobs {
		if by, known := ran.Jobs(jobSetID)[job]; known && by != instance {
			verdicts[i] = election.Verdict{Outcome: election.Denied, Holder: by, Code: string(election.RefusedAlreadyRan),
				Reason: "it has already run with this configuration"}
			continue
		}
		verdicts[i] = election.Verdict{Outcome: election.Granted}
	}
	return verdicts, ran.Add(jobSetID, instance, jobs...)
}
