package health

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/history"
)

// runsOnHosts reads firings that are separated by spaces. Each letter is an attempt on that host, and an upper-case
// letter is a success. "!" marks a manual run.
func runsOnHosts(firings string) (runs []*history.Run) {
	for i, firing := range strings.Fields(firings) {
		hosts, manual := strings.CutPrefix(firing, "!")
		for host := range strings.SplitSeq(hosts, "") {
			run := &history.Run{Firing: time.Unix(int64(i+1), 0), Node: strings.ToLower(host), Outcome: history.Failure}
			if manual {
				run.Firing = time.Time{}
			}
			if run.Node != host {
				run.Outcome = history.Success
			}
			runs = append(runs, run)
		}
	}
	return runs
}

func TestFailingHosts(t *testing.T) {
	for name, c := range map[string]struct {
		firings, owner string
		want           []string
	}{
		"two firings":                         {"A aB aB", "a", nil},
		"three firings":                       {"aB aB aB", "a", []string{"a"}},
		"a success in between":                {"aB aB A aB", "a", nil},
		"the job itself was broken":           {"aB abc aB aB", "a", nil},
		"the job breaks afterwards":           {"aB aB aB abc", "a", []string{"a"}},
		"the next firing is in progress":      {"aB aB aB a", "a", []string{"a"}},
		"retries on the same host":            {"aA aA aA", "a", nil},
		"it succeeds there again":             {"aB aB aB A", "a", nil},
		"a manual run fails there too":        {"aB aB !a aB", "a", []string{"a"}},
		"a manual run succeeds there":         {"aB aB aB !A", "a", nil},
		"two hosts":                           {"abC abC abC", "a", []string{"a", "b"}},
		"the job has moved":                   {"aB aB aB B", "b", nil},
		"the owner was away for a firing":     {"aB aB aB B", "a", []string{"a"}},
		"the owner is not known":              {"aB aB aB B", "", []string{"a"}},
		"the second host is no longer needed": {"abC abC abC A", "a", nil},
	} {
		t.Run(name, func(t *testing.T) {
			assert.ElementsMatch(t, c.want, FailingHosts(runsOnHosts(c.firings), c.owner), "failing hosts")
		})
	}
}
