package command

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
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
		assert.Equal(t, want, jobNames(runJSON[[]api.Job](t, env, "job list "+selection, exitOK)), "job list %s", selection)
		records := runJSON[[]api.RunRecord](t, env, "runs "+selection, exitOK)
		assert.ElementsMatch(t, want, lists.Map(records, func(r api.RunRecord) string { return r.Job }), "runs %s", selection)
		totals := runJSON[[]api.RunTotal](t, env, "runs -summary "+selection, exitOK)
		assert.ElementsMatch(t, want, lists.Map(totals, func(r api.RunTotal) string { return r.Name }), "runs -summary %s", selection)
		audit := runJSON[api.Audit](t, env, "audit "+selection, exitOK)
		assert.ElementsMatch(t, want, lists.Map(audit.Jobs, func(j api.JobAudit) string { return j.Name }), "audit %s", selection)

		run(t, env, strings.Fields("pause "+selection)...).expect(t, exitOK, []string{"Paused"}, nil)
		assert.Equal(t, want, pausedJobs(t, env), "pause %s", selection)
		run(t, env, strings.Fields("resume "+selection)...).expect(t, exitOK, []string{"Resumed"}, nil)
		assert.Empty(t, pausedJobs(t, env), "resume %s", selection)
	}

	assert.Equal(t, 2, runJSON[overall](t, env, "status export-*", exitOK).Jobs, "jobs in the status")
	run(t, env, "status", "-label", "team=billing").expect(t, exitFailed, []string{"2 jobs", "failing"}, nil)
	run(t, env, "silence", "-label", "team=data").expect(t, exitOK, []string{"yacron2 unsilence -label team=data\n"}, []string{"in memory"})
	assert.Empty(t, runJSON[overall](t, env, "status invoices", exitFailed).Silences, "silences of other jobs")
	run(t, env, "silence", "-label", "team=billing", "-label", "urgency=page")
	run(t, env, "status").expect(t, exitOK, []string{"failing (silenced)", "* with team=billing, urgency=page"}, nil)
	run(t, env, "unsilence", "*").expect(t, exitFailed, nil, []string{"there is no silence of *"})
	run(t, env, "unsilence", "-label", "urgency=page", "-label", "team=billing").expect(t, exitOK, []string{"Ended"}, nil)
	runJSON[overall](t, env, "status", exitFailed)
	run(t, env, "job", "show", "invoices").expect(t, exitOK, []string{"team=billing, urgency=page\n"}, nil)
}

func pausedJobs(t *testing.T, env map[string]string) (names []string) {
	t.Helper()
	for _, job := range runJSON[[]api.Job](t, env, "job list", exitOK) {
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
		{"job list -label team=biling", exitFailed, `no job has the label "team=biling", did you mean "team=billing"?`},
		{"job list invoices invoice", exitFailed, `no job "invoice"`},
		{"job list invoices later-*", exitOK, "warning: no job matches later-*"},
		{"status -label team=web", exitTrouble, "no job has the label"},
		{"status later-*", exitTrouble, "there is no job to check"},
		{"status invoices later-*", exitOK, "warning: no job matches later-*"},
		{"runs removed", exitOK, "warning: no job matches removed"},
		{"runs -label team=web", exitOK, "warning: no job matches * with team=web"},
		{"pause -label team=web", exitFailed, "no job has the label"},
		{"pause invoice -label team=billing", exitFailed, "no job matches 'invoice'"},
		{"pause -label team", exitMisuse, "KEY=VALUE"},
		{"pause -label team=billing -node a", exitMisuse, "-node cannot be combined"},
		{"pause -label team=billing " + strings.Repeat("*", 250), exitFailed, "256 printable characters in total"},
		{"silence -label team=web", exitFailed, "no job has the label"},
		{"silence later-*", exitOK, "warning: no job matches later-*"},
		{"resume invoices", exitOK, "warning: no pause of invoices was found"},
		{"resume -label team=web", exitOK, "warning: no job matches * with team=web"},
	} {
		got := run(t, env, strings.Fields(c.line)...)
		assert.Equal(t, c.code, got.code, "exit code of %s", c.line)
		assert.Contains(t, got.err, c.says, c.line)
	}
	run(t, env, "pause", "* with labels team=billing").expect(t, exitFailed, nil, []string{"must not contain"})
	run(t, env, "pause", "", "-label", "team=billing").expect(t, exitMisuse, nil, []string{"is empty"})
	assert.Empty(t, pausedJobs(t, env), "paused jobs")

	run(t, env, "pause", "star*").expect(t, exitOK, []string{"Paused star* on all nodes"}, nil)
	run(t, env, "pause", "invoices").requireCode(t, exitOK)
	assert.Empty(t, run(t, env, "resume", "invoices").err, "warnings about a job that was paused")
}

func TestPlannedPauseWithLabels(t *testing.T) {
	env := runningAgent(t, labelledJobs)
	from := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	withdraw := "resume -from " + from + " -label team=data"
	assert.Contains(t, run(t, env, "pause", "-from", from, "-label", "team=data").out, withdraw+"\n", "the command that withdraws the pause")
	assert.Contains(t, run(t, env, "why", "export-b").out, "pause of all jobs with team=data", "a job with the label")
	assert.NotContains(t, run(t, env, "why", "export-a").out, "Planned", "a job without the label")
	run(t, env, "resume", "-from", from, "-all").expect(t, exitFailed, nil, []string{withdraw})
	run(t, env, strings.Fields(withdraw)...).expect(t, exitOK, []string{"Withdrew"}, nil)
}

func TestStatusOfABlockedStepShowsItsCause(t *testing.T) {
	env := runningAgent(t, "jobs:\n- {name: export, schedule: manual, command: exit 3}\n- {name: summary, after: export, command: echo}\n"+
		"- {name: other, schedule: manual, command: echo}\n")
	run(t, env, "chain", "run", "-wait", "export").requireCode(t, exitFailed)
	run(t, env, "status", "summary").expect(t, exitFailed, []string{"export", "failing"}, nil)
	run(t, env, "status", "other").requireCode(t, exitOK)
}
