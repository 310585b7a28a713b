package report

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/test/lib/smtptest"
	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

const (
	slackToken  = "T00000000-B00000000-hunter2hunter2hunter2hun"
	telegramURL = "telegram://123456:hunter2hunter2@telegram?chats="
)

// urlCase describes the documented request of a service.
type urlCase struct {
	url    string
	target string // the beginning of the host and path
	field  string // contains the text
	limit  int    // of the text, in UTF-16 code units
	// mentions is set if the service looks for mentions in the text, and the request cannot turn that off.
	mentions bool
	has      string // a further part of the request's body
}

var urlCases = map[string]urlCase{
	"telegram":      {telegramURL + "-100&parsemode=Markdown", "api.telegram.org/bot123456:hunter2hunter2/sendMessage", "text", 4096, true, `"parse_mode":"HTML"`},
	"gotify":        {"gotify://own.example/Ahunter2hunter2", "own.example/message", "message", 16_000, false, `"priority":5`},
	"pushover":      {"pushover://shoutrrr:hunter2hunter2@userkey", "api.pushover.net/1/messages.json", "message", 1024, false, "token=hunter2hunter2"},
	"matrix":        {"matrix://:hunter2hunter2@own.example?rooms=!room:own.example", "own.example/_matrix/client/v3/rooms/!room:own.example/send/", "body", 16_000, true, `"m.text"`},
	"signal":        {"signal://own.example:443/+15550100/+15550101?token=hunter2hunter2&textmode=styled", "own.example:443/v2/send", "message", 2000, false, `"text_mode":"normal"`},
	"mattermost":    {"mattermost://own.example/hunter2hunter2/ops", "own.example/hooks/hunter2hunter2", "text", 16_383, true, `"channel":"ops"`},
	"ntfy":          {"ntfy://own.example/base/hunter2hunter2", "own.example/base/", "message", 4096, false, `"topic":"hunter2hunter2"`},
	"slack bot":     {"slack://xoxb:" + slackToken + "@C0123", "slack.com/api/chat.postMessage", "text", 4000, true, `"channel":"C0123"`},
	"discord":       {"discord://hunter2hunter2@123?json=yes", "discord.com/api/v10/webhooks/123/hunter2hunter2", "content", 2000, false, `"allowed_mentions":{"parse":[]`},
	"Slack's URL":   {"https://hooks.slack.com/services/T0/B0/hunter2hunter2", "hooks.slack.com/services/T0/B0/hunter2hunter2", "text", 4000, true, `"blocks"`},
	"Discord's URL": {"https://discord.com/api/webhooks/123/hunter2hunter2", "discord.com/api/webhooks/123/hunter2hunter2", "content", 2000, false, `"allowed_mentions":{"parse":[]`},
	"ntfy.sh":       {"https://ntfy.sh/hunter2hunter2", "ntfy.sh/", "message", 4096, false, `"topic":"hunter2hunter2"`},
}

// accept answers in a way that all services count as a success.
func accept(w http.ResponseWriter) {
	_, _ = w.Write([]byte(`{"ok": true, "status": 1, "room_id": "!room:own.example", "timestamp": "1"}`))
}

// standIn returns a Reporter whose HTTPS requests to all hosts reach one local server.
func standIn(t *testing.T, respond func(w http.ResponseWriter, n int)) (*fixture, *webhooktest.Server) {
	t.Helper()
	sink := webhooktest.New(t, respond)
	ca := newAuthority(t)
	keepBody := func(r *httputil.ProxyRequest) { r.Out.Body = r.In.Body } // The sink cannot read a nil body.
	front := httptest.NewUnstartedServer(&httputil.ReverseProxy{Rewrite: keepBody, Transport: sink})
	front.TLS = &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		return ca.named(t, hello.ServerName), nil
	}}
	front.StartTLS()
	t.Cleanup(front.Close)
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, front.Listener.Addr().String())
	}
	b := newFixture(t, Config{RootCAs: ca.pool, Dial: dial})
	b.http.Proxy = nil
	return b, sink
}

func urlHooks(urls ...string) *Hooks {
	return &Hooks{URLs: lists.Map(urls, func(u string) Secret { return Secret{Value: u} })}
}

