//go:build unix

package agentsim

import (
	"bytes"
	"context"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/yacron2/yacron2/command"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// terminal runs the real command line against simulated agents. A socket would stop the clock of a bubble, so the
// command runs outside, and its requests are passed in.
type terminal struct {
	lines     chan string
	results   chan commandResult
	requests  chan *http.Request
	responses chan *httptest.ResponseRecorder

	pause time.Duration // the simulated time that passes before each request, for commands that wait
	// refusalPause passes on both clocks after a refusal, so that a command which asks again does not wait in real time.
	refusalPause time.Duration
	before       func(*http.Request) // is called before each request, in the bubble; may be nil
	ahead        atomic.Int64        // see pass
}

type commandResult struct {
	code   int
	output string
}

// newTerminal must be called outside a bubble.
func newTerminal(t *testing.T) *terminal {
	term := &terminal{
		lines: make(chan string), results: make(chan commandResult),
		requests: make(chan *http.Request), responses: make(chan *httptest.ResponseRecorder),
	}
	server := httptest.NewServer(term)
	t.Cleanup(server.Close)
	t.Cleanup(func() { close(term.lines) })
	variables := map[string]string{"YACRON2_HTTP_ADDR": server.URL, "YACRON2_HTTP_TOKEN": token}
	go func() {
		for line := range term.lines {
			var output testutil.Buffer
			code := command.Run(strings.Fields(line)[1:], base.Env{
				Stdin: strings.NewReader("yes\n"), Stdout: &output, Stderr: &output, Now: term.now,
				Getenv: func(name string) string { return variables[name] }, Terminal: func(io.Writer) bool { return false },
			})
			term.results <- commandResult{code, output.String()}
		}
	}()
	return term
}

func (term *terminal) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	inner := httptest.NewRequest(r.Method, "http://localhost"+r.RequestURI, bytes.NewReader(body))
	inner.Header = r.Header
	term.requests <- inner
	response := <-term.responses
	maps.Copy(w.Header(), response.Header())
	w.WriteHeader(response.Code)
	w.Write(response.Body.Bytes())
}

func (term *terminal) now() time.Time { return time.Now().Add(time.Duration(term.ahead.Load())) }

// pass lets time pass both in the bubble and on the clock of the command.
func (term *terminal) pass(d time.Duration) {
	sleep(d)
	term.ahead.Add(int64(d))
}

// run types a command line on a node.
func (term *terminal) run(n *node, line string) commandResult {
	term.lines <- line
	for {
		select {
		case result := <-term.results:
			return result
		case request := <-term.requests:
			sleep(term.pause)
			if term.before != nil {
				term.before(request)
			}
			ctx, cancel := context.WithTimeout(n.running.alive, time.Minute)
			response := httptest.NewRecorder()
			n.running.handler.ServeHTTP(response, request.WithContext(ctx))
			cancel()
			if response.Code == http.StatusConflict {
				term.pass(term.refusalPause)
			}
			term.responses <- response
		}
	}
}
