package trail

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/schedule"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const confinedWorker = "web"

func newAnnotator(t *testing.T) Annotator {
	recent := history.NewMemory()
	records := archive.Open(archive.Config{Recent: recent})
	t.Cleanup(func() { testutil.Must(t, records.Close()) })
	return Annotator{Node: func() string { return "a" }, History: recent, Archive: records, Logger: hclog.NewNullLogger()}
}

// lastDay returns an hour of a day whose annotations have not expired.
func lastDay(n int) time.Time { return dayBefore.Add(time.Duration(n) * time.Hour) }

var dayBefore = time.Now().Truncate(time.Hour).Add(-24 * time.Hour)

// annotateAs stores an annotation of any node, as a voter does.
func (s Annotator) annotateAs(node, kind string, at time.Time, value any) {
	s.Node = func() string { return node }
	s.annotate(history.Annotation{Kind: kind, At: at, HostJob: node == confinedWorker}, value)
}

func packSet(tb testing.TB, set audit.ScheduleSet) []byte {
	tb.Helper()
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	testutil.Must(tb, json.NewEncoder(z).Encode(set))
	testutil.Must(tb, z.Close())
	return packed.Bytes()
}

// recordStart records that a node starts with an hourly job. All nodes use the same replica ID.
func (s Annotator) recordStart(t *testing.T, node string, at time.Time, set, backend string, jobs ...string) {
	hourly := audit.Definition{Schedule: schedule.Saved{Text: "@every 1h"}, Zone: "UTC", Backend: backend, Deadline: time.Minute}
	s.annotateAs(node, setKind, at, ScheduleSetPart{SetID: set, Data: packSet(t, audit.ScheduleSet{{Definition: hourly, Jobs: jobs}})})
	s.annotateAs(node, loadKind, at, audit.ConfigLoad{ReplicaID: "origin", SetID: set, Event: audit.Started})
}

func TestLoadsOfAConfinedWorkerAffectOnlyItself(t *testing.T) {
	s := &Schedules{Annotator: newAnnotator(t)}
	s.recordStart(t, "b", lastDay(1), "set", "gossip", "backup")
	s.annotateAs("b", loadKind, lastDay(20), audit.ConfigLoad{ReplicaID: "origin", SetID: "set"})
	auditBackup := func() (api.JobAudit, []string) {
		period := audit.Period{From: lastDay(3), To: lastDay(10)}
		timeline, now, err := s.timeline(audit.Period{To: period.To}, false) // with all earlier loads
		testutil.Must(t, err)
		skipped := func(at time.Time) audit.Record {
			return audit.Record{Job: "backup", Kind: audit.Skipped, First: at, Last: at}
		}
		var results []api.JobAudit
		for _, part := range timeline.Parts("backup", period) {
			results = append(results, timeline.Audit(part, audit.Evidence{
				Period: period, Now: now,
				Gaps:    func(string) []audit.Gap { return nil },
				Records: slices.Values([]audit.Record{skipped(lastDay(3)), skipped(lastDay(10))}),
			}))
		}
		return audit.Sum("backup", results), timeline.Jobs()
	}
	before, _ := auditBackup()
	if before.Unaccounted != 6 {
		t.Fatalf("without the worker: %+v", before)
	}

	s.recordStart(t, confinedWorker, lastDay(-1), "large", "", strings.Repeat("x", maxConfinedSets))
	s.recordStart(t, confinedWorker, lastDay(0), "set", "", "backup", "own")
	s.recordStart(t, confinedWorker, lastDay(5), "other", "gossip", "own")
	s.annotateAs(confinedWorker, memberKind, lastDay(2), memberChange{"b", audit.Removed})
	after, jobs := auditBackup()
	if !reflect.DeepEqual(after, before) {
		t.Errorf("got %+v, want %+v", after, before)
	}
	if !slices.Equal(jobs, []string{"backup", "own"}) {
		t.Errorf("the jobs are %.20q", jobs)
	}
}

func TestActionsOfAConfinedWorkerNameIt(t *testing.T) {
	s := Actions{newAnnotator(t)}
	s.annotateAs(confinedWorker, actionKind, lastDay(1), api.Action{Action: ActionDrain, Node: "a", Target: "b"})
	page, err := s.Page(api.ActionQuery{Limit: 1}, nil)
	testutil.Must(t, err)
	if a := page.Actions[0]; a.Node != confinedWorker || a.Target != confinedWorker {
		t.Errorf("got %+v", a)
	}
	if drains := s.Drains(); len(drains) > 0 {
		t.Errorf("it counts as a drain: %v", drains)
	}
}
