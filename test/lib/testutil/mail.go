package testutil

import (
	"os"
	"path/filepath"
	"testing"
)

// sendmailVariable is report.SendmailVariable. The tests of that package import this one.
const sendmailVariable = "YACRON2_SENDMAIL"

// NoSendmail is the environment entry that hides the machine's sendmail from an agent. A test needs it only for a
// process that does not inherit the test's environment.
const NoSendmail = sendmailVariable + "="

// HideSendmail hides the machine's sendmail from this process and its children. Agents mail their problems by default,
// so the TestMain of each package that starts agents must call it.
func HideSendmail() {
	if err := os.Setenv(sendmailVariable, ""); err != nil {
		panic(err)
	}
}

// Sendmail gives the agents of a test a sendmail that stores its messages, and returns a function that reads all of them.
// The test must not be parallel.
func Sendmail(tb testing.TB) (mails func() string) {
	tb.Helper()
	program := filepath.Join(tb.TempDir(), "sendmail")
	Must(tb, os.WriteFile(program, []byte("#!/bin/sh\ncat >>\"$0.mails\"\n"), 0o700))
	tb.Setenv(sendmailVariable, program)
	return func() string {
		text, _ := os.ReadFile(program + ".mails") // absent before the first mail
		return string(text)
	}
}
