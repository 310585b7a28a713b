//go:build unix

package agentsim

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// These tests check that one problem does not hide another.

func TestBlockedStepsReachTheirOwnRouteOnce(t *testing.T) {
	withTerminal(t, "single voter lease", func(f *fleet, term *terminal) {
		route := func(name string) object {
			return edited(hookWithURL(object{"value": "http://" + webhook + "/" + name}), object{"name": name, "jobs": []string{name + "-*"}})
		}
		setDump := func(command string) {
			f.setFile("jobs.yaml", object{"jobs": []object{
				{"name": "db-dump", "schedule": everyMinute, "command": command},
				{"name": "db-check", "after": "db-dump", "command": "0"},
				{"name": "billing-send", "after": "db-check", "command": "0"},
				{"name": "billing-store", "after": "db-check", "command": "0"},
				{"name": "tidy", "after": "db-dump", "triggerRule": "all_done", "command": "0"},
			}})
		}
		f.setFile("problems.yaml", object{"onProblem": edited(hook(), object{"routes": []object{route("db"), route("billing")}})})
		setDump(failsSoon)
		term.expect(f.victim, "silence -for 1d db-dump", 0)
		f.expectTitles(3*time.Minute, "billing: Job billing-send is blocked")
		term.expect(f.victim, "status", 0)
		term.expect(f.victim, "job list", 0, "blocked")
		term.expect(f.victim, "job show billing-store", 0, "the earlier job db-dump has not succeeded")

		term.expect(f.victim, "silence billing-store", 0)
		term.expect(f.victim, "job show billing-store", 0, "has not succeeded (silenced)")

		f.restartSender()
		f.expectTitles(3 * time.Minute)
		term.expect(f.victim, "unsilence db-dump", 0)
		f.expectTitles(time.Minute, "db: Job db-dump failed")
		setDump("0")
		f.expectOpen(2 * time.Minute)
	})
}

func TestRecoverySaysThatTheJobIsStillSilenced(t *testing.T) {
	withTerminal(t, "single", func(f *fleet, term *terminal) {
		f.failOnce()
		f.expectTitles(time.Minute, "Job j failed")
		term.expect(f.victim, "silence -for 14d j", 0)
		f.runOnlyJob("0")
		f.expectTitles(time.Minute, "Job j no longer fails")
		if text := f.received("onProblem")[1].Text; !strings.Contains(text, "still silenced") {
			f.t.Errorf("the recovery is %q, want it to mention the silence", text)
		}
	})
}

func TestEachLossOfContactIsSent(t *testing.T) {
	inPlaces(t, "worker confined", func(f *fleet) {
		f.setOnlyJob(object{"schedule": "3 * * * *", "command": lastsAnHour, "nodes": []string{sharedTag}})
		sleep(time.Minute)
		heal := f.victim.disconnect()
		f.expectTitles(90*time.Second, "Job j has lost contact")
		heal()
		f.expectTitles(90*time.Second, "Job j no longer has an unreachable run")
		f.victim.disconnect()
		f.expectTitles(90*time.Second, "Job j has lost contact")
	})
}

func TestHostAndVoterAgreeOnALocalJob(t *testing.T) {
	for name, c := range map[string]struct {
		keys   object
		except []string
		status int
	}{
		"each run reaches its time limit": {keys: object{"executionTimeout": 150, "concurrencyPolicy": "Forbid"}, status: 1},
		"the host exempts the job":        {except: []string{"own"}},
	} {
		t.Run(name, func(t *testing.T) {
			withTerminal(t, "worker confined", func(f *fleet, term *terminal) {
				f.setOnlyJob(object{"schedule": notDue, "command": "0"})
				f.setFile("health.yaml", object{"health": object{"minGrace": 60}})
				f.victim.write("health.yaml", object{"health": object{"minGrace": 60, "except": append([]string{}, c.except...)}})
				job := object{"name": "own", "clusterPolicy": localPolicy, "schedule": everyMinute, "command": "150000 1"}
				f.victim.write("own.yaml", object{"jobs": []object{edited(job, c.keys)}})
				testutil.Must(f.t, f.victim.reload())
				sleep(330 * time.Second) // One run has failed, and a later run has been up for minGrace.
				term.expect(f.victim, "status", c.status)
				term.expect(f.spare, "status", c.status)
			})
		})
	}
}

