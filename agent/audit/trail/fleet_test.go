package trail

import (
	"cmp"
	"fmt"
	"os"
	"runtime"
	"runtime/metrics"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// hostJobs is how many jobs of each host are due at each interval, in minutes. They make 4,200 runs a day.
var hostJobs = map[int]int{1: 2, 5: 4, 60: 8, 24 * 60: 11}

// newFleet returns the auditor of a voter that has all records of some confined workers, for a number of minutes after hour(0).
func newFleet(tb testing.TB, hosts, minutes int) (auditor *Auditor, runs int64) {
	tb.Helper()
	recent := history.NewMemory()
	records := archive.Open(archive.Config{Dir: tb.TempDir(), Recent: recent, Now: func() time.Time { return hour(-24) }})
	tb.Cleanup(func() { require.NoError(tb, records.Close()) })
	var set audit.ScheduleSet
	for interval, n := range hostJobs {
		group := audit.Group{Schedule: schedule.Saved{Text: fmt.Sprintf("@every %dm", interval)}, Zone: "UTC", Deadline: time.Minute}
		for i := range n {
			group.Jobs = append(group.Jobs, fmt.Sprint("every-", interval, "-", i))
		}
		set = append(set, group)
	}

	for minute := range minutes {
		firing := hour(0).Add(time.Duration(minute) * time.Minute)
		for host := range hosts {
			node := fmt.Sprint("web", host)
			if minute == 0 {
				records.Keep(annotationRecord(node, setKind, firing.Add(-time.Second), ScheduleSetPart{SetID: "set", Data: packSet(tb, set)}))
			}
			if minute%60 == 0 {
				records.Keep(annotationRecord(node, loadKind, firing.Add(-time.Second), audit.ConfigLoad{ReplicaID: node, SetID: "set"}))
			}
			for interval, n := range hostJobs {
				for i := 0; i < n && minute%interval == 0; i++ {
					runs++
					started := firing.Add(time.Duration(host) * time.Millisecond)
					records.Keep(history.Record{Run: &history.Run{
						ID: fmt.Sprintf("%012x%020x", started.UnixMilli(), runs), Job: fmt.Sprint("every-", interval, "-", i), Node: node, HostJob: true,
						Trigger: string(scheduler.TriggerSchedule), Attempt: 1, Outcome: history.Success, ExitCode: new(0),
						Firing: firing, StartedAt: started, FinishedAt: started.Add(12345 * time.Microsecond),
					}})
				}
			}
			if host%100 == 0 {
				_, err := records.Coverage() // writes the records, of which only so many may wait
				require.NoError(tb, err)
			}
		}
	}
	return &Auditor{
		Schedules: &Schedules{Node: func() string { return "a" }, History: recent, Archive: records},
		Progress:  func(string) *scheduler.Progress { return nil },
		View:      func() *election.View { return nil },
	}, runs
}

func annotationRecord(node, kind string, at time.Time, value any) history.Record {
	data, _ := api.Marshal(value)
	return history.Record{Annotation: &history.Annotation{ID: fmt.Sprintf("%012x%s%s", at.UnixMilli(), kind, node), Kind: kind, Node: node, At: at, HostJob: true, Data: data}}
}

// auditMinutes audits the first minutes of a fleet, and returns how many firings have run.
func auditMinutes(tb testing.TB, auditor *Auditor, minutes int, meter *Meter) (ran int64) {
	tb.Helper()
	to := hour(0).Add(time.Duration(minutes) * time.Minute)
	result, err := auditor.Audit(tb.Context(), Request{From: hour(0), To: to, Selects: func(string) bool { return true }, Meter: meter})
	require.NoError(tb, err)
	for _, job := range result.Jobs {
		require.Equal(tb, job.Due, job.Ran, "firings of %s that have run", job.Name)
		ran += job.Ran
	}
	return ran
}

func TestAuditReadsEachRecordOfAFleetOnce(t *testing.T) {
	const hosts, minutes = 10, 3
	auditor, runs := newFleet(t, hosts, minutes)
	var meter Meter
	assert.Equal(t, runs, auditMinutes(t, auditor, minutes, &meter), "firings that have run")
	assert.Equal(t, api.AuditProgress{Done: 25 * hosts, Total: 25 * hosts, Records: runs}, meter.Read(), "progress at the end")
}

// BenchmarkAuditOfAFleet audits an hour of 1,000 hosts. YACRON2_AUDIT_HOURS=24 audits a day, which needs 3 GB of disk.
func BenchmarkAuditOfAFleet(b *testing.B) {
	hours, err := strconv.Atoi(cmp.Or(os.Getenv("YACRON2_AUDIT_HOURS"), "1"))
	require.NoError(b, err, "YACRON2_AUDIT_HOURS")
	auditor, runs := newFleet(b, 1000, 60*hours)
	peakHeap := watchHeap()
	for b.Loop() {
		require.Equal(b, runs, auditMinutes(b, auditor, 60*hours, nil), "firings that have run")
	}
	b.ReportMetric(float64(runs), "runs")
	b.ReportMetric(float64(peakHeap())/1e6, "peak-heap-MB")
}

// watchHeap samples the size of the live heap until the returned function is called, which returns the largest sample.
func watchHeap() (stop func() uint64) {
	runtime.GC()
	var peak uint64
	var sampler sync.WaitGroup
	done := make(chan struct{})
	sampler.Go(func() {
		sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		for ticks := time.Tick(20 * time.Millisecond); ; {
			select {
			case <-done:
				return
			case <-ticks:
				metrics.Read(sample)
				peak = max(peak, sample[0].Value.Uint64())
			}
		}
	})
	return func() uint64 {
		close(done)
		sampler.Wait()
		return peak
	}
}
