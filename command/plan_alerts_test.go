package command

import (
	"strings"
	"testing"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const (
	routedAlerts = `
onProblem:
  report: {shell: {command: exit 0}}
  routes:
    - {name: oncall, jobs: ["billing-*"], report: {shell: {command: exit 0}}}
    - {name: data, labels: {team: data}, report: {shell: {command: exit 0}}}
`
	routedJobsText = `
jobs:
  - {name: billing-monthly, schedule: manual, command: x}
  - {name: dump, schedule: manual, command: x, labels: {team: data}}
`
)

func TestPlanShowsTheRoutesOfTheHost(t *testing.T) {
	env := runningAgent(t, routedAlerts+routedJobsText)
	run(t, env, "plan", "-detailed-exitcode", jobsDir(t, routedJobsText)).expect(t, base.ExitOK, []string{"No changes"}, nil)
	run(t, env, "plan", "-detailed-exitcode", jobsDir(t, routedAlerts+routedJobsText)).expect(t, base.ExitOK, []string{"No changes"}, nil)

	renamed := strings.Replace(routedJobsText, "billing-monthly", "invoices, renamedFrom: billing-monthly", 1)
	run(t, env, "plan", jobsDir(t, renamed)).expect(t, base.ExitOK,
		[]string{"Alerts move from the route oncall to onProblem.report: invoices\n"}, []string{`the route "oncall" matches no job`})

	edited := strings.Replace(routedAlerts, `"billing-*"`, `"*"`, 1)
	run(t, env, "plan", "-detailed-exitcode", jobsDir(t, edited+routedJobsText)).expect(t, int(base.ExitNo),
		[]string{"~ section onProblem\n    onProblem.routes[oncall].jobs: [billing-*] -> [*]\n", "from the route data to the route oncall: dump\n"},
		[]string{`the route "data" matches no job`})
}

func TestAlertsAreApplied(t *testing.T) {
	key := testutil.SSHKey(t, "ann")
	signers := jobsDir(t, testutil.PublicKeys(t, key)) + "/jobs.yaml"
	env := agentIn(t, jobsDir(t, "dataDir: "+t.TempDir()+"\napply: {signers: "+signers+"}\nonProblem: {report: {shell: {command: exit 1}}}"+
		apiWithTokens+"    - {name: team, scope: operate, value: team, jobs: [dump]}\n"))
	runApply(env, "", "-key", key, "-auto-approve", jobsDir(t, routedAlerts+routedJobsText)).expect(t, base.ExitOK,
		[]string{"The applied section replaces the hosts' own.", "onProblem.report.shell.command: exit 1 -> exit 0", "Applied version 1"}, nil)
	run(t, env, "status").expect(t, base.ExitOK, []string{"the applied onProblem section takes precedence over the section in the files of a"}, nil)
	run(t, env, "job", "show", "dump").expect(t, base.ExitOK, []string{"Route", " data\n"}, nil)
	run(t, env, "report", "test", "dump").expect(t, base.ExitOK, []string{"onProblem (route data)  shell     delivered"}, nil)
	run(t, env, "report", "test", "-token=team", "dump").expect(t, base.ExitFailed, nil, []string{"no report receivers of its own"})

	runApply(env, "", "-key", key, "-auto-approve", jobsDir(t, routedJobsText)).expect(t, base.ExitOK,
		[]string{"Each host's own section is in effect again.", "from the route data to onProblem.report: dump\n"}, nil)
	run(t, env, "report", "test").expect(t, base.ExitFailed, []string{"failed"}, nil)
}
