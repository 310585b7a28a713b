package report

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/smtptest"
)

// fakeSendmail installs a sendmail, and returns the file that gets its arguments and
// its input.
func fakeSendmail(t *testing.T, exitCode string) string {
	t.Helper()
	dir := t.TempDir()
	record := filepath.Join(dir, "record")
	script := "#!/bin/sh\n{ echo \"$*\"; cat; } > " + record + "\nexit " + exitCode + "\n"
	if err := os.WriteFile(filepath.Join(dir, "sendmail"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv(SendmailVariable, filepath.Join(dir, "sendmail"))
	return record
}

// withoutSendmail hides that of the machine.
func withoutSendmail(t *testing.T) {
	t.Helper()
	t.Setenv(SendmailVariable, "")
}

func cronReport(output string) *Report {
	return &Report{Hook: OnSuccess, Success: true, Job: "root:backup", Line: "backup ü\rBcc: x", Stdout: Output{Captured: true, Text: output}}
}

func TestCronMail(t *testing.T) {
	record := fakeSendmail(t, "0")
	b := newFixture(t, Config{})
	b.send(&Hooks{CronMail: &CronMail{
		To: []string{"root", "ops@example.org"}, From: "cron@example.org", Login: "root", Home: "/root",
		ContentType: "text/html; charset=utf-8\nBcc: x", Variables: []string{"HOME=/root\nBcc: x", "SHELL=/bin/sh"},
	}}, cronReport(".\nfirst\nlast\n"))
	b.wantNoFailure(t)
	got, err := os.ReadFile(record)
	if err != nil {
		t.Fatal(err)
	}
	arguments, message, _ := strings.Cut(string(got), "\n")
	assert.Equal(t, "-i -t -f cron@example.org", arguments, "arguments, which BusyBox must know too")
	header, subject, body := readMail(t, message)
	host, _ := os.Hostname()
	host, _, _ = strings.Cut(host, ".")
	if want := "Cron <root@" + host + "> backup ü Bcc: x"; subject != want {
		t.Errorf("subject %q, want %q", subject, want)
	}
	assert.Equal(t, "root, ops@example.org", header.Get("To"), "To header")
	assert.Empty(t, header.Get("Bcc"), "Bcc header")
	assert.Equal(t, `"Cron Daemon" <cron@example.org>`, header.Get("From"), "From header")
	assert.Equal(t, []string{"<HOME=/root Bcc: x>", "<SHELL=/bin/sh>"}, header["X-Cron-Env"], "X-Cron-Env headers")
	assert.Equal(t, "text/plain; charset=UTF-8", header.Get("Content-Type"), "content type")
	assert.Equal(t, ".\nfirst\nlast\n", body, "body")
}

// throughSendmail returns the message that sendmail gets for a report.
func throughSendmail(t *testing.T, hooks *Hooks, report *Report) string {
	t.Helper()
	record := fakeSendmail(t, "0")
	b := newFixture(t, Config{})
	b.send(hooks, report)
	b.wantNoFailure(t)
	got, err := os.ReadFile(record)
	require.NoError(t, err)
	_, message, _ := strings.Cut(string(got), "\n")
	return message
}

func TestCronMailKeepsItsTypeAndEncoding(t *testing.T) {
	const plain = "text/plain; charset=UTF-8"
	longLine := strings.Repeat("x", maxMailLine+1) + "\n"
	for _, c := range []struct{ kind, encoding, output, wantKind, wantEncoding, wantBody string }{
		{"", "", "a=ü\n", plain, "8bit", "a=ü\n"},
		{"", "", longLine, plain, "quoted-printable", longLine},
		{"", "7bit\nBcc: x", "a\n", plain, "8bit", "a\n"},
		{"text/html; charset=us-ascii", "", "a\n", "text/html; charset=us-ascii", "8bit", "a\n"},
		{`text/html; charset="a b"`, "", "a\n", "text/html; charset=UTF-8", "8bit", "a\n"},
		{"", "quoted-printable", "gr=C3=BCn\n", plain, "quoted-printable", "grün\n"},
		{"image/png", "Base64", "/w0K\n", "image/png; charset=UTF-8", "base64", "/w0K\n"},
		{"multipart/mixed; boundary=b", "", longLine, "multipart/mixed; boundary=b; charset=UTF-8", "8bit", longLine},
	} {
		mail := &CronMail{To: []string{"root"}, ContentType: c.kind, TransferEncoding: c.encoding}
		header, _, body := readMail(t, throughSendmail(t, &Hooks{CronMail: mail}, cronReport(c.output)))
		assert.Equal(t, c.wantKind, header.Get("Content-Type"), "type for %q and %q", c.kind, c.encoding)
		assert.Equal(t, c.wantEncoding, header.Get("Content-Transfer-Encoding"), "encoding for %q and %q", c.kind, c.encoding)
		assert.Equal(t, c.wantBody, body, "body for %q and %q", c.kind, c.encoding)
	}
}

func TestCronMailIsDecodedForAServer(t *testing.T) {
	for _, c := range []struct{ encoding, output, want string }{
		{"", "NDIK\n", "NDIK\n"},
		{"base64", "NDIg\nb3JkZXJz\n", "42 orders"},
		{"base64", "report: not found\n", "report: not found\n"},
		{"quoted-printable", "gr=C3=BCn\n", "grün\n"},
	} {
		mail := CronMail{TransferEncoding: c.encoding}
		assert.Equal(t, c.want, mail.decoded(c.output), "%q in the encoding %q", c.output, c.encoding)
	}
}

func TestCronMailNeedsOutput(t *testing.T) {
	record := fakeSendmail(t, "0")
	b := newFixture(t, Config{})
	b.send(&Hooks{CronMail: &CronMail{To: []string{"root"}}}, cronReport(""))
	b.wantNoFailure(t)
	if _, err := os.Stat(record); err == nil {
		t.Error("a run without output is mailed")
	}
}

// failsWhen can turn any exit code into a success, but cronie's option -n still goes by the exit code.
func TestCronMailOnlyForANonzeroExit(t *testing.T) {
	for code, wantMail := range map[int]bool{0: false, 1: true} {
		record := fakeSendmail(t, "0")
		success := cronReport("text")
		success.ExitCode = &code
		b := newFixture(t, Config{})
		b.send(&Hooks{CronMail: &CronMail{To: []string{"root"}, OnlyNonzeroExit: true}}, success)
		b.wantNoFailure(t)
		if _, err := os.Stat(record); (err == nil) != wantMail {
			t.Errorf("exit code %d: want a mail: %t, got %v", code, wantMail, err)
		}
	}
}

// Where there is no sendmail the server of the defaults gets the mail. It cannot know the
// accounts of this machine.
func TestCronMailWithoutSendmail(t *testing.T) {
	withoutSendmail(t)
	for _, test := range []struct {
		to   []string
		want []string
	}{
		{[]string{"root"}, []string{"ops@example.com", "night@example.com"}},
		{[]string{"root", "dev@example.org"}, []string{"dev@example.org"}},
	} {
		s := &smtptest.Server{}
		server := mailTo(s.Start(t))
		b := newFixture(t, Config{})
		b.send(&Hooks{CronMail: &CronMail{To: test.to, Login: "root", Server: server}}, cronReport("out\n"))
		b.wantNoFailure(t)
		mails := s.Mails()
		if len(mails) != 1 || !slices.Equal(mails[0].To, test.want) {
			t.Fatalf("to %q: %+v", test.to, mails)
		}
		if _, subject, body := readMail(t, mails[0].Data); !strings.HasPrefix(subject, "Cron <root@") || strings.TrimSpace(body) != "out" {
			t.Errorf("subject %q, body %q", subject, body)
		}
	}
	b := newFixture(t, Config{})
	b.send(&Hooks{CronMail: &CronMail{To: []string{"root"}}}, cronReport("out\n"))
	if lines := b.failures(); len(lines) > 0 || b.Failed() > 0 {
		t.Errorf("a machine without mail is taken for a failure: %q", lines)
	}
}

func TestMailsOutput(t *testing.T) {
	toAccount := &Hooks{CronMail: &CronMail{To: []string{"root"}}}
	fakeSendmail(t, "0")
	assert.True(t, toAccount.MailsOutput(), "with sendmail")
	assert.False(t, (&Hooks{}).MailsOutput(), "without cron mail")
	withoutSendmail(t)
	assert.False(t, toAccount.MailsOutput(), "without sendmail or a server")
	assert.True(t, (&Hooks{CronMail: &CronMail{Server: &Mail{}}}).MailsOutput(), "with a server")
}
