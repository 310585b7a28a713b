package config

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"slices"

	"github.com/yacron2/yacron2/scheduler"
)

// JobSums are the fingerprints of jobs by name. Two nodes have the same one for a job if and only if it
// behaves alike on both.
type JobSums map[string]string

// Sums returns the fingerprints of the jobs that all nodes share.
func Sums(jobs []*scheduler.Job) JobSums {
	sums := make(JobSums, len(jobs))
	for _, j := range jobs {
		if j.Crontab == nil {
			c := canonicalJob(j, variableNames(j))
			sums[j.Name] = fingerprint(&c)
		}
	}
	return sums
}

// keySums returns the fingerprint of each key of a job.
func keySums(j *scheduler.Job) map[string]string {
	c := canonicalJob(j, variableNames(j))
	data, _ := json.Marshal(&c) // as in JobSetID, it cannot fail
	keys := make(map[string]json.RawMessage)
	_ = json.Unmarshal(data, &keys)
	sums := make(map[string]string, len(keys))
	for _, key := range slices.Sorted(maps.Keys(keys)) { // the parts of command need a fixed order
		value := keys[key]
		switch key {
		case "line", "argv", "shell":
			key = "command"
		}
		sums[key] += fingerprint(value)
	}
	return sums
}

func fingerprint(value any) string {
	data, _ := json.Marshal(value) // as in keySums, it cannot fail
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:8])
}

// JobDifferences lists how this node's jobs differ from those of the requesting node.
type JobDifferences struct {
	Missing []string                     `json:"missing,omitempty"` // jobs that only the requesting node has
	Extra   []string                     `json:"extra,omitempty"`   // jobs that only this node has
	Changed map[string]map[string]string `json:"changed,omitempty"` // keySums of the local jobs that differ
}

// maxDifferences bounds each part of JobDifferences.
const maxDifferences = 50

// Differ compares the jobs of this node with the fingerprints of another one.
func Differ(jobs []*scheduler.Job, theirs JobSums) JobDifferences {
	var d JobDifferences
	ours := Sums(jobs)
	for _, name := range slices.Sorted(maps.Keys(theirs)) {
		if _, ok := ours[name]; !ok && len(d.Missing) < maxDifferences {
			d.Missing = append(d.Missing, name)
		}
	}
	d.Changed = make(map[string]map[string]string)
	for _, j := range jobs {
		sum, shared := ours[j.Name]
		switch their, known := theirs[j.Name]; {
		case !shared:
		case !known && len(d.Extra) < maxDifferences:
			d.Extra = append(d.Extra, j.Name)
		case known && their != sum && len(d.Changed) < maxDifferences:
			d.Changed[j.Name] = keySums(j)
		}
	}
	return d
}

// ChangedKeys returns the keys in which a job differs from the keySums of another node, sorted.
func ChangedKeys(j *scheduler.Job, theirs map[string]string) []string {
	ours := keySums(j)
	all := maps.Clone(ours)
	maps.Copy(all, theirs)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(key string) bool { return ours[key] == theirs[key] })
}