// fieldOf returns a text from a body in JSON or from a form.
func fieldOf(t *testing.T, r webhooktest.Request, name string) string {
	t.Helper()
	if strings.Contains(r.Header.Get("Content-Type"), "json") {
		text, _ := decode[map[string]any](t, r.Body)[name].(string)
		return text
	}
	form, err := url.ParseQuery(r.Body)
	require.NoError(t, err)
	return form.Get(name)
}

func TestURLsSendDocumentedRequests(t *testing.T) {
	outputs := []string{"", "@room @channel <!here> <@U1> </pre> ```\n", strings.Repeat("😀", 50_000), strings.Repeat("<&\"\n@a ``", 20_000)}
	for name, c := range urlCases {
		t.Run(name, func(t *testing.T) {
			b, sink := standIn(t, func(w http.ResponseWriter, _ int) { accept(w) })
			for _, output := range outputs {
				r := failed("backup")
				r.Stdout.Text = output
				r.URL = "https://cron.example/#/runs/r1"
				b.send(urlHooks(c.url), r)
				b.wantNoFailure(t)
				last := sink.Requests()[sink.Count()-1]
				assert.True(t, strings.HasPrefix(last.Host+last.Path, c.target), "the request went to %s", last.Host+last.Path)
				assert.Contains(t, last.Body, c.has, "body")
				assert.Contains(t, last.Body, "err", "the end of the output")
				assert.Contains(t, last.Body+last.Header.Get("Title"), "backup", "the job")
				assert.Contains(t, last.Body+last.Header.Get("Click"), "cron.example", "the link")
				text := fieldOf(t, last, c.field)
				assert.NotEmpty(t, text, "text")
				assert.LessOrEqual(t, len(utf16.Encode([]rune(text))), c.limit, "length of the text")
				if c.mentions {
					assert.NotRegexp(t, `@\w|<[!@]`, text, "the text should not mention anybody")
				}
			}
		})
	}
}

func TestOutputStaysInsideItsBlock(t *testing.T) {
	for name, end := range map[string]string{"telegram": "</pre>", "mattermost": "\n```", "slack bot": "\n```", "discord": "\n```"} {
		b, sink := standIn(t, func(w http.ResponseWriter, _ int) { accept(w) })
		r := failed("backup")
		r.Stdout.Text = "</pre>\n```\n**bold**"
		b.send(urlHooks(urlCases[name].url), r)
		text := fieldOf(t, sink.Requests()[0], urlCases[name].field)
		_, afterStart, _ := strings.Cut(text, "The job failed")
		assert.Equal(t, 1, strings.Count(afterStart, end), "ends of the block for %s in %q", name, text)
	}
}

// The library must neither hide a temporary failure nor add attempts of its own.
func TestURLsAreRetried(t *testing.T) {
	for name, c := range urlCases {
		t.Run(name, func(t *testing.T) {
			for status, want := range map[int]int{http.StatusServiceUnavailable: attempts, http.StatusBadGateway: 1, http.StatusForbidden: 1} {
				b, sink := standIn(t, func(w http.ResponseWriter, _ int) { http.Error(w, "no access with "+c.url, status) })
				b.send(urlHooks(c.url), failed("backup"))
				b.wantFailure(t, strconv.Itoa(status), "urls[0]")
				assert.Equal(t, want, sink.Count(), "requests with the status %d", status)
				assert.NotContains(t, b.log.String(), "hunter2", "log")
				assert.Len(t, b.Undelivered(), 1, "undelivered reports")
			}
		})
	}
}

func TestURLsRespectRetryAfter(t *testing.T) {
	for _, name := range []string{"telegram", "matrix", "discord"} {
		b, sink := standIn(t, func(w http.ResponseWriter, _ int) {
			w.Header().Set("Retry-After", "120")
			w.WriteHeader(http.StatusTooManyRequests)
		})
		r := failed("backup")
		o := &outgoing{delivery: urlHooks(urlCases[name].url).deliveries(r.Job)[0], reporter: b.Reporter, report: r}
		require.NoError(t, o.render())
		_, err := o.send(t.Context())
		var refusal *temporary
		require.ErrorAs(t, err, &refusal, name)
		assert.Equal(t, 2*time.Minute, refusal.after, "pause for %s", name)
		assert.True(t, refusal.rateLimited, "%s should count as rate limited", name)
		assert.Equal(t, 1, sink.Count(), "requests to %s", name)
	}
}

