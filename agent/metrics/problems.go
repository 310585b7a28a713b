package metrics

import (
	"strconv"

	"github.com/yacron2/yacron2/internal/exposition"
)

// addProblems exports the problems that status shows, so that an alert needs no rules of its own.
func (m *Metrics) addProblems(p exposition.Page) {
	seen := make(map[[5]string]bool)
	for _, problem := range m.Problems() {
		notify := strconv.FormatBool(!problem.Quiet())
		labels := [...]string{problem.Code, problem.Job, problem.Kind, problem.Node, notify}
		if problem.Past || seen[labels] {
			continue
		}
		seen[labels] = true
		p.Gauge("yacron2_problem", "A problem that yacron2 status shows, on any node of the cluster.", 1,
			"code", problem.Code, "job_name", problem.Job, "kind", problem.Kind, "node_name", problem.Node, "notify", notify)
	}
	p.Gauge("yacron2_problems", "The number of series of yacron2_problem; 0 if all jobs and nodes are healthy.", float64(len(seen)))
}
