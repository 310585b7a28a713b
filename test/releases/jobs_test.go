//go:build linux

package releases

import (
	"fmt"
	"strings"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// period is the time between the firings of the scheduled jobs.
const period = 5 * time.Second

// journal lists the starts of the old agents. Like all saved paths, it is relative to the directory of the setup.
const journal = testcluster.Journal("starts")

// here is the directory of the setup where a path must be absolute. The agents store such paths, and the path of a
// crontab is a part of the identity of its entries.
const here = "/proc/self/cwd/"

// The commands wait while these files exist.
const (
	holdFile = "hold"
	longFile = "long"
)

// The job "yearly" fails while brokenFile exists. One of its failed firings is then repaired, and one is dismissed.
const (
	brokenFile      = "broken"
	repairedFiring  = "2025-01-01"
	dismissedFiring = "2026-01-01"
)

// The job "undone" fails while undoneFile exists. It has run-all, so these firings stay a problem.
const undoneFile = "undone"

// appliedFiles are applied to the cluster with a roster, from release 12 on.
var appliedFiles = map[string]string{
	"jobs.yaml":  `jobs: [{name: scripted, schedule: "0 0 1 1 * 2099", script: run.sh, files: [data/*.txt]}]`,
	"run.sh":     "#!/bin/sh\ncat \"$YACRON2_FILES/data/a.txt\"\n",
	"data/a.txt": "applied ü\n",
}

// jobs has one line of YAML for each job, and the first release that supports it.
var jobs = []struct {
	since release
	line  string
}{
	{1, `name: hasty, EVERY, command: 'RECORD', startingDeadline: 0.9`},
	{1, `name: paused-here, EVERY, command: 'RECORD', clusterPolicy: EveryNode`},
	{1, `name: speaks, MANUAL, command: 'echo "out ü"; echo err >&2', captureStdout: true, failsWhen: {producesStdout: false, producesStderr: false}`},
	{1, `name: fails, MANUAL, command: 'echo why >&2; exit 3'`},
	{1, `name: complains, MANUAL, command: 'echo oops >&2', failsWhen: {producesStdout: false, producesStderr: true}`},
	{1, `name: too-slow, MANUAL, command: 'sleep 60', executionTimeout: 0.2`},
	{1, `name: no-program, MANUAL, command: [/no/such/program]`},
	{1, `name: cancelled, MANUAL, command: 'sleep 60'`},
	{1, `name: long, MANUAL, command: 'RECORD; while test -e long; do sleep 0.1; done', concurrencyPolicy: Forbid`},
	{1, `name: often, MANUAL, command: 'true'`},
	{2, `name: tick, EVERY, command: 'RECORD', onMissed: run-all`},
	{2, `name: backlog, EVERY, command: 'RECORD; HOLD', onMissed: run-all, concurrencyPolicy: Forbid`},
	{2, `name: retry, EVERY, command: 'RECORD; test -e hold || exit 0; HOLD; exit 1', concurrencyPolicy: Forbid,
		onFailure: {retry: {maximumRetries: 3, initialDelay: 1, maximumDelay: 1, backoffMultiplier: 1}}`},
	{2, `name: interrupted, MANUAL, command: 'sleep 60'`},
	{2, `name: match-1, MANUAL, command: 'RECORD'`},
	{2, `name: with-parameter, MANUAL, command: 'echo $TABLE >&2; exit 1', parameters: [{name: TABLE, default: all}]`},
	{2, `name: too-large, MANUAL, command: 'head -c 200000000 /dev/zero | tail', memoryLimit: 16M`},
	{2, `name: late, MANUAL, command: 'true', sla: {maxTimeSinceSuccessSeconds: 10}, onLate: HOOK`},
	{2, `name: prepare, MANUAL, command: 'RECORD; test -z "$YACRON2_OUTPUT" || echo ROWS=42 >>"$YACRON2_OUTPUT"'`},
	{2, `name: ask, after: [prepare], approval: true`},
	{2, `name: send, after: [ask], command: 'RECORD'`},
	{2, `name: fetch, MANUAL, command: 'RECORD; exit 1',
		onFailure: {retry: {maximumRetries: 3, initialDelay: 3600, maximumDelay: 3600, backoffMultiplier: 1}}`},
	{2, `name: store, after: [fetch], command: 'RECORD'`},
	{4, `name: own, MANUAL, command: 'true', clusterPolicy: Local`},
	{9, `name: announce, after: [ask], command: 'RECORD', parameters: [{name: ROWS, from: prepare, required: true}]`},
	{11, `name: labelled, EVERY, command: 'true', labels: {team: billing}`},
	{11, `name: former, MANUAL, command: 'true'`},
	{11, `name: yearly, schedule: "0 0 1 1 *", command: 'test ! -e broken'`},
	{12, `name: undone, EVERY, command: 'test ! -e undone', onMissed: run-all`},
}

// hookBody is the body of each report. It decodes to a report.
const hookBody = `{"name": {{ name|default("")|tojson }}, "recovered": {{ recovered|default(false)|tojson }}, ` +
	`"problems": {{ problems|default(none)|tojson }}}`

// configuration returns the jobs and reports that the release supports. receiver is the address of a webhook.
func (r release) configuration(receiver string) string {
	text := "jobs:\n"
	for _, job := range jobs {
		if r >= job.since {
			text += "  - {" + job.line + "}\n"
		}
	}
	if r >= 2 {
		text += "crontabs: {system: [" + here + "cron.d]}\n"
	}
	if r >= 5 {
		text += "onProblem: HOOK\n"
	}
	return strings.NewReplacer(
		"EVERY", fmt.Sprintf(`schedule: "*/%d * * * * * *"`, period/time.Second),
		"MANUAL", `schedule: "0 0 1 1 * 2099"`,
		"RECORD", journal.Write(),
		"HOLD", "while test -e hold; do sleep 0.1; done",
		"HOOK", fmt.Sprintf(`{report: {webhook: {url: {value: "http://%s"}, body: '%s'}}}`, receiver, hookBody),
		"\n\t\t", " ",
	).Replace(text)
}
