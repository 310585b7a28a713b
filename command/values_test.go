package command

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// workshop is a running agent whose jobs share a directory.
type workshop struct {
	t   *testing.T
	dir string
	env map[string]string
}

// newWorkshop starts an agent with jobs in which DIR stands for the directory.
func newWorkshop(t *testing.T, jobs string) workshop {
	t.Helper()
	dir := t.TempDir()
	return workshop{t, dir, runningAgent(t, strings.ReplaceAll("dataDir: DIR/data\njobs:"+jobs, "DIR", dir))}
}

func (w workshop) run(line string) result {
	w.t.Helper()
	return run(w.t, w.env, strings.Fields(line)...)
}

// answer runs a command with some text on its standard input.
func (w workshop) answer(input, line string) result {
	var out, err strings.Builder
	env := testEnv(w.env, &out, &err)
	env.Stdin = strings.NewReader(input)
	code := Run(strings.Fields(line), env)
	return result{code, out.String(), err.String()}
}

// await repeats a command until its output matches a pattern, and returns the submatches.
func (w workshop) await(line, pattern string) (match []string) {
	w.t.Helper()
	testutil.Await(w.t, line+" to print "+pattern, func() bool {
		match = regexp.MustCompile(pattern).FindStringSubmatch(w.run(line).out)
		return match != nil
	})
	return match
}

func (w workshop) touch(name string) {
	w.t.Helper()
	require.NoError(w.t, os.WriteFile(filepath.Join(w.dir, name), nil, 0o600))
}

// words returns the words in a file that the jobs have written.
func (w workshop) words(name string) []string {
	w.t.Helper()
	data, err := os.ReadFile(filepath.Join(w.dir, name))
	require.NoError(w.t, err)
	return strings.Fields(string(data))
}

func TestAdvisedRepairUsesTheValuesOfTheStart(t *testing.T) {
	for start, repaired := range map[string]string{"chain run": "mail", "job run": "refund"} {
		t.Run(start, func(t *testing.T) {
			w := newWorkshop(t, `
  - {name: refund, schedule: manual, command: 'echo $CUSTOMER >>DIR/seen; test -e DIR/fixed', parameters: [{name: CUSTOMER, default: all}]}
  - {name: mail, after: refund, command: exit 0}
`)
			w.run(start+" refund -set CUSTOMER=4711").requireCode(t, base.ExitOK)
			advice := w.await("status", "cause is fixed: yacron2 (.*)")[1]
			w.touch("fixed")
			w.answer("yes\n", advice).requireCode(t, base.ExitOK)
			w.await("job history "+repaired, " 1 success")
			assert.Equal(t, []string{"4711", "4711"}, w.words("seen"), "values of the start and of %q", advice)
		})
	}
}

func TestOnlyAFailedRoundHoldsUpSteps(t *testing.T) {
	w := newWorkshop(t, `
  - {name: export, schedule: manual, command: exit 1}
  - {name: upload, after: export, command: exit 0}
`)
	w.run("job run export").requireCode(t, base.ExitOK)
	assert.NotContains(t, w.await("status", "failing +export\n.*")[0], "holds up", "after a run outside of a round")
	w.run("chain run export").requireCode(t, base.ExitOK)
	w.await("status", "holds up upload")
}

func TestStartWithoutARequiredParameterIsRefused(t *testing.T) {
	w := newWorkshop(t, `
  - {name: resend, schedule: manual, command: exit 0, parameters: [{name: CUSTOMER, pattern: "[0-9]+", required: true}]}
  - {name: mail, after: resend, command: exit 0}
`)
	w.run("job run resend").expect(t, base.ExitFailed, nil, []string{"CUSTOMER is required"})
	w.run("chain run resend").expect(t, base.ExitFailed, nil, []string{"CUSTOMER is required"})
	w.run("job history resend").expect(t, base.ExitOK, []string{"no finished runs"}, nil)
	w.run("job show resend").expect(t, base.ExitOK, []string{"Parameter  CUSTOMER (required)\n"}, nil)
}

func TestChainRetryDividesItsValues(t *testing.T) {
	w := newWorkshop(t, `
  - {name: a, schedule: manual, command: 'echo $A $API_TOKEN >>DIR/a; test -e DIR/fixed', parameters: [{name: A}, {name: API_TOKEN}]}
  - {name: b, schedule: manual, command: 'echo $B >>DIR/b; test -e DIR/fixed', parameters: [{name: B}]}
  - {name: last, after: [a, b], command: exit 0, parameters: [{name: LATER}]}
`)
	w.run("chain run a -set A=1 -set API_TOKEN=first-secret -set B=2").requireCode(t, base.ExitOK)
	w.await("chain show a", `(?s)\na +failed.*\nb +failed.*\na +API_TOKEN +set, but not recorded +-\n`)
	w.touch("fixed")

	w.run("chain retry a").expect(t, base.ExitFailed, nil, []string{"a was started with a value for API_TOKEN", "-set API_TOKEN=VALUE"})
	w.run("chain retry a -set API_TOKEN=x -set LATER=1").expect(t, base.ExitFailed, nil, []string{"LATER is not a parameter of a or b"})
	w.run("chain retry a -set API_TOKEN=second-secret -set B=3").expect(t, base.ExitOK, []string{"Started a", "Started b"}, []string{"a keeps -set A=1 from"})
	w.await("chain show a", "State +succeeded")
	assert.Equal(t, []string{"1", "first-secret", "1", "second-secret"}, w.words("a"), "values of a")
	assert.Equal(t, []string{"2", "3"}, w.words("b"), "values of b")
}

