package chaos

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"

	"github.com/yacron2/yacron2/test/chaos/judge"
)

// results collects one row for each run, for the table with which "make chaos" ends.
type results struct {
	mu   sync.Mutex
	rows []string
	// findings has the first finding of each broken rule, because the logs of a failed run are too long to find it there.
	findings []string
}

// add classifies a run that has ended or was aborted. An inconclusive run fails, because it proves too little.
func (all *results) add(t *testing.T, seed uint64, e *judge.Evidence, findings []judge.Finding) {
	end := e.To
	if !end.After(e.From) { // The run was aborted during its faults.
		end = now()
	}
	stalled := e.StalledShare(end)
	result := judge.ResultOf(findings, t.Failed(), stalled)
	if result == judge.Inconclusive {
		t.Errorf("the run is inconclusive, because the machine stalled for %.0f%% of the time; repeat it with less load", 100*stalled)
	}

	all.mu.Lock()
	defer all.mu.Unlock()
	var broken []string
	for _, f := range findings {
		if !slices.Contains(broken, f.Rule) {
			broken = append(broken, f.Rule)
			all.findings = append(all.findings, fmt.Sprintf("%s, seed %d: %s\n", e.Setup.Name, seed, f))
		}
	}
	all.rows = append(all.rows, fmt.Sprintf("%s\t%d\t%s\t%.0f%%\t%s", e.Setup.Name, seed, result, 100*stalled, strings.Join(broken, " ")))
}

func (all *results) String() string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "SETUP\tSEED\tRESULT\tSTALLED\tBROKEN RULES")
	for _, row := range slices.Sorted(slices.Values(all.rows)) {
		fmt.Fprintln(table, row)
	}
	_ = table.Flush() // a Builder never fails
	return text.String() + strings.Join(all.findings, "")
}
