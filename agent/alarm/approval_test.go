package alarm

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
)

// Rounds begin to wait in any order and are decided, while nodes die and return. Each is reported, and again only
// if its sender died.
func TestWaitingRoundsAreReportedOnce(t *testing.T) {
	for seed := range uint64(20) {
		w := newWorld(t, seed, 3)
		w.job = &jobspec.Job{Name: "ask", Approval: true, OnApproval: &report.Hooks{}, Schedule: w.job.Schedule}
		for _, m := range w.nodes {
			m.start()
		}
		clear(w.excused)
		var ids []string
		for _, day := range w.random.Perm(12) {
			round := scheduler.Awaited{At: epoch.AddDate(0, 0, -day/2), RequestedAt: w.now} // each is repeated once
			w.awaiting = slices.DeleteFunc(w.awaiting[len(w.awaiting)/3:], func(a scheduler.Awaited) bool { return a.At.Equal(round.At) })
			w.awaiting, ids = append(w.awaiting, round), append(ids, roundID(round))
			victim, at := w.nodes[w.random.IntN(2)], w.random.IntN(30)
			for second := range 150 {
				if w.step(); second == at {
					victim.kill()
				} else if second == 90 {
					victim.start()
				}
			}
		}
		for _, id := range ids {
			count, message := 0, sentMessage{Alarm: report.Alarm{Problem: id}}
			for _, m := range w.sent {
				if m.Problem == id && m.Check == report.Approval && !m.Resolved {
					count++
				}
			}
			if count == 0 || count > 1+w.excused[message.id()] {
				t.Errorf("seed %d: round %s was reported %d times", seed, id, count)
			}
		}
		if records := w.nodes[2].db.Alarms.Of("ask"); len(records) > 4 {
			t.Errorf("seed %d: %d records", seed, len(records))
		}
	}
}

// A node reports the rounds that only it knows, and keeps their records from expiring.
func TestLocalRoundStaysReported(t *testing.T) {
	w := newWorld(t, 1, 1)
	w.job = &jobspec.Job{Name: "ask", Approval: true, OnApproval: &report.Hooks{}}
	w.awaiting = []scheduler.Awaited{{At: epoch, Local: true}}
	m := w.nodes[0]
	for range 2 {
		m.start()
		for range approvalRefresh / time.Second {
			w.step()
		}
	}
	require.Len(t, w.sent, 1, "messages")
	assert.Equal(t, "a", w.sent[0].Node, "node in the message")
	records := m.db.Alarms.Of("ask")
	require.Len(t, records, 1, "alarm records")
	assert.LessOrEqual(t, w.now.Sub(records[0].At), approvalRefresh, "age of the alarm record")
}
