package report

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/quotedprintable"
	"net/mail"
	"os"
	"slices"
	"strings"

	gomail "github.com/wneessen/go-mail"

	"github.com/yacron2/yacron2/internal/clip"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/run"
)

// CronMail mails the output of a run as cron does: through the machine's own sendmail, and
// only if there is output.
type CronMail struct {
	To          []string // accounts or addresses, validated to contain no options or line breaks
	From        string   // "" is the account; validated like To
	ContentType string   // "" is plain text in UTF-8
	Variables   []string // of the run, shown in the headers: NAME=value

	// TransferEncoding names the encoding that the job has applied to its output, base64 or quoted-printable.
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
	output = c.decoded(strings.TrimSuffix(output, "\n") + "\n")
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
	return server.transfer(o, subject, output)
}

// subject returns the subject that cron uses, which names the account, the host and the command.
func (c *CronMail) subject(report *Report) string {
	host, _ := os.Hostname() // an empty name does no harm
	host, _, _ = strings.Cut(host, ".")
	return oneLine(fmt.Sprintf("Cron <%s@%s> %s", c.Login, host, report.Line))
}

// sendmailSender returns a sender that follows a long mail with a short one if sendmail keeps refusing the long mail.
// sendmail does not announce its size limit, and has no exit code for it. Postfix even reports it as a temporary failure.
func (c *CronMail) sendmailSender(o *outgoing, program, subject, output string) sender {
	return func(ctx context.Context) (string, error) {
		answer, err := c.sendmail(ctx, o, program, subject, output)
		_, isRefused := errors.AsType[*exitError](err)
		_, isRetried := o.reporter.pause(err, o.failedAttempts+1, o.persistent)
		if !isRefused || isRetried || len(output) <= shortMailBytes {
			return answer, err
		}
		o.reporter.cfg.Logger.Warn("a long mail was refused: sending a short one", o.logFields(err)...)
		plain := *c // A part of the output is not valid in the type and the encoding of the whole.
		plain.ContentType, plain.TransferEncoding = "", ""
		return plain.sendmail(ctx, o, program, subject, printable(shortenMail(output, shortMailBytes)))
	}
}

// sendmail passes one mail to sendmail. The recipients are in the headers, so the validated sender is the only argument
// that comes from a crontab.
func (c *CronMail) sendmail(ctx context.Context, o *outgoing, program, subject, body string) (string, error) {
	spec := sendmailSpec(program, c.Login, c.Home)
	if c.From != "" {
		spec.Argv = append(spec.Argv, "-f", c.From)
	}
	if c.UID != nil && c.GID != nil {
		spec.Cred = &run.Credential{UID: *c.UID, GID: *c.GID, Groups: c.Groups}
	}
	msg := o.newMail(subject)
	if strings.Contains(c.From, "@") { // sendmail completes an account name.
		msg.FromMailAddress(&mail.Address{Name: "Cron Daemon", Address: c.From})
	}
	if o.report.URL != "" { // the body is the output alone, as with cron
		msg.SetGenHeaderPreformatted("X-Yacron2-URL", o.report.URL)
	}
	if len(c.Variables) > 0 { // Mail filters expect one header for each variable, but the library would join them.
		values := lists.Map(c.Variables, func(v string) string { return "<" + clip.Text(oneLine(v), maxHeaderText, "...") + ">" })
		msg.SetGenHeaderPreformatted("X-Cron-Env", strings.Join(values, "\r\nX-Cron-Env: "))
	}
	c.setBody(msg, body)
	return o.sendmailSender(spec, msg, cmp.Or(c.From, c.Login), c.To...)(ctx)
}

// charsetName matches a value that needs no quotes in a header. The library would not add them.
var charsetName = lazyregexp.New(`^[\w.-]+$`)

// setBody puts the decoded output into msg, with the configured type and encoding as far as they are valid.
func (c *CronMail) setBody(msg *gomail.Msg, body string) {
	kind, parameters, err := mime.ParseMediaType(c.ContentType)
	if err != nil || !strings.Contains(kind, "/") {
		kind, parameters = "text/plain", nil
	}
	charset := gomail.CharsetUTF8
	if name := parameters["charset"]; charsetName().MatchString(name) {
		charset = gomail.Charset(name)
	}
	delete(parameters, "charset") // The library adds it.
	encoding := gomail.Encoding(strings.ToLower(c.TransferEncoding))
	switch {
	case strings.HasPrefix(kind, "multipart/"), strings.HasPrefix(kind, "message/"): // Only their parts may be encoded.
		encoding = gomail.NoEncoding
	case encoding != gomail.EncodingB64 && encoding != gomail.EncodingQP:
		encoding = plainestEncoding(body)
	}
	msg.SetBodyString(gomail.ContentType(mime.FormatMediaType(kind, parameters)), body,
		gomail.WithPartCharset(charset), gomail.WithPartEncoding(encoding))
}

// decoded undoes the transfer encoding of the output, because the library encodes the message itself. Output
// that cannot be decoded, such as an error message, is returned unchanged.
func (c *CronMail) decoded(output string) string {
	var decoder io.Reader
	switch strings.ToLower(c.TransferEncoding) {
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
