package report

import (
	"context"
	"errors"
	"fmt"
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

// exitTempFail is the code with which sendmail asks its caller to try again (EX_TEMPFAIL).
const exitTempFail = 75

// sendmailSender returns a sender that passes msg to sendmail. The recipients may be account names. msg needs no From
// header, because sendmail knows the machine's mail domain and adds one.
func (o *outgoing) sendmailSender(spec run.Spec, msg *gomail.Msg, to ...string) sender {
	msg.SetGenHeader(gomail.Header(gomail.HeaderTo), strings.Join(to, ", "))
	return func(ctx context.Context) (string, error) {
		var text strings.Builder
		if _, err := msg.WriteTo(&text); err != nil {
			return "", err
		}
		spec.Input = strings.ReplaceAll(text.String(), "\r\n", "\n") // sendmail reads the machine's line endings
		answer, err := o.commandSender(spec)(ctx)
		if exit, ok := errors.AsType[*exitError](err); ok && exit.code == exitTempFail {
			err = &temporary{err: err, greylisted: true}
		}
		return answer, err
	}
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
	return o.sendmailSender(sendmailSpec(program, login, home), msg, login), nil
}
