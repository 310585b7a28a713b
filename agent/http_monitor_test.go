package agent

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/logging"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// lines follows the log of an agent, until the test ends or cancel is called.
type lines struct {
	taken  chan api.AgentLine
	ended  chan error
	cancel context.CancelFunc
	gone   func() // returns when the agent has noticed
}

// monitored opens a stream and returns when the agent has it.
func (a *testAgent) monitored(filter api.MonitorFilter) *lines {
	a.t.Helper()
	ctx, cancel := context.WithCancel(a.t.Context())
	l := &lines{taken: make(chan api.AgentLine, 10_000), ended: make(chan error, 1), cancel: cancel}
	before, open := a.begun.Load(), a.streams.Load()
	go func() {
		l.ended <- a.client.Monitor(ctx, filter, func(line api.AgentLine) error {
			l.taken <- line
			return nil
		})
	}()
	testutil.Await(a.t, "the log is followed", func() bool { return a.begun.Load() > before })
	l.gone = func() { testutil.Await(a.t, "the reader is gone", func() bool { return a.streams.Load() <= open }) }
	a.t.Cleanup(l.stop)
	return l
}

func (l *lines) stop() {
	l.cancel()
	<-l.ended
	l.ended <- nil
	l.gone()
}

// await returns the next line with a message.
func (l *lines) await(t *testing.T, message string) api.AgentLine {
	t.Helper()
	for {
		select {
		case line := <-l.taken:
			if line.Message == message {
				return line
			}
		case <-t.Context().Done():
			t.Fatalf("no line %q", message)
		}
	}
}

// readLines reads lines from a stream until one is the last that is wanted.
func readLines(stream io.Reader, last func(api.AgentLine) bool) error {
	scanner := bufio.NewScanner(stream)
	for scanner.Scan() {
		data, ok := strings.CutPrefix(scanner.Text(), "data: ")
		if !ok {
			continue
		}
		var line api.AgentLine
		if err := json.Unmarshal([]byte(data), &line); err != nil {
			return err
		}
		if last(line) {
			return nil
		}
	}
	return errors.Join(scanner.Err(), io.ErrUnexpectedEOF)
}

// Each reader and the log itself have independent levels.
func TestMonitorLevels(t *testing.T) {
	a := startAgent(t, someJobs, "")
	a.write("logging.yaml", "logLevel: warn\n")
	if err := a.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	log := a.logs.Root.Named("part").With("node", "a")
	warn := a.monitored(api.MonitorFilter{Level: "warn"})
	if log.IsTrace() {
		t.Error("components put lines together that nobody wants")
	}
	trace := a.monitored(api.MonitorFilter{Level: "trace"})
	if !log.IsTrace() {
		t.Error("components do not know that somebody wants their lines")
	}
	log.Trace("quiet", "secret", "none", "error", errors.New("failed: ü"), "n", 3, "odd")
	log.Warn("loud", "hex", []byte{1})

	line := trace.await(t, "quiet")
	assert.Equal(t, "trace", line.Level, "level")
	assert.Equal(t, "part", line.Component, "component")
	assert.False(t, line.At.IsZero(), "the line should have a time")
	assert.NotEmpty(t, line.ID, "ID of the line")
	assert.Nil(t, line.Lost, "lost lines")
	wantFields := map[string]string{"node": "a", "error": "failed: ü", "n": "3", "EXTRA_VALUE_AT_END": "odd"}
	assert.Subset(t, line.Fields, wantFields, "fields")
	trace.await(t, "loud")
	if line := <-warn.taken; line.Message != "loud" {
		t.Errorf("the reader of warnings got %+v", line)
	}
	if strings.Contains(a.log.String(), "quiet") || !strings.Contains(a.log.String(), "[WARN]  part: loud") {
		t.Errorf("the log itself:\n%s", a.log)
	}
}

