package agent

import (
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

func TestKeptOutputIsStoredAndReachesATemplate(t *testing.T) {
	t.Parallel()
	receiver := webhooktest.New(t, nil)
	a := startAgent(t, `
jobs:
  - name: talks
    schedule: manual
    command: echo kept-line
    onSuccess: &hook
      report: {webhook: {url: {value: "`+receiver.URL+`"}, contentType: text/plain, body: "{{ success }} {{ stdout }}"}}
    onFailure: *hook
`, "")

	a.request("POST", "/jobs/talks/start", nil)
	if got := receiver.Await(t, 1)[0]; got != "True kept-line\n" {
		t.Errorf("the report is %q, want a success with the output", got)
	}
	if _, logs := a.request("GET", "/jobs/talks/logs", nil); !strings.Contains(logs, "kept-line") {
		t.Errorf("the logs lack the output: %s", logs)
	}
}
