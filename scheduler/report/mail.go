package report

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"html"
	"net"
	"net/mail"
	"slices"
	"strconv"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// host returns the server's name or address, an IPv6 address without brackets.
func (m *Mail) host() string {
	return strings.TrimSuffix(strings.TrimPrefix(cmp.Or(m.SMTPHost, "localhost"), "["), "]")
}

func (m *Mail) address() string { return net.JoinHostPort(m.host(), strconv.Itoa(m.SMTPPort)) }

// receiver returns a key that is equal for mails that can be combined into a list. The key includes the templates,
// because a list is rendered with a single template, which might not name the jobs.
func (m *Mail) receiver() string {
	return fmt.Sprintf("%s %q %q %q", m.address(), m.To, *cmp.Or(m.Subject, new("")), *cmp.Or(m.Body, new("")))
}

// secrets returns the password. m may be nil.
func (m *Mail) secrets() []Secret {
	if m == nil {
		return nil
	}
	return []Secret{m.Password}
}

func (m *Mail) prepare(o *outgoing) (sender, error) {
	subject, body, err := o.report.variables().message(m.Subject, m.Body)
	if err != nil {
		return nil, err
	}
	if o.report.Success && strings.TrimSpace(body) == "" {
		if slices.ContainsFunc(o.report.Group, m.showsOutputOf) {
			plain := *m // the body may be blank only because a list omits the output
			plain.Body = nil
			return plain.prepare(o)
		}
		return nil, nil
	}
	switch {
	case m.Body != nil:
	case m.HTML: // the default body is plain text
		body = "<pre>" + html.EscapeString(body) + "</pre>\n"
		if o.report.URL != "" {
			body += `<p><a href="` + html.EscapeString(o.report.URL) + `">` + linkText + "</a></p>\n"
		}
	default:
		body = o.report.withLink(body)
	}
	return m.transfer(o, subject, body)
}

// showsOutputOf reports whether the custom body refers to output that was dropped when r was added to a list.
func (m *Mail) showsOutputOf(r *Report) bool {
	if m.Body == nil {
		return false
	}
	showsStdout := r.hadStdout && strings.Contains(*m.Body, "stdout")
	showsStderr := r.hadStderr && strings.Contains(*m.Body, "stderr")
	return showsStdout || showsStderr
}

// maxHeaderText limits the text of a header, in characters. A line of a mail has at most 998 bytes (RFC 5322), and the
// library can fold a header only between words.
const maxHeaderText = 900

// newMail returns a message with the headers that all mails have.
func (o *outgoing) newMail(subject string) *gomail.Msg {
	msg := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	msg.Subject(literalSubject(first(subject, maxHeaderText)))
	msg.SetDateWithValue(time.Now().UTC())
	msg.SetMessageIDWithValue(o.report.ID() + "@yacron2")
	msg.SetUserAgent(o.reporter.userAgent())
	msg.SetGenHeader("Auto-Submitted", "auto-generated") // suppresses automatic replies
	return msg
}

// wordRunes is how many characters always fit into an encoded word, which has at most 75 bytes (RFC 2047).
const wordRunes = 11

// literalSubject encodes a subject that looks as if it were already encoded, so that mail clients show the text itself.
// The library encodes only subjects that are not ASCII.
func literalSubject(subject string) string {
	if !strings.Contains(subject, "=?") {
		return subject
	}
	var words []string
	for runes := range slices.Chunk([]rune(subject), wordRunes) {
		words = append(words, "=?UTF-8?b?"+base64.StdEncoding.EncodeToString([]byte(string(runes)))+"?=")
	}
	return strings.Join(words, " ")
}

// transfer composes the message and returns its sender.
func (m *Mail) transfer(o *outgoing, subject, body string) (sender, error) {
	from, err := ParseAddresses(m.From)
	if err != nil {
		return nil, fmt.Errorf("from: %w", err)
	}
	to, err := ParseAddresses(m.To)
	if err != nil {
		return nil, fmt.Errorf("to: %w", err)
	}
	msg := o.newMail(subject)
	msg.FromMailAddress(from[0])
	msg.ToMailAddress(to...)

	t := &mailTransfer{Mail: m, reporter: o.reporter, job: o.report.Job, msg: msg, body: body, reached: func() { o.partlyAccepted = true }}
	t.limitBody(len(body))
	if t.from, err = msg.GetSender(false); err != nil {
		return nil, err
	}
	if t.to, err = msg.GetRecipients(); err != nil {
		return nil, err
	}
	if m.Username != "" {
		t.password = o.secrets[0]
	}
	return t.send, nil
}

// ParseAddresses reads mail addresses that are separated by commas, such as
// `ops@example.com, "Doe, Jane" <jane@example.com>`. There must be at least one. The error
// names the invalid address. An account name, such as root, gets the domain localhost, which the server resolves. Some
// servers refuse an address without a domain.
func ParseAddresses(text string) ([]*mail.Address, error) {
	text = qualifyAccounts(strings.Trim(oneLine(text), ", "))
	list, err := mail.ParseAddressList(text)
	if err == nil {
		return list, nil
	}
	for item := range strings.SplitSeq(text, ",") {
		if _, err := mail.ParseAddress(item); err != nil {
			text = strings.TrimSpace(item)
			break
		}
	}
	return nil, fmt.Errorf("%q is not a mail address", text)
}

// listItem matches an item of a list of addresses. A quoted name may contain commas.
var listItem = lazyregexp.New(`(?:"(?:[^"\\]|\\.)*"|[^,])+`)

var accountName = lazyregexp.New(`^\s*[A-Za-z0-9_][A-Za-z0-9_.+-]*\s*$`)

func qualifyAccounts(list string) string {
	return listItem().ReplaceAllStringFunc(list, func(item string) string {
		if accountName().MatchString(item) {
			return strings.TrimSpace(item) + "@localhost"
		}
		return item
	})
}
