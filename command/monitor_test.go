package command

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

func someLines() []api.AgentLine {
	at := api.At(noon)
	return []api.AgentLine{
		{At: at, Level: "info", Component: "agent", Message: "started", Fields: map[string]string{"node": "a", "since": "1 s ago"}},
		{At: api.At(noon.Add(1234567 * time.Microsecond)), Level: "error", Message: "\x1b[31mred", Fields: map[string]string{"text": "", "key": "a=b\nc"}},
		{At: at, Level: "warn", Component: "monitor", Message: "3 lines are missing here", Lost: new(3)},
	}
}

// lineServer answers like an agent whose log has some lines, of which each request gets
// the next n.
func lineServer(t *testing.T, n int) (address string, asked *[]string) {
	t.Helper()
	var mu sync.Mutex
	lines, sent := someLines(), 0
	asked = new([]string)
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		*asked = append(*asked, r.URL.RequestURI()+" "+r.Header.Get("Last-Event-ID"))
		if sent == len(lines) {
			http.Error(w, "this token may only read", http.StatusForbidden)
			return
		}
		w.Header().Set("Content-Type", "text/event-stream")
		for range min(n, len(lines)-sent) {
			data, err := api.Marshal(lines[sent])
			if err != nil {
				t.Error(err)
			}
			sent++
			_, _ = fmt.Fprintf(w, "id: x-%d\nevent: line\ndata: %s\n\n", sent, data)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL, asked
}

func TestMonitor(t *testing.T) {
	address, asked := lineServer(t, 3)
	env := map[string]string{base.EnvAddress: address}
	r := run(t, env, "monitor", "-retry=0s")
	r.expect(t, base.ExitFailed, []string{"[INFO]"}, []string{"error: cannot reach an agent at " + address + ": unexpected EOF"})
	golden(t, "monitor.txt", r.out)
	if got := strings.Join(*asked, ", "); got != "/monitor?level=info " {
		t.Errorf("asked %s", got)
	}

	address, asked = lineServer(t, 3)
	r = run(t, map[string]string{base.EnvAddress: address}, "monitor", "-log-level=debug", "-last=7", "-format=json", "-retry=0s")
	if got := strings.Join(*asked, ", "); got != "/monitor?last=7&level=debug " {
		t.Errorf("asked %s", got)
	}
	lines := strings.Split(strings.TrimSpace(r.out), "\n")
	if len(lines) != len(someLines()) {
		t.Fatalf("%d lines", len(lines))
	}
	for i, text := range lines {
		var back struct {
			ID string `json:"id"`
			api.AgentLine
		}
		want := someLines()[i]
		require.NoError(t, json.Unmarshal([]byte(text), &back), "decoding %s", text)
		assert.Equal(t, fmt.Sprintf("x-%d", i+1), back.ID, "ID in %s", text)
		assert.Equal(t, want.Message, back.Message, "message in %s", text)
		assert.Equal(t, want.Fields["key"], back.Fields["key"], `field "key" in %s`, text)
		assert.Equal(t, want.Lost != nil, back.Lost != nil, "whether %s reports lost lines", text)
	}
}

// The command reconnects and resumes until the agent rejects the request.
func TestMonitorReconnects(t *testing.T) {
	address, asked := lineServer(t, 1)
	r := run(t, map[string]string{base.EnvAddress: address}, "monitor", "-retry=20ms", "-last=2")
	r.expect(t, base.ExitFailed, []string{"agent: started: node=a", "3 lines are missing here"},
		[]string{"hint: lost the connection to " + address + ": retrying for 20ms", "error: request failed: this token may only read"})
	if got := strings.Join(*asked, ", "); got != "/monitor?last=2&level=info , /monitor?level=info x-1, /monitor?level=info x-2, /monitor?level=info x-3" {
		t.Errorf("asked %s", got)
	}
}

func TestMonitorReconnectsThroughAProxy(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		w.WriteHeader([]int{http.StatusOK, http.StatusBadGateway, http.StatusForbidden}[requests.Add(1)-1])
	}))
	defer server.Close()
	r := run(t, map[string]string{base.EnvAddress: server.URL}, "monitor", "-retry=1h")
	if r.expect(t, base.ExitFailed, nil, []string{"lost the connection"}); requests.Load() != 3 {
		t.Errorf("%d requests", requests.Load())
	}
}

// Reconnecting stops after the time in -retry.
func TestMonitorGivesUp(t *testing.T) {
	var once sync.Once
	closing := make(chan struct{})
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		_, _ = io.WriteString(w, ": ping\n\n")
		once.Do(func() { close(closing) })
	}))
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		<-closing
		server.Close()
	}()
	r := run(t, map[string]string{base.EnvAddress: server.URL}, "monitor", "-retry=50ms")
	r.expect(t, base.ExitFailed, nil, []string{"lost the connection", "error: cannot reach an agent at " + server.URL, "hint: is it running?"})
	<-closed
}

func TestMonitorMisuse(t *testing.T) {
	for _, tt := range []struct {
		args []string
		text string
	}{
		{[]string{"-log-level=warm"}, `unknown log level "warm", did you mean "warn"?`},
		{[]string{"-last=1025"}, "-last=1025: must be a number from 0 to 1024"},
		{[]string{"-last=x"}, "invalid value"},
		{[]string{"-retry=-1s"}, "-retry=-1s: must be 0s or longer"},
		{[]string{"-format=xml"}, "must be table or json"},
		{[]string{"now"}, `unexpected argument "now"`},
	} {
		run(t, nil, append([]string{"monitor"}, tt.args...)...).expect(t, base.ExitMisuse, nil, []string{tt.text})
	}
	address := nobody
	run(t, nil, "monitor", "-address="+address).expect(t, base.ExitFailed, nil, []string{"cannot reach an agent at " + address, "is it running? set -address"})
}
