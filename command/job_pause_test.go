package command

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

func TestJobPause(t *testing.T) {
	var asked, body string
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, r *http.Request) {
		data, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		if r.URL.Path == "/job-groups" {
			_, _ = io.WriteString(w, `{"jobs": [{"name": "backup"}]}`)
			return
		}
		if r.URL.Path == "/planned" || r.URL.Path == "/jobs" {
			_, _ = io.WriteString(w, "[]")
			return
		}
		if r.Method == http.MethodGet { // is it a step?
			_, _ = io.WriteString(w, map[bool]string{true: `{"after": ["dump"]}`, false: `{}`}[r.URL.Path == "/jobs/upload"])
			return
		}
		if r.Method == http.MethodPost {
			asked, body = r.Method+" "+r.URL.RequestURI(), string(data)
		}
		switch {
		case strings.Contains(r.URL.Path, "/idle/"):
			http.Error(w, "job 'idle' is not paused", http.StatusConflict)
		case strings.Contains(r.URL.Path, "/bakcup/"):
			http.Error(w, "404: Not Found", http.StatusNotFound)
		default:
			answer, err := api.Marshal(api.ClusterPause{Pause: &api.Pause{Since: api.At(noon), Until: api.At(noon.Add(time.Hour)), By: "eve"}})
			if err != nil {
				t.Error(err)
			}
			_, _ = w.Write(answer)
		}
	}))
	t.Cleanup(server.Close)
	env := map[string]string{base.EnvAddress: server.URL, "USER": "eve"}

	run(t, env, "job", "pause", "clean up").expect(t, base.ExitOK, []string{"Paused clean up on all nodes until 2026-03-01 13:00:00Z.\n"}, nil)
	if asked != "POST /jobs/clean%20up/pause?scope=cluster" || body != `{"seconds":3600,"by":"eve"}` {
		t.Errorf("sent %s with %s", asked, body)
	}
	for option, seconds := range map[string]string{"90s": "90", "1.5h": "5400", "7d": "604800", "0.5d": "43200", "30d": "2592000"} {
		run(t, env, "job", "pause", "-for", option, "-note=disk is full", "-by=bob", "backup").expect(t, base.ExitOK, []string{"Paused"}, nil)
		if want := `{"seconds":` + seconds + `,"note":"disk is full","by":"bob"}`; body != want {
			t.Errorf("-for=%s sent %s, want %s", option, body, want)
		}
	}
	run(t, env, "job", "pause", "upload").expect(t, base.ExitOK, []string{"the chain waits at this step, and continues after the pause.\n"}, nil)
	run(t, env, "job", "pause", "-until=2026-03-01T20:00:00+01:00", "backup").expect(t, base.ExitOK, []string{"Paused"}, nil)
	if want := `{"until":"2026-03-01T19:00:00+00:00","by":"eve"}`; body != want {
		t.Errorf("-until sent %s, want %s", body, want)
	}
	r := run(t, env, "job", "pause", "-format=json", "backup")
	var back api.ClusterPause
	r.decode(t, &back)
	assert.Equal(t, api.NullString("eve"), back.Pause.By, "author of the pause")
	assert.WithinDuration(t, noon.Add(time.Hour), back.Pause.Until.Time, 0, "end of the pause")
	run(t, env, "job", "resume", "backup").expect(t, base.ExitOK, []string{"Resumed backup on all nodes.\n"}, nil)
	if asked != "POST /jobs/backup/resume?scope=cluster" || body != "" {
		t.Errorf("sent %s with %q", asked, body)
	}
	run(t, env, "job", "resume", "idle", "-cluster=false").expect(t, base.ExitFailed, nil, []string{"error: request failed: job 'idle' is not paused\n"})
	run(t, env, "job", "pause", "-all", "-note", "new disks").expect(t, base.ExitOK, []string{"Paused all jobs on all nodes until"}, nil)
	if asked != "POST /pause?match=%2A" || body != `{"seconds":3600,"note":"new disks","by":"eve"}` {
		t.Errorf("sent %s with %s", asked, body)
	}
	run(t, env, "job", "resume", "-match=backup-*").expect(t, base.ExitOK, []string{"Resumed the jobs that match backup-* on all nodes.\n"}, []string{"no job matches"})
	if asked != "POST /resume?match=backup-%2A" {
		t.Errorf("sent %s", asked)
	}
	for _, verb := range []string{"pause", "resume"} {
		run(t, env, "job", verb, "-all", "backup").expect(t, base.ExitMisuse, nil, []string{"a job name cannot be combined with -all"})
		run(t, env, "job", verb, "bakcup").expect(t, base.ExitFailed, nil, []string{`no job "bakcup", did you mean "backup"?`})
		run(t, env, "job", verb).expect(t, base.ExitMisuse, nil, []string{"specify a job"})
		run(t, env, "job", verb, "bakcup", "backup").expect(t, base.ExitFailed, []string{"d backup on all nodes"}, []string{`no job "bakcup"`})
	}
	for _, length := range []string{"", "x", "5", "-1h", "0s", "31d", "721h", "d", "NaNd", "1e300d"} {
		run(t, env, "job", "pause", "backup", "-for="+length).expect(t, base.ExitMisuse, nil, []string{"must be 1s to 30d"})
	}
	for _, until := range []string{"2026-03-01T12:00:00Z", "2026-02-28", "today"} {
		run(t, env, "job", "pause", "backup", "-until="+until).expect(t, base.ExitMisuse, nil, []string{"must be in the future", "-until tomorrow"})
	}
	run(t, env, "job", "pause", "backup", "-until=2026-04-01").expect(t, base.ExitMisuse, nil, []string{"must be within the next 30 days"})
	run(t, env, "job", "pause", "backup", "-until=soon").expect(t, base.ExitMisuse, nil, []string{"expected a time such as 09:00, 2026"})
	run(t, env, "job", "pause", "backup", "-for=1h", "-until=2026-03-01T20:00:00Z").expect(t, base.ExitMisuse, nil, []string{"-for and -until are mutually exclusive"})
}

