package command

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/control"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
)

const ownKey = "own"

// The moments at which an outage can begin.
const (
	beforeStart  = "before the start"
	startDropped = "while the start is on its way"
	answerLost   = "while the answer to the start is on its way"
	duringRun    = "during the run"
)

// outage answers like a voter with the workers a and b. Once, the connection to a or to the voter itself breaks. Time
// passes only when the command asks for output: a minute for each request, unless step is set.
type outage struct {
	begins  string
	lasts   time.Duration
	step    time.Duration
	ofVoter bool
	// presumed is the outcome in the voter's record of the run on a during the outage, or "" if the run is in progress.
	presumed string
	// endsStream makes the output seem to end when the outage begins, as it does when an agent is upgraded.
	endsStream bool
	// stalls makes the first stream of the run's output fall silent after its first line.
	stalls bool
	// newRuns replaces the runs on a that appear after the outage. They are in progress when the command first sees them.
	// If a run has the key ownKey, it is shown with the key of the command's request.
	newRuns []api.Run

	mu      sync.Mutex
	elapsed time.Duration
	until   time.Duration // zero before the outage
	listed  bool          // the new runs have been shown as in progress
	key     string        // of the newest start
	starts  []string      // the node of each start, and whether the outage was still going on
}

func (o *outage) now() time.Time {
	o.mu.Lock()
	defer o.mu.Unlock()
	return noon.Add(o.elapsed)
}

func (o *outage) isOn() bool { return o.elapsed < o.until }

// beginAt begins the outage if its moment has come, and reports whether it has done so.
func (o *outage) beginAt(moment string) bool {
	if o.begins != moment || o.until != 0 {
		return false
	}
	o.until = o.elapsed + o.lasts
	return true
}

func (o *outage) fail(w http.ResponseWriter) {
	if o.ofVoter {
		panic(http.ErrAbortHandler)
	}
	http.Error(w, "the node is not connected", http.StatusServiceUnavailable)
}

func (o *outage) run(t *testing.T, options string) result {
	t.Helper()
	mux := http.NewServeMux()
	handle := func(pattern string, answer func(w http.ResponseWriter, r *http.Request, node string) any) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			o.mu.Lock()
			defer o.mu.Unlock()
			w.Header().Set("Connection", "close") // A client repeats a GET that fails on a reused connection.
			if value := answer(w, r, r.URL.Query().Get("node")); value != nil {
				body, _ := api.Marshal(value)
				_, _ = w.Write(body)
			}
		})
	}
	worker := func(name api.NullString) api.Peer {
		return api.Peer{NodeName: name, Status: "agreed", Tags: []string{"web"}, LastSeen: api.At(noon)}
	}
	handle("GET /cluster", func(http.ResponseWriter, *http.Request, string) any {
		return api.Cluster{Enabled: true, NodeName: "voter", ClusterID: "id", Peers: []api.Peer{worker("a"), worker("b")}}
	})
	handle("GET /jobs/j", func(http.ResponseWriter, *http.Request, string) any {
		return api.Job{Name: "j", CaptureStdout: true, Parameters: []api.Parameter{{Name: "DRY"}}}
	})
	handle("POST /jobs/j/start", o.start)
	handle("GET /jobs/j/why", o.why)
	handle("GET /jobs/j/runs/{id}", o.record)
	handle("GET /jobs/j/runs/{id}/logs", o.logs)
	server := httptest.NewServer(agentHandler(mux.ServeHTTP))
	defer server.Close()
	return runWithClock(o.now, map[string]string{base.EnvAddress: server.URL}, strings.Fields("job run j "+options)...)
}

func (o *outage) start(w http.ResponseWriter, r *http.Request, node string) any {
	if o.beginAt(startDropped) || o.isOn() && (node == "a" || o.ofVoter) {
		o.fail(w)
		return nil
	}
	o.key = r.URL.Query().Get("key")
	o.starts = append(o.starts, node+render.If(o.isOn(), " during the outage"))
	if o.beginAt(answerLost) {
		o.fail(w)
		return nil
	}
	return api.Start{State: api.StartStarted, Node: node, RunID: node}
}

