package report

import (
	"bufio"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

// envelope takes apart what Sentry's endpoint gets: a header line, then items of a
// header line and a payload each.
func envelope(t *testing.T, body string) (header, item, event map[string]any) {
	t.Helper()
	lines := bufio.NewScanner(strings.NewReader(body))
	lines.Buffer(nil, 1<<20)
	for _, to := range []*map[string]any{&header, &item, &event} {
		if !lines.Scan() {
			t.Fatalf("envelope ends early: %q", body)
		}
		if err := json.Unmarshal(lines.Bytes(), to); err != nil {
			t.Fatalf("%v in %q", err, lines.Text())
		}
	}
	return header, item, event
}

func dsn(base string) Secret {
	return Secret{Value: strings.Replace(base, "http://", "http://publickey@", 1) + "/42"}
}

func TestSentry(t *testing.T) {
	s := webhooktest.New(t, nil)
	b := newFixture(t, Config{})
	b.send(&Hooks{Sentry: &Sentry{DSN: dsn(s.URL), Level: "error", MaxStringLength: 8192}}, failed("j"))
	b.wantNoFailure(t)
	r := s.Requests()[0]
	assert.Equal(t, "POST", r.Method, "method")
	assert.Equal(t, "/api/42/envelope/", r.Path, "path")
	assert.Contains(t, r.Header.Get("X-Sentry-Auth"), "sentry_key=publickey", "X-Sentry-Auth header")
	header, item, event := envelope(t, r.Body)
	assert.Equal(t, event["event_id"], header["event_id"], "event ID in the envelope's header")
	assert.Len(t, event["event_id"].(string), 32, "event ID")
	assert.Equal(t, "event", item["type"], "type of the item")
	assert.Equal(t, "error", event["level"], "level")
	assert.Equal(t, "node-a", event["server_name"], "server name")
	assert.Equal(t, "1.2.3", event["release"], "release")
	if m := event["message"].(string); !strings.HasPrefix(m, "Job j failed\nThe job failed: exited with code 3") {
		t.Errorf("message %q", m)
	}
	if f := event["fingerprint"].([]any); !slices.Equal(f, []any{"yacron2", "h1", "j"}) {
		t.Errorf("fingerprint %v", f)
	}
	extra := event["contexts"].(map[string]any)["extra"].(map[string]any)
	for key, want := range map[string]any{"job": "j", "exit_code": 3.0, "command": "make backup", "shell": "/bin/sh", "success": false} {
		if extra[key] != want {
			t.Errorf("extra %s: %v, want %v", key, extra[key], want)
		}
	}
	if tags := event["tags"].(map[string]any); tags["job"] != "j" || tags["hook"] != "onFailure" {
		t.Errorf("tags %v", tags)
	}
}

func TestSentryAsConfigured(t *testing.T) {
	s := webhooktest.New(t, nil)
	b := newFixture(t, Config{})
	b.send(&Hooks{Sentry: &Sentry{
		DSN: dsn(s.URL), Level: "warning", Environment: "staging", MaxStringLength: 20,
		Body: new("{{ name }}: {{ stdout }} and much more than fits"), Fingerprint: []string{"{{ name }}", "{{ environment.MISSING }}", "x"},
		Extra: []Extra{{"count", int64(7)}, {"flag", true}, {"job", "other"}, {"long", strings.Repeat("ü", 30)}},
	}}, failed("j"))
	b.wantNoFailure(t)
	_, _, event := envelope(t, s.Requests()[0].Body)
	assert.Equal(t, "j: out 1\nout 2\n a...", event["message"], "message")
	assert.Equal(t, "warning", event["level"], "level")
	assert.Equal(t, "staging", event["environment"], "environment")
	if f := event["fingerprint"].([]any); !slices.Equal(f, []any{"j", "", "x"}) {
		t.Errorf("fingerprint %v", f)
	}
	extra := event["contexts"].(map[string]any)["extra"].(map[string]any)
	configured := map[string]any{"count": 7.0, "flag": true, "job": "other", "long": strings.Repeat("ü", 17) + "..."}
	assert.Subset(t, extra, configured, "extra fields")
}

func TestSentryWithoutRun(t *testing.T) {
	s := webhooktest.New(t, nil)
	b := newFixture(t, Config{})
	b.send(&Hooks{Sentry: &Sentry{DSN: dsn(s.URL), Level: "error"}}, &Report{Hook: OnMiss, Job: "j", FailReason: "no quorum", Node: "node-a"})
	b.wantNoFailure(t)
	_, _, event := envelope(t, s.Requests()[0].Body)
	extra := event["contexts"].(map[string]any)["extra"].(map[string]any)
	if code, ok := extra["exit_code"]; code != nil || !ok {
		t.Errorf("exit code %v", code)
	}
	// A job that sets no variables has no environment either.
	if f := event["fingerprint"].([]any); !slices.Equal(f, []any{"yacron2", "node-a", "j"}) {
		t.Errorf("fingerprint %q", f)
	}
}

func TestSentryFailures(t *testing.T) {
	for name, c := range map[string]struct {
		handle func(http.ResponseWriter, int)
		hits   int
		want   []string
	}{
		"403":           {func(w http.ResponseWriter, _ int) { w.WriteHeader(403); w.Write([]byte("publickey is blocked")) }, 1, []string{"403", "(hidden) is blocked"}},
		"504":           {func(w http.ResponseWriter, _ int) { w.WriteHeader(504) }, 1, []string{"504"}},
		"302":           {func(w http.ResponseWriter, _ int) { w.WriteHeader(302) }, 1, []string{"302", "not followed"}},
		"429, then 200": {func(w http.ResponseWriter, n int) { w.WriteHeader([]int{429, 200}[n-1]) }, 2, nil},
	} {
		t.Run(name, func(t *testing.T) {
			s := webhooktest.New(t, c.handle)
			b := newFixture(t, Config{})
			b.send(&Hooks{Sentry: &Sentry{DSN: dsn(s.URL), Level: "error"}}, failed("j"))
			if c.want == nil {
				b.wantNoFailure(t)
			} else {
				b.wantFailure(t, append(c.want, "reporter=sentry")...)
			}
			if n := s.Count(); n != c.hits {
				t.Errorf("%d requests, want %d", n, c.hits)
			}
			if strings.Contains(b.log.String(), "publickey") {
				t.Errorf("the dsn is in the log: %s", b.log)
			}
			if len(s.Requests()) > 1 {
				_, _, one := envelope(t, s.Requests()[0].Body)
				_, _, two := envelope(t, s.Requests()[1].Body)
				if one["event_id"] != two["event_id"] {
					t.Error("a second attempt is another event")
				}
			}
		})
	}
	b := newFixture(t, Config{})
	b.send(&Hooks{Sentry: &Sentry{DSN: Secret{Value: "https://hunter2-visible@nowhere"}}}, failed("j"))
	b.wantFailure(t, "the dsn is not valid")
	if strings.Contains(b.log.String(), "hunter2") {
		t.Errorf("the dsn is in the log: %s", b.log)
	}
}
