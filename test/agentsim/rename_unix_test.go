//go:build unix

package agentsim

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// naming is a version of the names of all jobs. A job is called by its first name and a suffix.
type naming struct {
	what   string
	suffix string
	former *string // the suffix of the name in renamedFrom; nil without that key
}

var (
	firstNames = naming{what: "the first names"}
	renamed    = naming{"a rename", "-v2", new("")}
	keyRemoved = naming{"the removal of the key", "-v2", nil}

	// namings are deployed one after the other. They end with the names of renamed.
	namings = []naming{
		renamed,
		{"a second rename", "-v3", new("-v2")},
		{"the removal of the key", "-v3", nil},
		{"a rollback", "", nil},
		renamed,
	}
)

const clusterPlaces, allPlaces = "voter worker confined lease", "single " + clusterPlaces

// firstName returns the name of a job without the suffix of its naming.
func firstName(job string) string {
	first, _, _ := strings.Cut(job, "-v")
	return first
}

// file returns a job file with these names, also in after. In place of its parameters, a step names the job whose value it gets.
func (n naming) file(jobs ...object) object {
	var list []object
	for _, j := range jobs {
		name := j["name"].(string)
		j = edited(j, object{"name": name + n.suffix})
		if n.former != nil {
			j["renamedFrom"] = name + *n.former
		}
		if before, isStep := j["after"].([]string); isStep {
			j["after"] = strings.Fields(strings.Join(before, n.suffix+" ") + n.suffix)
		}
		if source, hasValue := j["parameters"].(string); hasValue {
			j["parameters"] = []object{{"name": valuePrefix + source, "from": source + n.suffix}}
		}
		list = append(list, j)
	}
	return object{"jobs": list, "limits": object{limit: 1}}
}

// giveJobs writes a job file to some nodes, one after the other. Those that are up reload it.
func (f *fleet) giveJobs(file object, nodes ...*node) {
	for _, n := range nodes {
		n.write("jobs.yaml", file)
		if n.up() {
			testutil.Must(f.t, n.reload())
			sleep(time.Second)
		}
	}
}

// playRenames runs a script in each of the named places, on a fleet without jobs.
func playRenames(t *testing.T, names string, script func(*fleet, *terminal)) {
	for _, p := range places {
		if slices.Contains(strings.Fields(names), p.name) {
			t.Run(p.name, func(t *testing.T) {
				if p.size > 1 {
					testutil.Long(t, "a cluster takes seconds")
				}
				term := newTerminal(t)
				term.pause = 100 * time.Millisecond
				playJobs(t, p, []object{}, func(f *fleet) { script(f, term) })
			})
		}
	}
}

// jobOn returns a job that is due in some minutes of the hour. In a cluster, it selects the nodes with a tag.
func (f *fleet) jobOn(tag, name, minutes string, keys object) object {
	j := object{"name": name, "schedule": minutes + " * * * *", "command": "1000"}
	if f.spare != nil {
		j["nodes"] = []string{tag}
	}
	return edited(j, keys)
}

// sleepUntil waits until a time after the beginning, which is a full hour.
func (f *fleet) sleepUntil(minute, second time.Duration) {
	sleep(time.Until(f.began.Add(minute*time.Minute + second*time.Second)))
}

// minute returns a minute after the beginning, for a command or a request.
func (f *fleet) minute(n time.Duration) string {
	return f.began.Add(n * time.Minute).UTC().Format(time.RFC3339)
}

// runsOf returns the processes of a job under all its names.
func (f *fleet) runsOf(job string) (list []*process) {
	f.locked(func() { list = slices.Clone(f.processes) })
	return slices.DeleteFunc(list, func(p *process) bool { return firstName(p.job) != job })
}

// startsOfJob describes those processes. "3" is the firing of minute 3, and "3@9" is an attempt of it that began in minute 9.
func (f *fleet) startsOfJob(job string) string {
	var starts []string
	for _, p := range f.runsOf(job) {
		text := fmt.Sprint(p.firing.Minute())
		if began := p.result.StartedAt.Minute(); began != p.firing.Minute() {
			text += fmt.Sprint("@", began)
		}
		starts = append(starts, text)
	}
	return strings.Join(starts, " ")
}