func TestPausedJobsShow(t *testing.T) {
	job := someJobs()[0]
	job.Paused = &api.Pause{Since: api.At(noon), Until: api.At(noon.Add(time.Hour)), Note: "disk is full", By: "eve"}
	endless := someJobs()[4]
	endless.Paused = &api.Pause{Since: api.At(noon)}
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{"/jobs": []api.Job{job, endless}, "/jobs/backup": job, "/jobs/feed": endless})}
	run(t, env, "job", "list").expect(t, base.ExitOK, []string{"paused until 2026-03-01 13:00:00Z"}, nil)
	run(t, env, "job", "show", "backup").expect(t, base.ExitOK, []string{
		"State     paused until 2026-03-01 13:00:00Z\n", "Paused    until 2026-03-01 13:00:00Z by eve: disk is full\n",
	}, nil)
	run(t, env, "job", "show", "feed").expect(t, base.ExitOK, []string{"Paused    until it is resumed\n"}, nil)
}

func TestPatternsAddUp(t *testing.T) {
	env := runningAgent(t, `
jobs:
  - {name: export-a, command: exit 0, schedule: manual}
  - {name: billing-a, command: exit 0, schedule: manual}
  - {name: other, command: exit 0, schedule: manual}
`)
	assert.Len(t, runJSON[[]api.ClusterPause](t, env, "pause -match export-* -match billing-*", base.ExitOK), 2, "results")
	assert.Equal(t, []string{"export-a", "billing-a"}, pausedJobs(t, env), "paused jobs")
	run(t, env, "resume", "-match", "export-*", "-match", "billing-*").expect(t, base.ExitOK, []string{"match export-*", "match billing-*"}, nil)
	assert.Empty(t, pausedJobs(t, env), "paused jobs after resume")
	run(t, env, "pause", "-match", "typo", "-match", "o*").expect(t, base.ExitFailed, nil, []string{`no job "typo"`, "nothing was changed"})
	assert.Empty(t, pausedJobs(t, env), "paused jobs after a misspelled name")
	run(t, env, "pause", "other", "-match", "").expect(t, base.ExitMisuse, nil, []string{"-match is empty"})
}

