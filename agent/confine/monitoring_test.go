package confine

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/agent/audit/trail"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/schedule"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// These tests pass records through the guard to the parts of a voter that read them.

// watchProblems starts a sender of onProblem for the troubles of web1.
func watchProblems(db *history.DB) *alarm.Watcher {
	watcher := alarm.New(alarm.Config{
		Clock:   wallclock.New(nil),
		Process: "1", Node: func() string { return "a" }, History: db, SenderChanged: func() {},
		Role:           func() alarm.Role { return alarm.Role{Reports: true, Majority: true} },
		Reaches:        func(string) bool { return true },
		Silenced:       func(*health.Problem) bool { return false },
		ProblemSenders: func() map[string]history.Seen { return nil },
		Problems: func(context.Context) (list health.List) {
			report, _ := hostjobs.ReportOf(db.Host("web1"))
			list.Add(report.Confine("web1").Troubles...)
			return list
		},
		ReportProblems: func(notifications []alarm.Notification) {
			for _, n := range notifications {
				n.Done()
			}
		},
	})
	watcher.Apply(alarm.Settings{Problems: &alarm.ProblemSettings{}})
	watcher.Start()
	return watcher
}

func TestLongProblemKeyDoesNotStopTheHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := history.DefaultFileConfig(filepath.Join(t.TempDir(), "history.db"))
		cfg.Node = "a"
		db, err := history.OpenFile(cfg)
		testutil.Must(t, err)

		// The annotation is within MaxAnnotationData. Each byte that is not UTF-8 becomes three when it is decoded.
		data := `{"troubles":[{"code":"disk","key":"trouble\tdisk\tweb1\t` + strings.Repeat("\xff", 11_000) + `"}]}`
		annotation := &history.Annotation{ID: "1", Kind: "self-report", Node: "web1", At: time.Now(), Data: []byte(data)}
		kept, err := newVoter(t).submit(history.Entry{Number: 1, Annotation: annotation})
		testutil.Must(t, err)
		db.Replica.Merge(history.Batch{ReplicaID: web1ReplicaID, Node: "web1", Upto: 1, Entries: kept})

		watcher := watchProblems(db)
		<-time.After(3 * time.Minute)
		testutil.Must(t, watcher.Stop(t.Context()))

		testutil.Must(t, db.AddAnnotation(history.Annotation{Kind: "action", Node: "a", At: time.Now()}))
		if err := db.Close(); err != nil {
			t.Errorf("the voter cannot write its history: %v", err)
		}
		db, err = history.OpenFile(cfg)
		testutil.Must(t, err)
		if len(db.Annotations("action", "")) == 0 {
			t.Error("a later record of the voter is lost after a restart")
		}
		testutil.Must(t, db.Close())
	})
}

func TestTimesOfAWorkerCanBeReadFromTheAPI(t *testing.T) {
	const late = `"9999-12-31T23:30:00-01:00"`
	for name, entry := range map[string]string{
		"end of a run":  `"run":{"id":"` + runID(1) + `","job":"own","host_job":true,"node":"web1","outcome":"success","finished":` + late + `}`,
		"missed firing": `"missed":{"job":"own","host_job":true,"node":"web1","code":"late","firing":` + late + `}`,
		"action":        `"note":{"id":"1","kind":"action","node":"web1","data":{},"at":` + late + `}`,
	} {
		t.Run(name, func(t *testing.T) {
			body := `{"type":"records","records":{"changes":{"origin":"` + web1ReplicaID + `","node":"web1","upto":1,"entries":[{"n":1,` + entry + `}]}}}`
			passed, err := newVoter(t).Request("web1", []byte(body))
			testutil.Must(t, err)
			var got struct {
				Records struct{ Changes history.Batch }
			}
			if err := json.Unmarshal(passed, &got); err != nil {
				t.Fatal(err)
			}
			if len(got.Records.Changes.Entries) != 1 {
				t.Fatalf("the record is lost: %s", passed)
			}
			for _, e := range got.Records.Changes.Entries {
				var at time.Time
				switch {
				case e.Run != nil:
					at = e.Run.FinishedAt
				case e.Missed != nil:
					at = e.Missed.Firing
				default:
					at = e.Annotation.At
				}
				answer, _ := json.Marshal(api.At(at))
				if err := json.Unmarshal(answer, new(api.Instant)); err != nil || at.After(time.Now()) {
					t.Errorf("the voter answers %s: %v", answer, err)
				}
			}
		})
	}
}

