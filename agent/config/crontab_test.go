package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/schedule"
)

// If one day field starts with *, both must match, as in cron.
func TestCrontabDayRule(t *testing.T) {
	for fields, both := range map[string]bool{"0 0 */2 * mon": true, "0 0 1 * */2": true, "0 0 1-31/2 * mon": false} {
		or, err := schedule.Parse(fields, schedule.DayMatchOr)
		if err != nil {
			t.Fatal(err)
		}
		and, err := schedule.Parse(fields, schedule.DayMatchAnd)
		if err != nil {
			t.Fatal(err)
		}
		if got := or.Canonical() == and.Canonical(); got != both {
			t.Errorf("%s: a day must match both fields: %v", fields, got)
		}
	}
}

// No message contains the arguments of a command.
func TestCrontabMessagesHoldNoArguments(t *testing.T) {
	const secret = "hunter2"
	for _, line := range []string{
		"61 * * * * mysqldump -p%s db", "* * * mysqldump -p%s db", "* * * * mysqldump -p%s db", "5 4 * * mysqldump %s db", "* * * * * root mysqldump -p%s %%",
		"* * * * * PW=%s ./x %%", "* * * PW=%s ./x a b", "@dayly curl -u %s", "@every 5m curl -u %s", "* * * * * * curl %s", "export PW=%s", "export PW %s", "PW %s",
		"* * * * * -n curl %s", "* * * * * curl %s \\", "0 0 1 * fri curl %s", "0 0 30 2 * curl %s", "-* * * * x %s", "0 4 * mysql %s x", "@daily * curl %s",
		"TZ=Asia/Tokyo\n0 4 * * * curl %s", "* * * * * storekeeper test %s", "* * * * * /bin/a\n* * * * * storekeeper test %s",
	} {
		text := strings.ReplaceAll(line, "%s", secret)
		_, ds := Load(Sources{Inline: []Inline{{Name: "a.crontab", Text: strings.ReplaceAll(text, "%%", "%") + "\n"}}, Host: testHost{}})
		var b strings.Builder
		if err := ds.Render(&b); err != nil {
			t.Fatal(err)
		}
		assert.NotContains(t, b.String(), secret, "diagnostics of %q", line)
	}
}

func TestHCLWithCarriageReturns(t *testing.T) {
	cfg := mustLoad(t, testHost{}, goldenFile{"a.hcl", "# old\rjob \"a\" {\r  command = \"x\"\r  schedule = \"@daily\"\r}\r"})
	require.Len(t, cfg.Jobs, 1, "jobs")
	assert.Equal(t, "x", cfg.Jobs[0].Command.Line, "command")
}
