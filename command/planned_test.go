package command

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
)

func TestPlannedPeriodIsPrintedInTheCallersZone(t *testing.T) {
	t.Parallel()
	env := runningAgent(t, "jobs: [{name: backup, schedule: manual, command: exit 0}]")
	zone := time.FixedZone("CET", 3600)
	from := time.Now().UTC().AddDate(0, 0, 3).Truncate(24 * time.Hour).Add(22 * time.Hour)
	inZone := func(line ...string) result {
		return runWithClock(func() time.Time { return time.Now().In(zone) }, env, line...)
	}

	inZone("pause", "backup", "-from", from.Format("2006-01-02 15:04"), "-until", from.Add(6*time.Hour).Format(time.RFC3339)).expect(t, base.ExitOK, []string{
		"Planned a pause of backup from " + render.Instant(api.At(from)) + " until " + render.Instant(api.At(from.Add(6*time.Hour))),
		"In your time zone: from " + from.Format("Mon 2006-01-02") + " 23:00 CET until " + from.AddDate(0, 0, 1).Format("Mon 2006-01-02") + " 05:00 CET",
		"To withdraw it: yacron2 resume -from " + from.Format(time.RFC3339) + " backup\n",
	}, []string{"runs in memory"})
	inZone("silence", "back*", "-from", from.AddDate(0, 0, 10).Format(time.RFC3339)).requireCode(t, base.ExitOK)

	status := inZone("status").out
	assert.Contains(t, status, "pause of backup", "status should list a period of this week")
	assert.NotContains(t, status, "silence of", "status should not list a later period")
	assert.Contains(t, inZone("why", "backup").out, "silence of back*", "why should name a later period")

	inZone("pause", "bakup", "-from", from.Format(time.RFC3339)).expect(t, base.ExitFailed, nil, []string{`did you mean "backup"?`})
	inZone("pause", "backup", "-from", "2020-01-01").expect(t, base.ExitMisuse, nil, []string{"from must be in the future"})
	inZone("silence", "back*", "-until", from.Format(time.RFC3339)).expect(t, base.ExitOK, []string{"Silenced back* until"}, []string{"runs in memory"})
}

func TestMisuseOfPlannedPeriods(t *testing.T) {
	env := map[string]string{base.EnvAddress: serve(t, nil)}
	for line, want := range map[string]string{
		"pause j -from 2026-03-06 -node a":           "applies to all nodes",
		"pause j -from 2026-03-06 -cluster=false":    "applies to all nodes",
		"resume j -from 2026-03-06 -node a":          "applies to all nodes",
		"pause j -from 2026-03-06 -until 2026-03-05": "within the 30 days after -from",
		"silence j -until 2027-03-05":                "within the next 90 days",
		"silence j -until 2026-03-05 -for 1h":        "mutually exclusive",
		"pause j -from weekend":                      "expected a time such as",
		"pause j -node=":                             "-node is empty",
	} {
		run(t, env, strings.Fields(line)...).expect(t, base.ExitMisuse, nil, []string{want})
	}
}
