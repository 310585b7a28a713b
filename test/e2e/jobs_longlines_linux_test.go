package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Ten jobs print lines of 10 MB, which are forwarded, followed, reported, stored and replicated. No job ends
// its first line before all have printed theirs. The kernel records the peak, so timing does not matter.
func TestLongLinesStayBelow150MB(t *testing.T) {
	testutil.Long(t, "prints 200 MB")
	t.Parallel()
	const jobs, lines, length = 10, 2, 10_000_000
	printed, reported := t.TempDir(), t.TempDir()
	command := fmt.Sprintf(`for i in $(seq %d); do head -c %d /dev/zero | tr '\0' x; touch %s/$$; `+
		`until [ $(ls %[3]s | wc -l) = %d ]; do sleep 0.1; done; echo; done; exit 1`, lines, length, printed, jobs)
	c := testcluster.New(t, testcluster.Options{Durable: true, Jobs: func(testcluster.Journal) (list []testcluster.Job) {
		for i := range jobs {
			report := fmt.Sprintf("onFailure:\n  report:\n    shell:\n      command: echo \"$YACRON2_STDOUT\" >%s/%d\n", reported, i)
			list = append(list, testcluster.Job{Name: fmt.Sprint("j", i), Schedule: manualOnly, Policy: "Leader", Command: command, More: captured + report})
		}
		return list
	}})
	c.Start()
	c.AwaitAgreement("yacron-a")
	a, b := c.Nodes[0], c.Nodes[1]
	var wg sync.WaitGroup
	for i := range jobs {
		name := fmt.Sprint("j", i)
		start, err := a.Client.StartRun(t.Context(), name)
		if err != nil {
			t.Fatal(err)
		}
		wg.Go(func() {
			seen := 0
			_, err := a.Client.RunLogs(t.Context(), name, start.RunID, a.NodeName, func(api.LogLine) error { seen++; return nil })
			if err != nil || seen != lines {
				t.Errorf("%s: followed %d lines, %v", name, seen, err)
			}
		})
	}
	wg.Wait()
	for i := range jobs {
		testcluster.Eventually(t, "the report and the copy of the run", func() error {
			text, _ := os.ReadFile(filepath.Join(reported, fmt.Sprint(i)))
			runs, err := b.Client.AllNodes().Runs(t.Context(), fmt.Sprint("j", i))
			if err == nil && (len(runs.Runs) != 1 || !strings.HasPrefix(string(text), "xxx")) {
				err = fmt.Errorf("runs %+v, report %.20q", runs.Runs, text)
			}
			return err
		})
	}
	t.Logf("peak RSS: %d MB", a.PeakRSS()/1e6)
	if a.PeakRSS() > 150e6 && !testcluster.RaceEnabled {
		t.Error("the peak RSS is above 150 MB")
	}
	whole := 0
	for line := range strings.Lines(a.Log()) {
		if _, text, _ := strings.Cut(line, " stdout] "); len(text) == length+1 && strings.Count(text, "x") == length {
			whole++
		}
	}
	if whole != jobs*lines {
		t.Errorf("%d lines were forwarded whole, want %d", whole, jobs*lines)
	}
}
