package history

import (
	"slices"
	"strconv"
	"testing"
	"time"
)

func TestHostJobsWithTheSameNameAreIndependent(t *testing.T) {
	reader, now := NewMemory(), time.Now()
	reader.AddMissed(Missed{Job: "j", Node: "reader", Firing: now, At: now, Once: true})
	for node, runs := range map[string]int{"quiet": 1, "busy": 2 * DefaultLimits().RunsPerJob} {
		host := NewMemory()
		for i := range runs {
			ended := now.Add(time.Duration(i) * time.Millisecond)
			must(t, host.AddRun(Run{ID: node + strconv.Itoa(i), Job: "j", Node: node, HostJob: true, Firing: now, Outcome: Failure, FinishedAt: ended}))
		}
		must(t, host.AddStarted(Run{ID: node, Job: "j", Node: node, HostJob: true, StartedAt: now}))
		reader.Replica.Merge(host.Replica.Batch(host.replicaID, 0, 1<<20))
	}
	reader.VisitRuns("j", "", func(r *Run) { t.Errorf("the shared job has the run %s", r.ID) })
	if reader.Ran("j", now, "") || len(reader.ClusterRuns("j", 1))+len(reader.Running("j")) > 0 {
		t.Error("the shared job has runs")
	}
	if len(reader.ClusterMissed("j", 1)) != 1 {
		t.Error("the shared job has lost its missed firing")
	}
	quiet := reader.Host("quiet")
	if ended, running := quiet.ClusterRuns("j", 9), quiet.Running("j"); len(ended) != 1 || len(running) != 1 {
		t.Errorf("the quiet host has %v and %v", ids(ended), ids(running))
	}
	if got := reader.HostJobs(); !slices.Equal(got, []HostJob{{"busy", "j"}, {"quiet", "j"}}) {
		t.Errorf("jobs: %v", got)
	}
}

// Version 0.3 has stored these annotations without HostJob, before its node was upgraded.
func TestJobsOfHostsAreKnownAfterAnUpgrade(t *testing.T) {
	reader := NewMemory()
	for _, node := range []string{"a", "b"} {
		host := NewMemory()
		must(t, host.AddAnnotation(Annotation{Kind: HostJobKind, Job: "j", Node: node, At: time.Now()}))
		reader.Replica.Merge(host.Replica.Batch(host.replicaID, 0, 1<<20))
	}
	if got := reader.HostJobs(); !slices.Equal(got, []HostJob{{"a", "j"}, {"b", "j"}}) {
		t.Errorf("jobs: %v", got)
	}
}
