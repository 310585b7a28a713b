package command

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestStatus(t *testing.T) {
	inDays := func(days int) api.Instant { return api.At(noon.AddDate(0, 0, days)) }
	job := func(j api.Job) []api.Job {
		j.Name, j.Enabled = "backup", true
		return []api.Job{j}
	}
	failed := &api.Run{Outcome: api.OutcomeFailure, Cause: "exited with code 3", Node: "b", FinishedAt: api.At(noon.Add(-5 * time.Minute))}
	cancelled := &api.Run{Outcome: api.OutcomeCancelled, Firing: inDays(0)}
	cluster := func(change func(*api.Cluster)) api.Cluster {
		c := threeNodes()
		change(&c)
		return c
	}
	var many []api.Job
	for i := range 60 {
		many = append(many, api.Job{Name: fmt.Sprint("job-", i), Enabled: true, Overdue: []string{fmt.Sprint("limit ", i)}, Paused: &api.Pause{Match: "*"}})
	}
	for _, c := range []struct {
		path   string
		answer any
		code   int
		want   string
	}{
		{"/jobs", job(api.Job{}), exitOK, "All is well."},
		{"/jobs", job(api.Job{Paused: &api.Pause{By: "ann"}}), exitOK, "paused  backup  until it is resumed by ann"},
		{"/jobs", job(api.Job{Awaiting: []api.Instant{inDays(-1)}}), exitOK, "1 to approve"},
		{"/jobs", []api.Job{{Name: "off", LastRun: failed}}, exitOK, "All is well."},
		{"/jobs", job(api.Job{LastRun: failed}), exitFailed, "failing  backup  5m ago on b: exited with code 3\n\nAsk next: yacron2 why backup"},
		{"/jobs", job(api.Job{LastRun: &api.Run{Outcome: api.OutcomeSuccess}, FailingOn: []string{"c"}}), exitFailed, "failing  backup  on c"},
		{"/jobs", job(api.Job{Missed: &api.Missed{Firing: inDays(0), Reason: "no quorum"}}), exitFailed, "Z: no quorum"},
		{"/jobs", job(api.Job{LastRun: failed, After: []string{"dump"}}), exitFailed, "fixed: yacron2 job run backup"},
		{"/jobs", job(api.Job{LastRun: &api.Run{Outcome: api.OutcomeFailure, Firing: inDays(0)}, After: []string{"dump"}}), exitFailed, "chain approve backup -again -at 20"},
		{"/jobs", job(api.Job{LastRun: &api.Run{Outcome: api.OutcomeCancelled}}), exitOK, "All is well."},
		{"/jobs", job(api.Job{LastRun: &api.Run{Outcome: api.OutcomeCancelled}, Blocked: true}), exitFailed, "until a manual run succeeds"},
		{"/jobs", job(api.Job{LastRun: &api.Run{Outcome: api.OutcomeCancelled, Attempt: 2}}), exitFailed, "1 failing"},
		{"/jobs", job(api.Job{Waiting: "in use by x on c"}), exitOK, "All is well."},
		{"/jobs", job(api.Job{Waiting: "in use by x on c (unreachable)", WaitsFor: []string{"c"}}), exitFailed, "1 overdue"},
		{"/jobs", job(api.Job{LastRun: cancelled, Command: "x", After: []string{"dump"}}), exitFailed, "chain retry backup -at 20"},
		{"/jobs", job(api.Job{LastRun: cancelled, Command: "x"}), exitOK, "All is well."},
		{"/jobs", job(api.Job{LastRun: cancelled, After: []string{"dump"}}), exitOK, "All is well."},
		{"/jobs", job(api.Job{LastRun: &api.Run{Outcome: api.OutcomeCancelled}, Command: "x", After: []string{"dump"}}), exitOK, "All is well."},
		{"/config/status", `{"failed_on": ["b"]}`, exitTrouble, "The last reload failed on b"},
		{"/problems", []api.OpenProblem{{Node: "w1", Cause: "unknown signer", SelfReported: true}}, exitTrouble, "On w1: unknown signer."},
		{"/problems", []api.OpenProblem{{Node: "w1", Code: api.CodeMemberMissing, Jobs: []string{"dump", "purge"}}}, exitTrouble, "takes over: dump, purge."},
		{"/jobs", many[:3], exitFailed, "paused   job-2"},
		{"/jobs", many, exitFailed, "52 more"},
		{"/cluster", troubled(), exitTrouble, "The cluster is in trouble."},
		{"/cluster", api.Cluster{}, exitOK, "none"},
		{"/cluster", byLease(), exitOK, "the store is reachable"},
		{"/cluster", api.Cluster{Error: "port in use"}, exitTrouble, "not running: port in use"},
		{"/cluster", cluster(func(c *api.Cluster) { c.Leader = "" }), exitTrouble, "There is no leader"},
		{"/cluster", cluster(func(c *api.Cluster) { c.Peers[0].Status = api.PeerUnknown }), exitTrouble, "(unknown)"},
		{"/cluster", cluster(func(c *api.Cluster) { c.Peers[0].CertificateExpires = inDays(3) }), exitTrouble, "expires in 3 days"},
		{"/node", api.Node{Certificates: []api.Certificate{{Use: "web", Expires: inDays(-1)}}}, exitTrouble, "the certificate of the API has expired"},
		{"/node", api.Node{Certificates: []api.Certificate{{Use: "web", Expires: inDays(15)}}}, exitOK, "expires in 15 days"},
		{"/node", api.Node{Disk: &api.Disk{Free: 1 << 20, Full: true}}, exitTrouble, "nearly full"},
		{"/node", api.Node{Disk: &api.Disk{Error: "read-only file system"}}, exitTrouble, "read-only file system"},
		{"/node", api.Node{Certificates: []api.Certificate{{Use: "web", Expires: inDays(7), RenewAt: inDays(4)}}}, exitOK, "expires in 7 days"},
		{"/cluster", cluster(func(c *api.Cluster) {
			c.Peers[0].CertificateExpires, c.Peers[0].CertificateRenewAt = inDays(7), inDays(4)
		}), exitOK, "All is well."},
		{"/node", api.Node{LogBlocked: true}, exitTrouble, "output is blocked"},
		{"/node", api.Node{TooManyHostJobs: true}, exitTrouble, "more than 100,000 jobs"},
		{"/ready", api.Health{Reason: "the agent is stopping"}, exitTrouble, "stopping"},
	} {
		answers := map[string]any{"/cluster": threeNodes(), "/jobs": job(api.Job{}), "/ready": api.Health{OK: true}, "/config/status": api.ConfigStatus{}}
		maps.Copy(answers, map[string]any{c.path: c.answer})
		env := map[string]string{envAddress: serve(t, answers)}
		run(t, env, "status").expect(t, c.code, []string{c.want}, nil)
		r := run(t, env, "status", "-format=json")
		assert.Equal(t, c.code, r.code, "%s: exit code with JSON; output: %s%s", c.want, r.out, r.err)
		var got overall
		r.decode(t, &got)
		assert.Equal(t, c.code == exitOK, got.State == stateOK, "%s: the state %q should agree with the exit code", c.want, got.State)
	}
	run(t, map[string]string{envAddress: nobody}, "status").expect(t, exitTrouble, nil, []string{"cannot reach an agent"})
	run(t, map[string]string{envAddress: nobody}, "status", "-format=json").expect(t, exitTrouble, []string{`"state": "trouble"`}, []string{"cannot reach an agent"})
}

