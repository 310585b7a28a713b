package agent

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestKeptOutputIsStoredButNeitherJudgedNorReported(t *testing.T) {
	t.Parallel()
	reports := make(chan string, 1)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		reports <- string(body)
	}))
	defer receiver.Close()
	a := startAgent(t, `
history: {keepStdout: true}
jobs:
  - name: talks
    schedule: manual
    command: echo kept-line
    failsWhen: {producesStdout: true}
    onSuccess: &hook
      report: {webhook: {url: {value: "`+receiver.URL+`"}, contentType: text/plain, body: "{{ success }} {{ stdout is none }}"}}
    onFailure: *hook
`, "")

	a.request("POST", "/jobs/talks/start", nil)
	if got := <-reports; got != "True True" {
		t.Errorf("the report is %q, want a success without output", got)
	}
	if _, logs := a.request("GET", "/jobs/talks/logs", nil); !strings.Contains(logs, "kept-line") {
		t.Errorf("the logs lack the output: %s", logs)
	}
}
