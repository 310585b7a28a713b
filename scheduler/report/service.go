package report

import (
	"cmp"
	"errors"
	"net/url"
	"path"
	"strings"
	"time"
	"unicode/utf16"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// Limits of the services, in characters unless stated otherwise.
const (
	maxTitle       = 250 // of a subject that becomes the title of a short message
	maxSlackHeader = 150
	maxSlackText   = 3000
	maxDiscord     = 2000 // UTF-16 code units, the strictest reading of Discord's limit
	maxNtfy        = 4096 // bytes of a message. The whole JSON request may be twice as large
)

// message is the content sent to a service. Its only control characters are line feeds and tabs.
type message struct {
	*outgoing
	subject    string // one line
	body, node string
}

func newMessage(o *outgoing) (*message, error) {
	subject, body, err := o.report.variables().message(nil, nil)
	return &message{o, printable(subject), strings.TrimSpace(printable(body)), o.report.shownHost()}, err
}

// bodyWithin returns the body, shortened to about limit bytes.
func (m *message) bodyWithin(limit int) string { return m.report.shortener("", m.body)(limit) }

// title returns the subject, shortened for the title of a message.
func (m *message) title() string { return first(m.subject, maxTitle) }

// within returns the formatted body, followed by the link. It shortens the body until the result has at most limit bytes.
func (m *message) within(limit int, format func(body string) string) string {
	link := ""
	if m.report.URL != "" && len(m.report.URL) < limit/4 { // a long job name can fill the message
		link = "\n" + m.report.URL
	}
	fits := func(text string) bool { return len(text) <= limit }
	return fit(m.bodyWithin, limit, fits, func(body string) string { return format(body) + link })
}

// belowTitle returns the plain text for a service that shows the title separately. The text is never empty.
func (m *message) belowTitle(limit int) string {
	return m.within(limit, func(body string) string { return cmp.Or(body, m.title()) })
}

// service returns the delivery to a receiver with its own JSON format. The first key identifies the
// destination.
func service(kind string, compose func(*message) (httpRequest, error), keys ...Secret) delivery {
	prepare := func(o *outgoing) (sender, error) {
		m, err := newMessage(o)
		if err != nil {
			return nil, err
		}
		q, err := compose(m)
		q.contentType = "application/json"
		return o.httpSender(q), err
	}
	return delivery{kind: kind, queueKey: keys[0].key(), group: keys[0].key(), sources: keys, prepare: prepare}
}

// teamsMessage posts a card to Microsoft Teams. Unlike a webhook, it does not choose the format by the host in the URL.
func teamsMessage(m *message) (httpRequest, error) {
	return httpRequest{url: m.secrets[0], body: fitChat(m.report.shortener(m.subject+"\n\n", m.body), m.report, true)}, nil
}

// slackMessage uses plain-text blocks, so that job output cannot create links or mentions. The
// notification text supports markup and is escaped.
func slackMessage(m *message) (httpRequest, error) {
	plain := func(text string, limit int) object {
		return object{"type": "plain_text", "text": first(text, limit), "emoji": false}
	}
	blocks := []object{{"type": "header", "text": plain(m.subject, maxSlackHeader)}}
	if m.body != "" {
		blocks = append(blocks, object{"type": "rich_text", "elements": []object{{
			"type": "rich_text_preformatted", "elements": []object{{"type": "text", "text": m.bodyWithin(maxSlackText - 100)}},
		}}})
	}
	if link := m.report.URL; link != "" {
		blocks = append(blocks, object{"type": "rich_text", "elements": []object{{
			"type": "rich_text_section", "elements": []object{{"type": "link", "url": link, "text": linkText}},
		}}})
	}
	if m.node != "" {
		blocks = append(blocks, object{"type": "context", "elements": []object{plain("Node: "+m.node, maxSlackText)}})
	}
	return httpRequest{url: m.secrets[0], body: encode(object{"text": slackEscapes.Replace(m.subject), "blocks": blocks})}, nil
}

var slackEscapes = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// markdownBold returns a line of text in bold, with its own markup escaped.
func markdownBold(text string) string {
	return "**" + punctuation().ReplaceAllString(text, `\$0`) + "**"
}

// codeBlock returns a text as code in Markdown, beginning on a new line. It returns "" for an empty text.
func codeBlock(text string) string {
	if text == "" {
		return ""
	}
	// A zero-width space prevents three backticks from closing the code block.
	return "\n```\n" + strings.ReplaceAll(text, "``", "`\u200b`\u200b") + "\n```"
}

// discordContent shows the subject in bold and the body as code.
func discordContent(m *message) string {
	subject := markdownBold(m.title())
	if link := m.report.URL; link != "" && len(subject)+len(link) < maxDiscord-100 { // a long job name can fill the message
		subject += "\n<" + link + ">"
	}
	fits := func(content string) bool { return len(utf16.Encode([]rune(content))) <= maxDiscord }
	return fit(m.bodyWithin, maxDiscord, fits, func(text string) string { return subject + codeBlock(text) })
}

// discordMessage posts to a webhook, with mentions disabled.
func discordMessage(m *message) (httpRequest, error) {
	const noPreviews = 1 << 2 // the flag of messages whose links have no previews
	body := encode(object{"content": discordContent(m), "flags": noPreviews, "allowed_mentions": object{"parse": []string{}}})
	hook, err := url.Parse(m.secrets[0])
	if err != nil {
		return httpRequest{}, errors.New("the url is not valid") // the original error would reveal the secret URL
	}
	query := hook.Query()
	query.Set("wait", "true") // otherwise Discord also confirms messages that it does not save
	hook.RawQuery = query.Encode()
	return httpRequest{url: hook.String(), body: body, retryUnit: discordRetryUnit(hook.Path)}, nil
}

// discordVersion8 matches the paths of Discord's API from version 8 on.
var discordVersion8 = lazyregexp.New(`/api/v(?:[89]|\d\d+)/`)

// discordRetryUnit returns the unit of Retry-After for a webhook. The URLs that Discord hands out have no
// version, which selects version 6.
func discordRetryUnit(address string) time.Duration {
	if discordVersion8().MatchString(address) {
		return time.Second
	}
	return time.Millisecond
}

// punctuation matches the characters that could form Markdown or links.
var punctuation = lazyregexp.New(`[[:punct:]]`)

// Message priorities range from 1 to 5.
const (
	ntfyDefault = 3
	ntfyHigh    = 4
)

// ntfyMessage publishes JSON to the server's root URL, because titles in headers must be ASCII.
func ntfyMessage(m *message) (httpRequest, error) {
	server, err := url.Parse(m.secrets[0])
	if err != nil || strings.Trim(server.Path, "/") == "" {
		return httpRequest{}, errors.New("the url has no topic: expected https://ntfy.sh/TOPIC") // without the address
	}
	root, topic := path.Split(path.Clean(server.Path))
	server.Path = path.Clean(root)
	server.RawPath = ""
	priority, tag := ntfyHigh, "warning"
	if m.report.Success {
		priority, tag = ntfyDefault, "white_check_mark"
	}
	body := fit(m.bodyWithin, maxNtfy-100, func(body string) bool { return len(body) <= 2*maxNtfy }, func(text string) string {
		post := object{"topic": topic, "title": m.title(), "message": text, "priority": priority, "tags": []string{tag}}
		if m.report.URL != "" {
			post["click"] = m.report.URL
		}
		return encode(post)
	})
	q := httpRequest{url: server.String(), body: body}
	if token := m.secrets[1]; token != "" {
		q.headers = []Header{{"Authorization", "Bearer " + token}}
	}
	return q, nil
}
