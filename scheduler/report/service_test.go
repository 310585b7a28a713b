package report

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

// rules answer a request as a service documents it: the status, and the text of the answer.
type rules func(r webhooktest.Request) (int, string)

// serviceSink is a server that follows the rules of a service.
func serviceSink(t *testing.T, rules rules) *webhooktest.Server {
	t.Helper()
	var s *webhooktest.Server
	s = webhooktest.New(t, func(w http.ResponseWriter, n int) {
		r := s.Requests()[n-1]
		status, text := http.StatusBadRequest, "not JSON in UTF-8"
		if json.Valid([]byte(r.Body)) && utf8.ValidString(r.Body) && strings.HasPrefix(r.Header.Get("Content-Type"), "application/json") {
			status, text = rules(r)
		}
		w.WriteHeader(status)
		_, _ = w.Write([]byte(text))
	})
	return s
}

func decode[T any](t *testing.T, body string) (v T) {
	t.Helper()
	if err := json.Unmarshal([]byte(body), &v); err != nil {
		t.Fatalf("%v in %s", err, body)
	}
	return v
}

type slackText struct {
	Type, Text string
	Emoji      *bool
}

type slackPost struct {
	Text   string
	Blocks []struct {
		Type     string
		Text     *slackText
		Elements []struct {
			slackText
			Elements []slackText
		}
	}
}

// slackRules are those of incoming webhooks and of Block Kit.
func slackRules(t *testing.T) rules {
	return func(r webhooktest.Request) (int, string) {
		m := decode[slackPost](t, r.Body)
		if len(m.Blocks) == 0 || len(m.Blocks) > 50 {
			return 400, "invalid_blocks"
		}
		check := func(text slackText, limit int) bool {
			n := utf8.RuneCountInString(text.Text)
			return text.Type == "plain_text" && n > 0 && n <= limit && text.Emoji != nil && !*text.Emoji
		}
		for _, b := range m.Blocks {
			good := false
			switch b.Type {
			case "header":
				good = check(*b.Text, 150)
			case "context":
				good = len(b.Elements) == 1 && check(b.Elements[0].slackText, 3000)
			case "rich_text":
				inner := b.Elements[0].Elements
				kind := map[string]string{"rich_text_preformatted": "text", "rich_text_section": "link"}[b.Elements[0].Type]
				good = len(inner) == 1 && inner[0].Type == kind &&
					inner[0].Text != "" && utf8.RuneCountInString(inner[0].Text) <= 3000
			}
			if !good {
				return 400, "invalid_blocks"
			}
		}
		return 200, "ok"
	}
}

// teamsRules are those of a workflow that is started by a webhook request.
func teamsRules(t *testing.T) rules {
	return func(r webhooktest.Request) (int, string) {
		if len(r.Body) > 28<<10 {
			return 413, "Request Entity too large"
		}
		readChat(t, r.Body)
		return 202, ""
	}
}

type discordPost struct {
	Content         string
	Flags           int
	AllowedMentions struct{ Parse *[]string } `json:"allowed_mentions"`
}

func discordRules(t *testing.T) rules {
	return func(r webhooktest.Request) (int, string) {
		m := decode[discordPost](t, r.Body)
		if m.Content == "" || len(utf16.Encode([]rune(m.Content))) > 2000 {
			return 400, `{"code": 50035, "message": "Invalid Form Body"}`
		}
		assert.Equal(t, &[]string{}, m.AllowedMentions.Parse, "the message should not be able to notify people")
		assert.Equal(t, 4, m.Flags, "the flags should suppress previews")
		if r.Query != "wait=true" {
			t.Errorf("with the query %q, Discord does not confirm that it saved the message", r.Query)
		}
		return 200, `{"id": "1"}`
	}
}

type ntfyPost struct {
	Topic, Title, Message string
	Priority              int
}

// ntfyRules are those of a server with a protected topic.
func ntfyRules(t *testing.T) rules {
	return func(r webhooktest.Request) (int, string) {
		m := decode[ntfyPost](t, r.Body)
		switch {
		case r.Path != "/" || m.Topic != "cron":
			return 400, `{"code":40009,"error":"invalid request: topic invalid"}`
		case r.Header.Get("Authorization") != "Bearer tk_hunter2":
			return 403, `{"code":40301,"error":"forbidden"}`
		case len(m.Message) > 4096 || len(r.Body) > 2*4096 || m.Priority < 1 || m.Priority > 5:
			return 413, `{"code":41303,"error":"request entity too large"}`
		}
		return 200, `{"id":"x"}`
	}
}

