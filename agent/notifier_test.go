package agent

import (
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

// What a job's outcomes lead to, through real receivers.
func TestOutcomesAreReported(t *testing.T) {
	hook := webhooktest.New(t, nil)

	statsd, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = statsd.Close() }()

	webhook := func(path, body string) string {
		return "      report:\n        webhook:\n          url:\n            value: " + hook.URL + path +
			"\n          contentType: text/plain\n          body: \"" + body + "\"\n"
	}
	a := startAgent(t, `
jobs:
  - name: failing
    command: echo out; echo err >&2; exit 3
    schedule: "@yearly"
    captureStdout: true
    environment:
      - key: COLOUR
        value: green
    statsd:
      prefix: the.prefix
      host: 127.0.0.1
      port: `+strconv.Itoa(statsd.LocalAddr().(*net.UDPAddr).Port)+`
    onFailure:
`+webhook("/failure", "{{ name }} {{ exit_code }} {{ environment.COLOUR }} {{ stdout.strip() }} {{ stderr.strip() }}")+`
    onPermanentFailure:
`+webhook("/permanent", "{{ fail_reason }}")+`
    onSuccess:
`+webhook("/success", "never")+`
  - name: fine
    command: "true"
    schedule: "@yearly"
    onFailure:
`+webhook("/failure", "never")+`
    onSuccess:
`+webhook("/success", "{{ name }} {{ success }}")+`
`, "")
	for _, job := range []string{"failing", "fine"} {
		if err := a.client.Start(t.Context(), job); err != nil {
			t.Fatal(err)
		}
	}
	testutil.Await(t, "three reports arrived", func() bool { return hook.Count() == 3 })
	var received []string
	for _, r := range hook.Requests() {
		received = append(received, r.Path+" "+r.Body)
	}
	got := strings.Join(received, "\n")
	for _, want := range []string{
		"/failure failing 3 green out err",
		"/permanent failsWhen=nonzeroReturn and retcode=3",
		"/success fine True",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("no report %q in:\n%s", want, got)
		}
	}

	var packets strings.Builder
	buf := make([]byte, 1500)
	for range 2 {
		n, err := statsd.Read(buf)
		if err != nil {
			t.Fatal(err)
		}
		packets.Write(buf[:n])
	}
	for _, want := range []string{"the.prefix.start:1|g\n", "the.prefix.stop:1|g\n", "the.prefix.success:0|g\n", "the.prefix.duration:"} {
		if !strings.Contains(packets.String(), want) {
			t.Errorf("no %q in %q", want, packets.String())
		}
	}
}

// A job that fails while the agent waits for it to end is reported, with its cause,
// before the agent has stopped.
func TestFailuresDuringStopAreReported(t *testing.T) {
	hook := webhooktest.New(t, nil)
	pipe := filepath.Join(t.TempDir(), "pipe")
	makeFIFO(t, pipe)
	report := "{report: {webhook: {url: {value: \"" + hook.URL + "\"}, body: \"{{ hook }}: {{ fail_reason }}\"}}}\n"
	a := startAgent(t, `
jobs:
  - name: last
    command: "read x < `+pipe+`; kill -9 $$"
    schedule: "@yearly"
    onFailure: `+report+`
    onPermanentFailure: `+report+`
  - {name: other, command: "true", schedule: "@yearly"}
`, "")
	if err := a.client.Start(t.Context(), "last"); err != nil {
		t.Fatal(err)
	}
	stopped := make(chan error, 1)
	go func() { stopped <- a.Stop(context.Background()) }()
	testutil.Await(t, "a start is refused while stopping", func() bool {
		return api.StatusOf(a.client.Start(t.Context(), "other")) == http.StatusServiceUnavailable
	})
	if err := os.WriteFile(pipe, []byte("go\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := <-stopped; err != nil {
		t.Error(err)
	}
	reports := hook.Bodies()
	slices.Sort(reports)
	const cause = ": failsWhen=nonzeroReturn and retcode=-9; ended by signal 9 (SIGKILL)"
	if want := []string{"onFailure" + cause, "onPermanentFailure" + cause}; !slices.Equal(reports, want) {
		t.Errorf("reports %q, want %q", reports, want)
	}
}

// With a data directory the history outlives the process.
func TestHistoryOutlivesTheAgent(t *testing.T) {
	data := filepath.Join(t.TempDir(), "state")
	file := filepath.Join(t.TempDir(), "agent.yaml")
	text := "dataDir: " + data + "\njobs:\n  - name: boot\n    command: 'true'\n    schedule: '@reboot'\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for start := 1; start <= 3; start++ {
		log := &testutil.Buffer{}
		a, err := New(Options{ConfigFiles: []string{file}, Stdout: log, Stderr: log})
		if err != nil {
			t.Fatal(err)
		}
		if err := a.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		var runs []history.Run
		testutil.Await(t, "every start's run is there", func() bool { runs = a.history.Runs("boot"); return len(runs) == start })
		if err := a.Stop(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

// Two agents must not share a data directory.
func TestDataDirectoryIsLocked(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	file := filepath.Join(t.TempDir(), "agent.yaml")
	if err := os.WriteFile(file, []byte("jobs: []\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	opts := Options{ConfigFiles: []string{file}, DataDir: data, Stdout: io.Discard, Stderr: io.Discard}
	first, err := New(opts)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = first.Stop(t.Context()) }()
	if _, err := New(opts); err == nil || !strings.Contains(err.Error(), data) {
		t.Errorf("a second agent in the same data directory: %v", err)
	}
}

func TestReportOfAnEarlierAgentHasOutputAndVariables(t *testing.T) {
	t.Parallel()
	hook := webhooktest.New(t, func(w http.ResponseWriter, _ int) {
		w.Header().Set("Retry-After", "300")
		w.WriteHeader(http.StatusServiceUnavailable)
	})
	a := startAgent(t, "dataDir: "+t.TempDir()+`
jobs:
  - name: j
    schedule: manual
    command: echo fatal >&2; seq 500; exit 1
    captureStdout: true
    saveLimit: 4
    environment: [{key: TEAM, value: db}]
    onFailure: {report: {webhook: {url: {value: `+hook.URL+`}, body: "{{ environment.TEAM }} {{ stderr }}{{ stdout }}"}}}
`, "")
	if err := a.client.Start(t.Context(), "j"); err != nil {
		t.Fatal(err)
	}
	first := hook.Await(t, 1)[0]
	a.startAgain()
	if second := hook.Await(t, 2)[1]; second != first || !strings.HasPrefix(first, "db fatal\n1\n") {
		t.Errorf("first %q, then %q", first, second)
	}
}
