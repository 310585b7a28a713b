//go:build unix

package command

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// waitLimit is how long a test waits for what must happen.
const waitLimit = 30 * time.Second

// transcript collects output and lets others wait for it.
type transcript struct {
	mu      sync.Mutex
	text    bytes.Buffer
	changed chan struct{} // closed and replaced on each change
}

func newTranscript() *transcript { return &transcript{changed: make(chan struct{})} }

func (tr *transcript) Write(p []byte) (int, error) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	close(tr.changed)
	tr.changed = make(chan struct{})
	return tr.text.Write(p)
}

func (tr *transcript) read() (string, <-chan struct{}) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	return tr.text.String(), tr.changed
}

// process is a running program.
type process struct {
	t        *testing.T
	cmd      *exec.Cmd
	out, err *transcript
	ended    chan struct{}
}

// start runs the program with args in a process of its own.
func start(t *testing.T, args ...string) *process {
	t.Helper()
	return startWith(t, nil, args...)
}

// startWith is start with further environment variables.
func startWith(t *testing.T, env []string, args ...string) *process {
	t.Helper()
	p := &process{t: t, cmd: exec.Command(os.Args[0], args...), out: newTranscript(), err: newTranscript(), ended: make(chan struct{})}
	p.cmd.Env = append(append(os.Environ(), asProgram+"=1"), env...)
	p.cmd.Stdout, p.cmd.Stderr = p.out, p.err
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		_ = p.cmd.Wait() // the exit code is looked at by whoever waits
		close(p.ended)
	}()
	t.Cleanup(func() {
		_ = p.cmd.Process.Kill()
		<-p.ended
	})
	return p
}

// await waits until standard error, or standard output, has text.
func (p *process) await(text string) {
	p.t.Helper()
	timeout := time.After(waitLimit)
	for {
		out, outChanged := p.out.read()
		log, logChanged := p.err.read()
		if strings.Contains(out, text) || strings.Contains(log, text) {
			return
		}
		select {
		case <-outChanged:
		case <-logChanged:
		case <-p.ended:
			// What it wrote last has arrived by now.
			out, _ = p.out.read()
			if log, _ = p.err.read(); !strings.Contains(out+log, text) {
				p.t.Fatalf("ended with %v and without %q\nstdout: %s\nstderr: %s", p.cmd.ProcessState, text, out, log)
			}
			return
		case <-timeout:
			p.t.Fatalf("no %q in time\nstdout: %s\nstderr: %s", text, out, log)
		}
	}
}

func (p *process) signal(s os.Signal) {
	p.t.Helper()
	if err := p.cmd.Process.Signal(s); err != nil {
		p.t.Fatal(err)
	}
}

// exits waits for the end and checks the exit code.
func (p *process) exits(code int) result {
	p.t.Helper()
	select {
	case <-p.ended:
	case <-time.After(waitLimit):
		log, _ := p.err.read()
		p.t.Fatalf("does not end\nstderr: %s", log)
	}
	out, _ := p.out.read()
	log, _ := p.err.read()
	r := result{p.cmd.ProcessState.ExitCode(), out, log}
	if r.code != code {
		p.t.Errorf("exit code %d, want %d\nstdout: %s\nstderr: %s", r.code, code, r.out, r.err)
	}
	return r
}