func TestProblemsOfAWorkerCauseBoundedAlarms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVoter(t)
		watcher := watchProblems(v.history)

		for n := range uint64(5) {
			var troubles []map[string]string
			for i := range 60 {
				troubles = append(troubles, map[string]string{"code": "disk", "key": fmt.Sprintf("trouble\tdisk\tweb1\t%d.%d", n, i)})
			}
			data, _ := json.Marshal(map[string]any{"troubles": troubles})
			annotation := &history.Annotation{ID: fmt.Sprint(n), Kind: "self-report", Node: "web1", At: time.Now(), Data: data}
			kept, err := v.submit(history.Entry{Number: n + 1, Annotation: annotation})
			testutil.Must(t, err)
			v.history.Replica.Merge(history.Batch{ReplicaID: web1ReplicaID, Node: "web1", After: n, Upto: n + 1, Entries: kept})
			<-time.After(2 * time.Minute)
		}
		testutil.Must(t, watcher.Stop(t.Context()))

		if alarms := v.history.Alarms.Select(func(*history.Alarm) bool { return true }); len(alarms) < maxTroubles/2 || len(alarms) > maxTroubles+1 {
			t.Errorf("after 10 minutes: %d alarms; the quotas say %q", len(alarms), v.Troubles())
		}
	})
}

func TestAnnotationsOfAWorkerExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const maxAge = time.Hour
		v := newVoter(t)
		records := archive.Open(archive.Config{Dir: t.TempDir(), Recent: v.history, Logger: hclog.NewNullLogger()})
		defer func() { testutil.Must(t, records.Close()) }()
		records.SetLimits(archive.Limits{MaxAge: maxAge, MaxSize: 4 << 20})
		records.Start()
		<-time.After(time.Minute)

		data := []byte(`{"detail":"` + strings.Repeat("x", 15_000) + `"}`)
		for n := range uint64(400) {
			at := time.Date(2200, 1, 1, 0, 0, int(n), 0, time.UTC)
			annotation := &history.Annotation{ID: fmt.Sprint(n), Kind: "action", Node: "web1", At: at, Data: data}
			kept, err := v.submit(history.Entry{Number: n + 1, Annotation: annotation})
			testutil.Must(t, err)
			v.history.Replica.Merge(history.Batch{ReplicaID: web1ReplicaID, Node: "web1", After: n, Upto: n + 1, Entries: kept})
		}
		<-time.After(time.Minute)
		coverage, err := records.Coverage()
		testutil.Must(t, err)
		if since := coverage.Since("backup"); since.After(time.Now()) {
			t.Errorf("the records of another host's job count as complete only from %v", since)
		}

		<-time.After(2 * maxAge)
		left := 0
		for _, err := range records.All(archive.Query{Kind: "action", Node: "web1"}) {
			testutil.Must(t, err)
			left++
		}
		if left > 0 {
			t.Errorf("after twice maxAge, %d annotations of the worker still take %d KiB of the 4096", left, left*len(data)>>10)
		}
	})
}

