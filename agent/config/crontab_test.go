package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/schedule"
)

// crontabText formats a parsed crontab: one line per job, then the diagnostics.
func crontabText(kind crontabKind, host testHost, text string) string {
	l := newLoader(Sources{Host: host})
	jobs, problems := l.jobs.readCrontab(&source{name: "c", path: "/c", text: []byte(text), dialect: crontabDialect}, kind)
	var b strings.Builder
	for _, j := range jobs {
		fmt.Fprintf(&b, "%s|%s|%s|%s", j.node.get("name").text, textOr(j.node.get("schedule"), ""), textOr(j.node.get("user"), ""), textOr(j.node.get("command"), ""))
		if j.input != "" {
			fmt.Fprintf(&b, "|%q", j.input)
		}
		b.WriteByte('\n')
	}
	for _, p := range problems {
		fmt.Fprintf(&b, "%d:%d %s\n", p.at.line, p.at.column, p.Message)
	}
	return b.String()
}

func TestReadCrontab(t *testing.T) {
	for _, test := range []struct {
		name string
		kind crontabKind
		host testHost
		text string
		want string
	}{
		{"an account in a system crontab", systemCrontab, testHost{}, "17 * * * * root cd / && run-parts\n@reboot\tstore keeper x\n",
			"c:1|17 * * * *|root|cd / && run-parts\nc:2|@reboot|store|keeper x\n"},
		{"a system crontab without accounts", systemCrontab, testHost{}, "0 1 * * * /bin/x y\n0 2 * * * root\n0 3 * * * root y\n",
			"c:3|0 3 * * *|root|y\n1:11 this entry has no user column\n2:11 this entry has no command\n"},
		{"no account in a user's crontab", userCrontab, testHost{}, "0 1 * * * root x\n", "c:1|0 1 * * *||root x\n"},
		{"input", userCrontab, testHost{}, "@daily cat%one%two \\% %%\n@daily cat%\n@daily cat%a\\\n",
			"c:1|@daily||cat|\"one\\ntwo % \\n\\n\"\nc:2|@daily||cat\nc:3|@daily||cat|\"a\\\\\\n\"\n"},
		{"escapes of cronie", userCrontab, testHost{}, `@daily date +\%F '\\%' '\n'` + "\n" + `@daily a '\\' '\\\%'` + "\n",
			`c:1|@daily||date +%F '\\|"' '\\n'\n"` + "\n" + `c:2|@daily||a '\\' '\\%'` + "\n"},
		{"escapes of Debian", userCrontab, testHost{debian: true}, `@daily a '\\' '\\\\' '\\\%' \% \n \\%x` + "\n", `c:1|@daily||a '\' '\\' '\%' % \n \|"x\n"` + "\n"},
		{"escapes of the configuration", configCrontab, testHost{debian: true}, `@daily a '\\' \%` + "\n@daily a \\\\%\n", `c:1|@daily||a '\\' %` + "\n2:12 unescaped % in a command: cron would end the command here and pass the rest as standard input\n"},
		{"cronie's minus", systemCrontab, testHost{}, "-*/15 * * * * root x\n-@daily root y\n", "c:1|*/15 * * * *|root|x\nc:2|@daily|root|y\n"},
		{"seconds and year", configCrontab, testHost{}, "*/30 * * * * * *  /usr/bin/true\n0 4 * * * sat x\n", "c:1|*/30 * * * * * *||/usr/bin/true\nc:2|0 4 * * *||sat x\n"},
		{"seconds under cron", systemCrontab, testHost{}, "*/30 * * * * * * root true\n", "1:1 7 time fields: cron has five\n"},
		{"names of variables", systemCrontab, testHost{}, "\"SHELL\"=/a\n'my name' = b\nJAVA-OPTS=c\nnpm.config=d\n@daily root x\nexport A=b\n",
			"c:5|@daily|root|x\n6:1 expected five time fields, found 0\n"},
		{"carriage returns", configCrontab, testHost{}, "# a\r0 3 * * * x\r\r0 4 * * * y", "c:2|0 3 * * *||x\nc:4|0 4 * * *||y\n"},
		{"carriage returns before newlines", configCrontab, testHost{}, "# a\r\n0 3 * * * x\r\r\n0 4 * * * y\r\n", "c:2|0 3 * * *||x\nc:3|0 4 * * *||y\n"},
		{"form feeds", configCrontab, testHost{}, "# a\fb\v\n\f\n0 3 * * * x\n", "c:3|0 3 * * *||x\n"},
		{"a file of /etc/cron.d", configCrontab, testHost{}, "MAILTO=root\n0 3 * * * root x\n0 4 * * * sync now\n", "c:2|0 3 * * *|root|x\nc:3|0 4 * * *|sync|now\n"},
		{"an account that is missing", configCrontab, testHost{}, "@reboot storekeeper test -e / || echo no\n", "c:1|@reboot|storekeeper|test -e / || echo no\n"},
		{"an account of this machine", configCrontab, testHost{}, "@daily alice report\n", "c:1|@daily|alice|report\n"},
		{"a program that is missing", configCrontab, testHost{}, "@daily backup --all\n@daily backup /srv\n@daily nice /usr/bin/x\n@daily backup\n",
			"c:1|@daily||backup --all\nc:2|@daily||backup /srv\nc:3|@daily||nice /usr/bin/x\nc:4|@daily||backup\n"},
		{"some entries with an account", configCrontab, testHost{}, "@daily /bin/x y\n@daily root x\n@daily storekeeper test -e /\n@daily sync now\n",
			"c:1|@daily||/bin/x y\nc:2|@daily|root|x\nc:3|@daily|storekeeper|test -e /\nc:4|@daily||sync now\n"},
		{"a program", configCrontab, testHost{}, "@daily sync test\n@daily /bin/x alice\n@daily alice -x\n", "c:1|@daily||sync test\nc:2|@daily||/bin/x alice\nc:3|@daily||alice -x\n"},
		{"words of another language", configCrontab, testHost{}, "SHELL=/usr/bin/python3\n@daily alice test\n", "c:2|@daily||alice test\n"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := crontabText(test.kind, test.host, test.text); got != test.want {
				t.Errorf("got\n%s\nwant\n%s", got, test.want)
			}
		})
	}
}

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
