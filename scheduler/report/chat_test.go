package report

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
)

// chat is what Teams reads of a message.
type chat struct {
	Text, Type  string
	Attachments []struct {
		ContentType string
		ContentURL  json.RawMessage
		Content     struct {
			Type, Version string
			Body          []struct {
				Type    string
				Inlines []struct{ Type, Text string }
			}
		}
	}
}

// readChat decodes a message and checks what Teams demands of every message.
func readChat(t *testing.T, body string) chat {
	t.Helper()
	var m chat
	if err := json.Unmarshal([]byte(body), &m); err != nil || !utf8.ValidString(body) {
		t.Fatalf("%v in %q", err, body)
	}
	if len(body) > 28_000 {
		t.Errorf("%d bytes are too many for Teams", len(body))
	}
	if n := utf8.RuneCountInString(m.Text); n == 0 || n > 16_383 {
		t.Errorf("a text of %d characters", n)
	}
	if len(m.Attachments) != 1 {
		t.Fatalf("%d attachments", len(m.Attachments))
	}
	a := m.Attachments[0]
	if m.Type != "message" || string(a.ContentURL) != "null" {
		t.Errorf("type %q, contentUrl %s", m.Type, a.ContentURL)
	}
	assert.Equal(t, "application/vnd.microsoft.card.adaptive", a.ContentType, "content type of the attachment")
	assert.Equal(t, "AdaptiveCard", a.Content.Type, "type of the card")
	assert.NotEmpty(t, a.Content.Version, "version of the card")
	if !assert.Len(t, a.Content.Body, 2, "blocks of the card") {
		return m
	}
	if inlines := a.Content.Body[0].Inlines; assert.Len(t, inlines, 1, "texts in the first block") {
		assert.Equal(t, m.Text, inlines[0].Text, "text of the card")
	}
	return m
}

// For any job output, the default body is valid, within the limits, and contains the beginning and
// the end.
func TestChatMessageOfAnyOutput(t *testing.T) {
	pieces := []string{
		"a", "word ", "\n", "\r\n", "\r", "\t", `"`, `\`, "\x00", "\x1b", "\x7f", "\u0085", "\xff", "\xe2\x82", "€", "😀", "\u2028",
		"<!here>", "&", "</script>", "{{ name }}", `"}`,
	}
	random := rand.New(rand.NewPCG(1, 2))
	for _, size := range []int{0, 1, 100, 5_000, 16 << 10, 100_000} {
		for mix := range 3 * len(pieces) {
			var output strings.Builder
			for output.Len() < size {
				piece := pieces[mix%len(pieces)] // one piece only, then mixtures
				if mix >= len(pieces) {
					piece = pieces[random.IntN(len(pieces))]
				}
				output.WriteString(piece)
			}
			body := chatMessage("first line\n", output.String()+"\nlast line", &Report{Node: "node-a"}, "https://prod-1.westeurope.logic.azure.com:443/workflows/1")
			m := readChat(t, body)
			if !strings.HasPrefix(m.Text, "first line\n") || !strings.HasSuffix(m.Text, "\nlast line") {
				t.Errorf("%d bytes, mixture %d: the text lost its beginning or its end: %q", size, mix, m.Text)
			}
			if strings.ContainsAny(m.Text, "\x00\x1b\r") {
				t.Errorf("%d bytes, mixture %d: control characters in %q", size, mix, m.Text)
			}
			switch {
			case size <= 100:
				assert.NotContains(t, m.Text, "bytes left out ...]", "text for %d bytes, mixture %d", size, mix)
			case size >= 100_000:
				assert.Contains(t, m.Text, "bytes left out ...]", "text for %d bytes, mixture %d", size, mix)
			}
			if len(body) < maxChatMessage*3/4 && size >= 100_000 {
				t.Errorf("%d bytes, mixture %d: only %d were used", size, mix, len(body))
			}
		}
	}
}

// Job output in the default webhook body cannot notify anyone in Slack, Mattermost or Google Chat.
func TestDefaultBodyHasNoMentions(t *testing.T) {
	for text, want := range map[string]string{
		"<!channel> <!subteam^S1> <#C1>": "‹!channel> ‹!subteam^S1> ‹#C1>",
		"<@U1>":                          "‹@\u200bU1>",
		"<<users/all>":                   "<‹users/all>",
		"<5fb5f7iw8tfrfcwssd1xmx3j7y>":   "‹5fb5f7iw8tfrfcwssd1xmx3j7y>",
		"@all (@here) x.@ann _@@channel": "@\u200ball (@\u200bhere) x.@\u200bann _@@\u200bchannel",
		"&#64;all &commat;all":           "&#\u200b64;all &commat\u200b;all",
		"in <module>: 1 < 2 && ann@b.c":  "in <module>: 1 < 2 && ann@b.c",
	} {
		if got := decode[chat](t, chatMessage("", text, &Report{Node: "a"}, "https://chat.example/hook")).Text; got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
	// Shortening can cut a mail address in front of its @.
	for pad := range 6 {
		body := chatMessage("", strings.Repeat("x@all ", maxChatMessage)+strings.Repeat(" ", pad), &Report{Node: "a"}, "https://chat.example/hook")
		if strings.Contains(decode[chat](t, body).Text, "\n@all") {
			t.Errorf("with %d more bytes, the shortened text has a mention", pad)
		}
	}
}