func TestJoiningAgainDisplacesNoRecordOfAnotherHost(t *testing.T) {
	v := newVoter(t)
	failure := &history.Run{ID: runID(1), Job: "backup", Node: "db", Outcome: history.Failure, FinishedAt: time.Now()}
	v.history.Replica.Merge(history.Batch{ReplicaID: dbReplicaID, Node: "db", After: 1, Upto: 2, Entries: []history.Entry{{Number: 2, Run: failure}}})

	id := 1
	for join := range history.DefaultLimits().Runs/maxSubjects + 1 {
		name := fmt.Sprint("web", 100+join)
		v.change(func() { v.members[2].Name = name })
		b := history.Batch{ReplicaID: fmt.Sprintf("%016x", 0x1000+join), Node: name, Upto: maxSubjects}
		for n := range uint64(maxSubjects) {
			id++
			run := &history.Run{ID: runID(id), Job: fmt.Sprint(n), Node: name, HostJob: true, Outcome: history.Success, FinishedAt: time.Now()}
			b.Entries = append(b.Entries, history.Entry{Number: n + 1, Run: run})
		}
		if v.sender(name).ownChanges(&b) == nil {
			v.history.Replica.Merge(b)
		}
	}
	if len(v.history.ClusterRuns("backup", 1)) == 0 {
		t.Error("the voter has forgotten that backup has failed on db")
	}
}

func TestSchedulesOfAWorkerDoNotStallTheAudit(t *testing.T) {
	v, start := newVoter(t), time.Now().Add(-12*time.Hour)
	var entries []history.Entry
	annotation := func(kind string, at time.Time, value any) {
		n := len(entries) + 1
		data, _ := json.Marshal(value)
		entries = append(entries, history.Entry{Number: uint64(n), Annotation: &history.Annotation{ID: fmt.Sprint(n), Kind: kind, Node: "web1", At: at, Data: data}})
	}
	var names []string
	for n := range int64(60_000) {
		names = append(names, strconv.FormatInt(n, 36))
	}
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	yearly := audit.Definition{Schedule: schedule.Saved{Text: "@yearly"}, Zone: "UTC", Deadline: time.Minute}
	testutil.Must(t, json.NewEncoder(z).Encode(audit.ScheduleSet{{Definition: yearly, Jobs: names}}))
	testutil.Must(t, z.Close())
	// An agent stores a set with the time of its first load. The audit does not look for the set on an earlier day.
	for i, part := range slices.Collect(slices.Chunk(packed.Bytes(), 8<<10)) {
		annotation("schedules", start, map[string]any{"set": "large", "index": i, "data": part})
	}
	for n := range 1000 {
		annotation("load", start.Add(time.Duration(n)*10*time.Second), audit.ConfigLoad{ReplicaID: web1ReplicaID, SetID: []string{"large", "other"}[n%2]})
	}
	kept, err := v.submit(entries...)
	testutil.Must(t, err)
	v.history.Replica.Merge(history.Batch{ReplicaID: web1ReplicaID, Node: "web1", Upto: uint64(len(entries)), Entries: kept})

	records := archive.Open(archive.Config{Recent: v.history})
	defer func() { testutil.Must(t, records.Close()) }()
	annotator := trail.Annotator{Node: func() string { return "a" }, History: v.history, Archive: records, Logger: hclog.NewNullLogger()}
	audited := 0
	auditor := &trail.Auditor{
		Schedules: &trail.Schedules{Annotator: annotator},
		Job:       func(string) (scheduler.JobStatus, bool) { return scheduler.JobStatus{}, false },
		Progress: func(string) *scheduler.Progress {
			audited++
			return nil
		},
		View: func() *election.View { return nil },
	}
	result, err := auditor.Audit(t.Context(), trail.Request{From: start, To: time.Now(), Selects: func(string) bool { return true }})
	testutil.Must(t, err)
	if audited != maxSubjects || !slices.ContainsFunc(result.NotJudged, func(p api.AuditPeriod) bool { return p.Node == "web1" }) {
		t.Errorf("the audit has %d jobs of one worker, and does not judge %+v", audited, result.NotJudged)
	}
}
