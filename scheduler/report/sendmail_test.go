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
	program := scriptedSendmail(t, `mkdir "$0.first" && exit 75; mkdir "$0.second" && exit 69; cat >"$0.mail"`)
	b := newFixture(t, Config{})
	b.send(sendmailHooks["cron mail"], cronReport(longOutput))
	b.wantNoFailure(t)
	message, err := os.ReadFile(program + ".mail")
	require.NoError(t, err)
	_, _, body := readMail(t, string(message))
	assert.Len(t, body, len(longOutput), "body")
}

func TestSubjectThatLooksEncodedArrivesAsWritten(t *testing.T) {
	for _, name := range []string{"=?utf-8?q?All_is_well?=", strings.Repeat("😀", 30) + " =?utf-8?q?a?= b"} {
		_, subject, _ := readMail(t, throughSendmail(t, sendmailHooks["default mail"], failed(name)))
		assert.Equal(t, "Job "+name+" failed", subject)
	}
}

func TestMailForBusyBoxHasASender(t *testing.T) {
	host, err := os.Hostname()
	require.NoError(t, err)
	login, _ := ownAccount()
	for name, c := range map[string]struct {
		hooks *Hooks
		from  string
	}{
		"default mail":        {sendmailHooks["default mail"], "<" + login + "@" + host + ">"},
		"cron mail":           {&Hooks{CronMail: &CronMail{To: []string{"root"}, Login: "app"}}, "<app@" + host + ">"},
		"account in MAILFROM": {&Hooks{CronMail: &CronMail{To: []string{"root"}, From: "backup"}}, "<backup@" + host + ">"},
		"address in MAILFROM": {&Hooks{CronMail: &CronMail{To: []string{"root"}, From: "a@example.org"}}, `"Cron Daemon" <a@example.org>`},
	} {
		t.Run(name, func(t *testing.T) {
			program := scriptedSendmail(t, `busybox() { cat >"$0.mail"; }; busybox sendmail -S relay.example "$@"`)
			newFixture(t, Config{}).send(c.hooks, failed("backup"))
			message, err := os.ReadFile(program + ".mail")
			require.NoError(t, err)
			header, _, _ := readMail(t, string(message))
			assert.Equal(t, c.from, header.Get("From"))
		})
	}
}

// Debian builds BusyBox without its sendmail, so this test cannot send a mail.
func TestBusyBoxIsRecognisedUnderAnyName(t *testing.T) {
	testutil.Long(t, "it needs BusyBox and msmtp")
	link := filepath.Join(t.TempDir(), "sendmail")
	require.NoError(t, os.Symlink(testutil.Program(t, "busybox", "busybox"), link))
	assert.True(t, isBusyBox(link), "BusyBox")
	assert.False(t, isBusyBox(testutil.Program(t, "msmtp", "msmtp")), "msmtp")
}

func TestRecipientThatBusyBoxCouldNotReachIsAFailure(t *testing.T) {
	scriptedSendmail(t, `echo 'sendmail: Bad recipient: <root>' >&2`)
	b := newFixture(t, Config{})
	b.send(sendmailHooks["default mail"], failed("backup"))
	b.wantFailure(t, "Bad recipient: <root>")
}

func TestMsmtpPassesGreylisting(t *testing.T) {
	testutil.Long(t, "it needs msmtp")
	relay := &smtptest.Server{RefuseOnce: map[string]string{"RCPT": "451 greylisted"}}
	installMsmtp(t, relay)
	b := newFixture(t, Config{})
	b.send(sendmailHooks["cron mail"], cronReport("done\n"))
	b.wantNoFailure(t)
	assert.Len(t, relay.Mails(), 1, "mails")
}

// installMsmtp starts a relay, and makes msmtp the sendmail that sends to it.
func installMsmtp(t *testing.T, relay *smtptest.Server) {
	t.Helper()
	msmtp := testutil.Program(t, "msmtp", "msmtp")
	scriptedSendmail(t, fmt.Sprintf(`exec %s --host=127.0.0.1 --port=%d --from=host@example.org "$@"`, msmtp, relay.Start(t)))
}

func TestMsmtpRelaysTheMail(t *testing.T) {
	testutil.Long(t, "it needs msmtp")
	for name, hooks := range sendmailHooks {
		t.Run(name, func(t *testing.T) {
			relay := &smtptest.Server{RefuseOnce: map[string]string{"MAIL": "550 no such sender"}}
			installMsmtp(t, relay)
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