func TestChainRetryAsksForUnknownValues(t *testing.T) {
	failed := &api.Run{Outcome: api.OutcomeFailure, Values: &api.Values{Unknown: []string{"CUSTOMER"}}}
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{
		"/jobs/a":       api.Job{Name: "a", Parameters: []api.Parameter{{Name: "CUSTOMER", Default: "all"}}},
		"/jobs/a/chain": api.Chain{Firing: api.At(noon), Steps: []api.Step{{Name: "a", State: api.StepFailed, Run: failed}}},
		"/jobs/a/firings/2026-03-01T12:00:00Z/start": api.Start{State: api.StartStarted},
	})}
	run(t, env, "chain", "retry", "a").expect(t, base.ExitFailed, nil, []string{"-set CUSTOMER=VALUE"})
	run(t, env, "chain", "retry", "a", "-set", "CUSTOMER=4711").expect(t, base.ExitOK, []string{"Started a"}, nil)
}

func TestReportHasTheValuesOfItsRun(t *testing.T) {
	bodies := make(chan string, 1)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		bodies <- string(body)
	}))
	t.Cleanup(receiver.Close)
	w := newWorkshop(t, `
  - {name: load, schedule: manual, command: 'echo "ROWS={{ 6*7 }}" >>$YACRON2_OUTPUT'}
  - name: announce
    after: load
    command: exit 0
    parameters: [{name: ROWS, from: load}]
    onSuccess: {report: {webhook: {url: {value: "`+receiver.URL+`"}, body: "{{ values.ROWS }} rows"}}}
`)
	w.run("chain run load").requireCode(t, base.ExitOK)
	testutil.Await(t, "the report", func() bool { return len(bodies) > 0 })
	assert.Equal(t, "{{ 6*7 }} rows", <-bodies, "body")
}

func TestApproverSeesTheValuesThatStepsWillGet(t *testing.T) {
	w := newWorkshop(t, `
  - {name: build, schedule: manual, command: exit 0, parameters: [{name: VERSION, default: "1.4"}]}
  - {name: release, after: build, approval: true}
  - name: deploy
    after: release
    command: exit 0
    parameters: [{name: VERSION, from: build}, {name: ZONE, from: build, default: all}, {name: API_TOKEN, default: hidden-default}]
  - {name: check, after: deploy, command: exit 0, parameters: [{name: URL, from: deploy}]}
`)
	w.run("chain run build").requireCode(t, base.ExitOK)
	w.await("chain show build", "WAITING FOR APPROVAL")
	w.run("chain show build").expect(t, base.ExitOK, []string{`
JOB     NAME       SOURCE                 VALUE
build   VERSION    -                      1.4 (default)
deploy  VERSION    from build, required   1.4 (default of build)
deploy  ZONE       from build             all (default)
deploy  API_TOKEN  -                      *** (default)
check   URL        from deploy, required  (not known yet)
`}, nil)
}

func TestRoundShowsItsValuesAsText(t *testing.T) {
	w := newWorkshop(t, `
  - name: load
    schedule: manual
    command: printf 'ROWS==1+\033[1m\n' >>"$YACRON2_OUTPUT"
    poll: {every: 1m, for: 1h}
    parameters: [{name: REGION}]
  - name: announce
    after: load
    command: exit 0
    parameters: [{name: ROWS, from: load, required: true}, {name: REGION, from: load, default: ""}, {name: NOTE, from: load, default: ""}]
  - {name: tidy, after: announce, command: exit 0, parameters: [{name: REGION}]}
`)
	start := w.run("chain run load -set REGION=eu")
	assert.Equal(t, "warning: tidy uses its default for REGION: add from to that parameter to pass the value on\n", start.err, "warnings")
	w.await("chain show load", "State +succeeded")
	w.run("chain show load").expect(t, base.ExitOK, []string{`
JOB       NAME    SOURCE               VALUE
load      REGION  set                  eu
load      ROWS    written              =1+\x1b[1m
announce  ROWS    from load, required  =1+\x1b[1m
announce  REGION  from load            eu
announce  NOTE    from load            "" (default)
tidy      REGION  -                    "" (default)
`}, nil)
	w.run("job show announce").expect(t, base.ExitOK, []string{"ROWS (from load, required)\n", "Values     REGION=eu (received)\n", `ROWS==1+\x1b[1m (received)`}, nil)
}
