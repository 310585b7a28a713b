package command

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/control"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// held makes the runs of some jobs from nightly or stepAfter wait while the file hold exists.
func held(jobs string) string {
	return strings.ReplaceAll(jobs, "test ! -e DIR/down", "while test -e DIR/hold; do sleep 0.02; done; test ! -e DIR/down")
}

// editableWorkshop is a workshop whose configuration can be replaced. It also has the token team for the jobs bill*.
type editableWorkshop struct {
	workshop
	file string
}

const teamToken = "    - {name: team, scope: operate, value: team, jobs: [\"bill*\"]}\n"

func newEditableWorkshop(t *testing.T, jobs string) editableWorkshop {
	t.Helper()
	w := editableWorkshop{workshop{t: t, dir: t.TempDir()}, filepath.Join(t.TempDir(), "jobs.yaml")}
	w.write(jobs, teamToken)
	w.env = agentIn(t, filepath.Dir(w.file))
	return w
}

func (w editableWorkshop) write(jobs, tokens string) {
	w.t.Helper()
	text := strings.ReplaceAll("dataDir: DIR/data\njobs:"+held(jobs)+apiWithTokens+tokens, "DIR", w.dir)
	require.NoError(w.t, os.WriteFile(w.file, []byte(text), 0o600))
}

func (w editableWorkshop) deploy(jobs, tokens string) {
	w.t.Helper()
	w.write(jobs, tokens)
	w.run("reload").requireCode(w.t, base.ExitOK)
}

// during runs a command, and calls a function while the command's first run is in progress.
func (w workshop) during(line string, meanwhile func()) result {
	w.t.Helper()
	w.touch("hold")
	done := make(chan result, 1)
	go func() { done <- w.run(line) }()
	w.await("status", `\d+ running`)
	meanwhile()
	w.remove("hold")
	return <-done
}

func TestRepairFollowsARename(t *testing.T) {
	t.Parallel()
	w := newEditableWorkshop(t, nightly("bill"))
	w.outage(10, 13, "bill")
	got := w.during("repair -auto-approve -token team", func() {
		w.deploy(strings.Replace(nightly("bill"), "name: bill", "name: billing, renamedFrom: bill", 1), teamToken)
	})
	got.expect(t, base.ExitOK, []string{"Repaired 4 of 4 firings."}, []string{latestHint})
	assert.Equal(t, february(10, 11, 12, 13), w.words("bill.done"), "successes")
}

func TestRepairSaysWhatAnEditHasLeft(t *testing.T) {
	t.Parallel()
	renamed := strings.Replace(nightly("bill"), "name: bill", "name: payroll, renamedFrom: bill", 1)
	for reason, edit := range map[string][2]string{
		"the job bill no longer exists":              {nightly("other"), teamToken},
		"this token may not start all jobs":          {nightly("bill") + stepAfter("bill", "payroll"), teamToken},
		"may not start all jobs of the chain":        {renamed, teamToken},
		"the author's token or group has lost the r": {nightly("bill"), ""},
	} {
		t.Run(reason, func(t *testing.T) {
			t.Parallel()
			w := newEditableWorkshop(t, nightly("bill"))
			w.outage(10, 12, "bill")
			w.touch("hold")
			id := runJSON[control.RepairReport](t, w.env, "repair -auto-approve -detach -token team", base.ExitOK).Order.ID
			w.await("status", `1 running`)
			w.deploy(edit[0], edit[1])
			w.remove("hold")
			w.await("repair -follow", "finished")

			client, err := api.NewClient(api.ClientConfig{Address: w.env[base.EnvAddress], Token: "read"})
			require.NoError(t, err)
			defer client.Close()
			order, err := client.Order(t.Context(), api.OrderQuery{ID: id})
			require.NoError(t, err)
			require.Len(t, order.Results, 3, "results")
			assert.Contains(t, order.Results[0].Reason+order.Results[1].Reason, reason, "reasons")
			assert.Equal(t, february(10, 11, 12, 10), w.words("bill.tried"), "runs")
		})
	}
}

