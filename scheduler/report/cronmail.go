package report

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/quotedprintable"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/run"
)

// CronMail mails the output of a run as cron does: through the machine's own sendmail, and
// only if there is output.
type CronMail struct {
	To          []string // accounts or addresses, validated to contain no options or line breaks
	From        string   // "" is root; validated like To
	ContentType string   // "" is plain text in UTF-8
	Variables   []string // of the run, shown in the headers: NAME=value

	// TransferEncoding names the encoding that the job has applied to its output, such as base64. "" is 8bit.
	TransferEncoding string

	// OnlyNonzeroExit is cronie's option -n. As in cronie, the exit code decides, regardless of the job's failsWhen.
	OnlyNonzeroExit bool

	// The account that owns the job. sendmail runs as this account.
	Login, Home string  // "": those of the agent
	UID, GID    *uint32 // nil: the agent's own
	Groups      []uint32

	Server *Mail // the fallback if there is no sendmail; may be nil
}

// MailsOutput reports whether the hooks include cron mail, and this machine has a way to send it. h may be nil.
func (h *Hooks) MailsOutput() bool {
	return h != nil && h.CronMail != nil && (h.CronMail.Server != nil || HasSendmail())
}

func (c *CronMail) prepare(o *outgoing) (sender, error) {
	report := o.report
	exitedWithZero := report.ExitCode != nil && *report.ExitCode == 0
	output := report.Stdout.Text + report.Stderr.Text // The machine's crontabs have both streams in Stdout.
	if output == "" || c.OnlyNonzeroExit && exitedWithZero {
		return nil, nil
	}
	if c.Login == "" {
		own := *c
		own.Login, own.Home = ownAccount()
		c = &own
	}
	subject := c.subject(report)
	if program := sendmailPath(); program != "" {
		return c.sendmailSender(o, program, subject, output), nil
	}
	if c.Server == nil {
		o.reporter.cfg.Logger.Info("output is not mailed: this machine has no sendmail", "job", report.Job, "run", report.RunID)
		return nil, nil
	}
	// A remote server cannot deliver to local account names.
	server := *c.Server
	addresses := slices.DeleteFunc(slices.Clone(c.To), func(to string) bool { return !strings.Contains(to, "@") })
	if len(addresses) > 0 {
		server.To = strings.Join(addresses, ",")
	}
	if strings.Contains(c.From, "@") {
		server.From = c.From
	}
	server.HTML = strings.HasPrefix(c.ContentType, "text/html")
	return server.transfer(o, subject, c.decoded(output))
}

// subject returns the subject that cron uses, which names the account, the host and the command.
func (c *CronMail) subject(report *Report) string {
	host, _ := os.Hostname() // an empty name does no harm
	host, _, _ = strings.Cut(host, ".")
	return oneLine(fmt.Sprintf("Cron <%s@%s> %s", c.Login, host, report.Line))
}

// sendmailSender returns a sender that follows a long mail with a short one if sendmail refuses the long mail. sendmail
// does not announce its size limit, and has no exit code for it.
func (c *CronMail) sendmailSender(o *outgoing, program, subject, output string) sender {
	return func(ctx context.Context) (string, error) {
		answer, err := o.commandSender(c.sendmail(program, o.report, subject, output))(ctx)
		if !errors.Is(err, errExitCode) || len(output) <= shortMailBytes {
			return answer, err
		}
		o.reporter.cfg.Logger.Warn("a long mail was refused: sending a short one", o.logFields(err)...)
		plain := *c // A part of the output is not valid in the type and the encoding of the whole.
		plain.ContentType, plain.TransferEncoding = "", ""
		short := printable(shortenMail(c.decoded(output), shortMailBytes))
		return o.commandSender(plain.sendmail(program, o.report, subject, short))(ctx)
	}
}

// sendmail describes the run of sendmail with the message as its input. The recipients are in the headers, so the
// validated sender is the only argument that comes from a crontab.
func (c *CronMail) sendmail(program string, report *Report, subject, body string) run.Spec {
	spec := run.Spec{
		Argv: []string{program, "-FCronDaemon", "-i", "-B8BITMIME", "-oem", "-t"},
		Env:  []string{sendmailSearchPath, "HOME=" + c.Home, "LOGNAME=" + c.Login, "USER=" + c.Login},
		Dir:  "/",
	}
	if c.From != "" {
		spec.Argv = append(spec.Argv, "-f", c.From)
	}
	if c.UID != nil && c.GID != nil {
		spec.Cred = &run.Credential{UID: *c.UID, GID: *c.GID, Groups: c.Groups}
	}
	var b bytes.Buffer
	header := func(name, value string) { fmt.Fprintf(&b, "%s: %s\n", name, value) }
	header("From", cmp.Or(c.From, "root")+" (Cron Daemon)")
	header("To", strings.Join(c.To, ", "))
	header("Subject", mime.QEncoding.Encode("utf-8", subject))
	header("Date", report.FinishedAt.Format(time.RFC1123Z))
	header("MIME-Version", "1.0")
	header("Content-Type", c.contentType())
	header("Content-Transfer-Encoding", c.transferEncoding())
	header("Auto-Submitted", "auto-generated")
	if report.URL != "" { // the body is the output alone, as with cron
		header("X-Yacron2-URL", report.URL)
	}
	for _, v := range c.Variables {
		header("X-Cron-Env", "<"+oneLine(v)+">")
	}
	spec.Input = b.String() + "\n" + strings.TrimSuffix(body, "\n") + "\n"
	return spec
}

// contentType returns the configured type if it is valid, otherwise plain text.
func (c *CronMail) contentType() string {
	if kind, parameters, err := mime.ParseMediaType(c.ContentType); err == nil {
		if formatted := mime.FormatMediaType(kind, parameters); formatted != "" {
			return formatted
		}
	}
	return "text/plain; charset=UTF-8"
}

// encodingName matches a value that is safe in the header Content-Transfer-Encoding.
var encodingName = lazyregexp.New(`^[a-z0-9-]{1,64}$`)

// transferEncoding returns the configured encoding in lower case if it is valid, otherwise 8bit.
func (c *CronMail) transferEncoding() string {
	if name := strings.ToLower(c.TransferEncoding); encodingName().MatchString(name) {
		return name
	}
	return "8bit"
}

// decoded undoes the transfer encoding of the output, because a message to a server gets an encoding of its own. Output
// that cannot be decoded, such as an error message, is returned unchanged.
func (c *CronMail) decoded(output string) string {
	var decoder io.Reader
	switch c.transferEncoding() {
	case "base64":
		decoder = base64.NewDecoder(base64.StdEncoding, strings.NewReader(output))
	case "quoted-printable":
		decoder = quotedprintable.NewReader(strings.NewReader(output))
	default:
		return output
	}
	text, err := io.ReadAll(decoder)
	if err != nil {
		return output
	}
	return string(text)
}
