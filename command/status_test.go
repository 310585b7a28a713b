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

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/status"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestStatus(t *testing.T) {
	inDays := func(days int) api.Instant { return api.At(noon.AddDate(0, 0, days)) }
	job := func(conditions ...api.Condition) api.Overview {
		return api.Overview{Jobs: 1, Notable: []api.Job{{Name: "backup", Health: &api.JobHealth{Conditions: conditions}}}}
	}
	failed := api.Condition{Kind: api.ConditionFailing, Detail: "on b: exited with code 3", At: api.At(noon.Add(-5 * time.Minute)),
		Advice: "Once the cause is fixed", Command: "yacron2 run backup"}
	cluster := func(change func(*api.Cluster)) api.Cluster {
		c := threeNodes()
		change(&c)
		return c
	}
	var many []api.Job
	for i := range 60 {
		conditions := []api.Condition{{Kind: api.ConditionOverdue, Detail: fmt.Sprint("limit ", i)}, {Kind: api.ConditionPaused}}
		many = append(many, api.Job{Name: fmt.Sprint("job-", i), Health: &api.JobHealth{Conditions: conditions}})
	}
	for _, c := range []struct {
		path   string
		answer any
		code   int
		want   string
	}{
		{"/overview", job(), base.ExitOK, "All is well."},
		{"/overview", job(api.Condition{Kind: api.ConditionPaused, Detail: "until noon"}), base.ExitOK, "paused  backup\n  until noon"},
		{"/overview", job(api.Condition{Kind: api.ConditionApproval}), base.ExitOK, "1 to approve"},
		{"/overview", job(failed), base.ExitFailed, "failing  backup\n  5m ago on b: exited with code 3\n\nAsk next: yacron2 why backup"},
		{"/overview", job(failed), base.ExitFailed, "fixed: yacron2 run backup"},
		{"/overview", job(api.Condition{Kind: api.ConditionMissed, Detail: "no quorum"}), base.ExitFailed, "missed  backup\n  no quorum"},
		{"/overview", job(api.Condition{Kind: api.ConditionStopped}), base.ExitFailed, "1 stopped"},
		{"/overview", job(api.Condition{Kind: api.ConditionOverdue}), base.ExitFailed, "1 overdue"},
		{"/config/status", `{"failed_on": ["b"]}`, status.ExitTrouble, "The last reload failed on b"},
		{"/problems", []api.OpenProblem{{Node: "w1", Cause: "unknown signer", SelfReported: true}}, status.ExitTrouble, "On w1: unknown signer."},
		{"/problems", []api.OpenProblem{{Node: "w1", Code: api.CodeMemberMissing, Jobs: []string{"dump", "purge"}}}, status.ExitTrouble, "takes over: dump, purge."},
		{"/overview", api.Overview{Notable: many[:3]}, base.ExitFailed, "paused  job-2"},
		{"/overview", api.Overview{Notable: many}, base.ExitFailed, "52 more"},
		{"/cluster", troubled(), status.ExitTrouble, "The cluster is in trouble."},
		{"/cluster", api.Cluster{}, base.ExitOK, "All is well.\n\nJobs "},
		{"/cluster", byLease(), base.ExitOK, "the store is reachable"},
		{"/cluster", api.Cluster{Error: "port in use"}, status.ExitTrouble, "not running: port in use"},
		{"/cluster", cluster(func(c *api.Cluster) { c.Leader = "" }), status.ExitTrouble, "There is no leader"},
		{"/cluster", cluster(func(c *api.Cluster) { c.Peers[0].Status = api.PeerUnknown }), status.ExitTrouble, "(unknown)"},
		{"/cluster", cluster(func(c *api.Cluster) {
			c.Peers[0].CertificateExpires, c.Peers[0].CertificateRenewAt = inDays(3), inDays(-11)
		}), status.ExitTrouble, "expires in 3 days"},
		{"/node", api.Node{Certificates: []api.Certificate{{Use: "web", Expires: inDays(-1), RenewAt: inDays(-15)}}}, status.ExitTrouble, "the certificate of the API has expired"},
		{"/node", api.Node{Certificates: []api.Certificate{{Use: "web", Expires: inDays(15), RenewAt: inDays(1)}}}, base.ExitOK, "expires in 15 days"},
		{"/node", api.Node{Disk: &api.Disk{Free: 1 << 20, Full: true}}, status.ExitTrouble, "nearly full"},
		{"/node", api.Node{Disk: &api.Disk{Error: "read-only file system"}}, status.ExitTrouble, "read-only file system"},
		{"/node", api.Node{Certificates: []api.Certificate{{Use: "web", Expires: inDays(7), RenewAt: inDays(4)}}}, base.ExitOK, "expires in 7 days"},
		{"/cluster", cluster(func(c *api.Cluster) {
			c.Peers[0].CertificateExpires, c.Peers[0].CertificateRenewAt = inDays(7), inDays(4)
		}), base.ExitOK, "All is well."},
		{"/node", api.Node{LogBlocked: true}, status.ExitTrouble, "output is blocked"},
		{"/node", api.Node{NoAlerts: "set onProblem"}, base.ExitOK, "alerts reach nobody: set onProblem"},
		{"/node", api.Node{TooManyHostJobs: true}, status.ExitTrouble, "more than 100,000 jobs"},
		{"/ready", api.Health{Reason: "the agent is stopping"}, status.ExitTrouble, "stopping"},
	} {
		answers := map[string]any{"/cluster": threeNodes(), "/ready": api.Health{OK: true}, "/config/status": api.ConfigStatus{}}
		maps.Copy(answers, map[string]any{c.path: c.answer})
		env := map[string]string{base.EnvAddress: serve(t, answers)}
		run(t, env, "status").expect(t, c.code, []string{c.want}, nil)
		r := run(t, env, "status", "-format=json")
		assert.Equal(t, c.code, r.code, "%s: exit code with JSON; output: %s%s", c.want, r.out, r.err)
		var got status.Overall
		r.decode(t, &got)
		assert.Equal(t, c.code == base.ExitOK, got.State == "ok", "%s: the state %q should agree with the exit code", c.want, got.State)
	}
	run(t, map[string]string{base.EnvAddress: nobody}, "status").expect(t, status.ExitTrouble, nil, []string{"cannot reach an agent"})
	run(t, map[string]string{base.EnvAddress: nobody}, "status", "-format=json").expect(t, status.ExitTrouble, []string{`"state": "trouble"`}, []string{"cannot reach an agent"})
}

