package command

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

func TestJobLogs(t *testing.T) {
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		text := ""
		if r.URL.Path == "/jobs/a b/logs" && r.URL.Query().Get("follow") == "false" {
			_, _ = io.WriteString(w, "event: line\ndata: {\"stream\": \"stdout\", \"line\": \"one\"}\n\nevent: end\ndata: {\"reason\": \"running\"}\n\n")
			return
		}
		switch r.URL.EscapedPath() {
		case "/jobs/a%20b/logs":
			text = "event: line\ndata: {\"stream\": \"stdout\", \"line\": \"one\"}\n\n: ping\n\n" +
				"event: line\ndata: {\"stream\": \"stderr\", \"line\": \"two\"}\n\n" +
				"event: line\ndata: {\"stream\": \"stdout\", \"line\": \"\"}\n\nevent: end\ndata: {}\n\n"
		case "/jobs/colours/logs":
			text = "event: line\ndata: {\"stream\": \"stdout\", \"line\": \"\\u001b[31mred\\u001b[0m\\tü\"}\n\nevent: end\ndata: {}\n\n"
		case "/jobs/new/logs":
			text = "event: end\ndata: {\"reason\": \"no-output\"}\n\n"
		case "/jobs/cut/logs":
			text = "event: line\ndata: {\"stream\": \"stdout\", \"line\": \"one\"}\n\n"
		case "/jobs/odd/logs":
			text = "event: line\ndata: 5\n\n"
		case "/job-groups":
			w.Header().Set("Content-Type", "application/json")
			text = `{"jobs": [{"name": "new"}]}`
		default:
			http.Error(w, "404: Not Found", http.StatusNotFound)
		}
		_, _ = io.WriteString(w, text)
	}))
	t.Cleanup(server.Close)
	env := map[string]string{base.EnvAddress: server.URL}
	if r := run(t, env, "job", "logs", "-f", "a b"); r != (result{base.ExitOK, "one\n\n", "two\n"}) {
		t.Errorf("got %+v", r)
	}
	if r := run(t, env, "job", "logs", "a b"); r != (result{base.ExitOK, "one\n", ""}) {
		t.Errorf("so far: got %+v", r)
	}
	const raw = "\x1b[31mred\x1b[0m\tü\n"
	if r := run(t, env, "job", "logs", "colours"); r.out != raw {
		t.Errorf("to a pipe: %q", r.out)
	}
	terminal := map[string]string{base.EnvAddress: server.URL, "TERM": "xterm"}
	if r := run(t, terminal, "job", "logs", "colours"); r.out != `\x1b[31mred\x1b[0m`+"\tü\n" {
		t.Errorf("to a terminal: %q", r.out)
	}
	if r := run(t, terminal, "job", "logs", "-raw", "colours"); r.out != raw {
		t.Errorf("raw, to a terminal: %q", r.out)
	}
	run(t, env, "job", "logs", "new").expect(t, base.ExitOK, nil, []string{"new has not run yet"})
	run(t, env, "job", "logs", "new", "-cluster=false").expect(t, base.ExitOK, nil, []string{"new has not run at " + server.URL + " yet"})
	run(t, env, "job", "logs", "cut").expect(t, base.ExitFailed, []string{"one\n"}, []string{"cannot reach an agent"})
	run(t, env, "job", "logs", "odd").expect(t, base.ExitFailed, nil, []string{"the response is not from a yacron2 agent"})
	run(t, env, "job", "logs", "nw").expect(t, base.ExitFailed, nil, []string{`no job "nw", did you mean "new"?`})
	run(t, env, "job", "logs", "new", "-failed", "-run=1").expect(t, base.ExitMisuse, nil, []string{"are mutually exclusive"})
	run(t, env, "job", "logs", "new", "-run=").expect(t, base.ExitMisuse, nil, []string{"needs the ID"})
	run(t, env, "job", "logs").expect(t, base.ExitMisuse, nil, []string{"a job name is required"})
}

// status calls a job with a lost run failing, so -failed must find that run.
func TestLogsOfALostRun(t *testing.T) {
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/runs" && slices.Contains(strings.Split(r.URL.Query().Get("status"), ","), api.OutcomeLost):
			w.Header().Set("Content-Type", "application/json")
			_, _ = io.WriteString(w, `{"runs": [{"job": "dump", "run": {"run_id": "7", "node": "a", "outcome": "lost", "started_at": "2026-03-01T02:00:00Z"}}]}`)
		case r.URL.Path == "/jobs/dump/runs/7/logs":
			w.Header().Set("Content-Type", "text/event-stream")
			_, _ = io.WriteString(w, "event: line\ndata: {\"stream\": \"stdout\", \"line\": \"one\"}\n\nevent: end\ndata: {}\n\n")
		default:
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(server.Close)
	run(t, map[string]string{base.EnvAddress: server.URL}, "job", "logs", "dump", "-failed").
		expect(t, base.ExitOK, []string{"one\n"}, []string{"run 7 started on node a at 2026-03-01 02:00:00Z, and was lost"})
}
