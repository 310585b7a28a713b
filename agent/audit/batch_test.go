package audit

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/yacron2/yacron2/api"
)

// newLongWorld is like newWorld, but tick is due every 20 minutes, has no records yet, and is asked after ten hours.
func newLongWorld() *world {
	w := &world{sets: map[string]ScheduleSet{}, records: map[string][]Record{}, now: 600.5}
	w.load(0.5, Fresh, every(20), "a")
	w.load(w.now, "", every(20), "a")
	return w
}

// filed returns the records of a world as an archive yields them.
func (w *world) filed(p Part) []Record {
	records := slices.Collect(w.evidence(p).Records)
	for i, r := range records {
		records[i].Filed = r.Last
		if r.Written.After(r.Last) {
			records[i].Filed = r.Written
		}
	}
	slices.SortStableFunc(records, func(a, b Record) int { return b.Filed.Compare(a.Filed) })
	return records
}

func TestBatchesDoNotChangeTheResult(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newLongWorld()
		restart := float64(rapid.IntRange(1, 599).Draw(t, "restart"))
		w.load(restart, Stopped, every(20), "a")
		w.load(restart+0.1, Started, every(20), "a")
		for minute := 20.0; minute <= 600; minute += 20 {
			earlier := minute - 20*float64(rapid.IntRange(0, 9).Draw(t, "earlier firing"))
			switch rapid.IntRange(0, 9).Draw(t, "record") {
			case 0, 1:
			case 2:
				w.pass(Missed, "down", earlier, minute)
			case 3:
				w.run("tick", earlier, "b").Written = at(minute)
			case 4:
				w.run("tick", minute, "a").AloneSince = at(earlier)
			case 5:
				w.run("tick", minute, "a")
			default:
				w.run("tick", minute, "a")
				w.run("step", minute, "a")
			}
		}
		timeline := w.timeline(w.now)
		for _, job := range []string{"tick", "step"} {
			part := timeline.Parts(job, w.period())[0]
			evidence := w.evidence(part)
			evidence.Records = slices.Values(w.filed(part))
			whole, divided := timeline.Audit(part, evidence), timeline.auditInBatches(part, evidence, 2)
			assert.ElementsMatch(t, whole.Findings, divided.Findings, "findings of %s", job)
			whole.Findings, divided.Findings = nil, nil
			assert.Equal(t, whole, divided, "result of %s", job)
		}
	})
}

func TestBatchesStaySmall(t *testing.T) {
	w := newLongWorld()
	for minute := range 5000 {
		w.run("tick", float64(minute), "a")
	}
	timeline := w.timeline(w.now)
	part := timeline.Parts("tick", w.period())[0]
	largest := 0
	for b := range timeline.batches(part, slices.Values(w.filed(part)), 200) {
		largest = max(largest, len(b.records))
	}
	assert.Equal(t, 200, largest, "records in the largest batch")
}

func TestSumKeepsPendingFiringsApart(t *testing.T) {
	var results []api.JobAudit
	for n := range 300 {
		reason := []string{reasonPending, reasonChange}[n%2]
		results = append(results, api.JobAudit{NotJudged: []api.AuditPeriod{{Count: 1, Node: fmt.Sprint(n), Reason: reason}}})
	}
	periods := Sum("tick", results).NotJudged
	require.Len(t, periods, maxListed, "periods")
	counts := make(map[string]int64)
	for _, p := range periods {
		counts[p.Reason] += p.Count
	}
	assert.Equal(t, map[string]int64{reasonPending: 150, reasonChange: 150}, counts, "firings by reason")
}

func TestTimelineSkipsTheSetsBetweenThePeriodAndNow(t *testing.T) {
	w := newWorld()
	w.remove(1, 1)
	for version := range 5 {
		id := fmt.Sprint("later ", version)
		w.sets[id] = ScheduleSet{{every(1), []string{"tick", id}}}
		for i, node := range []string{"a", "b", "c"} {
			w.loads = append(w.loads, ConfigLoad{Node: node, ReplicaID: node, At: at(float64(12 + version)).Add(time.Duration(i) * time.Second), SetID: id})
		}
	}
	timeline := w.timeline(10)
	assert.Equal(t, []string{"later 4", "step", "tick"}, timeline.Jobs(), "jobs of the sets that were read")

	part := timeline.Parts("tick", w.period())[0]
	evidence := w.evidence(part)
	evidence.To = at(10)
	assert.Equal(t, "10 map[UNACCOUNTED:1 ran:9]", summary(timeline.Audit(part, evidence)), "result of a job that the later sets did not change")
}