type pagerDutyEvent struct {
	RoutingKey string `json:"routing_key"`
	Action     string `json:"event_action"`
	Key        string `json:"dedup_key"`
	Payload    *struct {
		Summary, Source, Severity, Timestamp string
		Details                              map[string]string `json:"custom_details"`
	}
}

func pagerDutyRules(t *testing.T) rules {
	return func(r webhooktest.Request) (int, string) {
		m := decode[pagerDutyEvent](t, r.Body)
		bad := m.RoutingKey != "R0hunter2" || m.Key == "" || len(m.Key) > 255 || len(r.Body) > 512<<10
		switch m.Action {
		case "resolve":
		case "trigger":
			p := m.Payload
			bad = bad || p == nil || p.Source == "" || p.Summary == "" || utf8.RuneCountInString(p.Summary) > 1024 ||
				!slices.Contains([]string{"critical", "error", "warning", "info"}, p.Severity)
		default:
			bad = true
		}
		if bad {
			return 400, `{"status":"invalid event"}`
		}
		return 202, `{"status":"success"}`
	}
}

// allServices returns hooks with every service, each behind a server that follows its rules.
func allServices(t *testing.T) (*Hooks, map[string]*webhooktest.Server) {
	t.Helper()
	sinks := map[string]*webhooktest.Server{
		"slack": serviceSink(t, slackRules(t)), "teams": serviceSink(t, teamsRules(t)), "discord": serviceSink(t, discordRules(t)),
		"ntfy": serviceSink(t, ntfyRules(t)), "pagerduty": serviceSink(t, pagerDutyRules(t)),
	}
	chat := func(name string) *Chat { return &Chat{URL: Secret{Value: sinks[name].URL + secretPath}} }
	return &Hooks{
		Slack: chat("slack"), Teams: chat("teams"), Discord: chat("discord"),
		Ntfy:      &Ntfy{URL: Secret{Value: sinks["ntfy"].URL + "/cron"}, Token: Secret{Value: "tk_hunter2"}},
		PagerDuty: &PagerDuty{IntegrationKey: Secret{Value: "R0hunter2"}, Severity: "error", URL: sinks["pagerduty"].URL + "/v2/enqueue"},
	}, sinks
}

