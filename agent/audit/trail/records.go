package trail

import (
	"cmp"
	"context"
	"encoding/json"
	"iter"
	"maps"
	"slices"

	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// depth says how far an audit reads the records after its period. It always reads all runs for the period's firings.
type depth int

const (
	// nextRecords is up to the first records about later firings. That suffices if each firing then has a record.
	nextRecords depth = iota
	// allRanges adds all later misses and skips, because each of them can be about a range that begins in the period.
	allRanges
)

// source has the records of one job on one node.
type source struct {
	archived  archive.Subset
	preloaded []audit.Record // the runs in progress, and the late ones
}

// findSources locates the records of all jobs, and reads those that are cheaper to find for all jobs at once.
func (in *inquiry) findSources() {
	in.sources = make(map[string]map[string]*source)
	preload := func(r *history.Run) {
		s := in.source(r.Job, r.Node)
		s.preloaded = append(s.preloaded, in.recordOf(history.Record{Run: r}))
	}
	for _, r := range in.History.ClusterStarted() { // first, so that a run that ends now is in one of the lists
		preload(&r)
	}
	subsets, splitErr := in.Archive.Split("", scheduler.SkipKind)
	for key, subset := range subsets {
		in.source(key.Job, key.Node).archived = subset
	}
	late, lateErr := in.Archive.LateRuns(in.period.From.Add(-audit.LookBack), in.period.To)
	for _, r := range late {
		preload(r.Run)
	}
	in.err = cmp.Or(in.err, splitErr, lateErr)
}

// source returns an entry of in.sources, and creates it if necessary.
func (in *inquiry) source(job, node string) *source {
	if in.sources[job] == nil {
		in.sources[job] = make(map[string]*source)
	}
	if in.sources[job][node] == nil {
		in.sources[job][node] = new(source)
	}
	return in.sources[job][node]
}

// sourceOf combines the sources that the audit of a part needs.
func (in *inquiry) sourceOf(part audit.Part) (all source) {
	for _, job := range in.allNames(part.Jobs()...) {
		nodes := part.Nodes()
		if len(nodes) == 0 {
			nodes = slices.Collect(maps.Keys(in.sources[job]))
		}
		for _, node := range nodes {
			if s := in.sources[job][node]; s != nil {
				all.archived.Add(s.archived)
				all.preloaded = append(all.preloaded, s.preloaded...)
			}
		}
	}
	return all
}

// allNames returns the present and former names of some jobs.
func (in *inquiry) allNames(jobs ...string) []string {
	all := slices.Clone(jobs)
	for _, job := range jobs {
		all = append(all, in.History.Names().Former(job)...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// records yields the records of a part, as audit.Evidence describes. Some may be listed twice.
func (in *inquiry) records(ctx context.Context, part audit.Part, d depth) iter.Seq[audit.Record] {
	return func(yield func(audit.Record) bool) {
		s := in.sourceOf(part)
		following, err := in.Archive.Following(s.archived, in.period.To, func(r history.Record) bool { return in.endsSearch(r, d) })
		in.err = cmp.Or(in.err, err)
		for _, r := range append(s.preloaded, lists.Map(following, in.recordOf)...) {
			if !yield(r) {
				return
			}
		}
		for r, err := range in.Archive.Read(s.archived, in.period.From.Add(-audit.LookBack), in.period.To) {
			if in.err = cmp.Or(in.err, err, ctx.Err()); in.err != nil {
				return
			}
			in.meter.records.Add(1)
			record := in.recordOf(r)
			record.Filed = r.Time()
			if !yield(record) {
				return
			}
		}
	}
}

// endsSearch reports whether the audit needs no later records with the node, status and trigger of r.
func (in *inquiry) endsSearch(r history.Record, d depth) bool {
	if r.Run == nil && d == allRanges {
		return false
	}
	record := recordOf(r)
	scheduledLater := record.RepeatedAt.IsZero() && !record.First.Before(in.period.To)
	return scheduledLater || record.Manual
}

// recordOf returns a record with the present name of its job.
func (in *inquiry) recordOf(r history.Record) audit.Record {
	record := recordOf(r)
	if names := in.History.Names(); !names.IsEmpty() {
		record.Job = names.Present(record.Job, core.TimeOf(r.Time()))
	}
	return record
}

func recordOf(r history.Record) audit.Record {
	switch {
	case r.Run != nil:
		return audit.RunRecord(r.Run)
	case r.Missed != nil:
		return audit.MissedRecord(r.Missed)
	}
	var skip scheduler.Skip
	_ = json.Unmarshal(r.Annotation.Data, &skip) // without its data, the annotation still accounts for one firing
	return audit.Record{Job: r.Annotation.Job, Kind: audit.Skipped, First: cmp.Or(skip.First, r.Annotation.At), Last: r.Annotation.At, Node: r.Annotation.Node, HostJob: r.Annotation.HostJob, Cause: skip.Code, RepeatedAt: skip.RepeatedAt}
}