// startAgent runs an agent with its API on a socket and the jobs of a YAML list.
func startAgent(t *testing.T, jobs string) (p *process, dir, address string) {
	t.Helper()
	// Not t.TempDir: the path of a socket must be short.
	sockets, err := os.MkdirTemp("", "yacron2-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(sockets) })
	address = "unix://" + filepath.Join(sockets, "s")
	dir = configDir(t, map[string]string{
		"web.yaml":  "web:\n  listen:\n    - " + address + "\n",
		"jobs.yaml": "jobs:\n" + jobs,
	})
	p = start(t, "agent", "-config-dir", dir)
	p.await("started")
	return p, dir, address
}

const daily = `  - name: daily
    command: echo daily
    schedule: "@daily"
`

func TestAgentStops(t *testing.T) {
	for _, s := range []os.Signal{syscall.SIGTERM, syscall.SIGINT} {
		p, _, address := startAgent(t, daily)
		run(t, nil, "members", "-address", address).expect(t, base.ExitOK, []string{"no cluster"}, nil)
		run(t, nil, "leader", "-address", address).expect(t, base.ExitNo, []string{"no cluster"}, nil)
		p.signal(s)
		r := p.exits(base.ExitOK)
		if r.out != "" {
			t.Errorf("%v: standard output has %q", s, r.out)
		}
		run(t, nil, "members", "-address", address).expect(t, base.ExitFailed, nil, []string{"cannot reach an agent"})
	}
}

// A running job is awaited.
func TestAgentAwaitsJobs(t *testing.T) {
	dir := t.TempDir()
	fifo := filepath.Join(dir, "fifo")
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	p, _, _ := startAgent(t, fmt.Sprintf(`  - name: long
    command: echo begun; read line < %s; echo ended $line
    schedule: "@reboot"
    captureStdout: true
`, fifo))
	p.await("begun")
	p.signal(syscall.SIGTERM)
	p.await("stopping")
	if err := os.WriteFile(fifo, []byte("in peace\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if r := p.exits(base.ExitOK); !strings.Contains(r.out, "ended in peace") {
		t.Errorf("standard output has %q", r.out)
	}
}

func TestAgentSecondSignalCancels(t *testing.T) {
	p, _, _ := startAgent(t, `  - name: endless
    command: trap 'echo told to end; exit 3' TERM; echo begun; while :; do sleep 1; done
    schedule: "@reboot"
    captureStdout: true
`)
	p.await("begun")
	p.signal(syscall.SIGTERM)
	p.await("stopping")
	p.signalAgain(syscall.SIGTERM)
	if r := p.exits(base.ExitOK); !strings.Contains(r.out, "told to end") {
		t.Errorf("standard output has %q", r.out)
	}
}

func TestAgentThirdSignalEnds(t *testing.T) {
	p, _, _ := startAgent(t, `  - name: deaf
    command: trap '' TERM; echo begun as $$.; while :; do sleep 1; done
    schedule: "@reboot"
    captureStdout: true
    killTimeout: 3600
`)
	p.await("begun as ")
	p.await(".")
	out, _ := p.out.read()
	_, rest, _ := strings.Cut(out, "begun as ")
	number, _, _ := strings.Cut(rest, ".")
	pid, err := strconv.Atoi(number)
	if err != nil {
		t.Fatal(err)
	}
	// The job's whole group: it is left behind, as it must be.
	t.Cleanup(func() { _ = syscall.Kill(-pid, syscall.SIGKILL) })
	p.signal(syscall.SIGINT)
	p.await("stopping")
	p.signalAgain(syscall.SIGINT)
	p.await("cancelling running jobs")
	p.signalAgain(syscall.SIGINT)
	if r := p.exits(base.ExitFailed); !strings.Contains(r.err, "without waiting for running jobs") {
		t.Errorf("standard error has %q", r.err)
	}
	if err := syscall.Kill(pid, 0); err != nil {
		t.Errorf("the job is gone: %v", err)
	}
}

// signalAgain sends a signal that is not taken for the one before.
func (p *process) signalAgain(s os.Signal) {
	p.t.Helper()
	<-time.After(200 * time.Millisecond) // The agent counts the signals within this time as one.
	p.signal(s)
}

func TestAgentReloads(t *testing.T) {
	p, dir, address := startAgent(t, daily)
	client, err := api.NewClient(api.ClientConfig{Address: address})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	status := func() api.ConfigStatus {
		t.Helper()
		s, err := client.ConfigStatus(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	rewrite := func(text string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, "jobs.yaml"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	before := status()
	if before.Jobs != 1 {
		t.Fatalf("%d jobs at the start", before.Jobs)
	}

	rewrite(badJobs)
	p.signal(syscall.SIGHUP)
	testutil.Await(t, "reload by a signal", func() bool { return status().Trigger == string(agent.TriggerSignal) })
	failed := status()
	assert.Equal(t, api.ConfigFailed, failed.State, "state after the failed reload")
	assert.Equal(t, before.JobSetID, failed.JobSetID, "job-set ID after the failed reload")
	assert.NotEmpty(t, failed.Errors, "errors of the failed reload")
	env := map[string]string{base.EnvAddress: address}
	run(t, env, "reload").expect(t, base.ExitFailed, nil, []string{filepath.Join(dir, "jobs.yaml") + ":3:5: error: ", "did you mean command?", "reload failed, the old"})

	rewrite("jobs:\n" + daily + strings.ReplaceAll(daily, "name: daily", "name: other"))
	run(t, env, "reload").expect(t, base.ExitOK, []string{"Reloaded: 2 jobs, job set v1:"}, nil)
	p.signal(syscall.SIGHUP)
	testutil.Await(t, "reload by a signal", func() bool { return status().Trigger == string(agent.TriggerSignal) })
	reloaded := status()
	assert.Equal(t, api.ConfigLoaded, reloaded.State, "state after the reload")
	assert.Equal(t, 2, reloaded.Jobs, "jobs after the reload")
	assert.NotEqual(t, before.JobSetID, reloaded.JobSetID, "job-set ID after the reload")
	p.signal(syscall.SIGTERM)
	p.exits(base.ExitOK)
}

// The job commands against a real agent.
func TestAgentRunsJobs(t *testing.T) {
	p, _, address := startAgent(t, `  - name: clean up
    command: echo by hand; exit 3
    schedule: "@daily"
    captureStdout: true
  - name: endless
    command: echo going on; sleep 600
    schedule: "@daily"
    captureStdout: true
  - name: off
    command: "true"
    schedule: "@daily"
    enabled: false
`)
	env := map[string]string{base.EnvAddress: address}
	run(t, env, "job", "run", "clean up").expect(t, base.ExitOK, []string{"Started clean up"}, nil)
	testutil.Await(t, "end of the run", func() bool { return strings.Contains(run(t, env, "job", "history", "clean up").out, "failure") })
	run(t, env, "job", "history", "clean up").expect(t, base.ExitOK, []string{"1 run kept, 0 success, 1 failure", "manual", "exited with code 3"}, nil)
	run(t, env, "job", "logs", "clean up").expect(t, base.ExitOK, []string{"by hand\n"}, nil)
	run(t, env, "job", "logs", "endless", "-run=1").expect(t, base.ExitFailed, nil, []string{`endless has no run "1"`})
	run(t, env, "job", "logs", "endles", "-run=1").expect(t, base.ExitFailed, nil, []string{`no job "endles"`})
	run(t, env, "job", "logs", "endless").expect(t, base.ExitOK, nil, []string{"endless: no run is known"})
	run(t, env, "job", "run", "endless").expect(t, base.ExitOK, []string{"Started endless"}, nil)
	p.await("going on")
	run(t, env, "job", "list").expect(t, base.ExitOK, []string{"3 jobs, 1 failing, 1 running, 1 disabled", "running, pid ", "failure (3) "}, nil)
	run(t, env, "job", "cancel", "endless").expect(t, base.ExitOK, []string{"Cancelled endless"}, nil)
	run(t, env, "job", "cancel", "endless").expect(t, base.ExitFailed, nil, []string{"request failed: job 'endless' is not running"})
	run(t, env, "job", "show", "endless").expect(t, base.ExitOK, []string{"cancelled"}, nil)
	run(t, env, "job", "run", "off").expect(t, base.ExitFailed, nil, []string{"request failed: job 'off' is disabled"})
	run(t, env, "job", "run", "clean-up").expect(t, base.ExitFailed, nil, []string{`no job "clean-up", did you mean "clean up"?`})
	p.signal(syscall.SIGTERM)
	p.exits(base.ExitOK)
}

// A follower that is behind gets the rest of a run, also if a newer run has replaced its lines in memory.
func TestFollowerOfEarlierRun(t *testing.T) {
	for _, tt := range []struct {
		name, settings string
		after, want    int // numbers of the last line that was read, and of the next one that is kept
	}{
		{"in the history", "", 148, 149},
		{"not kept", "", 5, 51},
		{"stored", "dataDir: " + t.TempDir(), 5, 6},
		{"from the start", "", 0, 51},
	} {
		t.Run(tt.name, func(t *testing.T) {
			env := runningAgent(t, tt.settings+"\njobs: [{name: a, command: seq 150, captureStdout: true, schedule: '0 3 1 1 * 2098'}]\n")
			for range 2 {
				run(t, env, "job", "run", "-wait", "a").expect(t, base.ExitOK, []string{"150\n"}, nil)
			}
			var runs api.Runs
			if err := json.Unmarshal([]byte(run(t, env, "job", "history", "-format=json", "a").out), &runs); err != nil {
				t.Fatal(err)
			}
			id := runs.Runs[0].ID
			r, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+env[base.EnvAddress]+"/jobs/a/runs/"+id+"/logs", nil)
			r.Header, r.Close = http.Header{"Authorization": {"Bearer read"}, "Last-Event-Id": {fmt.Sprint(id, "-", tt.after)}}, true
			answer, err := new(http.Transport).RoundTrip(r)
			if err != nil {
				t.Fatal(err)
			}
			defer answer.Body.Close()
			body, err := io.ReadAll(answer.Body)
			first := fmt.Sprintf("id: %s-%d\nevent: line\ndata: {\"stream\":\"stdout\",\"line\":\"%[2]d\"", id, tt.want)
			if n := strings.Count(string(body), "event: line"); !strings.HasPrefix(string(body), first) || n != 151-tt.want {
				t.Errorf("%d lines, %v: %.200s", n, err, body)
			}
		})
	}
}

func TestAgentDoesNotStart(t *testing.T) {
	dir := configDir(t, map[string]string{"a.yaml": badJobs})
	run(t, nil, "agent", "-config-dir", dir).expect(t, base.ExitFailed, nil,
		[]string{filepath.Join(dir, "a.yaml") + ":3:5: error: ", "  3 |     comand: ***\n", "error: the configuration is not valid: "})
	run(t, nil, "-c", dir).expect(t, base.ExitFailed, nil, []string{"hint: ", "error: the configuration is not valid: "})
	run(t, nil, "agent").expect(t, base.ExitFailed, nil, []string{"error: no configuration found: ", "yacron2 agent -dev"})
}

// The Python daemon's command line has no command.
func TestAgentOldForm(t *testing.T) {
	dir := configDir(t, map[string]string{"a.yaml": goodJobs})
	p := start(t, "-c", dir, "-l", "DEBUG")
	p.await("started")
	p.signal(syscall.SIGTERM)
	if r := p.exits(base.ExitOK); !strings.Contains(r.err, "the current form is: yacron2 agent -config-dir "+dir+" -log-level debug") {
		t.Errorf("standard error has %q", r.err)
	}
}

func TestAgentMisuse(t *testing.T) {
	for want, args := range map[string][]string{
		`unknown log level "loud": must be one of trace`: {"-log-level=loud"},
		`unknown log format "xml": must be text`:         {"-log-format=xml"},
		"-dev does not read or write files":              {"-dev", "-config-dir=x"},
		"does not read or write files":                   {"-dev", "-data-dir=x"},
		"omit the paths":                                 {"-dev", "x"},
	} {
		run(t, nil, append([]string{"agent"}, args...)...).expect(t, base.ExitMisuse, nil, []string{want, "hint: yacron2 agent -help"})
	}
}

// The introduction matches the sample jobs.
func TestDevIntroduction(t *testing.T) {
	cfg, diags := agent.Load(agent.Options{Dev: true})
	require.Empty(t, diags.Errors(), "errors in the sample configuration")
	require.Empty(t, diags.Warnings(), "warnings in the sample configuration")
	if len(cfg.Web.Listen) != 1 || cfg.Web.Listen[0].String() != api.DefaultAddress {
		t.Errorf("the API is at %v, want %s", cfg.Web.Listen, api.DefaultAddress)
	}
	found := false
	for _, j := range cfg.Jobs {
		found = found || j.Name == "hello"
	}
	if !found || len(cfg.Jobs) != 2 {
		t.Errorf("%d jobs, with hello: %v", len(cfg.Jobs), found)
	}
}

// Development mode fails if its port is in use.
func TestDevPortTaken(t *testing.T) {
	// If this fails, another program has the port: that will do as well.
	if l, err := net.Listen("tcp", strings.TrimPrefix(api.DefaultAddress, "http://")); err == nil {
		defer l.Close()
	}
	r := start(t, "agent", "-dev").exits(base.ExitFailed)
	if !strings.HasPrefix(r.out, "This is yacron2 in development mode") || !strings.Contains(r.err, "another process is listening on "+api.DefaultAddress) {
		t.Errorf("got %+v", r)
	}
}
