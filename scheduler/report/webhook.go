package report

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// secrets returns the URL, followed by the header values.
func (hook *Webhook) secrets() []Secret {
	secrets := []Secret{hook.URL}
	for _, h := range hook.Headers {
		_, token, _ := strings.Cut(h.Value, " ") // of Authorization: Bearer token
		secrets = append(secrets, Secret{Value: h.Value}, Secret{Value: token})
	}
	return secrets
}

// receiver identifies who gets the reports. Many APIs have one URL, and take the account from a header and the
// channel from the body. The result may contain secrets: use it only as a map key.
func (hook *Webhook) receiver() string {
	return fmt.Sprintf("%s %q %s", hook.URL.key(), hook.Headers, *cmp.Or(hook.Body, new("")))
}

func (hook *Webhook) prepare(o *outgoing) (sender, error) {
	w := o.report.variables()
	subject, body, err := w.message(nil, nil)
	if err != nil {
		return nil, err
	}
	if hook.Body == nil {
		body = chatMessage(subject+"\n", body, o.report, o.secrets[0])
	} else {
		w["default_text"] = o.report.withLink(subject + "\n" + body)
		body, err = w.text(hook.Body, "")
	}
	q := httpRequest{method: hook.Method, url: o.secrets[0], contentType: hook.ContentType, headers: hook.Headers, body: body, timeout: hook.Timeout}
	if discordHost().MatchString(q.url) {
		q.retryUnit = discordRetryUnit(q.url)
	}
	return o.httpSender(q), err
}

var discordHost = lazyregexp.New(`(?i)^https://(?:\w+\.)?discord(?:app)?\.com/`)

// maxChatMessage is the size of the largest default webhook body, in bytes. Microsoft Teams
// rejects messages of more than 28 KB. Slack cuts texts after 40,000 characters, and
// Mattermost splits them after 16,383.
const maxChatMessage = 24_000

// teamsWorkflow matches the hosts of webhooks that belong to workflows of Microsoft Teams.
var teamsWorkflow = lazyregexp.New(`(?i)^https://[^/]*\.(?:logic\.azure|powerplatform)\.[a-z]+(?::\d+)?/`)

// chatMessage returns the default body of webhooks, which Slack, Mattermost, Google Chat and
// Microsoft Teams accept.
func chatMessage(head, body string, about *Report, url string) string {
	return fitChat(about.shortener(printable(head), printable(body)), about, teamsWorkflow().MatchString(url))
}

func fitChat(text shortener, about *Report, card bool) string {
	return fit(text, maxChatMessage/2, func(body string) bool { return len(body) <= maxChatMessage }, func(text string) string {
		return encodeChat(text, about, card)
	})
}

// encodeChat returns a JSON object that contains the text. If card is set, the object also contains a card, which is
// the only part that Teams workflows read. The card is optional because Google Chat rejects unknown fields.
func encodeChat(text string, about *Report, card bool) string {
	// Unlike a TextBlock, a RichTextBlock shows Markdown and line breaks as they are.
	block := func(text string) object {
		return object{"type": "RichTextBlock", "inlines": []object{{"type": "TextRun", "text": text}}}
	}
	if !card {
		return encode(object{"text": about.withLink(withoutMentions(text))})
	}
	blocks := []object{block(text)}
	if host := about.shownHost(); host != "" {
		blocks = append(blocks, block("Node: "+host))
	}
	content := object{
		"$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
		"type":    "AdaptiveCard", "version": "1.2",
		"body": blocks,
	}
	if about.URL != "" {
		content["actions"] = []object{{"type": "Action.OpenUrl", "title": linkText, "url": about.URL}}
	}
	return encode(object{"type": "message", "text": text, "attachments": []object{{
		"contentType": "application/vnd.microsoft.card.adaptive", "contentUrl": nil, "content": content,
	}}})
}

var (
	// bracketMention matches the start of <!channel>, <@U1> and <#C1> (Slack), <users/all> (Google Chat)
	// and a user ID in brackets (Mattermost).
	bracketMention = lazyregexp.New(`<([!@#]|users/|[a-zA-Z0-9]{26}>)`)
	// wordMention matches the start of @channel and @name, but no mail address. Mattermost also finds
	// mentions that are written with character references.
	wordMention = lazyregexp.New(`(?:^|[^\pL\pN@])@+|&#|&commat`)
)

// withoutMentions returns a text that looks almost the same and notifies nobody. The services have no
// escape character in common, so it uses a similar bracket and a zero-width space.
func withoutMentions(text string) string {
	return wordMention().ReplaceAllString(bracketMention().ReplaceAllString(text, "‹$1"), "$0\u200b")
}

// object is a JSON object. It contains only values that can always be encoded.
type object map[string]any

// encode returns an object as JSON. Unlike json.Marshal it leaves <, > and & as they are.
func encode(o object) string {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(o)
	return out.String()
}
