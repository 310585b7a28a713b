package inspect

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

func TestOnlyARecentGapHidesCombinedRequests(t *testing.T) {
	now := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	ago := func(minutes time.Duration) time.Time { return now.Add(-minutes * time.Minute) }
	combined, single := history.Span{First: ago(600), Last: ago(300)}, history.Span{First: ago(600), Last: ago(600)}
	for name, c := range map[string]struct {
		firings history.Span
		gap     history.Gap
		mayLack bool
	}{
		"a gap in the last hour":         {combined, history.Gap{From: ago(600), To: ago(59)}, true},
		"an older gap":                   {combined, history.Gap{From: ago(600), To: ago(61)}, false},
		"a gap after the newest request": {combined, history.Gap{From: ago(9), To: ago(5)}, false},
		"a request for one firing":       {single, history.Gap{From: ago(600), To: ago(59)}, false},
	} {
		r := repairInquiry{snapshot: &snapshot{now: now}}
		r.coverage.Gaps = []history.Gap{c.gap}
		assert.Equal(t, c.mayLack, r.mayLackOlderRequests(scheduler.Repeat{Span: c.firings, At: ago(10)}), "whether records may be missing with %s", name)
	}
}
