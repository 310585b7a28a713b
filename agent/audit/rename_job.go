package audit

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/lists"
)

// Renamed returns the set with the present names of its jobs, so that all names of a job are audited as one. A name stays if
// the set has the present name too, because the two are then different jobs.
func (s ScheduleSet) Renamed(presentName func(job string) string) ScheduleSet {
	isInSet := make(map[string]bool)
	for _, g := range s {
		for _, job := range g.Jobs {
			isInSet[job] = true
		}
	}
	rename := func(job string) string {
		if present := presentName(job); !isInSet[present] {
			return present
		}
		return job
	}
	s = slices.Clone(s)
	for i := range s {
		g := &s[i]
		g.Jobs = slices.Sorted(slices.Values(lists.Map(g.Jobs, rename)))
		if g.After != "" {
			g.After = strings.Join(lists.Map(strings.Split(g.After, "\n"), rename), "\n")
		}
	}
	return s
}
