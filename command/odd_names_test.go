package command

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/control"
	"github.com/yacron2/yacron2/internal/lists"
)

const oddlyNamedJobs = `
jobs:
  - {name: "-n", schedule: "30 2 * 2 * 2026,2098", command: "seq 11 >&2; exit 3"}
  - {name: "rep*", schedule: "30 2 * 2 * 2026,2098", command: "exit 3"}
  - {name: report, schedule: "30 2 * 2 * 2026,2098", command: "exit 3"}
`

func TestAdviceForAJobThatLooksLikeAnOption(t *testing.T) {
	w := workshop{t: t, env: runningAgent(t, oddlyNamedJobs)}
	w.run("run -wait -- -n").requireCode(t, 3)
	printed := w.run("status").out + w.run("why -- -n").out
	var advised []string
	for _, line := range regexp.MustCompile(`yacron2 (.* -n\b.*)`).FindAllStringSubmatch(printed, -1) {
		assert.NotEqual(t, base.ExitMisuse, w.run(line[1]).code, "exit code of %s", line[0])
		advised = append(advised, strings.Fields(line[1])[0])
	}
	assert.Subset(t, advised, []string{"why", "run", "logs"}, "advised commands in\n%s", printed)
}

func TestNameWithAStarStartsOnlyItsJob(t *testing.T) {
	w := workshop{t: t, env: runningAgent(t, oddlyNamedJobs)}
	w.run("run -wait rep*").requireCode(t, 3)
	runs := runJSON[[]api.RunRecord](t, w.env, "runs", base.ExitOK)
	require.Len(t, runs, 1, "runs")

	w.run("run -wait -at 2026-02-01 rep*").requireCode(t, 3)
	w.run("run -wait -at 2026-02-01 report").requireCode(t, 3)
	planned := func(selection string) []string {
		plan := runJSON[control.RepairReport](t, w.env, "repair -dry-run -from 2026-02-01 -to 2026-02-01 "+selection, base.ExitOK).Plan
		return lists.Map(plan.Work, func(work api.RepairWork) string { return work.Job })
	}
	assert.Equal(t, []string{"rep*"}, planned("rep*"), "plan for the name")
	assert.ElementsMatch(t, []string{"rep*", "report"}, planned("re*"), "plan for a pattern")
}
