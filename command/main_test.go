package command

import (
	"bytes"
	"encoding/json"
	"flag"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

var update = flag.Bool("update", false, "write the golden files anew")

// asProgram makes the test binary behave as the program itself: tests of signals and
// exit codes need a process of their own.
const asProgram = "YACRON2_TEST_AS_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(asProgram) != "" {
		env := ProcessEnv()
		env.Account = agent.AccountPaths{} // Tests must not write to the state directory of the machine.
		os.Exit(Run(os.Args[1:], env))
	}
	testutil.HideSendmail()
	testutil.UseUTC()
	goleak.VerifyTestMain(m)
}

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// result is the exit code and output of a command.
type result struct {
	code     int
	out, err string
}

// run executes a command line in this process at noon, with env as its environment.
func run(t *testing.T, env map[string]string, args ...string) result {
	t.Helper()
	return runWithClock(func() time.Time { return noon }, env, args...)
}

func runWithClock(now func() time.Time, env map[string]string, args ...string) result {
	var out, err bytes.Buffer
	e := testEnv(env, &out, &err)
	e.Now = now
	code := Run(args, e)
	return result{code, out.String(), err.String()}
}

// testEnv returns the environment of a command that runs at noon and has no input.
func testEnv(env map[string]string, stdout, stderr io.Writer) base.Env {
	return base.Env{
		Stdin: strings.NewReader(""), Stdout: stdout, Stderr: stderr,
		Getenv: func(name string) string { return env[name] },
		Now:    func() time.Time { return noon },

		ConfigDirs: []string{"/does/not/exist", "/does/not/exist.d"},
		Terminal:   func(io.Writer) bool { return env["TERM"] != "" },
	}
}

// withDefaults adds the pairs of an option and its value whose options are not in args.
func withDefaults(args []string, defaults ...string) []string {
	for pair := range slices.Chunk(defaults, 2) {
		if !slices.Contains(args, pair[0]) {
			args = append(args, pair...)
		}
	}
	return args
}

// expect checks the exit code, and that the two outputs have each of the texts.
func (r result) expect(t *testing.T, code int, out, err []string) {
	t.Helper()
	if r.code != code {
		t.Errorf("exit code %d, want %d\nstdout: %s\nstderr: %s", r.code, code, r.out, r.err)
	}
	for _, text := range out {
		if !strings.Contains(r.out, text) {
			t.Errorf("standard output lacks %q:\n%s", text, r.out)
		}
	}
	for _, text := range err {
		if !strings.Contains(r.err, text) {
			t.Errorf("standard error lacks %q:\n%s", text, r.err)
		}
	}
	if len(out) == 0 && r.out != "" {
		t.Errorf("unexpected standard output:\n%s", r.out)
	}
	if len(err) == 0 && r.err != "" {
		t.Errorf("unexpected standard error:\n%s", r.err)
	}
}

// requireCode stops the test if the command has a different exit code. Unlike expect, it accepts any output.
func (r result) requireCode(t *testing.T, code int) {
	t.Helper()
	require.Equal(t, code, r.code, "exit code\nstdout: %s\nstderr: %s", r.out, r.err)
}

// decode parses the standard output as JSON into value.
func (r result) decode(t *testing.T, value any) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(r.out), value), "the output should be JSON\nstdout: %s\nstderr: %s", r.out, r.err)
}

// golden compares text with a file below testdata.
func golden(t *testing.T, name, text string) {
	t.Helper()
	path := filepath.Join("testdata", name)
	if *update {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if text != string(want) {
		t.Errorf("%s: got\n%s\nwant\n%s\nIf the change is intended, run the test with -update.", path, text, want)
	}
}

// agentHandler adds what every agent does to a handler: it tells its version.
func agentHandler(next http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(api.HeaderVersion, version.Version)
		if r.URL.Path == "/version" {
			_, _ = io.WriteString(w, version.Version)
			return
		}
		next(w, r)
	})
}

// emptyAnswers are those of an agent that has nothing to report.
var emptyAnswers = map[string]string{
	"/node": "{}", "/overview": "{}", "/problems": "[]", "/silences": "[]", "/planned": "[]", "/removed-runs": "[]",
}

// selectJobs applies the query of GET /jobs.
func selectJobs(jobs []api.Job, query url.Values) []api.Job {
	name, match, host := query.Get("name"), query.Get("match"), query.Get("host")
	return slices.DeleteFunc(slices.Clone(jobs), func(j api.Job) bool {
		return name != "" && j.Name != name || match != "" && !jobset.Match(match, j.Name) || host != "" && j.Host != "" && j.Host != host
	})
}

// serve answers like an agent: path to answer, marshalled unless it is a string.
func serve(t *testing.T, answers map[string]any) string {
	t.Helper()
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, r *http.Request) {
		value, ok := answers[r.URL.EscapedPath()]
		if !ok {
			value, ok = emptyAnswers[r.URL.Path]
		}
		if !ok && strings.HasSuffix(r.URL.Path, "/definition") {
			value, ok = api.JobDefinition{File: "jobs.yaml"}, true
		}
		if jobs, isList := answers["/jobs"].([]api.Job); isList && !ok && r.URL.Path == "/job-groups" {
			value, ok = api.GroupedJobs{Jobs: jobs}, true
		}
		if jobs, isList := value.([]api.Job); isList {
			value = selectJobs(jobs, r.URL.Query())
		}
		if !ok {
			http.Error(w, "404: Not Found", http.StatusNotFound)
			return
		}
		text, ok := value.(string)
		if !ok {
			data, err := api.Marshal(value)
			if err != nil {
				t.Error(err)
			}
			text = string(data)
		}
		_, _ = io.WriteString(w, text)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// serveCluster answers like an agent that sees c.
func serveCluster(t *testing.T, c api.Cluster) string {
	t.Helper()
	return serve(t, map[string]any{"/cluster": c})
}

// nobody is an address at which nothing listens: its port is that of a service that nobody
// runs, where one that was free a moment ago may be taken.
const nobody = "http://127.0.0.1:1"

// runNow is like run with the real clock, for an agent that runs jobs.
func runNow(env map[string]string, args ...string) result {
	return runWithClock(time.Now, env, args...)
}