func TestStatusFailsIfItCannotReadSomething(t *testing.T) {
	for _, path := range []string{"/overview", "/node", "/problems", "/silences", "/planned", "/removed-runs"} {
		answers := map[string]any{"/cluster": threeNodes(), "/ready": api.Health{OK: true}, "/config/status": api.ConfigStatus{}, path: "<html>"}
		run(t, nil, "status", "-address", serve(t, answers)).expect(t, status.ExitTrouble, nil, []string{path})
	}
}

func TestStatusAdvisesFoldingInALargeCluster(t *testing.T) {
	t.Parallel()
	for members, wantsAdvice := range map[int]bool{10: false, 11: true} {
		large := threeNodes()
		for len(large.Peers) < members-1 {
			large.Peers = append(large.Peers, large.Peers[0])
		}
		answers := map[string]any{
			"/cluster": large, "/node": api.Node{Unfolded: true},
			"/ready": api.Health{OK: true}, "/config/status": api.ConfigStatus{},
		}
		r := run(t, map[string]string{base.EnvAddress: serve(t, answers)}, "status")
		assert.Equal(t, base.ExitOK, r.code, "exit code with %d members", members)
		assert.Equal(t, wantsAdvice, strings.Contains(r.out, "fold: true"), "advice with %d members: %s", members, r.out)
	}
}

func TestStatusShowsALostReportUntilOneArrives(t *testing.T) {
	t.Parallel()
	fixed := filepath.Join(t.TempDir(), "fixed")
	env := runningAgent(t, `jobs: [{name: j, command: exit 0, schedule: "@reboot", onSuccess: {report: {shell: {command: test -d `+fixed+`}}}}]`)
	testutil.Await(t, "the report is lost", func() bool { return run(t, env, "status").code == status.ExitTrouble })
	run(t, env, "report", "test", "j")
	run(t, env, "status").expect(t, status.ExitTrouble, []string{"onSuccess report of j was not delivered by shell"}, nil)
	if err := os.Mkdir(fixed, 0o700); err != nil {
		t.Fatal(err)
	}
	run(t, env, "report", "test", "j")
	run(t, env, "status").expect(t, base.ExitOK, []string{"All is well."}, nil)
}

