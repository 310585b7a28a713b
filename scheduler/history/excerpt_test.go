package history

import "testing"

func TestExcerptFollowsSomeJobs(t *testing.T) {
	voter, worker := NewMemory(), NewMemory()
	position := uint64(0)
	fetch := func() int {
		e := voter.Replica.Excerpt(map[string]uint64{"sitemap": position})
		position = e.Next
		worker.Replica.MergeEssentials(append(e.ByJob["sitemap"], voter.Replica.EndsOf(worker.Replica.Starts())...))
		return len(e.ByJob["sitemap"])
	}
	voter.Replica.Merge(Batch{ReplicaID: "web2", Node: "web2", Upto: 3, Entries: []Entry{
		{Number: 1, Run: &Run{ID: "shared", Job: "sitemap", Node: "web2"}},
		{Number: 2, Run: &Run{ID: "namesake", Job: "sitemap", Node: "web2", HostJob: true}},
		{Number: 3, Run: &Run{ID: "other", Job: "backup", Node: "web2"}},
	}})

	if first, second := fetch(), fetch(); first != 1 || second != 0 {
		t.Fatalf("the excerpts have %d and %d records", first, second)
	}
	starts := worker.Replica.Starts()
	if len(starts) != 1 || starts[0].ID != "shared" {
		t.Fatalf("the worker knows %v", starts)
	}
	if over := NewMemory().Replica.EndsOf(starts); len(over) > 0 {
		t.Errorf("a voter that is behind ends %v", over)
	}

	voter.Replica.Merge(Batch{ReplicaID: "web2", Node: "web2", After: 3, Upto: 4, Whole: true})
	fetch()
	if starts := worker.Replica.Starts(); len(starts) > 0 {
		t.Errorf("a run that has ended without a record still runs: %v", starts)
	}
}
