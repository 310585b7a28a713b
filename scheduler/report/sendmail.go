package report

import (
	"fmt"
	"mime"
	"os"
	"os/exec"
	"os/user"
	"strings"
	"time"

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
	login, home := ownAccount()
	lines := []string{
		"From: " + login + " (yacron2)",
		"To: " + login,
		"Subject: " + mime.QEncoding.Encode("utf-8", oneLine(subject)),
		"Date: " + time.Now().Format(time.RFC1123Z),
		"Message-ID: <" + o.report.ID() + "@yacron2>",
		"MIME-Version: 1.0",
		"Content-Type: text/plain; charset=UTF-8",
		"Content-Transfer-Encoding: 8bit",
		"Auto-Submitted: auto-generated",
		"",
		strings.TrimSpace(o.report.withLink(body)),
		"",
		"-- ",
		accountMailFooter,
	}
	return o.commandSender(run.Spec{
		Argv:   []string{program, "-i", "-t"},
		Env:    []string{sendmailSearchPath, "HOME=" + home, "LOGNAME=" + login, "USER=" + login},
		Dir:    "/",
		Input:  strings.Join(lines, "\n") + "\n",
		Stderr: o.reporter.cfg.Stderr,
	}), nil
}
