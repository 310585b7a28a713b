package health

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// SelfReport is what only a node itself can know, and tells the others. Its JSON form is stored.
type SelfReport struct {
	// Tags let a node that has restarted find the jobs of a host that is down.
	Tags     []string             `json:"tags,omitempty"`
	Troubles []Problem            `json:"troubles,omitempty"`
	Jobs     map[string]JobReport `json:"jobs,omitempty"` // only those with something to say

	// NoRemoteStart is set if web.remoteStart is off on a node of a lease backend. Other nodes can be asked.
	NoRemoteStart bool `json:"no_remote_start,omitempty"`

	// Outdated is set by the reader if the node should have repeated its findings by now.
	Outdated bool `json:"-"`
}

// JobReport is what a node knows about its own copy of a job.
type JobReport struct {
	Lacks string `json:"lacks,omitempty"` // why the machine cannot start the job

	// The rest is set only if each host decides its own firings.
	StateError  string    `json:"state_error,omitempty"`
	Unaccounted time.Time `json:"unaccounted,omitzero"` // see Evidence.Unaccounted
	Overdue     []string  `json:"overdue,omitempty"`    // as in api.Job
	// Failed is the newest run, if that has failed. On other nodes, the runs of many hosts can push its record out.
	Failed *api.Run `json:"failed,omitempty"`
}

// IsZero reports whether there is nothing to say.
func (r *JobReport) IsZero() bool {
	return r.Lacks == "" && r.StateError == "" && r.Unaccounted.IsZero() && len(r.Overdue) == 0 && r.Failed == nil
}

// Outline identifies the findings without their texts and times. It is "" if there are none.
func (r *SelfReport) Outline() string {
	var outline strings.Builder
	for _, p := range r.Troubles {
		fmt.Fprintln(&outline, p.Key)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Jobs)) {
		j := r.Jobs[name]
		fmt.Fprintln(&outline, name, j.Lacks == "", j.StateError == "", j.Unaccounted.IsZero(), j.Overdue, j.Failed == nil)
	}
	if r.NoRemoteStart {
		fmt.Fprintln(&outline, "no remote start")
	}
	return outline.String()
}

// Within returns the part of a node's report that fits into about room bytes. A further trouble stands for the rest,
// unless the records show that too.
func (r *SelfReport) Within(room int, node string) SelfReport {
	fits := func(values ...any) bool {
		data, _ := json.Marshal(values) // they have only text, numbers and times
		if len(data) > room {
			return false
		}
		room -= len(data)
		return true
	}
	short := SelfReport{Tags: r.Tags, NoRemoteStart: r.NoRemoteStart, Jobs: make(map[string]JobReport)}
	omitted := false
	for _, p := range r.Troubles {
		if fits(p) {
			short.Troubles = append(short.Troubles, p)
		} else {
			omitted = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.Jobs)) {
		job := r.Jobs[name]
		if fits(name, job) {
			short.Jobs[name] = job
		} else if job.StateError != "" || !job.Unaccounted.IsZero() || len(job.Overdue) > 0 {
			omitted = true
		}
	}
	if omitted {
		short.Troubles = append(short.Troubles, Trouble(codeMore, node, "There are more problems than the node can pass on. Run `yacron2 status` there."))
	}
	return short
}
