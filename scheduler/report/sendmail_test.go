package report

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/smtptest"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// scriptedSendmail installs a sendmail that runs a shell script, and returns its path.
func scriptedSendmail(t *testing.T, script string) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "sendmail")
	require.NoError(t, os.WriteFile(program, []byte("#!/bin/sh\n"+script+"\n"), 0o700))
	t.Setenv(SendmailVariable, program)
	return program
}

// longWord does not fit into a line of a mail.
var longWord = strings.Repeat("x", 2*maxMailLine)

// sendmailHooks are both kinds of mail that go through sendmail.
var sendmailHooks = map[string]*Hooks{
	"default mail": {AccountMail: true},
	"cron mail":    {CronMail: &CronMail{To: []string{"root"}, Variables: []string{"PATH=" + longWord}}},
}

func reportWithLongLines() *Report {
	report := failed("backup")
	report.Line, report.Stdout = longWord, Output{Captured: true, Text: "grün " + longWord + "\n"}
	return report
}

func assertRelayable(t *testing.T, message string) {
	t.Helper()
	for line := range strings.Lines(message) {
		assert.LessOrEqual(t, len(strings.TrimRight(line, "\r\n")), maxMailLine, "length of the line %.20q", line)
	}
	_, _, body := readMail(t, message)
	assert.Contains(t, body, "grün "+longWord, "body")
}

func TestSendmailGetsAValidMessage(t *testing.T) {
	for name, hooks := range sendmailHooks {
		t.Run(name, func(t *testing.T) {
			message := throughSendmail(t, hooks, reportWithLongLines())
			assertRelayable(t, message)
			assert.NotContains(t, message, "\r", "line endings")
			header, _, _ := readMail(t, message)
			assert.NotContains(t, header, "From", "only sendmail knows the domain of the sender")
		})
	}
}

func TestFailureOfSendmailHasItsReason(t *testing.T) {
	scriptedSendmail(t, `printf 'sendmail: no relay\n\033[1mis configured\n' >&2; exit 78`)
	for name, hooks := range sendmailHooks {
		b := newFixture(t, Config{})
		b.send(hooks, reportWithLongLines())
		require.Len(t, b.Undelivered(), 1, "undelivered reports of the %s", name)
		assert.Equal(t, "exit code 78: sendmail: no relay is configured", b.Undelivered()[0].Error, name)
	}
}

func TestTemporaryFailureOfSendmailRepeatsTheWholeMail(t *testing.T) {
	program := scriptedSendmail(t, `if mkdir "$0.tried"; then exit 75; fi; cat >"$0.mail"`)
	b := newFixture(t, Config{})
	b.send(sendmailHooks["cron mail"], cronReport(longOutput))
	b.wantNoFailure(t)
	message, err := os.ReadFile(program + ".mail")
	require.NoError(t, err)
	_, _, body := readMail(t, string(message))
	assert.Len(t, body, len(longOutput), "body")
}

func TestMsmtpRelaysTheMail(t *testing.T) {
	testutil.Long(t, "it needs msmtp")
	msmtp := testutil.Program(t, "msmtp", "msmtp")
	for name, hooks := range sendmailHooks {
		t.Run(name, func(t *testing.T) {
			relay := &smtptest.Server{RefuseOnce: map[string]string{"MAIL": "550 no such sender"}}
			scriptedSendmail(t, fmt.Sprintf(`exec %s --host=127.0.0.1 --port=%d --from=host@example.org "$@"`, msmtp, relay.Start(t)))
			b := newFixture(t, Config{})
			b.send(hooks, reportWithLongLines())
			require.Len(t, b.Undelivered(), 1, "undelivered reports")
			assert.Contains(t, b.Undelivered()[0].Error, "550 no such sender", "reason")

			newFixture(t, Config{}).send(hooks, reportWithLongLines())
			require.Len(t, relay.Mails(), 1, "mails")
			assertRelayable(t, relay.Mails()[0].Data)
			header, _, _ := readMail(t, relay.Mails()[0].Data)
			assert.Equal(t, "host@example.org", header.Get("From"), "sender")
		})
	}
}