func TestStatusAdvisesFoldingInALargeCluster(t *testing.T) {
	t.Parallel()
	for members, wantsAdvice := range map[int]bool{10: false, 11: true} {
		large := threeNodes()
		for len(large.Peers) < members-1 {
			large.Peers = append(large.Peers, large.Peers[0])
		}
		answers := map[string]any{
			"/cluster": large, "/node": api.Node{Unfolded: true}, "/jobs": []api.Job{},
			"/ready": api.Health{OK: true}, "/config/status": api.ConfigStatus{},
		}
		r := run(t, map[string]string{envAddress: serve(t, answers)}, "status")
		assert.Equal(t, exitOK, r.code, "exit code with %d members", members)
		assert.Equal(t, wantsAdvice, strings.Contains(r.out, "fold: true"), "advice with %d members: %s", members, r.out)
	}
}

func TestStatusShowsALostReportUntilOneArrives(t *testing.T) {
	t.Parallel()
	fixed := filepath.Join(t.TempDir(), "fixed")
	env := runningAgent(t, `jobs: [{name: j, command: exit 0, schedule: "@reboot", onSuccess: {report: {shell: {command: test -d `+fixed+`}}}}]`)
	testutil.Await(t, "the report is lost", func() bool { return run(t, env, "status").code == exitTrouble })
	run(t, env, "report", "test", "j")
	run(t, env, "status").expect(t, exitTrouble, []string{"onSuccess report of j was not delivered by shell"}, nil)
	if err := os.Mkdir(fixed, 0o700); err != nil {
		t.Fatal(err)
	}
	run(t, env, "report", "test", "j")
	run(t, env, "status").expect(t, exitOK, []string{"All is well."}, nil)
}