// alertsOf describes the messages of onProblem about a job: "+3" begins a problem in minute 3, and "-9" ends one in minute 9.
func (f *fleet) alertsOf(job string) string {
	var alerts []string
	for _, r := range f.received("onProblem") {
		if slices.ContainsFunc(r.Problems, func(p problem) bool { return firstName(p.Job) == job }) {
			alerts = append(alerts, fmt.Sprint(map[bool]string{false: "+", true: "-"}[r.Recovered], r.at.Minute()))
		}
	}
	return strings.Join(alerts, " ")
}

// expectHistory checks that a node shows all finished runs of a job under its present name, and no others.
func (f *fleet) expectHistory(n *node, name, when string) {
	var want, ofJob, inSearch []string
	for _, p := range f.runsOf(firstName(name)) {
		if !p.wasRunningAt(time.Now()) {
			want = append(want, p.id)
		}
	}
	for _, r := range get[api.Runs](n, "/jobs/"+name+"/runs?scope=cluster").Runs {
		ofJob = append(ofJob, r.ID)
	}
	for _, r := range get[api.RunPage](n, "/runs?status=success&job="+name).Runs {
		inSearch = append(inSearch, r.Run.ID)
	}
	assert.ElementsMatch(f.t, want, ofJob, "runs of %s on %s after %s", name, n, when)
	assert.ElementsMatch(f.t, want, inSearch, "runs that %s finds for %s after %s", n, name, when)
}

// expectAudit checks that the audit of each voter lists a job once, under its present name, and accounts for all its runs.
func (f *fleet) expectAudit(name string) {
	for _, n := range f.voters() {
		jobs := get[api.Audit](n, "/audit").Jobs
		jobs = slices.DeleteFunc(jobs, func(j api.JobAudit) bool { return firstName(j.Name) != firstName(name) })
		if assert.Len(f.t, jobs, 1, "entries for %s in the audit of %s", name, n) {
			assert.Equal(f.t, name, jobs[0].Name, "name in the audit of %s", n)
			assert.Len(f.t, f.runsOf(firstName(name)), int(jobs[0].Ran), "runs of %s, compared with the audit of %s", name, n)
			assert.Empty(f.t, jobs[0].Findings, "findings about %s on %s", name, n)
		}
	}
}