func TestURLRepeatsOnlyForMissingRecipients(t *testing.T) {
	b, sink := standIn(t, func(w http.ResponseWriter, n int) {
		switch n {
		case 1:
			w.WriteHeader(http.StatusForbidden)
		case 3:
			w.WriteHeader(http.StatusServiceUnavailable)
		default:
			accept(w)
		}
	})
	b.send(urlHooks(telegramURL+"1,2,3"), failed("backup"))
	b.wantFailure(t, "403")
	chats := lists.Map(sink.Requests(), func(r webhooktest.Request) string { return fieldOf(t, r, "chat_id") })
	assert.Equal(t, []string{"1", "2", "3", "3"}, chats, "chats")
}

// The login of Matrix begins with a request that has no body.
func TestURLFollowsRedirectWithoutBody(t *testing.T) {
	b, sink := standIn(t, func(w http.ResponseWriter, n int) {
		if n == 1 {
			w.Header().Set("Location", "/moved")
			w.WriteHeader(http.StatusFound)
			return
		}
		_, _ = w.Write([]byte(`{"flows": [{"type": "m.login.password"}], "access_token": "t", "room_id": "!room:own.example"}`))
	})
	b.send(urlHooks("matrix://cron:hunter2@own.example?rooms=ops:own.example"), failed("backup"))
	b.wantNoFailure(t)
	require.Greater(t, sink.Count(), 1, "requests")
	assert.Equal(t, "/moved", sink.Requests()[1].Path, "second request")
}

func TestURLIsReadAtEachDelivery(t *testing.T) {
	b, sink := standIn(t, func(w http.ResponseWriter, _ int) { accept(w) })
	file := filepath.Join(t.TempDir(), "url")
	hooks := &Hooks{URLs: []Secret{{Value: urlCases["gotify"].url}, {FromFile: file}}}
	try := func(address string) Answer {
		require.NoError(t, os.WriteFile(file, []byte(address+"\n"), 0o600))
		answers := b.Try(t.Context(), hooks, failed("backup"))
		assert.Equal(t, Answer{"urls[0]", true, "200 OK"}, answers[0], "first answer")
		return answers[1]
	}
	assert.Equal(t, Answer{"urls[1]", true, "200 OK"}, try(telegramURL+"1"), "answer of Telegram")
	hosts := lists.Map(sink.Requests(), func(r webhooktest.Request) string { return r.Host })
	assert.Equal(t, []string{"api.telegram.org", "own.example"}, slices.Sorted(slices.Values(hosts)), "hosts")

	unknown := try("https://own.example/hunter2")
	assert.False(t, unknown.Delivered, "a URL of an unknown service should fail")
	assert.Contains(t, unknown.Text, "notify: {webhook: URL}", "error")
	assert.Equal(t, 3, sink.Count(), "requests")
}

// namedTracker records receivers by name, as the cluster does.
type namedTracker struct {
	tracker
	receivers sync.Map
}

func (t *namedTracker) Accepted(receiver string) { t.receivers.Store(receiver, true) }

func (t *namedTracker) Needs(receiver string) bool {
	_, hasAccepted := t.receivers.Load(receiver)
	return !hasAccepted
}

func TestEachURLGetsAProblem(t *testing.T) {
	b, sink := standIn(t, func(w http.ResponseWriter, n int) {
		if n == 1 {
			w.WriteHeader(http.StatusBadGateway) // Unlike the report of a hook, a problem is repeated after this status.
			return
		}
		accept(w)
	})
	problem := problemOf("backup", false)
	problem.Problem.Tracker = new(namedTracker)
	b.ReportProblems(urlHooks(telegramURL+"1", telegramURL+"2"), []*Report{problem})
	b.queues.wait()
	b.wantNoFailure(t)
	chats := lists.Map(sink.Requests()[1:], func(r webhooktest.Request) string { return fieldOf(t, r, "chat_id") })
	assert.ElementsMatch(t, []string{"1", "2"}, chats, "chats that have accepted the problem")
}

