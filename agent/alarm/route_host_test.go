package alarm

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
)

// Node a sends the alerts, and both jobs fail on host c.
func TestRouteSelectsAHostsOwnJobByItsLabelsThere(t *testing.T) {
	data := map[string]string{"team": "data"}
	w := newProblemWorld(t, "a", ProblemSettings{Labels: map[string]map[string]string{"y": data}})
	w.reloadRoutes(Route{Name: "data", Labels: data})
	for job, summary := range map[string]string{"x": `{"labels": {"team": "data"}}`, "y": `{}`} {
		published := history.Annotation{Kind: history.HostJobKind, Job: job, Node: "c", HostJob: true, Data: []byte(summary)}
		require.NoError(t, w.nodes[0].db.SetAnnotation(published))
		w.fail(job)
	}
	w.expect(time.Minute, "a +y +x@data")
}