// Each job begins something in minute 3 or earlier. The namings are deployed in the minutes 4 to 8, and the jobs go on in minute 10.
func TestRenameChangesOnlyTheName(t *testing.T) {
	cases := []struct {
		job, minutes   string
		keys           object
		first          time.Duration // how long its first run lasts
		failures       int           // of its first runs
		starts, alerts string
	}{
		{job: "history", minutes: "3-10", starts: "3 4 5 6 7 8 9 10"},
		{job: "retry", minutes: "3", keys: object{"onFailure": retries(1, 420)}, failures: 1, starts: "3 3@10"},
		{job: "backlog", minutes: "1,2", keys: object{"onMissed": "run-all", "startingDeadline": 1}, first: 8 * time.Minute, starts: "1@2 2@10"},
		{job: "forbid", minutes: "3-11", keys: object{"concurrencyPolicy": "Forbid"}, first: 450 * time.Second, starts: "3 11"},
		{job: "has-slot", minutes: "3", keys: object{"uses": []string{limit}}, first: 450 * time.Second, starts: "3"},
		{job: "needs-slot", minutes: "4", keys: object{"uses": []string{limit}}, starts: "4@10"},
		{job: "paused", minutes: "3-11", starts: "3 11"},
		{job: "paused-by-pattern", minutes: "3-11", starts: "3"},
		{job: "paused-later", minutes: "3-11", starts: "3 4 5 11"},
		{job: "silenced", minutes: "3", failures: 1, starts: "3"},
		{job: "failed", minutes: "3,10", failures: 1, starts: "3 10", alerts: "+3 -10"},
		{job: "overdue", minutes: "3,10", keys: object{"sla": object{"maxTimeSinceSuccessSeconds": 200}}, starts: "3 10", alerts: "+6 -10"},
		{job: "counted", minutes: "3,5,10", keys: object{"sla": object{"maxConsecutiveFailures": 2}}, failures: 3, starts: "3 5 10", alerts: "+10"},
	}
	playRenames(t, allPlaces, func(f *fleet, term *terminal) {
		jobs := []object{
			{"name": "fetch", "schedule": "3 * * * *", "command": "0"},
			{"name": "gate", "after": []string{"fetch"}, "approval": true},
			{"name": "ship", "after": []string{"gate"}, "command": "0", "parameters": "fetch"},
		}
		for _, c := range cases {
			tag := ownTag
			if f.victim.confined && c.keys["uses"] != nil { // A confined worker cannot use a shared limit.
				tag = safeTag
			}
			jobs = append(jobs, f.jobOn(tag, c.job, c.minutes, c.keys))
		}
		f.behave = func(a attempt) (milliseconds, failsOneIn uint32) {
			for _, c := range cases {
				switch earlier := len(f.runsOf(c.job)); {
				case c.job != firstName(a.job):
				case earlier < c.failures:
					return 1000, 1
				case earlier == 0:
					return uint32(c.first.Milliseconds()), 0
				}
			}
			return 1000, 0
		}
		desk := f.voters()[len(f.voters())-1]
		f.giveJobs(firstNames.file(jobs...), f.hosts...)
		f.sleepUntil(0, 55)
		f.whileAllAreDown(func() { f.sleepUntil(2, 5) }) // for the backlog
		term.expect(desk, "silence -for 1h silenced", 0)
		f.sleepUntil(3, 10)
		term.expect(desk, "pause -for 1h paused", 0)
		term.expect(desk, "pause -for 1h -match *-by-pattern", 0)
		term.expect(desk, "pause -for 5m paused-later -from "+strings.Replace(f.minute(5), ":00Z", ":30Z", 1), 0)

		for i, n := range namings {
			f.sleepUntil(time.Duration(4+i), 20)
			f.giveJobs(n.file(jobs...), f.hosts...)
			sleep(20 * time.Second)
			for _, voter := range f.voters() {
				f.expectHistory(voter, "history"+n.suffix, n.what)
				assert.Empty(f.t, get[[]api.RemovedRun](voter, "/removed-runs"), "runs of removed jobs on %s after %s", voter, n.what)
			}
		}

		f.sleepUntil(10, 20)
		term.expect(desk, "resume paused-v2", 0)
		desk.mustPost("/jobs/gate-v2/decision", api.DecisionRequest{Decision: api.Approve})
		term.run(desk, "yacron2 run history-v2 -node owner -from "+f.minute(3)+" -to "+f.minute(9)) // It must not repeat a firing.
		f.sleepUntil(12, 30)
		for _, c := range cases {
			assert.Equal(f.t, c.starts, f.startsOfJob(c.job), "starts of %s", c.job)
			assert.Equal(f.t, c.alerts, f.alertsOf(c.job), "alerts of %s", c.job)
		}
		f.expectAudit("history-v2")
		require.Equal(f.t, "3@10", f.startsOfJob("ship"), "starts of the step after the approval")
		assert.Equal(f.t, map[string]string{"fetch": f.runsOf("fetch")[0].id}, f.runsOf("ship")[0].received, "values of that step")
	})
}

// whileAllAreDown stops all agents, calls do, and starts them again.
func (f *fleet) whileAllAreDown(do func()) {
	for _, n := range f.hosts {
		n.crash(false)
	}
	do()
	for _, n := range f.hosts {
		n.start()
	}
	sleep(20 * time.Second)
}

// The owner is cut off, and gets each naming two firings before or after the other nodes. Its substitute is restarted
// when the cut ends, so that the owner decides first.
func TestNoFiringStartsUnderTwoNames(t *testing.T) {
	for order, ownerFirst := range map[string]bool{"owner first": true, "owner last": false} {
		t.Run(order, func(t *testing.T) {
			playRenames(t, clusterPlaces, func(f *fleet, _ *terminal) {
				first := f.jobOn(sharedTag, "first", "1-15", object{"onMissed": "run-all"})
				step := object{"name": "step", "after": []string{"first"}, "command": "0", "nodes": first["nodes"]}
				alone := edited(first, object{"name": "alone"})
				early, late := f.hosts[:1], f.hosts[1:]
				if !ownerFirst {
					early, late = late, early
				}
				f.giveJobs(firstNames.file(alone, first, step), f.hosts...)
				for i, n := range namings {
					f.sleepUntil(time.Duration(1+3*i), 20)
					heal := f.victim.disconnect()
					f.giveJobs(n.file(alone, first, step), early...)
					sleep(2 * time.Minute)
					f.spare.shutDown()
					heal()
					sleep(3 * time.Second)
					f.giveJobs(n.file(alone, first, step), f.spare)
					f.spare.start()
					sleep(10 * time.Second)
					f.giveJobs(n.file(alone, first, step), late...)
				}
				f.sleepUntil(18, 0)
				for _, job := range []string{"alone", "first", "step"} {
					starts := map[int]int{}
					for _, p := range f.runsOf(job) {
						starts[p.firing.Minute()]++
					}
					assert.Equal(f.t, slices.Repeat([]int{1}, 15), slices.Collect(maps.Values(starts)), "starts of each firing of %s: %s", job, f.startsOfJob(job))
					f.expectAudit(job + renamed.suffix)
				}
			})
		})
	}
}

