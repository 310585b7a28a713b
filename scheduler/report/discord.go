package report

import (
	"strings"
	"unicode/utf16"
)

const (
	// maxDiscord is the maximum message length. It is counted in UTF-16 code units, the strictest reading
	// of Discord's limit.
	maxDiscord = 2000

	// noPreviews is the flag of messages whose links have no previews.
	noPreviews = 1 << 2
)

// discordMessage shows the subject in bold and the body as code. Mentions are disabled.
func discordMessage(m *message) (httpRequest, error) {
	subject, _ := first(m.subject, maxTitle)
	subject = "**" + withoutMarkdown(subject) + "**"
	content := fit(m.body, maxDiscord, func(content string) bool { return len(utf16.Encode([]rune(content))) <= maxDiscord },
		func(text string) string {
			if text == "" {
				return subject
			}
			// A zero-width space prevents three backticks from closing the code block.
			return subject + "\n```\n" + strings.ReplaceAll(text, "``", "`\u200b`\u200b") + "\n```"
		})
	body := encode(object{"content": content, "flags": noPreviews, "allowed_mentions": object{"parse": []string{}}})
	return httpRequest{url: m.secrets[0], body: body}, nil
}

// withoutMarkdown escapes ASCII punctuation, which could form markup or links.
func withoutMarkdown(text string) string {
	var b strings.Builder
	for _, r := range text {
		if r < 0x80 && strings.ContainsRune("!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~", r) {
			b.WriteByte('\\')
		}
		b.WriteRune(r)
	}
	return b.String()
}
