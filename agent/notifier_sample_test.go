package agent

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/yacron2/yacron2/api"
)

// A test goes to the receivers of all hooks, says that it is one, and leaves no run.
func TestReportsAreTested(t *testing.T) {
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/gone" {
			http.NotFound(w, r)
		}
	}))
	defer hook.Close()
	slack := func(path string) string { return `{report: {slack: {url: {value: "` + hook.URL + path + `"}}}}` }
	const check = `'case "$YACRON2_HOOK $YACRON2_FAILED $YACRON2_FAIL_REASON" in "onMiss 1 this is a test"*) exit 0;; esac; exit 9'`
	a := startAgent(t, `
jobs:
  - name: backup
    command: "true"
    schedule: "@yearly"
    onFailure: `+slack("/fine")+`
    onSuccess: `+slack("/gone")+`
    onMiss: {report: {shell: {command: `+check+`}}}
  - {name: silent, command: "true", schedule: "@yearly"}
`, "")
	got, err := a.client.TestReports(t.Context(), "backup")
	want := []api.ReportAnswer{
		{Hook: "onFailure", Reporter: "slack", Delivered: true, Answer: "200 OK"},
		{Hook: "onMiss", Reporter: "shell", Delivered: true, Answer: "exit code 0"},
		{Hook: "onSuccess", Reporter: "slack", Answer: "the server answered 404 Not Found: 404 page not found"},
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
	if got, err := a.client.TestReports(t.Context(), "silent"); err != nil || len(got) != 0 {
		t.Errorf("without receivers %+v, %v", got, err)
	}
	if _, err := a.client.TestReports(t.Context(), "nobody"); api.StatusOf(err) != http.StatusNotFound {
		t.Errorf("without a job %v", err)
	}
	if runs, err := a.client.Runs(t.Context(), "backup"); err != nil || len(runs.Runs) != 0 {
		t.Errorf("runs %+v, %v", runs.Runs, err)
	}
}
