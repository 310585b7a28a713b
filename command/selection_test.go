package command

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/status"
	"github.com/yacron2/yacron2/internal/lists"
)

const labelledJobs = `
jobs:
  - {name: invoices, command: exit 1, schedule: "@yearly", labels: {team: billing, urgency: page}}
  - {name: export-a, command: exit 0, schedule: "@yearly", labels: {team: billing}}
  - {name: export-b, command: exit 0, schedule: "@yearly", labels: {team: data}}
  - {name: "star*", command: exit 0, schedule: "@yearly"}
`

func TestCommandsSelectTheSameJobs(t *testing.T) {
	env := runningAgent(t, labelledJobs)
	for _, job := range []string{"invoices", "export-a", "export-b"} {
		run(t, env, "run", "-wait", job)
	}
	for selection, want := range map[string][]string{
		"invoices export-b":                       {"invoices", "export-b"},
		"-label team=billing":                     {"invoices", "export-a"},
		"-label urgency=page -label team=billing": {"invoices"},
		"export-* -label team=billing":            {"export-a"},
	} {
		assert.Equal(t, want, base.JobNames(runJSON[[]api.Job](t, env, "job list "+selection, base.ExitOK)), "job list %s", selection)
		records := runJSON[[]api.RunRecord](t, env, "runs "+selection, base.ExitOK)
		assert.ElementsMatch(t, want, lists.Map(records, func(r api.RunRecord) string { return r.Job }), "runs %s", selection)
		totals := runJSON[[]api.RunTotal](t, env, "runs -summary "+selection, base.ExitOK)
		assert.ElementsMatch(t, want, lists.Map(totals, func(r api.RunTotal) string { return r.Name }), "runs -summary %s", selection)
		audit := runJSON[api.Audit](t, env, "audit "+selection, base.ExitOK)
		assert.ElementsMatch(t, want, lists.Map(audit.Jobs, func(j api.JobAudit) string { return j.Name }), "audit %s", selection)

		run(t, env, strings.Fields("pause "+selection)...).expect(t, base.ExitOK, []string{"Paused"}, nil)
		assert.Equal(t, want, pausedJobs(t, env), "pause %s", selection)
		run(t, env, strings.Fields("resume "+selection)...).expect(t, base.ExitOK, []string{"Resumed"}, nil)
		assert.Empty(t, pausedJobs(t, env), "resume %s", selection)
	}

	assert.Equal(t, 2, runJSON[status.Overall](t, env, "status export-*", base.ExitOK).Jobs, "jobs in the status")
	run(t, env, "status", "-label", "team=billing").expect(t, base.ExitFailed, []string{"2 jobs", "failing"}, nil)
	run(t, env, "silence", "-label", "team=data").expect(t, base.ExitOK, []string{"yacron2 unsilence -label team=data\n"}, []string{"in memory"})
	assert.Empty(t, runJSON[status.Overall](t, env, "status invoices", base.ExitFailed).Silences, "silences of other jobs")
	run(t, env, "silence", "-label", "team=billing", "-label", "urgency=page")
	run(t, env, "status").expect(t, base.ExitOK, []string{"failing (silenced)", "* with team=billing, urgency=page"}, nil)
	run(t, env, "unsilence", "*").expect(t, base.ExitFailed, nil, []string{"there is no silence of *"})
	run(t, env, "unsilence", "-label", "urgency=page", "-label", "team=billing").expect(t, base.ExitOK, []string{"Ended"}, nil)
	runJSON[status.Overall](t, env, "status", base.ExitFailed)
	run(t, env, "job", "show", "invoices").expect(t, base.ExitOK, []string{"team=billing, urgency=page\n"}, nil)
}

func pausedJobs(t *testing.T, env map[string]string) (names []string) {
	t.Helper()
	for _, job := range runJSON[[]api.Job](t, env, "job list", base.ExitOK) {
		if job.Paused != nil {
			names = append(names, job.Name)
		}
	}
	return names
}