// The other nodes already have a record with the new name. They must not conclude that it belongs to a deleted job.
func TestRunUnderANewNameBeforeOtherNodesLoadIt(t *testing.T) {
	playRenames(t, "voter lease", func(f *fleet, term *terminal) {
		job := f.jobOn(sharedTag, "backup", "1", nil)
		f.giveJobs(firstNames.file(job), f.hosts...)
		f.sleepUntil(2, 0)
		heal := f.victim.disconnect()
		sleep(time.Minute)
		f.giveJobs(renamed.file(job), f.victim)
		term.expect(f.victim, "run backup-v2", 0)
		f.victim.shutDown()
		f.giveJobs(firstNames.file(job), f.victim) // This keeps it from storing the rename.
		heal()
		f.victim.start()
		sleep(time.Minute)

		f.giveJobs(renamed.file(job), f.hosts...)
		sleep(time.Minute)
		for _, voter := range f.voters() {
			f.expectHistory(voter, "backup-v2", renamed.what)
		}
	})
}

// The victim, which is not the sender of onProblem, gets a rename before or after the other nodes. Meanwhile one job has an
// undone firing there, and another job fails there and recovers.
func TestAlertsOfAHostThatHasOtherNames(t *testing.T) {
	for _, victimIsFirst := range []bool{true, false} {
		t.Run(fmt.Sprint("victim first ", victimIsFirst), func(t *testing.T) {
			playRenames(t, clusterPlaces, func(f *fleet, _ *terminal) {
				jobs := []object{
					f.jobOn(ownTag, "undone", "2-59", object{"clusterPolicy": everyNode, "onMissed": "run-all"}),
					f.jobOn(ownTag, "failing", "2-59", object{"clusterPolicy": everyNode}),
				}
				f.behave = func(a attempt) (milliseconds, failsOneIn uint32) {
					failsIn := map[string]int{"undone": 2, "failing": 8}[firstName(a.job)]
					if a.firing.Minute() == failsIn {
						return 1000, 1
					}
					return 1000, 0
				}
				f.giveJobs(firstNames.file(jobs...), f.hosts...)
				f.victim.shutDown() // The oldest process is the sender.
				f.victim.start()
				f.sleepUntil(6, 20)
				before := f.alertsOf("undone")
				require.NotEmpty(f.t, before, "alerts of the job with an undone firing")

				first, last := f.hosts[:1], f.hosts[1:]
				if !victimIsFirst {
					first, last = last, first
				}
				f.giveJobs(renamed.file(jobs...), first...)
				f.sleepUntil(14, 20)
				f.giveJobs(renamed.file(jobs...), last...)
				f.sleepUntil(17, 20)
				assert.Equal(f.t, before, f.alertsOf("undone"), "alerts of the job with an undone firing")
				assert.Equal(f.t, "+8 -9", f.alertsOf("failing"), "alerts of the job that has failed")
			})
		})
	}
}

func TestFiringDuringTheDeploymentOfARenameIsCaughtUp(t *testing.T) {
	playRenames(t, allPlaces, func(f *fleet, _ *terminal) {
		job := f.jobOn(ownTag, "backup", "1,3,5,7,9,11", object{"onMissed": "run-once"})
		f.giveJobs(firstNames.file(job), f.hosts...)
		for i, n := range namings {
			f.sleepUntil(time.Duration(2+2*i), 55)
			f.whileAllAreDown(func() {
				f.giveJobs(n.file(job), f.hosts...)
				sleep(70 * time.Second)
			})
		}
		f.sleepUntil(13, 0)
		assert.Equal(f.t, "1 3@4 5@6 7@8 9@10 11@12", f.startsOfJob("backup"), "starts")
	})
}

