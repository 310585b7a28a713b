package report

import (
	"cmp"
	"errors"
	"html"
	"net/mail"
	"net/url"
	"strings"

	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/discord"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/matrix"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/mattermost"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/signal"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/slack"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/chat/telegram"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/email/smtp"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/gotify"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/ntfy"
	"github.com/nicholas-fedor/shoutrrr/pkg/services/push/pushover"
)

// schemes lists the supported Shoutrrr URLs. The library's router is not used, because it would link all services.
// Each function overrides the options that would make the service interpret a job's output as markup.
var schemes = map[string]scheme{
	"discord":    {"discord://TOKEN@WEBHOOK_ID", openDiscord},
	"gotify":     {"gotify://HOST/TOKEN", openGotify},
	"matrix":     {"matrix://:TOKEN@HOST?rooms=!ROOM_ID", openMatrix},
	"mattermost": {"mattermost://HOST/TOKEN", openMattermost},
	"ntfy":       {"ntfy://HOST/TOPIC", openNtfy},
	"pushover":   {"pushover://shoutrrr:API_TOKEN@USER_KEY", openPushover},
	"signal":     {"signal://HOST:PORT/SENDER/RECIPIENT", openSignal},
	"slack":      {"slack://xoxb:TOKEN@CHANNEL_ID", openSlack},
	"smtp":       {"smtp://USER:PASSWORD@HOST:PORT?from=ADDRESS&to=ADDRESS", openSMTP},
	"telegram":   {"telegram://BOT_TOKEN@telegram?chats=CHAT_ID", openTelegram},
}

// The longest texts, in bytes. Most services count characters, of which a text never has more.
const (
	maxGotify     = 16_000 // Gotify has no limit
	maxMatrix     = 16_000 // an event has at most 65,536 bytes, as JSON
	maxMattermost = 16_383
	maxPushover   = 1024
	maxSignal     = 2000
	maxTelegram   = 4096
)

func openDiscord(u *url.URL) (delivery, error) {
	s := new(discord.Service)
	if err := s.Initialize(u, nil); err != nil {
		return delivery{}, err
	}
	s.Config.Title = ""
	s.Config.JSON = false
	s.Config.SplitLines = false
	return channel{service: s, compose: discordContent}.delivery()
}

func openGotify(u *url.URL) (delivery, error) {
	s := new(gotify.Service)
	if err := s.Initialize(u, nil); err != nil {
		return delivery{}, err
	}
	delete(s.Config.Extras, "client::display")
	compose := func(m *message) string {
		s.Config.Title = m.title()
		return m.belowTitle(maxGotify)
	}
	return channel{service: s, compose: compose, hasPriority: true, skipsVerification: s.Config.SkipTLSVerify}.delivery()
}

// errNoRooms refuses the library's default, which is all rooms of the account. A failure in one of these rooms would
// repeat the message in the others.
var errNoRooms = errors.New("it does not name any rooms")

func openMatrix(u *url.URL) (delivery, error) {
	s := new(matrix.Service)
	if err := s.Initialize(u, nil); err != nil {
		return delivery{}, err
	}
	if len(s.Config.Rooms) == 0 {
		return delivery{}, errNoRooms
	}
	s.Config.Title = ""
	compose := func(m *message) string {
		return m.within(maxMatrix, func(body string) string { return withoutMentions(m.title() + "\n" + body) })
	}
	return channel{service: s, compose: compose, recipients: &s.Config.Rooms, skipsVerification: s.Config.SkipTLSVerify}.delivery()
}

func openMattermost(u *url.URL) (delivery, error) {
	s := new(mattermost.Service)
	if err := s.Initialize(u, nil); err != nil {
		return delivery{}, err
	}
	s.Config.Title = ""
	compose := func(m *message) string {
		title := markdownBold(withoutMentions(m.title()))
		return m.within(maxMattermost, func(body string) string { return title + codeBlock(withoutMentions(body)) })
	}
	return channel{service: s, compose: compose, skipsVerification: s.Config.SkipTLSVerify}.delivery()
}