// Each case pauses the second line.
func TestPauseSurvivesEditsOfItsCrontab(t *testing.T) {
	testutil.Costly(t)
	const a, b, c, edit = "0 3 * * * dump a", "0 3 * * * dump b", "0 3 * * * dump c", "0 3 * * * dump -v b"
	const bAtNoon, bAtNight = "0 12 * * * dump b", "0 23 * * * dump b"
	for name, test := range map[string]struct {
		versions [][]string
		paused   string
	}{
		"new arguments":                 {[][]string{{a, b}, {a, edit}}, "crontab:2"},
		"new arguments and a move":      {[][]string{{a, b}, {a, edit}, {edit, a}}, "crontab:1"},
		"a new program":                 {[][]string{{a, b}, {a, "0 3 * * * load b"}}, ""},
		"new arguments and a new time":  {[][]string{{a, b}, {a, "0 4 * * * dump -v b"}}, ""},
		"a similar line moves up":       {[][]string{{a, b, c}, {a, c}}, ""},
		"a similar line is inserted":    {[][]string{{a, b}, {a, c, b}}, "crontab:3"},
		"it moves up and is edited":     {[][]string{{a, b, c}, {a, c}, {a, edit}}, ""},
		"a move and then new arguments": {[][]string{{a, b}, {b}, {edit}}, "crontab:1"},
		"an empty file in between":      {[][]string{{a, b}, {}, {a, edit}}, "crontab:2"},
		"a twin is added":               {[][]string{{a, b}, {a, bAtNoon, b}}, "crontab:3"},
		"a twin is removed":             {[][]string{{bAtNoon, b}, {b}}, "crontab:1"},
		"only the twin remains":         {[][]string{{a, b, bAtNoon}, {a, bAtNoon}}, ""},
		"a new time beside a twin":      {[][]string{{bAtNoon, b}, {bAtNight, bAtNoon}}, "crontab:1"},
	} {
		for _, scope := range []string{"", "?scope=cluster"} {
			t.Run(name+scope, func(t *testing.T) {
				playJobs(t, places[0], []object{}, func(f *fleet) {
					n := f.victim
					for i, lines := range test.versions {
						n.shutDown()
						n.writeText("crontab", strings.Join(lines, "\n")+"\n")
						n.start()
						if i == 0 {
							n.mustPost("/jobs/crontab:2/pause"+scope, api.PauseRequest{})
						}
					}
					for _, job := range get[[]api.Job](n, "/jobs") {
						if got, want := job.Paused != nil, job.Name == test.paused; got != want {
							f.t.Errorf("%s is paused: %v, want a pause of %s", job.Name, got, cmp.Or(test.paused, "no job"))
						}
					}
				})
			})
		}
	}
}

func TestFailureStaysWithItsLineWhenATwinIsAdded(t *testing.T) {
	inPlaces(t, "single voter", func(f *fleet) {
		setCrontab := func(text string) {
			for _, n := range f.hosts {
				n.writeText("crontab", text)
			}
			f.setOnlyJob(object{"schedule": notDue, "command": "0"})
		}
		const failing = "3 * * * * 1_000 1\n"
		setCrontab(failing)
		f.expectOpen(2*time.Minute, "failure a crontab:1")
		setCrontab("*/2 * * * * * * 0_1\n50 * * * * 1_000 1\n" + failing)
		f.expectOpen(time.Minute, "failure a crontab:3")
		for _, r := range f.received("onProblem") {
			if strings.Contains(r.Title, "no longer fails") {
				f.t.Errorf("got %q, want no claim of a success", r.Title)
			}
		}
	})
}
