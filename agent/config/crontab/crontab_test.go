package crontab

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// testMachine has the account alice, and the programs sync and echo.
type testMachine struct{ debian bool }

func (testMachine) Hostname() (string, error)     { return "node-a", nil }
func (m testMachine) Debian() bool                { return m.debian }
func (testMachine) HasSendmail() bool             { return false }
func (testMachine) Executable(name string) bool   { return name == "sync" || name == "echo" }
func (testMachine) Glob(string) []string          { return nil }
func (testMachine) HasAccount(name string) bool   { return name == "alice" }
func (testMachine) IsLogin(name string) bool      { return name == "alice" }
func (testMachine) IsLocalLogin(name string) bool { return name == "alice" }
func (testMachine) IsZone(name string) bool       { return name == "UTC" }
func (testMachine) ZoneHint(string) string        { return "" }
func (testMachine) ZoneName() string              { return "UTC" }

// crontabText formats a parsed crontab: one line per job, then the diagnostics.
func crontabText(t *testing.T, kind Kind, host testMachine, text string) string {
	t.Helper()
	jobs, problems, err := Read(&tree.Source{Name: "c", Path: "/c", Text: []byte(text), Dialect: tree.Crontab}, Options{
		Kind: kind, Machine: host, Out: diag.NewCollector(), MaxEntries: 100, ParseSchedule: schedule.Parse,
		JobName: func(line int) string { return fmt.Sprint("c:", line) },
	})
	require.NoError(t, err, "reading the crontab")
	var b strings.Builder
	for _, j := range jobs {
		fmt.Fprintf(&b, "%s|%s|%s|%s", j.Node.Get("name").Text, j.Node.Str("schedule"), j.Node.Str("user"), j.Node.Str("command"))
		if j.Input != "" {
			fmt.Fprintf(&b, "|%q", j.Input)
		}
		b.WriteByte('\n')
	}
	for _, p := range problems {
		fmt.Fprintf(&b, "%d:%d %s\n", p.At.Line, p.At.Column, p.Message)
	}
	return b.String()
}

func TestReadCrontab(t *testing.T) {
	for _, test := range []struct {
		name string
		kind Kind
		host testMachine
		text string
		want string
	}{
		{"an account in a system crontab", SystemFile, testMachine{}, "17 * * * * root cd / && run-parts\n@reboot\tstore keeper x\n",
			"c:1|17 * * * *|root|cd / && run-parts\nc:2|@reboot|store|keeper x\n"},
		{"a system crontab without accounts", SystemFile, testMachine{}, "0 1 * * * /bin/x y\n0 2 * * * root\n0 3 * * * root y\n",
			"c:3|0 3 * * *|root|y\n1:11 this entry has no user column\n2:11 this entry has no command\n"},
		{"no account in a user's crontab", UserFile, testMachine{}, "0 1 * * * root x\n", "c:1|0 1 * * *||root x\n"},
		{"input", UserFile, testMachine{}, "@daily cat%one%two \\% %%\n@daily cat%\n@daily cat%a\\\n",
			"c:1|@daily||cat|\"one\\ntwo % \\n\\n\"\nc:2|@daily||cat\nc:3|@daily||cat|\"a\\\\\\n\"\n"},
		{"escapes of cronie", UserFile, testMachine{}, `@daily date +\%F '\\%' '\n'` + "\n" + `@daily a '\\' '\\\%'` + "\n",
			`c:1|@daily||date +%F '\\|"' '\\n'\n"` + "\n" + `c:2|@daily||a '\\' '\\%'` + "\n"},
		{"escapes of Debian", UserFile, testMachine{debian: true}, `@daily a '\\' '\\\\' '\\\%' \% \n \\%x` + "\n", `c:1|@daily||a '\' '\\' '\%' % \n \|"x\n"` + "\n"},
		{"escapes of the configuration", ConfigFile, testMachine{debian: true}, `@daily a '\\' \%` + "\n@daily a \\\\%\n", `c:1|@daily||a '\\' %` + "\n2:12 unescaped % in a command: cron would end the command here and pass the rest as standard input\n"},
		{"cronie's minus", SystemFile, testMachine{}, "-*/15 * * * * root x\n-@daily root y\n", "c:1|*/15 * * * *|root|x\nc:2|@daily|root|y\n"},
		{"seconds and year", ConfigFile, testMachine{}, "*/30 * * * * * *  /usr/bin/true\n0 4 * * * sat x\n", "c:1|*/30 * * * * * *||/usr/bin/true\nc:2|0 4 * * *||sat x\n"},
		{"seconds under cron", SystemFile, testMachine{}, "*/30 * * * * * * root true\n", "1:1 7 time fields: cron has five\n"},
		{"names of variables", SystemFile, testMachine{}, "\"SHELL\"=/a\n'my name' = b\nJAVA-OPTS=c\nnpm.config=d\n@daily root x\nexport A=b\n",
			"c:5|@daily|root|x\n6:1 expected five time fields, found 0\n"},
		{"carriage returns", ConfigFile, testMachine{}, "# a\r0 3 * * * x\r\r0 4 * * * y", "c:2|0 3 * * *||x\nc:4|0 4 * * *||y\n"},
		{"carriage returns before newlines", ConfigFile, testMachine{}, "# a\r\n0 3 * * * x\r\r\n0 4 * * * y\r\n", "c:2|0 3 * * *||x\nc:3|0 4 * * *||y\n"},
		{"form feeds", ConfigFile, testMachine{}, "# a\fb\v\n\f\n0 3 * * * x\n", "c:3|0 3 * * *||x\n"},
		{"a file of /etc/cron.d", ConfigFile, testMachine{}, "MAILTO=root\n0 3 * * * root x\n0 4 * * * sync now\n", "c:2|0 3 * * *|root|x\nc:3|0 4 * * *|sync|now\n"},
		{"an account that is missing", ConfigFile, testMachine{}, "@reboot storekeeper test -e / || echo no\n", "c:1|@reboot|storekeeper|test -e / || echo no\n"},
		{"an account of this machine", ConfigFile, testMachine{}, "@daily alice report\n", "c:1|@daily|alice|report\n"},
		{"a program that is missing", ConfigFile, testMachine{}, "@daily backup --all\n@daily backup /srv\n@daily nice /usr/bin/x\n@daily backup\n",
			"c:1|@daily||backup --all\nc:2|@daily||backup /srv\nc:3|@daily||nice /usr/bin/x\nc:4|@daily||backup\n"},
		{"some entries with an account", ConfigFile, testMachine{}, "@daily /bin/x y\n@daily root x\n@daily storekeeper test -e /\n@daily sync now\n",
			"c:1|@daily||/bin/x y\nc:2|@daily|root|x\nc:3|@daily|storekeeper|test -e /\nc:4|@daily||sync now\n"},
		{"a program", ConfigFile, testMachine{}, "@daily sync test\n@daily /bin/x alice\n@daily alice -x\n", "c:1|@daily||sync test\nc:2|@daily||/bin/x alice\nc:3|@daily||alice -x\n"},
		{"words of another language", ConfigFile, testMachine{}, "SHELL=/usr/bin/python3\n@daily alice test\n", "c:2|@daily||alice test\n"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := crontabText(t, test.kind, test.host, test.text); got != test.want {
				t.Errorf("got\n%s\nwant\n%s", got, test.want)
			}
		})
	}
}
