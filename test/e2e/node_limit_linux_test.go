package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The run keeps its slot although its agent is killed, and its job is renamed before the next agent starts.
func TestAdoptedRunKeepsItsSlotOfTheNode(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	order, end := filepath.Join(dir, "order"), filepath.Join(dir, "end")
	const uses = "uses: [heavy]\n"
	long := testcluster.Job{Name: "long", Schedule: manualOnly, More: uses,
		Command: "echo began >>" + order + "; until [ -e " + end + " ]; do sleep 0.05; done; echo ended >>" + order}
	next := testcluster.Job{Name: "next", Schedule: manualOnly, More: uses, Command: "echo next >>" + order}
	awaitLine := func(line string) string {
		var text []byte
		testutil.Await(t, "the line "+line, func() bool {
			text, _ = os.ReadFile(order) // The first job creates the file.
			return strings.Contains(string(text), line)
		})
		return string(text)
	}

	a := newAlone(t, testcluster.Options{Durable: true}, long, next)
	a.WriteFile("limits.yaml", "limits: {heavy: {perNode: 1}}\n")
	a.begin()
	mustSucceed(t, a.Node, "job", "run", "long")
	awaitLine("began")
	awaitStored(t, a.Node, "long")
	a.Kill()
	long.Name, long.More = "longer", uses+"renamedFrom: long\n"
	a.WriteJobs(long, next)
	a.restart()

	mustSucceed(t, a.Node, "job", "run", "next")
	mustPrint(t, a.Node, "waiting for a slot of limit heavy on ", "why", "next")
	write(t, end, "", 0o600)
	assert.Equal(t, "began\nended\nnext\n", awaitLine("next"), "order of the runs")
}
