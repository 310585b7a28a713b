package report

import "strings"

// Limits of the texts in a message of Slack, in characters.
const (
	maxSlackHeader = 150
	maxSlackText   = 3000
)

// slackMessage uses plain-text blocks, so that job output cannot create links or mentions. The
// notification text supports markup and is escaped.
func slackMessage(m *message) (httpRequest, error) {
	plain := func(text string, limit int) object {
		text, _ = first(text, limit)
		return object{"type": "plain_text", "text": text, "emoji": false}
	}
	blocks := []object{{"type": "header", "text": plain(m.subject, maxSlackHeader)}}
	if m.body != "" {
		blocks = append(blocks, object{"type": "rich_text", "elements": []object{{
			"type": "rich_text_preformatted", "elements": []object{{"type": "text", "text": shorten(m.body, maxSlackText-100)}},
		}}})
	}
	if m.report.Node != "" {
		blocks = append(blocks, object{"type": "context", "elements": []object{plain("Node: "+printable(m.report.Node), maxSlackText)}})
	}
	notice := strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace(m.subject)
	body := encode(object{"text": notice, "blocks": blocks})
	return httpRequest{url: m.secrets[0], body: body}, nil
}
