package lookup

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timetext"
)

func TestFiringsOfMissedRecords(t *testing.T) {
	due := []time.Time{noon, noon.Add(time.Hour), noon.Add(2 * time.Hour), noon.Add(3 * time.Hour)}
	d := Day{Date: timetext.Bound{Time: noon.Truncate(24 * time.Hour), IsDate: true}, Zone: time.UTC}
	firings := func(m api.Missed) []time.Time { return d.filter(firingsOf(&api.RunRecord{Missed: &m}, due)) }
	assert.Equal(t, due[1:2], firings(api.Missed{Firing: api.At(due[1])}), "one missed firing")
	assert.Equal(t, due[1:3], firings(api.Missed{First: api.At(due[1]), Firing: api.At(due[2]), Count: 2}), "several missed firings")
	assert.Empty(t, firings(api.Missed{Firing: api.At(noon), Code: api.StartForbidden}), "a refused manual start")
}

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