func TestFiringThatWaitsForAFailoverSurvivesARename(t *testing.T) {
	playRenames(t, clusterPlaces, func(f *fleet, _ *terminal) {
		job := f.jobOn(sharedTag, "invoices", "2", object{"startingDeadline": 55})
		f.giveJobs(firstNames.file(job), f.hosts...)
		f.sleepUntil(1, 59)
		heal := f.victim.disconnect()
		sleep(2 * time.Second)
		f.giveJobs(renamed.file(job), f.hosts...)
		sleep(time.Minute)
		heal()
		sleep(time.Minute)
		assert.Equal(f.t, "2", f.startsOfJob("invoices"), "starts")
	})
}

// The round has left the recent history when the branch that has succeeded is renamed.
func TestRepairOfAnOldRoundAfterARenameRunsTheJoin(t *testing.T) {
	playRenames(t, allPlaces, func(f *fleet, term *terminal) {
		testutil.Long(f.t, "the chain has 60 rounds")
		jobs := []object{
			f.jobOn(ownTag, "fetch", "", object{"schedule": "*/2 1,2 * * * * *", "command": "0"}),
			f.jobOn(ownTag, "left", "", object{"after": []string{"fetch"}}),
			f.jobOn(ownTag, "right", "", object{"after": []string{"fetch"}}),
			f.jobOn(ownTag, "publish", "", object{"after": []string{"left", "right"}}),
		}
		for _, step := range jobs[1:] {
			delete(step, "schedule")
		}
		round := f.began.Add(time.Minute)
		f.behave = func(a attempt) (milliseconds, failsOneIn uint32) {
			if a.job == "left" && len(f.runsOf("left")) == 0 {
				return 100, 1
			}
			return 100, 0
		}
		f.giveJobs(firstNames.file(jobs...), f.hosts...)
		f.sleepUntil(3, 30)
		f.giveJobs(renamed.file(jobs...), f.hosts...)
		sleep(20 * time.Second)
		term.expect(f.voters()[0], "chain retry fetch-v2 -at "+f.minute(1), 0)
		sleep(20 * time.Second)
		for job, want := range map[string]int{"fetch": 1, "left": 2, "right": 1, "publish": 1} {
			inRound := slices.DeleteFunc(f.runsOf(job), func(p *process) bool { return !p.firing.Equal(round) })
			assert.Len(f.t, inRound, want, "runs of %s in the round", job)
		}
	})
}

// The new owner has an empty disk, and never sees renamedFrom. The former owner leaves the pool during its run, and dies later.
func TestNewNodeContinuesARenamedJob(t *testing.T) {
	playRenames(t, clusterPlaces, func(f *fleet, term *terminal) {
		jobs := []object{
			f.jobOn(ownTag, "forbid", "1-7", object{"concurrencyPolicy": "Forbid", "command": "3600000", "lostAfter": 20, "killTimeout": 1}),
			f.jobOn(ownTag, "history", "1,4", nil),
			f.jobOn(ownTag, "paused", "2-7", nil),
		}
		f.giveJobs(firstNames.file(jobs...), f.hosts...)
		term.expect(f.spare, "pause -for 1h paused", 0)
		f.sleepUntil(1, 10)
		f.giveJobs(renamed.file(jobs...), f.hosts...)
		f.sleepUntil(2, 10)
		f.giveJobs(keyRemoved.file(jobs...), f.hosts...)

		old, successor := f.victim, f.nodes[len(f.nodes)-1]
		f.tagVictim(sharedTag)
		testutil.Must(f.t, old.reload())
		successor.worker, successor.confined = old.worker, old.confined
		f.victim, f.jobs = successor, keyRemoved.file(jobs...)["jobs"].([]object)
		f.equip(successor)
		f.enter(successor, f.spare)

		f.sleepUntil(5, 30)
		assert.Equal(f.t, "1", f.startsOfJob("forbid"), "starts during the run on the former owner")
		old.disconnect()
		old.crash(false)
		f.sleepUntil(7, 30)
		assert.Regexp(f.t, "^1 [67]$", f.startsOfJob("forbid"), "starts after the former owner has died")
		assert.Empty(f.t, f.startsOfJob("paused"), "starts of the paused job")
		assert.Equal(f.t, "1 4", f.startsOfJob("history"), "starts of the job with short runs")
		f.expectHistory(f.spare, "history-v2", keyRemoved.what)
		if !successor.confined {
			f.expectHistory(successor, "history-v2", keyRemoved.what)
		}
	})
}