func TestStatusShowsACrontabThatIsNotUsed(t *testing.T) {
	t.Parallel()
	crontab := filepath.Join(t.TempDir(), "crontab")
	if err := os.WriteFile(crontab, []byte("61 * * * * root true\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, runningAgent(t, "crontabs: {system: ["+crontab+"]}"), "status").expect(t, status.ExitTrouble, []string{"Not in effect:", crontab + ":1: "}, nil)
}

func TestJobThatNoNodeMatches(t *testing.T) {
	t.Parallel()
	const jobs = `jobs: [{name: j, command: exit 0, schedule: "@yearly", nodes: [Web]}]`
	env := runningAgent(t, jobs)
	want := []string{"no node matches nodes: [Web]"}
	run(t, env, "status").expect(t, base.ExitFailed, want, nil)
	run(t, env, "plan", jobsDir(t, jobs)).expect(t, base.ExitOK, []string{"No changes"}, want)
}

func TestFailureLeadsToItsRunAndListsItsSteps(t *testing.T) {
	t.Parallel()
	env := runningAgent(t, `jobs:
- {name: dump, command: exit 1, schedule: manual}
- {name: check, command: exit 0, after: dump}
- {name: upload, command: exit 0, after: check}`)
	run(t, env, "chain", "run", "dump")
	var s status.Overall
	testutil.Await(t, "the failure", func() bool {
		testutil.Must(t, json.Unmarshal([]byte(run(t, env, "status", "-format=json").out), &s))
		return len(s.Failing) > 0
	})
	run(t, env, "status").expect(t, base.ExitFailed, []string{"1 failing\n", "it holds up check, upload"}, nil)
	run(t, env, "why", "dump").expect(t, base.ExitOK, []string{"dump failed: exited with code 1\n", "it holds up check, upload", s.Failing[0].Command}, nil)
}

func TestStatusNotesAnExpiringReusableToken(t *testing.T) {
	cluster := threeNodes()
	cluster.Roster = []api.RosterMember{{Name: cluster.NodeName}}
	inDays := func(days int) api.Instant { return api.At(noon.AddDate(0, 0, days)) }
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{
		"/cluster": cluster, "/ready": api.Health{OK: true}, "/config/status": api.ConfigStatus{},
		"/cluster/invitations": []api.Invitation{
			{Name: "web*", Expires: inDays(6), Confined: true, Reusable: true, Max: 5},
			{Name: "db*", Expires: inDays(8), Confined: true, Reusable: true, Max: 5},
			{Name: "single", Expires: inDays(1)},
		},
	})}
	r := run(t, env, "status")
	r.expect(t, base.ExitOK, []string{"All is well.", "web* expires in 6 days", "invite -confined -reusable -max 5 -ttl 30d 'web*'"}, nil)
	if strings.Count(r.out, "reusable token") != 1 {
		t.Errorf("want one note:\n%s", r.out)
	}
}

func TestAdviceForACrontabAmongTheConfigurationFilesWorks(t *testing.T) {
	t.Parallel()
	crontab := filepath.Join(t.TempDir(), "crontab")
	const command, suffix = "test -d /absent && true", "|| [ $? = 1 ]"
	testutil.Must(t, os.WriteFile(crontab, fmt.Appendf(nil, "@yearly %s\n@yearly %[1]s %s\n", command, suffix), 0o600))
	env := runningAgent(t, "include: ["+crontab+"]")
	run(t, env, "job", "run", "-wait", "crontab:1")
	run(t, env, "status").expect(t, base.ExitFailed, []string{suffix}, nil)
	if r := run(t, env, "job", "run", "-wait", "crontab:2"); r.code != base.ExitOK {
		t.Errorf("the entry still fails with %s: %+v", suffix, r)
	}
}