func TestStatusShowsACrontabThatIsNotUsed(t *testing.T) {
	t.Parallel()
	crontab := filepath.Join(t.TempDir(), "crontab")
	if err := os.WriteFile(crontab, []byte("61 * * * * root true\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, runningAgent(t, "crontabs: {system: ["+crontab+"]}"), "status").expect(t, exitTrouble, []string{"Not in effect:", crontab + ":1: "}, nil)
}

func TestStatusListsAPauseOfTheConnectedNodeTwice(t *testing.T) {
	pausedOnANode := &api.JobHealth{Conditions: []api.Condition{{Kind: api.ConditionNodePause}}}
	var s overall
	s.addJobs(overviewOf([]api.Job{{Name: "here", Paused: &api.Pause{}, Health: pausedOnANode}, {Name: "there", Health: pausedOnANode}}), noon)
	got := s.forJSON()
	require.Len(t, got.Paused, 1, "paused jobs")
	assert.Equal(t, "here", got.Paused[0].Job, "paused job")
	assert.Len(t, got.NodePauses, 2, "pauses on single nodes")
}

func TestJobThatNoNodeMatches(t *testing.T) {
	t.Parallel()
	const jobs = `jobs: [{name: j, command: exit 0, schedule: "@yearly", nodes: [Web]}]`
	env := runningAgent(t, jobs)
	want := []string{"no node matches nodes: [Web]"}
	run(t, env, "status").expect(t, exitFailed, want, nil)
	run(t, env, "plan", jobsDir(t, jobs)).expect(t, exitOK, []string{"No changes"}, want)
}

func TestFailureLeadsToItsRunAndListsItsSteps(t *testing.T) {
	t.Parallel()
	env := runningAgent(t, `jobs:
- {name: dump, command: exit 1, schedule: manual}
- {name: check, command: exit 0, after: dump}
- {name: upload, command: exit 0, after: check}`)
	run(t, env, "chain", "run", "dump")
	var s overall
	testutil.Await(t, "the failure", func() bool {
		testutil.Must(t, json.Unmarshal([]byte(run(t, env, "status", "-format=json").out), &s))
		return len(s.Failing) > 0
	})
	run(t, env, "status").expect(t, exitFailed, []string{"1 failing\n", "it holds up check, upload"}, nil)
	run(t, env, "why", "dump").expect(t, exitOK, []string{"job logs dump -run " + s.Failing[0].RunID + "\n"}, nil)
}

func TestStatusNotesAnExpiringReusableToken(t *testing.T) {
	cluster := threeNodes()
	cluster.Roster = []api.RosterMember{{Name: cluster.NodeName}}
	inDays := func(days int) api.Instant { return api.At(noon.AddDate(0, 0, days)) }
	env := map[string]string{envAddress: serve(t, map[string]any{
		"/cluster": cluster, "/jobs": []api.Job{}, "/ready": api.Health{OK: true}, "/config/status": api.ConfigStatus{},
		"/cluster/invitations": []api.Invitation{
			{Name: "web*", Expires: inDays(6), Confined: true, Reusable: true, Max: 5},
			{Name: "db*", Expires: inDays(8), Confined: true, Reusable: true, Max: 5},
			{Name: "single", Expires: inDays(1)},
		},
	})}
	r := run(t, env, "status")
	r.expect(t, exitOK, []string{"All is well.", "web* expires in 6 days", "invite -confined -reusable -max 5 -ttl 30d 'web*'"}, nil)
	if strings.Count(r.out, "reusable token") != 1 {
		t.Errorf("want one note:\n%s", r.out)
	}
}

func TestAdviceForACrontabAmongTheConfigurationFilesWorks(t *testing.T) {
	t.Parallel()
	crontab := filepath.Join(t.TempDir(), "crontab")
	for command, suffix := range map[string]string{"sh -c 'echo done >&2'": "2>&1", "test -d /absent && true": "|| [ $? = 1 ]"} {
		testutil.Must(t, os.WriteFile(crontab, fmt.Appendf(nil, "@yearly %s\n@yearly %[1]s %s\n", command, suffix), 0o600))
		env := runningAgent(t, "include: ["+crontab+"]")
		run(t, env, "job", "run", "-wait", "crontab:1")
		run(t, env, "status").expect(t, exitFailed, []string{suffix}, nil)
		if r := run(t, env, "job", "run", "-wait", "crontab:2"); r.code != exitOK {
			t.Errorf("%s still fails with %s: %+v", command, suffix, r)
		}
	}
}