func TestMistakesInSelections(t *testing.T) {
	env := runningAgent(t, labelledJobs)
	for _, c := range []struct {
		line string
		code int
		says string
	}{
		{"job list -label team=biling", base.ExitFailed, `no job has the label "team=biling", did you mean "team=billing"?`},
		{"job list invoices invoice", base.ExitFailed, `no job "invoice"`},
		{"job list invoices later-*", base.ExitOK, "warning: no job matches later-*"},
		{"status -label team=web", status.ExitTrouble, "no job has the label"},
		{"status later-*", status.ExitTrouble, "there is no job to check"},
		{"status invoices later-*", base.ExitOK, "warning: no job matches later-*"},
		{"runs removed", base.ExitOK, "warning: no job matches removed"},
		{"runs -label team=web", base.ExitOK, "warning: no job matches * with team=web"},
		{"pause -label team=web", base.ExitFailed, "no job has the label"},
		{"pause invoice -label team=billing", base.ExitFailed, "no job matches 'invoice'"},
		{"pause -label team", base.ExitMisuse, "KEY=VALUE"},
		{"pause -label team=billing -node a", base.ExitMisuse, "-node cannot be combined"},
		{"pause -label team=billing " + strings.Repeat("*", 250), base.ExitFailed, "256 printable characters in total"},
		{"silence -label team=web", base.ExitFailed, "no job has the label"},
		{"silence later-*", base.ExitOK, "warning: no job matches later-*"},
		{"resume invoices", base.ExitOK, "warning: no pause of invoices was found"},
		{"resume -label team=web", base.ExitOK, "warning: no job matches * with team=web"},
	} {
		got := run(t, env, strings.Fields(c.line)...)
		assert.Equal(t, c.code, got.code, "exit code of %s", c.line)
		assert.Contains(t, got.err, c.says, c.line)
	}
	run(t, env, "pause", "* with labels team=billing").expect(t, base.ExitFailed, nil, []string{"must not contain"})
	run(t, env, "pause", "", "-label", "team=billing").expect(t, base.ExitMisuse, nil, []string{"is empty"})
	assert.Empty(t, pausedJobs(t, env), "paused jobs")

	run(t, env, "pause", "star*").expect(t, base.ExitOK, []string{"Paused star* on all nodes"}, nil)
	run(t, env, "pause", "invoices").requireCode(t, base.ExitOK)
	assert.Empty(t, run(t, env, "resume", "invoices").err, "warnings about a job that was paused")
}

func TestPlannedPauseWithLabels(t *testing.T) {
	env := runningAgent(t, labelledJobs)
	from := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	withdraw := "resume -from " + from + " -label team=data"
	assert.Contains(t, run(t, env, "pause", "-from", from, "-label", "team=data").out, withdraw+"\n", "the command that withdraws the pause")
	assert.Contains(t, run(t, env, "why", "export-b").out, "pause of all jobs with team=data", "a job with the label")
	assert.NotContains(t, run(t, env, "why", "export-a").out, "Planned", "a job without the label")
	run(t, env, "resume", "-from", from, "-all").expect(t, base.ExitFailed, nil, []string{withdraw})
	run(t, env, strings.Fields(withdraw)...).expect(t, base.ExitOK, []string{"Withdrew"}, nil)
}

func TestStatusOfABlockedStepShowsItsCause(t *testing.T) {
	env := runningAgent(t, "jobs:\n- {name: export, schedule: manual, command: exit 3}\n- {name: summary, after: export, command: echo}\n"+
		"- {name: other, schedule: manual, command: echo}\n")
	run(t, env, "chain", "run", "-wait", "export").requireCode(t, base.ExitFailed)
	run(t, env, "status", "summary").expect(t, base.ExitFailed, []string{"export", "failing"}, nil)
	run(t, env, "status", "other").requireCode(t, base.ExitOK)
}
