//go:build unix

package agentsim

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestConfinedWorkerShowsOnlyItsHost(t *testing.T) {
	inPlaces(t, "confined", func(f *fleet) {
		n := f.victim
		for _, request := range []string{
			"GET /audit", "GET /config/jobs", "GET /jobs/safe/why", "GET /runs?node=" + f.spare.name,
			"POST /drain", "POST /pause?match=*", "POST /jobs/every/pause?scope=cluster", "POST /jobs/safe/decision",
			"POST /jobs/every/start?node=" + f.spare.name,
		} {
			method, path, _ := strings.Cut(request, " ")
			assert.ErrorContains(f.t, n.running.call(method, path, nil, nil), api.CodeAskVoter, "answer to %s", request)
		}
		if jobs := get[[]api.Job](n, "/jobs?scope=cluster"); slices.ContainsFunc(jobs, func(j api.Job) bool { return j.Name == safeJob }) {
			f.t.Errorf("it lists %s", safeJob)
		}
		n.mustPost("/jobs/local/start", nil)
		f.spare.mustPost("/jobs/local/start?node="+n.name, nil)
		testutil.Must(f.t, n.running.call(http.MethodGet, "/jobs/leader-own/why?scope=cluster", nil, nil))

		audited := get[api.Audit](f.spare, "/audit").Jobs
		hasRun := func(j api.JobAudit) bool { return j.Name == "local" && j.Ran > 0 }
		if !slices.ContainsFunc(audited, hasRun) || slices.ContainsFunc(audited, func(j api.JobAudit) bool { return len(j.Findings) > 0 }) {
			f.t.Errorf("the audit has %+v", audited)
		}
	})
}

func TestJobThatNamesAConfinedWorkerHasNoHost(t *testing.T) {
	inPlaces(t, "confined", func(f *fleet) {
		f.setOnlyJob(object{"schedule": notDue, "command": "0", "nodes": []string{f.victim.name}})
		f.expectOpen(6*time.Minute, "no-node j")
		f.victim.expectProblems()
		if health := get[api.Why](f.spare, "/jobs/j/why?scope=cluster").Health; len(health.Withheld) != 1 {
			f.t.Errorf("why has %+v", health)
		}
	})
}

// A voter cannot dial it, so no attempt fails.
func TestConfinedWorkerStaysMissingAfterAVoterRestarts(t *testing.T) {
	inPlaces(t, "confined", func(f *fleet) {
		f.setOnlyJob(object{"schedule": notDue, "command": "0", "nodes": []string{ownTag}})
		sleep(time.Minute)
		f.powerOff()
		f.spare.shutDown()
		f.spare.start()
		f.expectOpen(7*time.Minute, "member-missing "+f.victim.name+" j")
	})
}

// withTransientWorker runs a script on a fleet whose confined victim is removed after eight minutes.
func withTransientWorker(t *testing.T, script func(*fleet)) {
	testutil.Long(t, "a cluster takes seconds")
	playFleet(t, place{setup: setup{size: 5, joins: true}, worker: true, untrusted: true, removeAfter: 8 * time.Minute}, script)
}

func TestAbsenceIsNoProblemAndRemovalIsSentOnce(t *testing.T) {
	withTransientWorker(t, func(f *fleet) {
		f.setOnlyJob(object{"schedule": everyMinute, "command": "0", "clusterPolicy": everyNode, "sla": object{"lateAfterSeconds": 60}, "onLate": hook()})
		f.victim.writeCrontab(everyMinute)
		testutil.Must(f.t, f.victim.reload())
		sleep(2 * time.Minute)
		f.powerOff()
		f.expectOpen(7 * time.Minute)

		sleep(70 * time.Minute)
		f.spare.expectProblems()
		var all []report
		f.locked(func() { all = slices.Clone(f.reports) })
		if len(all) != 1 || !(kind{name: crontabEntry}).isNamedIn(all[0].Problems) {
			f.t.Errorf("the receiver has %v", all)
		}
	})
}

func TestJobWhoseHostsAreAllAwayIsAProblem(t *testing.T) {
	withTransientWorker(t, func(f *fleet) {
		f.setOnlyJob(object{"schedule": notDue, "command": "0", "nodes": []string{ownTag}})
		sleep(time.Minute)
		f.powerOff()
		f.expectOpen(7*time.Minute, "host-down j")
		f.expectOpen(3*time.Minute, "no-node j")
		if sent := f.received("onProblem"); len(sent) != 1 {
			f.t.Errorf("onProblem has sent %v", sent)
		}
	})
}

func TestFleetListsTheJobsThatAConfinedWorkerDoesNotGet(t *testing.T) {
	inPlaces(t, "confined", func(f *fleet) {
		nodes := get[api.Fleet](f.spare, "/fleet").Nodes
		i := slices.IndexFunc(nodes, func(n api.FleetNode) bool { return string(n.NodeName) == f.victim.name })
		require.NotEqual(f.t, -1, i, "index of the worker")
		jobs := nodes[i].Jobs
		assert.NotNil(f.t, jobs["leader-own"].Last, "last run of the worker's own job")
		assert.Equal(f.t, api.JobSummary{Enabled: true, ScheduledIn: new(40.0)}, jobs[safeJob], "summary of a voter's job")
	})
}

func TestAlertOfAMissingHostListsItsActiveJobs(t *testing.T) {
	testutil.Long(t, "a cluster takes seconds")
	playJobs(t, places[3], []object{sharedJob("shared", object{"schedule": notDue})}, func(f *fleet) {
		own := object{"schedule": notDue, "command": "0", "clusterPolicy": localPolicy}
		f.victim.write("own.yaml", object{"jobs": []object{
			edited(own, object{"name": "active"}), edited(own, object{"name": "disabled", "enabled": false}),
		}})
		testutil.Must(f.t, f.victim.reload())
		sleep(10 * time.Second)
		f.victim.crash(false)
		sleep(7 * time.Minute)

		sent := f.sentProblems()
		if assert.Len(f.t, sent, 1, "alerts") {
			assert.Equal(f.t, []string{"active"}, sent[0].Jobs, "jobs of the missing host")
		}
	})
}