func TestPauseFailsIfItReachesNoNodeOfTheJob(t *testing.T) {
	gossip := api.Cluster{Enabled: true, NodeName: "a", Quorum: 2, Peers: []api.Peer{
		{NodeName: "b"}, {NodeName: "c"}, {NodeName: "w", Worker: true, Tags: []string{"web"}},
	}}
	lease := api.Cluster{Enabled: true, NodeName: "a", Quorum: 1, Lease: &api.Lease{}}
	holder := lease
	holder.IsLeader = true
	leader := api.Job{Name: "j", ClusterPolicy: "Leader"}
	onWeb := api.Job{Name: "j", ClusterPolicy: "Leader", Nodes: []string{"web"}}
	for name, c := range map[string]struct {
		cluster   api.Cluster
		jobs      []api.Job
		unreached string
		code      int
	}{
		"a majority":             {gossip, []api.Job{leader}, "c w", base.ExitOK},
		"a minority":             {gossip, []api.Job{leader}, "b c", base.ExitFailed},
		"a minority, EveryNode":  {gossip, []api.Job{{Name: "j", ClusterPolicy: "EveryNode"}}, "b c", base.ExitOK},
		"the tagged node":        {gossip, []api.Job{onWeb}, "c", base.ExitOK},
		"not the tagged node":    {gossip, []api.Job{onWeb}, "w", base.ExitFailed},
		"not the host":           {gossip, []api.Job{{Name: "j", Host: "w"}}, "w", base.ExitFailed},
		"one of two hosts":       {gossip, []api.Job{{Name: "j", Host: "w"}, {Name: "j", Host: "b"}}, "w", base.ExitOK},
		"only a follower":        {lease, []api.Job{leader}, "b", base.ExitFailed},
		"only the lease's owner": {holder, []api.Job{leader}, "b", base.ExitOK},
	} {
		t.Run(name, func(t *testing.T) {
			result := api.ClusterPause{Pause: &api.Pause{}, Unreached: strings.Fields(c.unreached)}
			env := map[string]string{base.EnvAddress: serve(t, map[string]any{
				"/cluster": c.cluster, "/jobs": c.jobs, "/jobs/j": c.jobs[0],
				"/jobs/j/pause": result, "/jobs/j/resume": result, "/pause": result, "/resume": result, "/planned/withdraw": result,
			})}
			for _, line := range []string{"pause j", "pause j -format=json", "resume j", "pause -all", "resume -match j*", "resume j -from 2026-04-01"} {
				r := run(t, env, strings.Fields(line)...)
				assert.Equal(t, c.code, r.code, "exit code of %s\n%s", line, r.err)
				assert.Equal(t, c.code == base.ExitFailed, strings.Contains(r.err, "can run j\nhint: it will still take effect"), "whether %s explains a failure\n%s", line, r.err)
			}
		})
	}
}

func TestResumeRefusesAMisspelledNameThatAPatternMatches(t *testing.T) {
	env := runningAgent(t, "jobs: [{name: backup, command: exit 0, schedule: manual}]")
	run(t, env, "pause", "-all").requireCode(t, base.ExitOK)
	run(t, env, "resume", "bakup").expect(t, base.ExitFailed, nil, []string{`did you mean "backup"?`})
	run(t, env, "resume", "backup").requireCode(t, base.ExitOK)
	assert.Empty(t, pausedJobs(t, env), "paused jobs")
}