func (o *outage) why(_ http.ResponseWriter, _ *http.Request, node string) any {
	earlier := api.Run{ID: "earlier", Node: node, Trigger: "manual", StartedAt: api.At(noon.Add(-time.Minute / 2)), Outcome: api.OutcomeSuccess}
	why := api.Why{Runs: []api.Run{earlier}}
	if o.until == 0 || o.isOn() {
		return why
	}
	runs := o.newRuns
	if runs == nil && slices.Contains(o.starts, node) {
		runs = []api.Run{{ID: node, Key: ownKey}}
	}
	for _, r := range runs {
		r.Node, r.Trigger, r.Outcome = node, "manual", cmp.Or(r.Outcome, api.OutcomeSuccess)
		r.StartedAt = api.At(noon.Add(-time.Second)) // Its clock is slow.
		if r.Key == ownKey {
			r.Key = o.key
		}
		if o.listed {
			why.Runs = append(why.Runs, r)
		} else {
			why.Running = append(why.Running, api.RunningRun{ID: r.ID, Node: node, Trigger: r.Trigger, StartedAt: r.StartedAt, Key: r.Key})
		}
	}
	o.listed = true
	return why
}

func (o *outage) record(w http.ResponseWriter, _ *http.Request, node string) any {
	switch {
	case o.isOn() && o.ofVoter:
		o.fail(w)
		return nil
	case !o.isOn() || node != "a":
		return api.RunRecord{Run: &api.Run{ID: node, Outcome: api.OutcomeSuccess, OutputLines: 2}}
	case o.presumed != "":
		return api.RunRecord{Run: &api.Run{ID: node, Outcome: o.presumed}}
	}
	return api.RunRecord{Running: &api.RunningRun{Unreachable: true}}
}

func (o *outage) logs(w http.ResponseWriter, r *http.Request, node string) any {
	o.beginAt(beforeStart)
	if o.isOn() && (node == "a" || o.ofVoter) {
		o.elapsed += cmp.Or(o.step, time.Minute)
		o.fail(w)
		return nil
	}
	w.Header().Set("Content-Type", "text/event-stream")
	line := func(n int) {
		_, _ = fmt.Fprintf(w, "id: %s-%d\nevent: line\ndata: {\"line\": \"line %d\"}\n\n", node, n, n)
	}
	switch {
	case r.PathValue("id") != node:
		if o.until != 0 {
			o.elapsed += cmp.Or(o.step, time.Minute)
		}
	case o.stalls:
		o.stalls = false
		line(1)
		_ = http.NewResponseController(w).Flush()
		o.mu.Unlock()
		defer o.mu.Lock()
		<-r.Context().Done()
		return nil
	case o.beginAt(duringRun):
		line(1)
		if o.endsStream {
			break
		}
		if !o.ofVoter {
			_, _ = io.WriteString(w, "event: end\ndata: {\"reason\": \"running\"}\n\n")
		}
		return nil
	default:
		line(1)
		line(2)
	}
	_, _ = io.WriteString(w, "event: end\ndata: {}\n\n")
	return nil
}