// Messages are valid for every service, with any job name and output.
func TestServicesTakeAnyOutput(t *testing.T) {
	testutil.Costly(t)
	hooks, sinks := allServices(t)
	b := newFixture(t, Config{})
	pieces := []string{"a", "word ", "\n", "\r", "\t", `"`, `\`, "\x00", "\x1b", "\xff", "€", "😀", "\u2028", "<!here>", "`", "```", "&", "@everyone https://example.com "}
	n := 0
	for _, piece := range pieces {
		for _, size := range []int{0, 1, 3000, 100_000} {
			r := failed(strings.ToValidUTF8(strings.Repeat(piece, 128/len(piece)), "?"))
			r.Stdout.Text, r.Stderr.Text = strings.Repeat(piece, size/len(piece)), "last line\n"
			b.send(hooks, r)
			n++
		}
	}
	b.wantNoFailure(t)
	for name, s := range sinks {
		if got := s.Count(); got != n {
			t.Errorf("%s got %d requests for %d reports", name, got, n)
		}
	}
}

// Report content cannot create mentions or links.
func TestServicesShowMarkupAsText(t *testing.T) {
	hooks, sinks := allServices(t)
	b := newFixture(t, Config{})
	const trap = "<!channel> <@U1|x> *b* [a](https://e.example) @everyone :tada:"
	r := failed(trap)
	r.Stdout.Text, r.Stderr = "```\n"+trap+"\n````"+trap, Output{}
	b.send(hooks, r)
	b.wantNoFailure(t)

	slack := decode[slackPost](t, sinks["slack"].Requests()[0].Body)
	if strings.ContainsAny(slack.Text, "<>") {
		t.Errorf("the notification of Slack has markup: %s", slack.Text)
	}
	if got := slack.Blocks[0].Text.Text; got != "Job "+trap+" failed" {
		t.Errorf("Slack shows %s", got)
	}
	if got := slack.Blocks[1].Elements[0].Elements[0].Text; !strings.Contains(got, r.Stdout.Text) {
		t.Errorf("Slack shows %s", got)
	}
	discord := decode[discordPost](t, sinks["discord"].Requests()[0].Body).Content
	head, code, _ := strings.Cut(discord, "\n```\n")
	if want := `**Job \<\!channel\> \<\@U1\|x\> \*b\* \[a\]\(https\:\/\/e\.example\) \@everyone \:tada\: failed**`; head != want {
		t.Errorf("Discord shows %s, want %s", head, want)
	}
	if code, end := strings.CutSuffix(code, "\n```"); !end || strings.Contains(code, "```") {
		t.Errorf("the code ends early: %s", discord)
	}
}

// A service that is busy is asked again. Only one that recognises a message that it has got
// is asked again when it may have taken it.
func TestServicesAreAskedAgain(t *testing.T) {
	for _, test := range []struct {
		service         string
		status, attempt int
	}{
		{"slack", 429, 2}, {"slack", 503, 2}, {"slack", 500, 1}, {"slack", 404, 1},
		{"discord", 429, 2}, {"ntfy", 429, 2}, {"teams", 429, 2}, {"teams", 502, 1},
		{"pagerduty", 429, 2}, {"pagerduty", 500, 2}, {"pagerduty", 400, 1},
	} {
		t.Run(fmt.Sprint(test.service, test.status), func(t *testing.T) {
			s := webhooktest.New(t, func(w http.ResponseWriter, n int) {
				if n == 1 {
					w.Header().Set("Retry-After", "0")
					w.WriteHeader(test.status)
				}
			})
			url := Secret{Value: s.URL + "/topic"}
			hooks := map[string]*Hooks{
				"slack": {Slack: &Chat{url}}, "discord": {Discord: &Chat{url}}, "teams": {Teams: &Chat{url}}, "ntfy": {Ntfy: &Ntfy{URL: url}},
				"pagerduty": {PagerDuty: &PagerDuty{IntegrationKey: Secret{Value: "key-visible"}, URL: s.URL}},
			}[test.service]
			b := newFixture(t, Config{})
			b.send(hooks, failed("j"))
			if n := s.Count(); n != test.attempt {
				t.Errorf("%d attempts, want %d", n, test.attempt)
			}
			if test.attempt == 1 {
				b.wantFailure(t, "reporter="+test.service, fmt.Sprint(test.status))
			} else {
				b.wantNoFailure(t)
			}
		})
	}
}

// Discord gives Retry-After in milliseconds, unless the URL selects version 8 or later.
func TestDiscordRetryAfter(t *testing.T) {
	s := webhooktest.New(t, func(w http.ResponseWriter, _ int) {
		w.Header().Set("Retry-After", "1500")
		w.WriteHeader(http.StatusTooManyRequests)
	})
	b := newFixture(t, Config{})
	for api, want := range map[string]time.Duration{
		"/api": 1500 * time.Millisecond, "/api/v6": 1500 * time.Millisecond, "/api/v8": 1500 * time.Second, "/api/v10": 1500 * time.Second,
	} {
		hooks := &Hooks{Discord: &Chat{Secret{Value: s.URL + api + "/webhooks/1/token?thread_id=7&wait=false"}}}
		o := &outgoing{delivery: hooks.deliveries("j")[0], reporter: b.Reporter, report: failed("j")}
		if err := o.render(); err != nil {
			t.Fatal(err)
		}
		_, err := o.send(t.Context())
		if busy, ok := errors.AsType[*temporary](err); !ok || busy.after != want {
			t.Errorf("%s: %#v, want a pause of %s", api, err, want)
		}
	}
	if got := s.Requests()[0].Query; got != "thread_id=7&wait=true" {
		t.Errorf("query %q", got)
	}
}

// Try returns each receiver's response, without secrets or retries.
func TestTry(t *testing.T) {
	busy := webhooktest.New(t, func(w http.ResponseWriter, _ int) {
		w.WriteHeader(503)
		_, _ = w.Write([]byte("not now, " + secretPath))
	})
	good := webhooktest.New(t, func(w http.ResponseWriter, _ int) { _, _ = w.Write([]byte("ok\n")) })
	b := newFixture(t, Config{})
	got := b.Try(t.Context(), &Hooks{
		Webhook: hookTo(busy.URL), Slack: &Chat{URL: Secret{Value: good.URL + secretPath}}, Shell: &Shell{Argv: []string{"false"}},
		Ntfy: &Ntfy{URL: Secret{Value: "https://ntfy.example"}}, Teams: &Chat{URL: Secret{FromEnvVar: "YACRON2_NO_SUCH_VARIABLE"}},
	}, failed("j"))
	want := []Answer{
		{"shell", false, "exit code 1"},
		{"webhook", false, "the server answered 503 Service Unavailable: not now, (hidden)"},
		{"slack", true, "200 OK: ok"},
		{"teams", false, "the environment variable YACRON2_NO_SUCH_VARIABLE is not set"},
		{"ntfy", false, "the url has no topic: expected https://ntfy.sh/TOPIC"},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v", got)
	}
	if busy.Count() != 1 {
		t.Errorf("%d attempts", busy.Count())
	}
	b.wantNoFailure(t)
	if got := b.Try(t.Context(), nil, failed("j")); len(got) != 0 {
		t.Errorf("without receivers %+v", got)
	}
}
