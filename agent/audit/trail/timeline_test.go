package trail

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/internal/lists"
)

func TestTimelineReadsOnlyTheSchedulesOfItsPeriod(t *testing.T) {
	s := &Schedules{Annotator: newAnnotator(t)}
	for n, job := range []string{"replaced-long-before", "in-force", "loaded-in-period", "replaced-since", "newest"} {
		s.recordStart(t, "b", lastDay(4*n), job, "gossip", job)
	}
	timeline, _, err := s.timeline(audit.Period{From: lastDay(6), To: lastDay(9)}, false)
	require.NoError(t, err)
	assert.Equal(t, []string{"in-force", "loaded-in-period", "newest"}, timeline.Jobs(), "jobs of the sets that were read")
}

func TestLoadsSince(t *testing.T) {
	s := &Schedules{Annotator: newAnnotator(t)}
	for n, event := range []string{audit.Started, "", audit.Stopped, audit.Started, "", "", "", ""} {
		s.annotateAs("b", loadKind, lastDay(n), audit.ConfigLoad{SetID: "set", Event: event})
	}
	hoursSince := func(removals ...audit.ConfigLoad) []float64 {
		loads, err := s.loadsSince(lastDay(3), removals)
		require.NoError(t, err)
		return lists.Map(loads, func(l audit.ConfigLoad) float64 { return l.At.Sub(lastDay(0)).Hours() })
	}
	assert.Equal(t, []float64{7, 3, 2, 1}, hoursSince(), "loads without repetitions, back to the one before the stop")
	assert.Equal(t, []float64{7, 6, 5, 4, 3, 2, 1}, hoursSince(audit.ConfigLoad{Node: "b"}), "loads of a node that was removed")
}
