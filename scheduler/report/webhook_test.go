package report

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

func contextWithTimeout(t *testing.T, d time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(t.Context(), d)
}

const secretPath = "/services/T000/B000/secretsecret"

func hookTo(base string) *Webhook {
	return &Webhook{URL: Secret{Value: base + secretPath}, Method: "POST", ContentType: "application/json", Timeout: waitLimit}
}

func TestWebhook(t *testing.T) {
	s := webhooktest.New(t, nil)
	b := newFixture(t, Config{})
	b.send(&Hooks{Webhook: hookTo(s.URL)}, failed("j\"x"))
	b.wantNoFailure(t)
	r := s.Requests()[0]
	assert.Equal(t, "POST", r.Method, "method")
	assert.Equal(t, secretPath, r.Path, "path")
	assert.Equal(t, "application/json", r.Header.Get("Content-Type"), "content type")
	assert.Equal(t, "yacron2/1.2.3", r.Header.Get("User-Agent"), "user agent")
	var body struct{ Text string }
	if err := json.Unmarshal([]byte(r.Body), &body); err != nil {
		t.Fatalf("%v in %q", err, r.Body)
	}
	const summary = "Job j\"x failed\nThe job failed: exited with code 3\n" +
		"Node node-a, scheduled for 2031-03-01T03:00:00Z, attempt 1, took 2 s.\n"
	assert.Regexp(t, "^"+regexp.QuoteMeta(summary), body.Text, "beginning of the text")
	assert.Contains(t, body.Text, "\nout 1\nout 2\n", "standard output in the text")
	assert.Contains(t, body.Text, "err ü\n", "standard error in the text")
}

