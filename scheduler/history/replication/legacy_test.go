package replication

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
)

// The newest progress of an old version wins, whether a node still runs that version or has it in its file.
func TestLegacy(t *testing.T) {
	at := func(minute int) time.Time { return time.Date(1999, 12, 31, 23, minute, 0, 0, time.UTC) }
	owed := []history.Owed{{Job: "j", Schedule: 7, Spans: []history.Span{{First: at(0), Last: at(1)}}}}
	current := history.Seen{Until: at(59), Current: true}
	upgraded := func(minute int, owed []history.Owed) history.Seen {
		return history.Seen{Until: at(59), Current: true, Legacy: &history.Legacy{Until: at(minute), Owed: owed}}
	}
	for name, c := range map[string]struct {
		own, other history.Seen
		want       time.Time // zero: none
	}{
		"no old version":    {current, current, time.Time{}},
		"version 0.1":       {current, history.Seen{}, time.Time{}},
		"still running":     {upgraded(10, nil), history.Seen{Until: at(20), Owed: owed}, at(20)},
		"upgraded later":    {upgraded(10, nil), upgraded(20, owed), at(20)},
		"upgraded earlier":  {upgraded(20, owed), upgraded(10, nil), at(20)},
		"only on the other": {current, upgraded(20, owed), at(20)},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				net := newNetwork(t, "a", "b")
				net.mu.Lock()
				net.nodes[0].seen, net.nodes[1].seen = c.own, c.other
				net.mu.Unlock()
				wait(2 * compareEvery)
				got := net.nodes[0].Legacy()
				if c.want.IsZero() {
					assert.Nil(t, got, "progress")
					return
				}
				require.NotNil(t, got, "progress")
				assert.WithinDuration(t, c.want, got.Until, 0, "time of the progress")
				require.Len(t, got.Owed, 1, "owed firings")
				assert.Equal(t, uint64(7), got.Owed[0].Schedule, "schedule of the owed firings")
			})
		})
	}
}
