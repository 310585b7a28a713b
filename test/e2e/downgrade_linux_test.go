package e2e

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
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

func TestJobKeepsItsFormerNamesThroughADowngrade(t *testing.T) {
	testutil.Long(t, "builds the previous version")
	t.Parallel()
	job := testcluster.Job{Name: "first", Schedule: "0 0 1 1 * 2099", Command: "exit 3"}
	a := newAlone(t, testcluster.Options{Durable: true, Admin: true}, job)
	a.begin()
	failed := a.run(job.Name)
	for _, name := range []string{"second", "third"} {
		job.Name, job.More = name, "renamedFrom: "+job.Name
		a.WriteFile("jobs.yaml", testcluster.Jobs(job))
		a.MustCommand("reload")
	}
	for _, binary := range []string{testcluster.PreviousBinary(t), testcluster.Binary(t)} {
		a.Stop()
		a.UseBinary(binary)
		a.restart()
	}

	page, err := a.Client.QueryRuns(t.Context(), api.RunQuery{Job: job.Name})
	require.NoError(t, err)
	require.Len(t, page.Runs, 1, "records of the job")
	assert.Equal(t, failed.ID, page.Runs[0].Run.ID, "the run from before the renames")
}
