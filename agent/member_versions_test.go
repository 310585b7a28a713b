package agent

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestMembersBeforeARelease(t *testing.T) {
	t.Parallel()
	agents := startPeers(t, 3, "jobs: []", "")
	membersBefore := agents[0].inspector.MembersBefore
	testutil.Await(t, "both peers have reported", func() bool { return slices.Equal(membersBefore("0.99"), []string{"node-b", "node-c"}) })
	assert.Empty(t, membersBefore("0.12"), "members before 0.12")

	reportOf011 := history.Annotation{Kind: history.SelfReportKind, Node: "node-b", Data: []byte(`{"upgraded":true}`)}
	testutil.Await(t, "a report without a version counts as 0.11", func() bool {
		testutil.Must(t, agents[1].history.SetAnnotation(reportOf011)) // The peer may replace the report with its own at any time.
		return slices.Equal(membersBefore("0.12"), []string{"node-b"})
	})
	assert.Empty(t, membersBefore("0.11"), "members before 0.11")
}