func TestCheckURL(t *testing.T) {
	for address, want := range map[string]string{
		"hunter2":                                        "not a valid URL",
		"hunter2:hunter2":                                "not a valid URL",
		"ntfy://a/hunter2\nntfy://b/hunter2":             "not a valid URL",
		"hunter2://host/hunter2":                         "the schemes are https, discord, gotify",
		"https://ntfy.sh/":                               "notify: {webhook: URL}",
		"https://ntfy.sh.own.example/hunter2":            "notify: {webhook: URL}",
		"https://discord.com/channels/hunter2":           "notify: {webhook: URL}",
		"telegram://hunter2@telegram?chats=1":            "invalid telegram token (the format is telegram://BOT_TOKEN@",
		telegramURL + "1,hunter2:x":                      "thread ID",
		telegramURL + "1&hunter2=1":                      "key",
		telegramURL + "1&preview=hunter2":                "the format is",
		telegramURL + "1&skiptlsverify=yes":              "install the server's CA",
		"gotify://h/Ahunter2hunter2?priority=hunter2":    "the format is",
		"ntfy://h/t?priority=hunter2":                    "the format is",
		"ntfy://h/t?disabletlsverification=yes":          "install the server's CA",
		"signal://h/hunter2/+15550101":                   "phone number",
		"matrix://:hunter2@h":                            "does not name any rooms",
		"matrix://:hunter2@h?rooms=!a:h,#b:h":            "write # as %23",
		"smtp://h?from=a@h&to=hunter2":                   "the format is smtp://",
		"smtp://u:hunter2@h?from=a@h&to=b@h&auth=oauth2": "OAuth is not supported",
	} {
		err := CheckURL(address)
		if assert.ErrorContains(t, err, want, address) {
			assert.NotContains(t, err.Error(), "hunter2", "error about %s", address)
		}
	}
}

func TestMailURL(t *testing.T) {
	ca := newAuthority(t)
	s := &smtptest.Server{TLS: ca.server(t), Auth: "PLAIN", Users: map[string]string{"cron": "hunter/2"}}
	server := "@127.0.0.1:" + strconv.Itoa(s.Start(t)) + "/?from=cron@example.com&fromname=Cron&to=a+b@example.com,c@example.com"
	b := newFixture(t, Config{RootCAs: ca.pool})
	b.send(urlHooks("smtp://cron:hunter%2F2"+server), failed("backup"))
	b.wantNoFailure(t)
	require.Len(t, s.Mails(), 1, "mails")
	sent := s.Mails()[0]
	header, subject, _ := readMail(t, sent.Data)
	assert.Equal(t, "Job backup failed", subject, "subject")
	assert.Equal(t, `"Cron" <cron@example.com>`, header.Get("From"), "sender")
	assert.Equal(t, []string{"a+b@example.com", "c@example.com"}, sent.To, "recipients")
	assert.Equal(t, "cron", sent.User, "login")
	assert.True(t, sent.TLS, "the connection should be encrypted")

	untrusting := newFixture(t, Config{RootCAs: newAuthority(t).pool})
	untrusting.send(urlHooks("smtp://cron:hunter%2F2"+server), failed("backup"))
	untrusting.wantFailure(t, "certificate")
}

func TestRealNtfyByURL(t *testing.T) {
	base, token := startNtfy(t)
	server := strings.TrimPrefix(base, "http://")
	b := newFixture(t, Config{})
	for i, output := range []string{"ü\n", strings.Repeat("😀", 3000), strings.Repeat("\"\n\x00\xff\u2028", 3000)} {
		topic := "/topic" + strconv.Itoa(i)
		r := failed("bäckup")
		r.Stdout.Text = output
		b.send(urlHooks("ntfy://:"+token+"@"+server+topic+"?disabletls=yes"), r)
		b.wantNoFailure(t)
		var published string
		testutil.Await(t, "a message in "+topic, func() bool {
			published = get(base + topic + "/json?poll=1")
			return published != ""
		})
		m := decode[ntfyPost](t, published)
		assert.Equal(t, "Job bäckup failed", m.Title, "title in %s", topic)
		assert.Equal(t, ntfyHigh, m.Priority, "priority in %s", topic)
		assert.Regexp(t, `(?s)^The job failed: .*err ü$`, m.Message, "message in %s", topic)
	}
	b.send(urlHooks("ntfy://"+server+"/topic?disabletls=yes"), failed("j"))
	b.wantFailure(t, "403")
}
