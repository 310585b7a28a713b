package history

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestChangedJobsNameTheirNode(t *testing.T) {
	now := time.Now()
	for name, c := range map[string]struct {
		entry Entry
		want  map[HostJob]bool
	}{
		"start": {
			Entry{Run: &Run{ID: "1", Job: "backup", Node: "web1", StartedAt: now}},
			map[HostJob]bool{{"web1", "backup"}: true},
		},
		"description of a job": {
			Entry{Annotation: &Annotation{ID: "1", Kind: HostJobKind, Job: "backup", Node: "web1", At: now}},
			map[HostJob]bool{{"web1", "backup"}: true, {"web1", AllJobs}: true},
		},
		"self-report": {
			Entry{Annotation: &Annotation{ID: "1", Kind: SelfReportKind, Node: "web1", At: now}},
			map[HostJob]bool{{"web1", AllJobs}: true},
		},
		"action": {
			Entry{Annotation: &Annotation{ID: "1", Kind: "action", Node: "web1", At: now}},
			map[HostJob]bool{{"web1", AllJobs}: true, {AllNodes, AllJobs}: true},
		},
		"action of a confined worker": {
			Entry{Annotation: &Annotation{ID: "1", Kind: "action", Node: "web1", At: now, HostJob: true}},
			map[HostJob]bool{{"web1", AllJobs}: true},
		},
		"end of a renamed shared job": {
			Entry{Run: &Run{ID: "1", Job: "backup", Node: "web1", StartedAt: now, FinishedAt: now, Outcome: Failure, Outlived: JobRenamed}},
			map[HostJob]bool{{"web1", "backup"}: true, {AllNodes, AllJobs}: true},
		},
	} {
		h := NewMemory()
		h.TakeChangedJobs()
		c.entry.Number = 1
		h.Replica.Merge(Batch{ReplicaID: "other", Node: "web1", Upto: 1, Entries: []Entry{c.entry}})
		assert.Equal(t, c.want, h.TakeChangedJobs(), name)
	}
}
