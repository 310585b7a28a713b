package gossip

import (
	"fmt"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The largest cluster can lack everything, and its states still fit into a message.
func TestReadinessOfAllMembersFits(t *testing.T) {
	const members = 256
	lacks := make(election.Lacks)
	for i := range 1000 {
		lacks[fmt.Sprint("job", i)] = strings.Repeat("x", maxErrorLen)
	}
	var own election.State
	own.SetLacks(lacks)
	report := election.Report{NodeName: "a", Lacks: own.Lacks}
	for i := range members {
		report.Members = append(report.Members, election.Member{
			NodeName: fmt.Sprintf("%063d", i), InstanceID: NewInstanceID(), Holder: 1<<64 - 1,
			Tags: []string{strings.Repeat("t", maxNameLen-1)}, Readiness: own.Readiness,
		})
	}

	data, err := wireReport(report).encode()
	testutil.Must(t, err)
	got, err := decodeState(data, maxStateBytes)
	testutil.Must(t, err)
	if last := got.report.Members[members-1]; last.Readiness != own.Readiness || len(got.report.Lacks) != election.MaxLacks {
		t.Errorf("%d lacks, and %+v", len(got.report.Lacks), last.Readiness)
	}
}
