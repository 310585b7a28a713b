package report

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

// pingRules are those of the pinging API: the paths that there are, and the form of run IDs.
var pingRules = regexp.MustCompile(`^/ping/my-check(|/start|/fail|/log)$`)

// newCheck returns a server with one check, and the signals that it got, each with its run.
func newCheck(t *testing.T) (*webhooktest.Server, *Hooks) {
	t.Helper()
	var s *webhooktest.Server
	s = webhooktest.New(t, func(w http.ResponseWriter, n int) {
		r := s.Requests()[n-1]
		if !pingRules.MatchString(r.Path) || r.Method != http.MethodPost && r.Body != "" || len(r.Body) > 10_000 {
			http.Error(w, "not found", http.StatusNotFound)
		}
	})
	return s, &Hooks{Healthchecks: &Healthchecks{URL: Secret{Value: s.URL + "/ping/my-check?create=1"}}}
}

func TestHealthchecks(t *testing.T) {
	s, hooks := newCheck(t)
	b := newFixture(t, Config{})
	started, good, bad, sample, beat := failed("j"), succeeded("j"), failed("j"), failed("j"), succeeded("")
	started.Hook, sample.Sample, beat.Hook = OnStart, true, OnHeartbeat
	for _, r := range []*Report{started, good, bad, sample, beat} {
		r.RunID = "01a2a5e117cca67a08708361cde4ff14"
		b.send(hooks, r)
	}
	b.wantNoFailure(t)
	var paths []string
	for _, r := range s.Requests() {
		paths = append(paths, strings.TrimPrefix(r.Path, "/ping/my-check"))
		if want := "create=1&rid=01a2a5e1-17cc-a67a-0870-8361cde4ff14"; r.Query != want {
			t.Errorf("query %s, want %s", r.Query, want)
		}
	}
	if want := []string{"/start", "", "/fail", "/log", ""}; !slices.Equal(paths, want) {
		t.Fatalf("signals %q, want %q", paths, want)
	}
	if r := s.Requests()[4]; r.Body != "" || r.Method != http.MethodGet {
		t.Errorf("the heartbeat came as %s with %q", r.Method, r.Body)
	}
	if body := s.Requests()[0].Body; body != "" {
		t.Errorf("the start came with %q", body)
	}
	if body := s.Requests()[2].Body; !strings.HasPrefix(body, "The job failed: exited with code 3\nNode node-a, scheduled for 2031-03-01T03:00:00Z, attempt 1, took 2 s.\n") || !strings.Contains(body, "out 2\n") {
		t.Errorf("the failure came with %q", body)
	}
}

// A ping contains the reason and the end of both streams.
func TestHealthchecksGetsTheEndOfTheOutput(t *testing.T) {
	s, hooks := newCheck(t)
	b := newFixture(t, Config{})
	r := failed("j")
	for i := range 2000 {
		r.Stdout.Text += fmt.Sprintln("line ü", i)
	}
	r.Stderr.Text = strings.Repeat("€", 100_000)
	b.send(hooks, r)
	b.wantNoFailure(t)
	body := s.Requests()[0].Body
	for _, want := range []string{"The job failed: ", "[...]\nline ü 1", "\nline ü 1999\n", "€€€\n"} {
		if !strings.Contains(body, want) {
			t.Errorf("%q is missing in %.300s", want, body)
		}
	}
}

// Signals arrive in order, also if the server is busy at first.
func TestHealthchecksKeepsTheOrder(t *testing.T) {
	s := webhooktest.New(t, func(w http.ResponseWriter, n int) {
		if n%3 == 1 {
			w.Header().Set("Retry-After", "300")
			w.WriteHeader(http.StatusTooManyRequests)
		}
	})
	b := newFixture(t, Config{})
	hooks := &Hooks{Healthchecks: &Healthchecks{URL: Secret{Value: s.URL}}}
	started := failed("j")
	started.Hook = OnStart
	for range 10 {
		b.Report(hooks, started)
		b.Report(hooks, succeeded("j"))
	}
	b.queues.wait()
	b.wantNoFailure(t)
	for i, r := range s.Requests() {
		if want := []string{"/start", "/start", "/"}[i%3]; r.Path != want {
			t.Fatalf("request %d went to %s, want %s", i, r.Path, want)
		}
	}
}
