package agent

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Each run that was lost with an agent is reported once, also if the next agent is killed
// before the report is delivered.
func TestLostRunsAreReportedOnce(t *testing.T) {
	received := make(chan string, 100)
	answer := make(chan struct{})
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		received <- string(body)
		<-answer
	}))
	defer hook.Close()

	killed := t.TempDir()
	file, err := history.OpenFile(history.DefaultFileConfig(filepath.Join(killed, "history.db")))
	if err != nil {
		t.Fatal(err)
	}
	for _, job := range []string{"backup", "silent", "removed"} {
		if err := file.AddStarted(history.Run{ID: "run-of-" + job, Job: job, Trigger: "schedule", Attempt: 2, StartedAt: time.Now()}); err != nil {
			t.Fatal(err)
		}
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}

	report := `{report: {webhook: {url: {value: "` + hook.URL + `"}, timeout: 60, body: "{{ hook }} {{ name }} {{ run_id }} {{ attempt }} {{ lost }} {{ exit_code }}: {{ fail_reason }}"}}}`
	config := filepath.Join(t.TempDir(), "agent.yaml")
	if err := os.WriteFile(config, []byte(`jobs:
  - {name: silent, command: "true", schedule: "@yearly"}
  - name: backup
    command: "true"
    schedule: "@yearly"
    onFailure: `+report+`
    onPermanentFailure: `+report+`
    onSuccess: `+report+`
`), 0o600); err != nil {
		t.Fatal(err)
	}
	start := func(data string) *Agent {
		a, err := New(Options{ConfigFiles: []string{config}, DataDir: data, Stdout: io.Discard, Stderr: io.Discard})
		if err != nil {
			t.Fatal(err)
		}
		if err := a.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		return a
	}
	stop := func(a *Agent) {
		if err := a.Stop(t.Context()); err != nil {
			t.Error(err)
		}
	}
	const rest = " backup run-of-backup 2 True None: the agent ended while the job was running"
	want := []string{"onFailure" + rest, "onPermanentFailure" + rest}
	both := func() {
		t.Helper()
		got := []string{<-received, <-received}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("reports %q, want %q", got, want)
		}
	}

	first := start(killed)
	both()
	// While the receiver has not answered, this is what a killed agent leaves behind.
	left := t.TempDir()
	for _, name := range []string{"history.db", "history.db.wal"} {
		data, err := os.ReadFile(filepath.Join(killed, name))
		testutil.Must(t, err)
		testutil.Must(t, os.WriteFile(filepath.Join(left, name), data, 0o600))
	}
	close(answer)
	stop(first)

	second := start(left)
	both()
	stop(second)
	for _, dir := range []string{killed, left} {
		stop(start(dir))
	}
	if n := len(received); n > 0 {
		t.Errorf("%d reports too many, such as %q", n, <-received)
	}
}