func openNtfy(u *url.URL) (delivery, error) {
	s := new(ntfy.Service)
	if err := s.Initialize(u, nil); err != nil {
		return delivery{}, err
	}
	s.Config.Markdown = false
	compose := func(m *message) string {
		s.Config.Title = m.title()
		s.Config.Click = cmp.Or(s.Config.Click, m.report.URL)
		return cmp.Or(m.bodyWithin(maxNtfy-200), m.title())
	}
	return channel{service: s, compose: compose, hasPriority: true, skipsVerification: s.Config.SkipTLSVerify}.delivery()
}

func openPushover(u *url.URL) (delivery, error) {
	s := new(pushover.Service)
	if err := s.Initialize(u, nil); err != nil {
		return delivery{}, err
	}
	limit := maxPushover
	if s.Config.EncryptionKey != "" {
		limit /= 2 // Encryption makes the text longer.
	}
	compose := func(m *message) string {
		s.Config.Title = m.title()
		return m.belowTitle(limit)
	}
	return channel{service: s, compose: compose}.delivery()
}

func openSignal(u *url.URL) (delivery, error) {
	s := new(signal.Service)
	if err := s.Initialize(u, nil); err != nil {
		return delivery{}, err
	}
	s.Config.Title = ""
	s.Config.TextMode = signal.TextModeNormal
	compose := func(m *message) string {
		return m.within(maxSignal, func(body string) string { return m.title() + "\n" + body })
	}
	return channel{service: s, compose: compose, recipients: &s.Config.Recipients, skipsVerification: s.Config.SkipTLSVerify}.delivery()
}

func openSlack(u *url.URL) (delivery, error) {
	s := new(slack.Service)
	if err := s.Initialize(u, nil); err != nil {
		return delivery{}, err
	}
	// The library sends the title as the text of the message, and would turn each further line into an attachment.
	compose := func(m *message) string {
		s.Config.Title = m.within(maxSlackText, func(body string) string {
			return slackEscapes.Replace(withoutMentions(m.title() + codeBlock(body)))
		})
		return ""
	}
	return channel{service: s, compose: compose}.delivery()
}

func openTelegram(u *url.URL) (delivery, error) {
	s := new(telegram.Service)
	if err := s.Initialize(u, nil); err != nil {
		return delivery{}, err
	}
	s.Config.Title = ""
	s.Config.ParseMode = telegram.ParseModeHTML
	s.Config.Preview = false
	compose := func(m *message) string {
		title := "<b>" + html.EscapeString(withoutMentions(m.title())) + "</b>"
		return m.within(maxTelegram, func(body string) string {
			return title + "\n<pre>" + html.EscapeString(withoutMentions(body)) + "</pre>"
		})
	}
	return channel{service: s, compose: compose, recipients: &s.Config.Chats, skipsVerification: s.Config.SkipTLSVerify}.delivery()
}

var errOAuth = errors.New("OAuth is not supported")

// openSMTP returns the ordinary receiver for mail, which handles greylisting and refused recipients.
func openSMTP(u *url.URL) (delivery, error) {
	s := new(smtp.Service)
	if err := s.Initialize(u, nil); err != nil {
		return delivery{}, err
	}
	c := s.Config
	if c.Auth == smtp.AuthOAuth2 {
		return delivery{}, errOAuth
	}
	from, err := mail.ParseAddress(c.FromAddress)
	if err != nil {
		return delivery{}, smtp.ErrInvalidAddress
	}
	from.Name = cmp.Or(c.FromName, from.Name)
	isImplicit := c.Encryption == smtp.EncImplicitTLS || c.Encryption == smtp.EncAuto && c.Port == smtp.ImplicitTLSPort
	m := &Mail{
		From:           from.String(),
		To:             strings.Join(c.ToAddresses, ", "),
		SMTPHost:       c.Host,
		SMTPPort:       int(c.Port),
		TLS:            isImplicit,
		StartTLS:       c.RequireStartTLS || c.Encryption == smtp.EncExplicitTLS,
		ValidateCerts:  !c.SkipTLSVerify,
		ValidateAlways: c.UseStartTLS && c.Encryption != smtp.EncNone,
		HTML:           c.UseHTML,
	}
	if c.Auth != smtp.AuthNone {
		m.Username = c.Username
		m.Password = Secret{Value: c.Password}
	}
	return delivery{sources: m.secrets(), prepare: m.prepare}, nil
}
