package report

import (
	"cmp"
	"fmt"
	"html"
	"net"
	"net/mail"
	"strconv"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"
)

// mailDelivery sends one mail over SMTP.
type mailDelivery struct{ *Mail }

func (d *mailDelivery) kind() string { return "mail" }

// host returns the server's name or address, an IPv6 address without brackets.
func (d *mailDelivery) host() string {
	return strings.TrimSuffix(strings.TrimPrefix(cmp.Or(d.SMTPHost, "localhost"), "["), "]")
}

func (d *mailDelivery) address() string { return net.JoinHostPort(d.host(), strconv.Itoa(d.SMTPPort)) }

func (d *mailDelivery) lane(*Report) string { return d.address() }

func (d *mailDelivery) secrets() ([]string, error) {
	if !d.Password.IsSet() {
		return nil, nil
	}
	password, err := d.Password.Resolve()
	return []string{password}, err
}

func (d *mailDelivery) prepare(r *Reporter, report *Report, secrets []string) (sender, error) {
	w := report.variables()
	subject, err := w.subject(d.Subject)
	if err != nil {
		return nil, err
	}
	body, err := w.body(d.Body)
	if err != nil {
		return nil, err
	}
	if report.Success && strings.TrimSpace(body) == "" {
		return nil, nil
	}
	if d.HTML && d.Body == nil { // the default body is plain text
		body = "<pre>" + html.EscapeString(body) + "</pre>\n"
	}
	return d.transfer(r, report, subject, body, secrets)
}

// transfer composes the message and returns its sender.
func (d *mailDelivery) transfer(r *Reporter, report *Report, subject, body string, secrets []string) (sender, error) {
	from, err := ParseAddresses(d.From)
	if err != nil {
		return nil, fmt.Errorf("from: %w", err)
	}
	to, err := ParseAddresses(d.To)
	if err != nil {
		return nil, fmt.Errorf("to: %w", err)
	}
	msg := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	msg.FromMailAddress(from[0])
	msg.ToMailAddress(to...)
	msg.Subject(subject)
	msg.SetDateWithValue(time.Now().UTC())
	msg.SetMessageIDWithValue(report.ID() + "@yacron2")
	msg.SetUserAgent(r.userAgent())
	msg.SetGenHeader("Auto-Submitted", "auto-generated") // keeps mailboxes from answering
	kind := gomail.TypeTextPlain
	if d.HTML {
		kind = gomail.TypeTextHTML
	}
	msg.SetBodyString(kind, body)

	t := &mailTransfer{mailDelivery: d, reporter: r, msg: msg}
	if t.from, err = msg.GetSender(false); err != nil {
		return nil, err
	}
	if t.to, err = msg.GetRecipients(); err != nil {
		return nil, err
	}
	if d.Username != "" && len(secrets) > 0 {
		t.password = secrets[0]
	}
	return t.send, nil
}

// ParseAddresses reads mail addresses that are separated by commas, such as
// `ops@example.com, "Doe, Jane" <jane@example.com>`. There must be at least one. The error
// names the text that is no address.
func ParseAddresses(text string) ([]*mail.Address, error) {
	text = strings.Trim(strings.Join(strings.Fields(text), " "), ", ")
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