func TestRepairFollowsAStepToADifferentChain(t *testing.T) {
	t.Parallel()
	w := newEditableWorkshop(t, nightly("dump")+stepAfter("dump", "load"))
	for _, day := range february(10, 11) {
		w.touch("load." + day)
		w.run("chain run dump -wait -at "+day).requireCode(t, base.ExitFailed)
		w.remove("load." + day)
	}
	got := w.during("repair -auto-approve -format=json", func() { w.deploy(nightly("dump")+nightly("load"), "") })
	var report control.RepairReport
	got.decode(t, &report)
	require.Len(t, report.Results, 2, "results")
	for _, r := range report.Results {
		isDone := strings.Contains(strings.Join(w.words("load.done"), " "), february(r.Firing.Day())[0])
		assert.Equal(t, isDone, r.Result == api.ResultRepaired, "whether load has succeeded, given the result %+v", r)
	}
	assert.Equal(t, february(10, 11), w.words("dump.tried"), "runs of the first job")
}

func TestRepairOfAFiringThatIsNoLongerNeededSucceeds(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, nightly("sync", "onMissed: run-once"))
	w.outage(10, 10, "sync")
	var out strings.Builder
	env := testEnv(w.env, &out, io.Discard)
	env.Stdin = yesAfter(func() { w.run("run sync -at 2026-02-11 -wait").requireCode(t, base.ExitOK) })
	assert.Equal(t, base.ExitOK, Run([]string{"repair"}, env), "exit code")
	assert.Contains(t, out.String(), "Repaired 0 of 1 firing.\nNo longer needed: 1 firing.\n")
}

func TestDetachedOrderIsListedStoppedAndFollowed(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, held(nightly("export")+nightly("ledger")))
	w.outage(10, 12, "export", "ledger")
	w.touch("hold")
	w.run("repair -auto-approve -detach").expect(t, base.ExitOK, []string{"The agent is carrying out the repair of 6 firings of export, ledger."}, []string{"-follow"})
	w.await("status", `(?s)2 running.*repair of 6 firings of export, ledger +running +0 +a +operate`)

	w.run("repair -stop -token read").expect(t, base.ExitFailed, nil, []string{"may only read"})
	w.run("repair -stop export").expect(t, base.ExitOK, []string{"Stopped the repair of 3 firings of export"},
		[]string{"yacron2 repair export -from 2026-02-10T02:30:00Z -to 2026-02-12T02:30:00Z"})
	var out testutil.Buffer
	code := make(chan int, 1)
	go func() { code <- Run([]string{"repair", "-follow", "ledger"}, testEnv(w.env, &out, &out)) }()
	testutil.Await(t, "the command follows", func() bool { return strings.Contains(out.String(), "Following the repair of 3 firings of ledger") })
	w.remove("hold")
	assert.Equal(t, base.ExitOK, <-code, "exit code after:\n%s", out.String())
	assert.Contains(t, out.String(), "Repaired 3 of 3 firings.")

	w.await("status", `1 failing\n`)
	assert.Equal(t, february(10, 11, 12, 10), w.words("export.tried"), "runs of the stopped job")
	w.run("repair -follow").expect(t, base.ExitOK, []string{"No repair or backfill is in progress.", "stopped", "To finish the work"}, nil)
	actions := w.run("actions").out
	assert.Regexp(t, `operate.* order .*repair of 6 firings`, actions)
	assert.Regexp(t, `operate.* stop-order +export .*repair of 3 firings`, actions)
}

func TestOneOrderBackfillsSeveralJobs(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, nightly("a")+nightly("b"))
	order := runJSON[api.Order](t, w.env, "run a b -from 2026-02-10 -to 2026-02-11 -detach", base.ExitOK)
	assert.Equal(t, []string{"a", "b"}, order.Jobs, "jobs")
	w.await("repair -follow", `Backfilled 4 of 4|finished +4`)
	assert.Equal(t, february(10, 11), w.words("b.done"), "successes of the second job")
}

func TestOrderMistakes(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"repair -follow -stop":            "take only a selection",
		"repair -stop -from 3d":           "take only a selection",
		"repair -detach -dismiss -note x": "cannot be combined",
		"run j -detach":                   "-detach needs -from",
		"chain run j -detach":             "-detach needs -from",
	} {
		run(t, map[string]string{base.EnvAddress: nobody}, strings.Fields(line)...).expect(t, base.ExitMisuse, nil, []string{want})
	}
}

// behind returns the workshop behind a proxy. answer can call forward, and decides what the command gets.
func (w workshop) behind(answer func(to http.ResponseWriter, r *http.Request, forward http.Handler)) workshop {
	agent, err := url.Parse("http://" + w.env[base.EnvAddress])
	require.NoError(w.t, err)
	proxy := httptest.NewServer(http.HandlerFunc(func(to http.ResponseWriter, r *http.Request) {
		answer(to, r, httputil.NewSingleHostReverseProxy(agent))
	}))
	w.t.Cleanup(proxy.Close)
	w.env = map[string]string{base.EnvAddress: proxy.URL, base.EnvToken: w.env[base.EnvToken]}
	return w
}

