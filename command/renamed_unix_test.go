//go:build unix

package command

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// renaming is an agent whose only job is first named warm.
type renaming struct {
	t            *testing.T
	dir, dataDir string
	command      string
	env          map[string]string
}

func newRenaming(t *testing.T, command string) *renaming {
	r := &renaming{t: t, dir: t.TempDir(), dataDir: t.TempDir(), command: command}
	r.write("name: warm")
	r.env = agentIn(t, r.dir)
	return r
}

func (r *renaming) write(names string) {
	text := fmt.Sprintf("dataDir: %s\njobs: [{%s, schedule: manual, command: %q}]\n", r.dataDir, names, r.command) + apiWithTokens +
		"    - {name: old, scope: read, value: old, jobs: [warm]}\n" +
		"    - {name: new, scope: read, value: new, jobs: [web-warm]}\n"
	require.NoError(r.t, os.WriteFile(filepath.Join(r.dir, "jobs.yaml"), []byte(text), 0o600))
}

func (r *renaming) reload(names string) {
	r.write(names)
	run(r.t, r.env, "reload").requireCode(r.t, base.ExitOK)
}

// output returns both output streams of a command.
func (r *renaming) output(token string, args ...string) string {
	env := maps.Clone(r.env)
	env[base.EnvToken] = token
	result := run(r.t, env, args...)
	return result.out + result.err
}

// get returns the body of an answer.
func (r *renaming) get(token, path string) string {
	request, err := http.NewRequestWithContext(r.t.Context(), http.MethodGet, "http://"+r.env[base.EnvAddress]+path, nil)
	require.NoError(r.t, err)
	request.Header.Set("Authorization", "Bearer "+token)
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	require.NoError(r.t, err)
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	require.NoError(r.t, err)
	return string(body)
}

// The command's text does not contain what it prints.
const printsColdCache = "printf 'cold %s\\n' cache >&2; "

func TestRenamedJobShowsEarlierRuns(t *testing.T) {
	r := newRenaming(t, printsColdCache+"exit 37")
	run(t, r.env, "job", "run", "-wait", "warm")
	var page api.Runs
	run(t, r.env, "job", "history", "-format=json", "warm").decode(t, &page)
	require.Len(t, page.Runs, 1, "runs under the former name")
	id := page.Runs[0].ID
	r.reload("name: web-warm, renamedFrom: warm")

	for _, test := range []struct {
		args []string
		want string
	}{
		{[]string{"job", "history", "web-warm"}, "code 37"},
		{[]string{"job", "history", "-n", "100", "web-warm"}, "code 37"},
		{[]string{"job", "history", "-cluster=false", "web-warm"}, "code 37"},
		{[]string{"job", "show", "web-warm"}, "code 37"},
		{[]string{"job", "logs", "web-warm"}, "cold cache"},
		{[]string{"job", "logs", "-failed", "web-warm"}, "cold cache"},
		{[]string{"job", "logs", "-run", id, "web-warm"}, "cold cache"},
		{[]string{"why", "web-warm"}, "code 37"},
		{[]string{"status"}, "code 37"},
		{[]string{"runs", "-job", "web-warm"}, id},
		{[]string{"runs", "-job", "web-*"}, id},
		{[]string{"runs", "-summary", "-job", "web-*"}, "web-warm"},
	} {
		for _, token := range []string{"operate", "new"} {
			assert.Contains(t, r.output(token, test.args...), test.want, "%v with the token %s", test.args, token)
		}
		assert.NotContains(t, r.output("old", test.args...), "cold cache", "%v with a token for the former name", test.args)
	}

	for path, want := range map[string]string{
		"/jobs":                                 id,
		"/jobs?scope=cluster":                   "cold cache",
		"/job-groups":                           id,
		"/overview":                             id,
		"/problems":                             id,
		"/jobs/web-warm/runs/" + id:             `"failure"`,
		"/jobs/web-warm/runs/" + id + "/output": "cold cache",
		"/jobs/web-warm/runs/" + id + "/logs?node=a": "cold cache",
		"/jobs/web-warm/runs/" + id + "/output.txt":  "cold cache",
		"/runs":                                 id,
		"/runs?name=web-warm":                   id,
		"/runs/summary?name=web-warm&buckets=1": `"failure":1`,
		"/runs/totals":                          `"name":"web-warm"`,
		"/runs/timeline":                        `"job":"web-warm"`,
		"/output?text=cold":                     id,
	} {
		assert.Contains(t, r.get("new", path), want, "%s with a token for the present name", path)
		assert.NotContains(t, r.get("old", path), want, "%s with a token for the former name", path)
	}

	assert.NotContains(t, r.get("old", "/jobs/warm/runs/"+id+"/output"), "cold cache", "output under the former name, with a token for that name")
	assert.NotContains(t, r.get("old", "/runs?name=warm"), id, "runs of the former name, with a token for that name")

	r.reload("name: web-warm")
	assert.Contains(t, r.output("operate", "job", "logs", "web-warm"), "cold cache", "output after the key was removed")
	r.reload("name: warm")
	assert.Contains(t, r.output("operate", "job", "logs", "warm"), "cold cache", "output after a rollback")
}

