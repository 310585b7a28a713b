package lease

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/yacron2/yacron2/election"
)

// maxRanSets is how many job sets a RanRecord remembers. A cluster in the middle of a
// change has two.
const maxRanSets = 4

// RanRecord stores which @reboot jobs have run, by job-set ID. The zero value is empty. It is
// immutable: Add returns a new record.
type RanRecord struct {
	sets []ranSet // least recently changed first
}

type ranSet struct {
	JobSetID string            `json:"jobSetId"`
	Jobs     map[string]string `json:"jobs"` // by name: the instance id that ran it
}

// Ran returns the instance that ran the job under the job-set id, and whether any did.
func (r RanRecord) Ran(jobSetID, job string) (instance string, ran bool) {
	for _, set := range r.sets {
		if set.JobSetID == jobSetID {
			instance, ran = set.Jobs[job]
		}
	}
	return instance, ran
}

// Jobs returns the names of the one-shots that ran under the job-set id.
func (r RanRecord) Jobs(jobSetID string) []string {
	for _, set := range r.sets {
		if set.JobSetID == jobSetID {
			return slices.Sorted(maps.Keys(set.Jobs))
		}
	}
	return nil
}

// Add returns the record with jobs that the instance ran. Jobs that it already has keep their instance.
// Only the four most recently changed job sets are kept.
func (r RanRecord) Add(jobSetID, instance string, names ...string) RanRecord {
	jobs := map[string]string{}
	for _, name := range names {
		if _, known := r.Ran(jobSetID, name); !known {
			jobs[name] = instance
		}
	}
	if len(jobs) == 0 {
		return r
	}
	var sets []ranSet
	for _, s := range r.sets {
		if s.JobSetID == jobSetID {
			maps.Copy(jobs, s.Jobs)
		} else {
			sets = append(sets, s)
		}
	}
	sets = append(sets, ranSet{JobSetID: jobSetID, Jobs: jobs})
	return RanRecord{sets: sets[max(0, len(sets)-maxRanSets):]}
}

// Sets returns how many job sets the record remembers.
func (r RanRecord) Sets() int { return len(r.sets) }

// DropOldest returns the record without the least recently changed job set.
func (r RanRecord) DropOldest() RanRecord {
	if len(r.sets) == 0 {
		return r
	}
	return RanRecord{sets: r.sets[1:]}
}

// Encode returns the record as it is stored.
func (r RanRecord) Encode() []byte {
	if r.sets == nil {
		return []byte("[]")
	}
	return JSON(r.sets)
}

// DecodeRan is the inverse of Encode. No data is an empty record.
func DecodeRan(data []byte) (RanRecord, error) {
	if len(data) == 0 {
		return RanRecord{}, nil
	}
	var sets []ranSet
	if err := json.Unmarshal(data, &sets); err != nil {
		return RanRecord{}, fmt.Errorf("record of @reboot jobs: %w", err)
	}
	return RanRecord{sets: sets}, nil
}

// Reboots returns the verdicts for Store.ClaimReboot, and the record with the granted jobs.
func Reboots(ran RanRecord, instance, jobSetID string, jobs []string) ([]election.Verdict, RanRecord) {
	verdicts := make([]election.Verdict, len(jobs))
	for i, job := range jobs {
		if by, known := ran.Ran(jobSetID, job); known && by != instance {
			verdicts[i] = election.Verdict{Outcome: election.Denied, Holder: by, Code: string(election.RefusedAlreadyRan),
				Reason: "it has already run with this configuration"}
			continue
		}
		verdicts[i] = election.Verdict{Outcome: election.Granted}
	}
	return verdicts, ran.Add(jobSetID, instance, jobs...)
}