func TestLeaseStoreRemembersARenameWithoutAnyDisk(t *testing.T) {
	playRenames(t, "lease", func(f *fleet, _ *terminal) {
		jobs := []object{
			f.jobOn(ownTag, "all", "1-5", object{"onMissed": "run-all", "startingDeadline": 1}),
			f.jobOn(ownTag, "retry", "1", object{"command": "1000 1", "onFailure": retries(1, 240)}),
		}
		f.giveJobs(firstNames.file(jobs...), f.hosts...)
		f.sleepUntil(1, 20)
		f.giveJobs(renamed.file(jobs...), f.hosts...)
		f.sleepUntil(2, 20)
		for _, n := range f.hosts {
			n.crash(true)
		}
		f.whileAllAreDown(func() {
			f.giveJobs(keyRemoved.file(jobs...), f.hosts...)
			f.sleepUntil(4, 5)
		})
		f.sleepUntil(5, 30)
		assert.Equal(f.t, "1 2 3@4 4 5", f.startsOfJob("all"), "starts of the job that catches up")
		assert.Equal(f.t, "1 1@5", f.startsOfJob("retry"), "starts of the job with a retry")
	})
}

func TestFormerNameBesideItsSuccessorIsANewJob(t *testing.T) {
	playRenames(t, allPlaces, func(f *fleet, term *terminal) {
		const limitedToken = "token-for-the-former-name"
		desk := f.voters()[0]
		desk.write("web.yaml", object{"web": object{"listen": []string{}, "tokens": []object{
			{"name": "admin", "scope": "admin", "value": token},
			{"name": "team", "scope": "read", "value": limitedToken, "jobs": []string{"purge"}},
		}}})
		job := f.jobOn(ownTag, "purge", "1-4", nil)
		f.giveJobs(firstNames.file(job), f.hosts...)
		f.sleepUntil(1, 10)
		require.Len(f.t, f.runsOf("purge"), 1, "runs before the rename")
		oldRun := f.runsOf("purge")[0].id
		expectHidden := func(when string) {
			assert.Equal(f.t, http.StatusNotFound, desk.getWith(limitedToken, "/jobs/purge-v2").Code, "status for the renamed job %s", when)
			for _, path := range []string{"/jobs?scope=cluster", "/runs", "/runs?job=purge", "/jobs/purge/runs?scope=cluster", "/jobs/purge-v2/runs?scope=cluster"} {
				assert.NotContains(f.t, desk.getWith(limitedToken, path).Body.String(), oldRun, "%s with the limited token %s", path, when)
			}
			assert.Equal(f.t, http.StatusNotFound, desk.getWith(limitedToken, "/jobs/purge/runs/"+oldRun).Code, "status for the old run %s", when)
		}
		require.Equal(f.t, http.StatusOK, desk.getWith(limitedToken, "/jobs/purge/runs/"+oldRun).Code, "status for the run before the rename")
		term.expect(desk, "pause -for 1h purge", 0)
		f.giveJobs(renamed.file(job), f.hosts...)
		f.sleepUntil(2, 10)
		expectHidden("after the rename")

		withFormerName := func(n naming) object { return object{"jobs": append(n.file(job)["jobs"].([]object), job)} }
		desk.write("jobs.yaml", withFormerName(renamed))
		require.ErrorContains(f.t, desk.reload(), "renamedFrom", "reload while the key names the new job")
		f.giveJobs(withFormerName(keyRemoved), f.hosts...)
		f.sleepUntil(4, 30)
		assert.Equal(f.t, "1 3 4", f.startsOfJob("purge"), "starts under both names")
		assert.Empty(f.t, f.processesOf("purge-v2"), "runs of the paused successor")
		expectHidden("beside the new job")
		for _, n := range f.voters() {
			assert.Len(f.t, get[api.Runs](n, "/jobs/purge/runs?scope=cluster").Runs, 2, "runs of the new job on %s", n)
			assert.Len(f.t, get[api.Runs](n, "/jobs/purge-v2/runs?scope=cluster").Runs, 1, "runs of the successor on %s", n)
		}
	})
}

// getWith sends a request with a different token than that of the administrator.
func (n *node) getWith(token, path string) *httptest.ResponseRecorder {
	request, answer := httptest.NewRequestWithContext(n.over, http.MethodGet, "http://localhost"+path, nil), httptest.NewRecorder()
	request.Header.Set("Authorization", "Bearer "+token)
	n.running.handler.ServeHTTP(answer, request)
	return answer
}