// A reader that was away gets what it missed; one that begins can see what was before.
func TestMonitorGoesOn(t *testing.T) {
	a := startAgent(t, strings.ReplaceAll(someJobs, "@reboot", "@yearly"), "") // nothing else logs
	log := a.logs.Root.Named("part")
	l := a.monitored(api.MonitorFilter{Level: "debug"})
	log.Debug("one")
	one := l.await(t, "one")
	l.stop()
	log.Debug("two")
	log.Trace("not wanted")
	log.Info("three")

	again := a.monitored(api.MonitorFilter{Level: "debug", After: one.ID, Last: 100})
	for _, want := range []string{"two", "three"} {
		for line := range again.taken {
			if line.Component == "part" || line.Lost != nil {
				if line.Message != want {
					t.Errorf("got %+v, want %s", line, want)
				}
				break
			}
		}
	}
	last := a.monitored(api.MonitorFilter{Level: "error", Last: 2})
	log.Error("four")
	if line := <-last.taken; line.Message != "four" {
		t.Errorf("got %+v", line)
	}
	if line := <-a.monitored(api.MonitorFilter{Level: "info", Last: 2}).taken; line.Message != "three" {
		t.Errorf("before the newest of two: %+v", line)
	}
	// The size of the gap is unknown for a reader of an earlier process, or of lines that were not
	// recorded.
	for _, filter := range []api.MonitorFilter{{After: "01234567-1"}, {Level: "trace", After: one.ID}} {
		line := <-a.monitored(filter).taken
		require.NotNil(t, line.Lost, "the first line for %+v should mark a gap", filter)
		assert.Zero(t, *line.Lost, "size of the gap for %+v", filter)
		assert.Equal(t, "lines may be missing here", line.Message, "message for %+v", filter)
	}
}

// A stalled reader blocks nothing, and is notified of the lines that it lost.
func TestMonitorSlowReader(t *testing.T) {
	a := startAgent(t, strings.ReplaceAll(someJobs, "@reboot", "@yearly"), "") // nothing else logs
	resp := a.open(t.Context(), "/monitor?level=info")
	defer func() { _ = resp.Body.Close() }()
	log := a.logs.Root.Named("flood")
	const n = 3 * logging.LinesKept
	const limit = 8 << 10 // bytes of one line
	long := strings.Repeat("x", limit+1)
	for range n {
		log.Info(long)
	}
	// It continues with a gap.
	lost := 0
	err := readLines(resp.Body, func(line api.AgentLine) bool {
		if line.Lost != nil {
			lost = *line.Lost
		}
		return lost > 0
	})
	require.NoError(t, err)
	assert.Positive(t, lost, "lost lines")
	assert.LessOrEqual(t, lost, n, "lost lines")
	_ = resp.Body.Close()
	// What is kept of such lines is cut.
	got := 0
	err = a.client.Monitor(t.Context(), api.MonitorFilter{Last: 20}, func(line api.AgentLine) error {
		if line.Component != "flood" {
			return nil
		}
		if len(line.Message) != limit+len("…") || !strings.HasSuffix(line.Message, "…") {
			t.Errorf("%d bytes that end with %q", len(line.Message), line.Message[len(line.Message)-4:])
		}
		if got++; got == 20 {
			return errEnough
		}
		return nil
	})
	if !errors.Is(err, errEnough) {
		t.Errorf("%d lines: %v", got, err)
	}
}

// It takes a token that may operate.
func TestMonitorNeedsOperate(t *testing.T) {
	a := startAgent(t, someJobs, "  tokens:\n    - {name: look, scope: read, value: reading}\n    - {name: work, scope: operate, value: secret}\n")
	for token, want := range map[string]int{"reading": 403, "wrong": 401, "": 401} {
		for _, method := range []string{"GET", "HEAD"} {
			for _, path := range []string{"/monitor", "/%6donitor", "/monitor?level=error"} {
				if resp, _ := a.request(method, path, map[string][]string{"Authorization": {"Bearer " + token}}); resp.StatusCode != want {
					t.Errorf("%s %s with the token %q: %d, want %d", method, path, token, resp.StatusCode, want)
				}
			}
		}
	}
	a.monitored(api.MonitorFilter{}).stop()
}
