package report

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/mail"
	"os"
	"os/exec"
	"os/user"
	"strings"

	gomail "github.com/wneessen/go-mail"

	"github.com/yacron2/yacron2/scheduler/run"
)

// SendmailVariable is the environment variable that names a program to use instead of the machine's sendmail. An empty
// value means that there is no such program.
const SendmailVariable = "YACRON2_SENDMAIL"

// sendmailSearchPath is the PATH with which sendmail runs.
const sendmailSearchPath = "PATH=/usr/sbin:/usr/bin:/sbin:/bin"

// sendmailPath returns the machine's sendmail, or "".
func sendmailPath() string {
	names := []string{"sendmail", "/usr/sbin/sendmail", "/usr/lib/sendmail"}
	if name, isSet := os.LookupEnv(SendmailVariable); isSet {
		names = []string{name}
	}
	for _, name := range names {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	return ""
}

// HasSendmail reports whether this machine has a sendmail program.
func HasSendmail() bool { return sendmailPath() != "" }

// ownAccount returns the account of the agent, or root if a container runs it under a user ID without a name.
func ownAccount() (login, home string) {
	account, err := user.Current()
	if err != nil {
		return "root", "/"
	}
	return oneLine(account.Username), account.HomeDir
}

// sendmailSpec describes a run of sendmail for an account. It has only the options that every sendmail knows, including
// that of BusyBox.
func sendmailSpec(program, login, home string) run.Spec {
	return run.Spec{
		Argv: []string{program, "-i", "-t"},
		Env:  []string{sendmailSearchPath, "HOME=" + home, "LOGNAME=" + login, "USER=" + login},
		Dir:  "/",

		CaptureStderr: true,
		SaveLimit:     4,
	}
}

// The exit codes of sendmail after which a mail is tried again.
const (
	exitTempFail = 75 // EX_TEMPFAIL
	// exitUnavailable is EX_UNAVAILABLE. msmtp has no queue, and returns this code after a temporary refusal such as greylisting.
	exitUnavailable = 69
)

// sendmailSender returns a sender that passes msg to sendmail. The recipients may be account names. msg needs no From
// header, because sendmail knows the machine's mail domain and adds one. BusyBox does not, so it gets a header with the
// sending account and the name of the host.
func (o *outgoing) sendmailSender(spec run.Spec, msg *gomail.Msg, account string, to ...string) sender {
	if len(msg.GetFrom()) == 0 && isBusyBox(spec.Argv[0]) {
		host, _ := os.Hostname()
		msg.FromMailAddress(&mail.Address{Address: account + "@" + cmp.Or(host, "localhost")})
	}
	msg.SetGenHeader(gomail.Header(gomail.HeaderTo), strings.Join(to, ", "))
	return func(ctx context.Context) (string, error) {
		var text strings.Builder
		if _, err := msg.WriteTo(&text); err != nil {
			return "", err
		}
		spec.Input = strings.ReplaceAll(text.String(), "\r\n", "\n") // sendmail reads the machine's line endings
		stderr, err := o.runCommand(ctx, spec)
		exit, hasFailed := errors.AsType[*exitError](err)
		switch {
		case hasFailed && (exit.code == exitTempFail || exit.code == exitUnavailable):
			return "", &temporary{err: err, greylisted: true}
		case err != nil:
			return "", err
		case strings.Contains(stderr, busyBoxRefusal):
			return "", errors.New(exitReason(stderr))
		}
		return commandAnswer, nil
	}
}

// busyBoxRefusal is how BusyBox reports a recipient that the server has refused. Its exit code is then still 0.
const busyBoxRefusal = "Bad recipient: <"

// isBusyBox reports whether a program is BusyBox, or a script that gives BusyBox its options. The name of the program
// says nothing, because it may be a hard link or a copy.
func isBusyBox(program string) bool {
	content, _ := os.ReadFile(program) // A program that cannot be read counts as an ordinary sendmail.
	return bytes.Contains(content, []byte("BusyBox v1.")) || bytes.Contains(content, []byte("busybox sendmail"))
}

// maxMailLine is the longest line of a mail, in bytes (RFC 5322). Exim does not relay a mail with a longer line.
const maxMailLine = 998

// plainestEncoding encodes a text only if a mail cannot contain it as it is, because local mail is often read with
// programs that do not decode it.
func plainestEncoding(text string) gomail.Encoding {
	for line := range strings.SplitSeq(text, "\n") {
		if len(line) > maxMailLine || strings.Contains(line, "\x00") {
			return gomail.EncodingQP
		}
	}
	return gomail.NoEncoding
}

// accountMailFooter explains a mail that nobody has configured.
const accountMailFooter = "yacron2 sends this mail because its configuration has no onProblem section.\n" +
	"Add that section to choose other receivers, or set \"onProblem: {}\" to turn the mail off."

// prepareAccountMail implements Hooks.AccountMail.
func prepareAccountMail(o *outgoing) (sender, error) {
	program := sendmailPath()
	if program == "" {
		return nil, fmt.Errorf("sendmail: %w", exec.ErrNotFound)
	}
	subject, body, err := o.report.variables().message(nil, nil)
	if err != nil {
		return nil, err
	}
	body = strings.TrimSpace(o.report.withLink(body)) + "\n\n-- \n" + accountMailFooter + "\n"
	msg := o.newMail(oneLine(subject))
	msg.SetBodyString(gomail.TypeTextPlain, body, gomail.WithPartEncoding(plainestEncoding(body)))
	login, home := ownAccount()
	return o.sendmailSender(sendmailSpec(program, login, home), msg, login, login), nil
}
