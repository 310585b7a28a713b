package command

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/command/base"
)

func TestApproveAsksOnATerminal(t *testing.T) {
	for _, test := range []struct {
		terminal       bool
		answer, firing string // "": no decision is sent
	}{
		{false, "2\n", "2026-01-01"}, {true, "2\n", "2026-02-01"}, {true, " 1", "2026-01-01"},
		{true, "\n", ""}, {true, "", ""}, {true, "3\n", ""}, {true, "0\n", ""}, {true, "y\n", ""},
	} {
		t.Run(fmt.Sprintf("terminal=%t answer=%q", test.terminal, test.answer), func(t *testing.T) {
			decisions := make(chan string, 1)
			server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, r *http.Request) {
				if body, _ := io.ReadAll(r.Body); r.Method == http.MethodPost {
					decisions <- string(body)
				}
				_, _ = io.WriteString(w, `{"awaiting": ["2026-01-01T06:00:00Z", "2026-02-01T06:00:00Z"]}`)
			}))
			var out, questions bytes.Buffer
			code := Run([]string{"chain", "approve", "ask", "-address", server.URL}, base.Env{
				Stdin: bytes.NewBufferString(test.answer), Stdout: &out, Stderr: &questions,
				Getenv: func(string) string { return "" }, Terminal: func(io.Writer) bool { return test.terminal },
			})
			server.Close()
			close(decisions)
			sent := <-decisions

			asked := strings.Contains(questions.String(), "  2  2026-02-01 06:00:00Z\nWhich one do you approve? [1-2] ")
			assert.Equal(t, test.terminal, asked, "whether the command asks; stderr: %s", &questions)
			if test.firing == "" {
				assert.NotEqual(t, base.ExitOK, code, "exit code")
				assert.Empty(t, sent, "decision sent to the agent")
				return
			}
			assert.Equal(t, base.ExitOK, code, "exit code; stderr: %s", &questions)
			assert.Contains(t, sent, test.firing, "decision sent to the agent")
			assert.Contains(t, out.String(), test.firing, "standard output")
		})
	}
}