func TestAgentWithoutOrdersMustBeUpgraded(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, nightly("export"))
	w.outage(10, 10, "export")
	old := w.behind(func(to http.ResponseWriter, r *http.Request, forward http.Handler) {
		r.URL.Path = strings.Replace(r.URL.Path, "/orders", "/unknown", 1)
		forward.ServeHTTP(to, r)
	})
	for _, line := range []string{"repair -auto-approve", "repair -follow", "repair -stop", "run export -from 2026-02-11 -to 2026-02-11"} {
		got := old.run(line)
		got.requireCode(t, base.ExitFailed)
		assert.Contains(t, got.err, "upgrade it to version 0.13, or ask a different node", "error of %q", line)
	}
	old.run("status").expect(t, base.ExitFailed, []string{"failing  export"}, nil)
}

func TestOrderIsFoundAfterItsAnswerWasLost(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, nightly("export"))
	var posts atomic.Int32
	lossy := w.behind(func(to http.ResponseWriter, r *http.Request, forward http.Handler) {
		if r.Method == http.MethodPost {
			posts.Add(1)
			forward.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		forward.ServeHTTP(to, r)
	})
	lossy.run("run export -from 2026-02-10 -to 2026-02-11 -again").expect(t, base.ExitOK, []string{"[2/2] ", "Backfilled 2 of 2 firings."}, nil)
	assert.EqualValues(t, 1, posts.Load(), "requests that change something")
}

func TestTerminalShowsABarAndOnlyTheFailures(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, held(nightly("export")))
	w.touch("export.2026-02-11")
	w.touch("hold")
	var out testutil.Buffer
	env := testEnv(w.env, &out, &out)
	env.Terminal = func(io.Writer) bool { return true }
	code := make(chan int, 1)
	go func() { code <- Run(strings.Fields("run export -from 2026-02-10 -to 2026-02-12"), env) }()
	testutil.Await(t, "the bar", func() bool { return strings.Contains(out.String(), "0 of 3 firings") })
	w.remove("hold")
	assert.Equal(t, base.ExitFailed, <-code, "exit code")
	assert.Contains(t, out.String(), "export  2026-02-11 02:30:00Z  failure")
	assert.NotContains(t, out.String(), "success")
}

func TestRunKeepsTheKeyOfItsStart(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, nightly("export"))
	client, err := api.NewClient(api.ClientConfig{Address: w.env[base.EnvAddress], Token: "operate"})
	require.NoError(t, err)
	defer client.Close()
	_, err = client.StartWithKey(t.Context(), "export", "", "no spaces", nil)
	assert.Equal(t, http.StatusBadRequest, api.StatusOf(err), "status for an invalid key")
	_, err = client.StartWithKey(t.Context(), "export", "", "key-1", nil)
	require.NoError(t, err)
	w.await("why export -format=json", `"key": "key-1"`)
}

func TestBackfillOfAChainOutlastsAnAddedStep(t *testing.T) {
	t.Parallel()
	w := newEditableWorkshop(t, nightly("dump")+stepAfter("dump", "load"))
	got := w.during("chain run dump -from 2026-02-10 -to 2026-02-11", func() {
		w.deploy(nightly("dump")+stepAfter("dump", "check")+stepAfter("check", "load"), "")
	})
	assert.Contains(t, got.out, "[2/2] dump  2026-02-11 02:30:00Z  succeeded")
	assert.Contains(t, w.words("check.done"), "2026-02-11", "successes of the new step")
}

func TestAdviceKeepsOnlyTheValuesThatAreNotSecret(t *testing.T) {
	t.Parallel()
	w := newWorkshop(t, held(nightly("export", "parameters: [{name: REGION}, {name: API_TOKEN}]")))
	w.touch("hold")
	w.run("run export -from 2026-02-10 -to 2026-02-11 -set REGION=eu -set API_TOKEN=hunter2 -detach").requireCode(t, base.ExitOK)
	w.await("status", `1 running`)
	stopped := w.run("repair -stop")
	w.remove("hold")
	assert.Contains(t, stopped.err, "run export -from 2026-02-11T02:30:00Z -to 2026-02-11T02:30:00Z -set REGION=eu -set API_TOKEN=<value>")
}