func TestRollSurvivesAnOutage(t *testing.T) {
	t.Parallel()
	const long, forever = 4 * time.Minute, time.Hour
	for name, c := range map[string]struct {
		*outage
		results, started string
	}{
		"host during the run":        {&outage{begins: duringRun, lasts: long}, "succeeded succeeded", "a,b"},
		"voter during the run":       {&outage{begins: duringRun, lasts: long, ofVoter: true}, "succeeded succeeded", "a,b"},
		"run is presumed lost":       {&outage{begins: duringRun, lasts: long, presumed: api.OutcomeLost}, "succeeded succeeded", "a,b"},
		"host leaves after its run":  {&outage{begins: duringRun, lasts: forever, presumed: api.OutcomeSuccess}, "succeeded succeeded", "a,b during the outage"},
		"host does not return":       {&outage{begins: duringRun, lasts: forever}, "failed succeeded", "a,b during the outage"},
		"voter does not return":      {&outage{begins: duringRun, lasts: forever, ofVoter: true}, "failed not-tried", "a"},
		"host loses the answer":      {&outage{begins: answerLost, lasts: long}, "succeeded succeeded", "a,b"},
		"voter loses the answer":     {&outage{begins: answerLost, lasts: long, ofVoter: true}, "succeeded succeeded", "a,b"},
		"start does not arrive":      {&outage{begins: startDropped, lasts: long}, "failed succeeded", "b"},
		"voter before the start":     {&outage{begins: beforeStart, lasts: long, ofVoter: true}, "succeeded succeeded", "a,b"},
		"host before the start":      {&outage{begins: beforeStart, lasts: 20 * time.Second, step: 10 * time.Second}, "succeeded succeeded", "a,b"},
		"host is down from its turn": {&outage{begins: beforeStart, lasts: forever}, "failed succeeded", "b during the outage"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var results []control.StartResult
			c.run(t, "-node web -batch 1 -max-failures 1 -format=json").decode(t, &results)
			assert.Equal(t, strings.Fields(c.results), lists.Map(results, func(r control.StartResult) string { return r.Result }), "results")
			assert.Equal(t, strings.Split(c.started, ","), c.starts, "starts")
		})
	}
}

func TestWaitPrintsEachLineOnceDespiteAnOutage(t *testing.T) {
	t.Parallel()
	for _, begins := range []string{duringRun, answerLost} {
		for _, ofVoter := range []bool{false, true} {
			o := &outage{begins: begins, lasts: 2 * time.Minute, ofVoter: ofVoter}
			got := o.run(t, "-node a -wait")
			got.requireCode(t, base.ExitOK)
			assert.Equal(t, "line 1\nline 2\n", got.out, "output after an outage %s, of the voter: %t", begins, ofVoter)
			require.Equal(t, []string{"a"}, o.starts, "starts")
		}
	}
}

func TestWaitPrintsTheOutputAfterAnUpgrade(t *testing.T) {
	t.Parallel()
	for _, lasts := range []time.Duration{-1, time.Minute} { // The first outage is over before the next request.
		o := &outage{begins: duringRun, lasts: lasts, endsStream: true}
		assert.Equal(t, "line 1\nline 2\n", o.run(t, "-node a -wait").out, "output after an outage of %s", lasts)
	}
}

func TestWaitGivesUpAfterFiveMinutes(t *testing.T) {
	t.Parallel()
	o := &outage{begins: duringRun, lasts: time.Hour}
	o.run(t, "-node a -wait").expect(t, base.ExitFailed, []string{"line 1"}, []string{"lost the connection to a", "the result of run a is unknown"})
	assert.Equal(t, 6*time.Minute, o.elapsed, "time of the first attempt after the limit")
}

func TestWaitAdoptsOnlyItsOwnRun(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		runs []api.Run
		want int
	}{
		"its run among others":   {[]api.Run{{ID: "other", Key: "other"}, {ID: "a", Key: ownKey}}, base.ExitOK},
		"someone else's run":     {[]api.Run{{ID: "a", Key: "other"}}, base.ExitFailed},
		"a node of version 0.12": {[]api.Run{{ID: "a"}}, base.ExitFailed},
		"only an earlier run":    {[]api.Run{}, base.ExitFailed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := &outage{begins: answerLost, lasts: -1, step: 4 * time.Second, newRuns: c.runs}
			got := o.run(t, "-node a -wait")
			got.requireCode(t, c.want)
			if c.want == base.ExitFailed {
				assert.Contains(t, got.err, "the result is unknown (yacron2 job history j -node a shows the runs)")
			}
		})
	}
}

func TestWaitReplacesASilentStream(t *testing.T) {
	usual := control.StreamPatience
	control.StreamPatience = time.Second
	t.Cleanup(func() { control.StreamPatience = usual })

	got := (&outage{stalls: true}).run(t, "-node a -wait")
	got.requireCode(t, base.ExitOK)
	assert.Equal(t, "line 1\nline 2\n", got.out, "output")
	assert.NotContains(t, got.err, "lost the connection", "A job may just be quiet.")
}