func TestWebhookAsConfigured(t *testing.T) {
	s := webhooktest.New(t, nil)
	b := newFixture(t, Config{})
	file := filepath.Join(t.TempDir(), "url")
	if err := os.WriteFile(file, []byte("  "+s.URL+"/x?y=z\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	w := &Webhook{
		URL: Secret{FromFile: file}, Method: "PUT", ContentType: "text/plain", Timeout: waitLimit,
		Headers: []Header{{"Authorization", "Bearer hunter2-visible"}, {"content-type", "text/x-own"}, {"Host", "other.example"}},
		Body:    new("{{ name }} {{ stdout|tojson }} {{ duration }} {{ firing }} {{ attempt }} {{ node }} {{ default_text[:12] }} {{ name[:1900]|tojson }}"),
	}
	b.send(&Hooks{Webhook: w}, failed("j"))
	b.wantNoFailure(t)
	r := s.Requests()[0]
	assert.Equal(t, "PUT", r.Method, "method")
	assert.Equal(t, "/x", r.Path, "path")
	assert.Equal(t, "other.example", r.Host, "host")
	assert.Equal(t, "text/x-own", r.Header.Get("Content-Type"), "content type")
	assert.Equal(t, "Bearer hunter2-visible", r.Header.Get("Authorization"), "Authorization header")
	if r.Body != `j "out 1\nout 2\n" 2.0 2031-03-01T03:00:00Z 1 node-a Job j failed "j"` {
		t.Errorf("body %q", r.Body)
	}
}

func TestDefaultTextOfOtherOutcomes(t *testing.T) {
	s := webhooktest.New(t, nil)
	b := newFixture(t, Config{})
	quiet := succeeded("j")
	quiet.Stdout, quiet.Stderr = Output{}, Output{Captured: true}
	b.send(&Hooks{Webhook: hookTo(s.URL)}, quiet)
	missed := &Report{Hook: OnMiss, Job: "j", FailReason: "no quorum", Firing: quiet.Firing, Node: "a"}
	b.send(&Hooks{Webhook: hookTo(s.URL)}, missed)
	lost := &Report{Hook: OnFailure, Job: "j", Lost: true, FailReason: "the agent ended while the job was running",
		Node: "a", RanOn: "b", Trigger: "manual", Attempt: 1, StartedAt: quiet.StartedAt, FinishedAt: quiet.FinishedAt}
	b.send(&Hooks{Webhook: hookTo(s.URL)}, lost)
	b.wantNoFailure(t)
	want := []string{
		"Job j completed\nNode node-a, scheduled for 2031-03-01T03:00:00Z, attempt 1, took 2 s.\n(no output was captured)\n",
		"Job j did not run\nThe firing of 2031-03-01T03:00:00Z did not run: no quorum\nReported by node a.\n",
		"Job j ended with an unknown result\nIt is not known whether the job succeeded: the agent ended while the job was running\nNode b, not scheduled (manual), attempt 1.\n(no output was captured)\n",
	}
	for i, r := range s.Requests() {
		// Nothing but the text: Google Chat rejects other fields.
		assert.Equal(t, map[string]string{"text": want[i]}, decode[map[string]string](t, r.Body), "message %d", i)
	}
}

// TestWebhooksThatFail checks how often each is tried, that it is logged once, and
// that the address is not.
func TestWebhooksThatFail(t *testing.T) {
	status := func(code int) func(http.ResponseWriter, int) {
		return func(w http.ResponseWriter, _ int) {
			w.WriteHeader(code)
			fmt.Fprintf(w, "no %s for you", secretPath)
		}
	}
	for name, c := range map[string]struct {
		handle func(http.ResponseWriter, int)
		hits   int
		want   []string // of the log; nil is delivered
	}{
		"400":           {status(400), 1, []string{"400 Bad Request", "no (hidden) for you"}},
		"404":           {status(404), 1, []string{"404"}},
		"500":           {status(500), 1, []string{"500"}},
		"504":           {status(504), 1, []string{"504"}},
		"303":           {status(303), 1, []string{"303", "not followed"}},
		"503, then 200": {func(w http.ResponseWriter, n int) { w.WriteHeader([]int{503, 503, 200}[n-1]) }, 3, nil},
		"503":           {status(503), 3, []string{"503", "attempts=3"}},
		"429, then 200": {func(w http.ResponseWriter, n int) { w.WriteHeader([]int{429, 503, 429, 503, 429, 200}[n-1]) }, 6, nil},
		"429, for too long": {func(w http.ResponseWriter, _ int) {
			w.Header().Set("Retry-After", "3600")
			w.WriteHeader(429)
		}, 1, []string{"429"}},
		"reset": {func(w http.ResponseWriter, _ int) {
			conn, _, _ := w.(http.Hijacker).Hijack()
			conn.(*net.TCPConn).SetLinger(0)
			conn.Close()
		}, 1, []string{"reset"}},
		"long answer": {func(w http.ResponseWriter, _ int) {
			w.WriteHeader(400)
			io.WriteString(w, strings.Repeat("ä", 5000))
		}, 1, []string{strings.Repeat("ä", maxAnswer) + "\""}},
	} {
		t.Run(name, func(t *testing.T) {
			s := webhooktest.New(t, c.handle)
			b := newFixture(t, Config{})
			b.send(&Hooks{Webhook: hookTo(s.URL)}, failed("j"))
			if c.want == nil {
				b.wantNoFailure(t)
			} else {
				b.wantFailure(t, append(c.want, "reporter=webhook", "job=j", "run=r1")...)
			}
			if n := s.Count(); n != c.hits {
				t.Errorf("%d requests, want %d", n, c.hits)
			}
			for _, secret := range []string{"secretsecret", "T000"} {
				if strings.Contains(b.log.String(), secret) {
					t.Errorf("%q is in the log: %s", secret, b.log)
				}
			}
		})
	}
}

// A receiver that has got the request may have acted on it, so it gets no second one.
func TestWebhookThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		received := make(chan []byte, 3)
		b := newFixture(t, Config{Dial: func(context.Context, string, string) (net.Conn, error) {
			near, far := net.Pipe()
			go func() {
				request, _ := io.ReadAll(far)
				received <- request
			}()
			return near, nil
		}})
		b.send(&Hooks{Webhook: hookTo("http://127.0.0.1")}, failed("j"))
		b.wantFailure(t, "deadline exceeded", "reporter=webhook", "job=j", "run=r1")
		if synctest.Wait(); len(received) != 1 || !strings.HasPrefix(string(<-received), "POST "+secretPath) {
			t.Error("the receiver did not get exactly one request")
		}
		if strings.Contains(b.log.String(), "secretsecret") {
			t.Errorf("the address is in the log: %s", b.log)
		}
	})
}

func TestWebhookConnections(t *testing.T) {
	ca := newAuthority(t)
	secure := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {}))
	secure.TLS = ca.server(t)
	secure.Config.ErrorLog = log.New(io.Discard, "", 0)
	secure.StartTLS()
	defer secure.Close()
	for name, c := range map[string]struct {
		base  string
		trust bool
		want  []string
	}{
		"closed":       {fmt.Sprint("http://127.0.0.1:", closedPort), false, []string{"refused", "attempts=3"}},
		"self-signed":  {secure.URL, false, []string{"certificate", "restart the agent"}},
		"trusted":      {secure.URL, true, nil},
		"no address":   {"://", false, []string{"not valid"}},
		"other scheme": {"gopher://127.0.0.1", false, []string{"unsupported protocol scheme"}},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := Config{}
			if c.trust {
				cfg.RootCAs = ca.pool
			}
			b := newFixture(t, cfg)
			b.send(&Hooks{Webhook: hookTo(c.base)}, failed("j"))
			if c.want == nil {
				b.wantNoFailure(t)
				return
			}
			b.wantFailure(t, c.want...)
			if strings.Contains(b.log.String(), "secretsecret") {
				t.Errorf("the address is in the log: %s", b.log)
			}
		})
	}
}

