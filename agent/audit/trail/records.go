package trail

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// lookBack is how long before its period an audit begins to read records.
const lookBack = time.Hour

// recordKinds are the values of archive.Query.Kind for runs and missed firings, and for skips.
var recordKinds = []string{"", scheduler.SkipKind}

// depth says how far an audit reads the records after its period. It always reads all runs for the period's firings.
type depth int

const (
	// nextRecords is up to the first records about later firings. That suffices if each firing then has a record.
	nextRecords depth = iota
	// allRanges adds all later misses and skips, because each of them can be about a range that begins in the period.
	allRanges
)

// preload reads the records that are cheaper to find for all jobs at once.
func (in *inquiry) preload() {
	in.preloaded = make(map[string][]audit.Record)
	for _, r := range in.History.ClusterStarted() {
		in.preloaded[r.Job] = append(in.preloaded[r.Job], audit.RunRecord(&r))
	}
	keep := func(r history.Record) { in.preloaded[r.Job()] = append(in.preloaded[r.Job()], recordOf(r)) }
	from := in.period.From.Add(-lookBack)
	if !in.Durable { // each query would read all records
		for _, kind := range recordKinds {
			in.scan(archive.Query{Kind: kind, From: from}, keep)
		}
		return
	}
	late, err := in.Archive.LateRuns(from, in.period.To)
	in.err = cmp.Or(in.err, err)
	for _, r := range late {
		keep(r)
	}
}

// records returns the records of a job. Some may be listed twice.
func (in *inquiry) records(job string, d depth) []audit.Record {
	list := slices.Clone(in.preloaded[job])
	if !in.Durable {
		return list
	}
	keep := func(r history.Record) { list = append(list, recordOf(r)) }
	isJob := func(name string) bool { return name == job } // its name may look like a pattern
	for _, kind := range recordKinds {
		q := archive.Query{Job: job, Allow: isJob, Kind: kind, From: in.period.From.Add(-lookBack), To: in.period.To}
		in.scan(q, keep)
		following, err := in.Archive.Following(q, func(r history.Record) bool { return in.endsSearch(r, d) })
		in.err = cmp.Or(in.err, err)
		for _, r := range following {
			keep(r)
		}
	}
	return list
}

// endsSearch reports whether the audit needs no later records with the node, status and trigger of r.
func (in *inquiry) endsSearch(r history.Record, d depth) bool {
	if r.Run == nil && d == allRanges {
		return false
	}
	record := recordOf(r)
	scheduledLater := record.Repeat.IsZero() && !record.First.Before(in.period.To)
	return scheduledLater || record.Manual
}

func (in *inquiry) scan(q archive.Query, visit func(history.Record)) {
	for r, err := range in.Archive.All(q) {
		in.err = cmp.Or(in.err, err)
		if err == nil {
			visit(r)
		}
	}
}

func recordOf(r history.Record) audit.Record {
	switch {
	case r.Run != nil:
		return audit.RunRecord(r.Run)
	case r.Missed != nil:
		return audit.MissedRecord(r.Missed)
	}
	var skip scheduler.Skip
	_ = json.Unmarshal(r.Note.Data, &skip) // without its data, the note still accounts for one firing
	return audit.Record{Kind: audit.Skipped, First: cmp.Or(skip.First, r.Note.At), Last: r.Note.At, Node: r.Note.Node, HostJob: r.Note.HostJob, Cause: skip.Code, Repeat: skip.Repeat}
}
