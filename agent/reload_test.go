package agent

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const oneJob = "jobs:\n  - name: only\n    command: 'true'\n    schedule: '@daily'\n"

// The watch begins after the files were read.
func TestFileEditedDuringTheStart(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "jobs.yaml")
	testutil.Must(t, os.WriteFile(file, []byte("jobs: []\n"), 0o600))
	a, err := New(Options{ConfigFiles: []string{file}, Stdout: io.Discard, Stderr: io.Discard})
	testutil.Must(t, err)
	testutil.Must(t, os.WriteFile(file, []byte(oneJob), 0o600))
	testutil.Must(t, a.Start(t.Context()))
	defer func() { testutil.Must(t, a.Stop(t.Context())) }()
	testutil.Await(t, "the edit is loaded", func() bool { return len(a.config.Load().Jobs) == 1 })
}

func TestReloadOverTheAPI(t *testing.T) {
	a := startAgent(t, someJobs, "")
	ctx := t.Context()
	status, err := a.client.ConfigStatus(ctx)
	if err != nil {
		t.Fatal(err)
	}
	require.Equal(t, api.ConfigLoaded, status.State, "initial state")
	require.Equal(t, "start", status.Trigger, "initial trigger")
	require.Equal(t, 6, status.Jobs, "initial jobs")
	require.Empty(t, status.Errors, "initial errors")
	require.Zero(t, status.Reloads, "initial number of reloads")
	require.False(t, status.At.IsZero(), "the status should have a time")
	require.Equal(t, status.At, status.LoadedAt, "initial load time")

	// The file watch may be faster than the request; what is asked for here is the
	// state after both.
	a.write("jobs.yaml", oneJob+"    colour: red\n")
	failed, err := a.client.Reload(ctx)
	if err != nil {
		t.Fatal(err)
	}
	require.Equal(t, api.ConfigFailed, failed.State, "state with a broken file")
	require.Equal(t, status.JobSetID, failed.JobSetID, "job-set ID after the failed reload")
	require.Equal(t, status.LoadedAt, failed.LoadedAt, "load time after the failed reload")
	require.NotZero(t, failed.Failures, "failed reloads")
	require.Len(t, failed.Errors, 1, "errors in the broken file")
	problem := failed.Errors[0]
	assert.Equal(t, 5, problem.Line, "line of the error")
	assert.Regexp(t, `jobs\.yaml$`, problem.File, "file of the error")
	assert.Contains(t, problem.Key+problem.Message, "colour", "the error should name the unknown key")
	if resp, _ := a.request("POST", "/reload", nil); resp.StatusCode != http.StatusUnprocessableEntity {
		t.Errorf("status code %d", resp.StatusCode)
	}

	a.write("jobs.yaml", oneJob)
	loaded, err := a.client.Reload(ctx)
	if err != nil {
		t.Fatal(err)
	}
	assert.Equal(t, api.ConfigLoaded, loaded.State, "state with a valid file")
	assert.Equal(t, 1, loaded.Jobs, "jobs in the valid file")
	assert.Empty(t, loaded.Errors, "errors in the valid file")
	assert.NotZero(t, loaded.Reloads, "reloads")
	assert.NotEqual(t, status.LoadedAt, loaded.LoadedAt, "load time after the successful reload")
}

func TestChangedFilesAreNoticed(t *testing.T) {
	t.Parallel()
	a := startAgent(t, someJobs, "")
	jobs := func() int {
		status, err := a.client.ConfigStatus(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return status.Jobs
	}
	a.write("jobs.yaml", oneJob)
	testutil.Await(t, "a rewritten file is in effect", func() bool { return jobs() == 1 })

	a.write("more.yaml", "jobs:\n  - name: more\n    command: 'true'\n    schedule: '@daily'\n")
	testutil.Await(t, "a new file is in effect", func() bool { return jobs() == 2 })

	// As orchestrators do it: a link to a folder is swapped for another.
	volume := t.TempDir()
	for i, text := range []string{"jobs: []\n", strings.ReplaceAll(oneJob, "only", "linked")} {
		folder := filepath.Join(volume, []string{"v1", "v2"}[i])
		if err := os.Mkdir(folder, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(folder, "jobs.yaml"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	link := filepath.Join(volume, "current")
	if err := os.Symlink("v1", link); err != nil {
		t.Fatal(err)
	}
	before, err := a.client.Reload(t.Context()) // after this, only the next change causes a reload
	testutil.Must(t, err)
	a.write("include.yaml", "include:\n  - "+filepath.Join(link, "jobs.yaml")+"\n")
	testutil.Await(t, "the link's first file is read", func() bool {
		status, err := a.client.ConfigStatus(t.Context())
		return err == nil && status.Reloads > before.Reloads && status.Jobs == 2
	})
	if err := os.Symlink("v2", link+"-new"); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(link+"-new", link); err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "the swapped link is in effect", func() bool { return jobs() == 3 })

	if err := os.Remove(filepath.Join(a.dir, "more.yaml")); err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "a removed file is gone", func() bool { return jobs() == 2 })

	a.write("jobs.yaml", "jobs: {broken\n")
	testutil.Await(t, "a broken file is told, and the old jobs stay", func() bool {
		status, err := a.client.ConfigStatus(t.Context())
		return err == nil && status.State == api.ConfigFailed && status.Jobs == 2 && status.Trigger == "file"
	})
	if !strings.Contains(a.log.String(), "reload failed: the old configuration stays in effect") {
		t.Error("not in the log")
	}
}

// What is worth a note in one job is often so in a thousand, and with each reload.
func TestNotesAreLoggedOnce(t *testing.T) {
	var jobs strings.Builder
	jobs.WriteString("jobs:\n")
	for i := range 50 {
		fmt.Fprintf(&jobs, "  - {name: job-%d, command: 'true', schedule: '%d 0 3 * * * *'}\n", i, i+1)
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "jobs.yaml"), []byte(jobs.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	var out testutil.Buffer
	a, err := New(Options{ConfigDirs: []string{dir}, Stdout: &out, Stderr: &out})
	if err != nil {
		t.Fatal(err)
	}
	if err := a.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	text := out.String()
	assert.Equal(t, 1, strings.Count(text, " note="), "notes in the log:\n%s", text)
	assert.Contains(t, text, "job=job-0 ", "the note should name the first job")
	assert.Contains(t, text, "more=49", "the note should count the other jobs")
}