func TestRetryAfter(t *testing.T) {
	now := time.Date(2031, 1, 1, 0, 0, 0, 0, time.UTC)
	for value, want := range map[string]time.Duration{
		"": 0, "7": 7 * time.Second, "-1": 0, "soon": 0, "99999999999999999999": 0,
		"Wed, 01 Jan 2031 00:01:00 GMT": time.Minute, "Tue, 31 Dec 2030 00:00:00 GMT": 0,
	} {
		if got := retryAfter(value, time.Second, now); got != want {
			t.Errorf("%q: got %s, want %s", value, got, want)
		}
	}
	r := New(Config{})
	defer r.Stop(t.Context())
	for _, c := range []struct {
		err  error
		n    int
		want time.Duration
		ok   bool
	}{
		{io.EOF, 1, 0, false},
		{&temporary{err: io.EOF}, 1, time.Second, true},
		{&temporary{err: io.EOF}, 2, 5 * time.Second, true},
		{&temporary{err: io.EOF}, 3, 0, false},
		{fmt.Errorf("wrapped: %w", &temporary{err: io.EOF, after: 7 * time.Second}), 1, 7 * time.Second, true},
		{&temporary{err: io.EOF, after: maxRetryAfter + time.Second}, 1, 0, false},
		{&temporary{err: io.EOF, greylisted: true}, 2, 6 * time.Minute, true},
	} {
		if got, ok := r.pause(c.err, c.n, false); got != c.want || ok != c.ok {
			t.Errorf("%v, attempt %d: got %s %v, want %s %v", c.err, c.n, got, ok, c.want, c.ok)
		}
	}
}

func TestWebhookRedirects(t *testing.T) {
	other := webhooktest.New(t, nil)
	for _, code := range []int{301, 302, 307, 308} {
		for name, c := range map[string]struct {
			to   string
			hits int
		}{
			"same host":  {"/moved", 2},
			"other host": {other.URL + "/moved", 1},
			"nowhere":    {"", 1},
		} {
			s := webhooktest.New(t, func(w http.ResponseWriter, n int) {
				if n == 1 {
					w.Header().Set("Location", c.to)
					w.WriteHeader(code)
				}
			})
			b := newFixture(t, Config{})
			w := hookTo(s.URL)
			w.Headers = []Header{{"X-Token", "hunter2"}}
			b.send(&Hooks{Webhook: w}, failed("j"))
			got := s.Requests()
			if len(got) != c.hits {
				t.Fatalf("%d, %s: %d requests", code, name, len(got))
			}
			if c.hits == 1 {
				b.wantFailure(t, "not followed")
				continue
			}
			b.wantNoFailure(t)
			first, second := got[0], got[1]
			assert.Equal(t, "/moved", second.Path, "path after redirect %d", code)
			assert.Equal(t, "POST", second.Method, "method after redirect %d", code)
			assert.NotEmpty(t, second.Body, "body after redirect %d", code)
			assert.Equal(t, first.Body, second.Body, "body after redirect %d", code)
			assert.Equal(t, "hunter2", second.Header.Get("X-Token"), "X-Token header after redirect %d", code)
			assert.Empty(t, second.Header.Get("Referer"), "Referer header after redirect %d", code)
		}
	}
	if n := other.Count(); n != 0 {
		t.Errorf("%d requests to another host", n)
	}
}

func TestRedirectToHTTPSNamesTheNewPort(t *testing.T) {
	ca, hosts := newAuthority(t), make(chan string, 1)
	secure := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { hosts <- r.Host }))
	secure.TLS = ca.server(t)
	secure.StartTLS()
	defer secure.Close()
	plain := httptest.NewServer(http.RedirectHandler(secure.URL, http.StatusPermanentRedirect))
	defer plain.Close()
	b := newFixture(t, Config{RootCAs: ca.pool})
	b.send(&Hooks{Webhook: hookTo(plain.URL)}, failed("j"))
	b.wantNoFailure(t)
	if close(hosts); <-hosts != secure.Listener.Addr().String() {
		t.Error("the Host header is not that of the new URL")
	}
}
