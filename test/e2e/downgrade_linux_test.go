package e2e

import (
	"slices"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A run keeps its output and its exit code while the previous version hands it over to this one, and back.
func TestUpgradeAndDowngradeInPlace(t *testing.T) {
	testutil.Long(t, "builds the previous version")
	t.Parallel()
	s := newStage(t)
	a := newAlone(t, testcluster.Options{Durable: true}, testcluster.Job{Name: "long", Schedule: manualOnly, More: captured,
		Command: s.script("echo before; touch started; await end; rm started end; echo after; exit 7")})
	link := s.installAs(a.Node)
	previous := testcluster.PreviousBinary(t)
	install(t, link, previous)
	a.begin()
	for i, binary := range []string{testcluster.Binary(t), previous, testcluster.Binary(t)} {
		a.launch("long")
		s.await("started")
		install(t, link, binary)
		upgrade(t, a.Node)
		s.touch("end")
		for _, run := range a.awaitRuns("long", i+1) {
			if run.ExitCode == nil || *run.ExitCode != 7 {
				t.Errorf("%s shows the run %+v", binary, run)
			}
		}
		if lines := a.output("long"); !slices.Equal(lines, []string{"before", "after"}) {
			t.Errorf("%s shows the output %q", binary, lines)
		}
	}
}