func TestRenamedJobShowsRunInProgress(t *testing.T) {
	gate := filepath.Join(t.TempDir(), "gate")
	r := newRenaming(t, printsColdCache+"until [ -e "+gate+" ]; do sleep 0.05; done")
	t.Cleanup(func() { testutil.Must(t, os.WriteFile(gate, nil, 0o600)) })
	run(t, r.env, "job", "run", "warm").requireCode(t, base.ExitOK)
	testutil.Await(t, "the output of the run", func() bool { return strings.Contains(r.output("operate", "job", "logs", "warm"), "cold cache") })
	r.reload("name: web-warm, renamedFrom: warm")

	var job api.Job
	require.NoError(t, json.Unmarshal([]byte(r.get("new", "/jobs/web-warm?scope=cluster")), &job))
	require.Len(t, job.RunningOn, 1, "runs in progress")
	id := job.RunningOn[0].ID
	run(t, r.env, "job", "logs", "-run", id, "web-warm").expect(t, base.ExitOK, nil, []string{"cold cache", "the run has not ended"})
	assert.NotContains(t, run(t, r.env, "status").out, "REMOVED JOB", "status")
	for _, path := range []string{"/jobs/web-warm/logs?follow=false", "/jobs/web-warm/runs/" + id + "/output.txt?node=a"} {
		assert.Contains(t, r.get("new", path), "cold cache", "%s with a token for the present name", path)
		assert.NotContains(t, r.get("old", path), "cold cache", "%s with a token for the former name", path)
	}
}

func TestRenameThatMovesFiringsIsRefused(t *testing.T) {
	dir := t.TempDir()
	write := func(job string) {
		text := fmt.Sprintf("dataDir: %s\njobs: [{%s, command: 'true'}]\n", filepath.Join(dir, ".data"), job) + apiWithTokens
		require.NoError(t, os.WriteFile(filepath.Join(dir, "jobs.yaml"), []byte(text), 0o600))
	}
	write(`name: warm, schedule: "H H * * *"`)
	env := agentIn(t, dir)
	literal := config.ResolveHashed("H H * * *", "warm")

	write(`name: web-warm, renamedFrom: warm, schedule: "H H * * *"`)
	for _, args := range [][]string{{"reload"}, {"plan", dir}} {
		result := run(t, env, args...)
		assert.NotEqual(t, base.ExitOK, result.code, "exit code of %s", args[0])
		assert.Contains(t, result.out+result.err, fmt.Sprintf("schedule: %q", literal), "output of %s", args[0])
	}

	write(fmt.Sprintf("name: web-warm, renamedFrom: warm, schedule: %q", literal))
	run(t, env, "reload").requireCode(t, base.ExitOK)
}
