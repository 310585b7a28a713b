//go:build unix

package agentsim

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestEmptiedJobFileSendsOneMessage(t *testing.T) {
	term := newTerminal(t)
	inPlaces(t, "single worker", func(f *fleet) {
		const title = "A job file on "
		n := f.victim
		f.setOnlyJob(object{"schedule": notDue, "command": "0"})
		load := func(text string) {
			n.writeText("own.yaml", text)
			require.NoError(f.t, n.reload())
		}
		const job = `jobs: [{name: own, schedule: "` + notDue + `", command: "0", clusterPolicy: Local}]`
		load(job)
		load("jobs: []")
		load("")
		f.expectTitles(5 * time.Minute)

		load(job)
		load("# The jobs of this host\n")
		f.expectTitles(5*time.Minute, title)
		status := term.run(n, "yacron2 status")
		require.Zero(f.t, status.code, "exit code of status: %s", status.output)
		require.NoError(f.t, n.reload())
		f.expectTitles(2 * time.Hour)

		load(job)
		n.shutDown()
		n.writeText("own.yaml", "")
		n.start()
		f.expectTitles(5*time.Minute, title)
	})
}
