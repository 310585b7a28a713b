package command

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestApproveAsksOnATerminal(t *testing.T) {
	for _, test := range []struct {
		terminal       bool
		answer, firing string // "": no decision is sent
	}{
		{false, "2\n", "2026-01-01"}, {true, "2\n", "2026-02-01"}, {true, " 1", "2026-01-01"},
		{true, "\n", ""}, {true, "", ""}, {true, "3\n", ""}, {true, "0\n", ""}, {true, "y\n", ""},
	} {
		decisions := make(chan string, 1)
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if body, _ := io.ReadAll(r.Body); r.Method == http.MethodPost {
				decisions <- string(body)
			}
			_, _ = io.WriteString(w, `{"awaiting": ["2026-01-01T06:00:00Z", "2026-02-01T06:00:00Z"]}`)
		}))
		var out, questions bytes.Buffer
		code := Run([]string{"chain", "approve", "ask", "-address", server.URL}, Env{
			Stdin: bytes.NewBufferString(test.answer), Stdout: &out, Stderr: &questions,
			Getenv: func(string) string { return "" }, Terminal: func(io.Writer) bool { return test.terminal },
		})
		server.Close()
		close(decisions)
		sent, decided := <-decisions, test.firing != ""
		if (code == exitOK) != decided || (sent != "") != decided || !strings.Contains(sent, test.firing) || !strings.Contains(out.String(), test.firing) ||
			strings.Contains(questions.String(), "  2  2026-02-01 06:00:00Z\nWhich one do you approve? [1-2] ") != test.terminal {
			t.Errorf("%+v: exit code %d, sent %s, printed\n%s%s", test, code, sent, &questions, &out)
		}
	}
}
