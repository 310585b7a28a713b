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

// expectTitles waits, and compares the titles that onProblem has delivered in that time with their expected beginnings.
// The title of a message to a route is prefixed with the name of the route.
func (f *fleet) expectTitles(within time.Duration, want ...string) {
	f.t.Helper()
	before := len(f.received("onProblem"))
	sleep(within)
	var got []string
	for _, r := range f.received("onProblem")[before:] {
		if r.route != "" {
			r.Title = r.route + ": " + r.Title
		}
		got = append(got, r.Title)
	}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		f.t.Errorf("delivered %q, want %q", got, want)
	}
}

// failOnce makes j the only job, and lets a manual run of it fail.
func (f *fleet) failOnce() { f.runOnlyJob(failsSoon) }

func (f *fleet) runOnlyJob(command string) {
	f.setOnlyJob(object{"schedule": notDue, "command": command})
	sleep(3 * time.Second)
	f.voters()[0].mustPost("/jobs/j/start", nil)
}

func hookWithURL(url object) object {
	section := hook()
	section["report"].(object)["webhook"].(object)["url"] = url
	return section
}

func (n *node) sendProblemsTo(url object) {
	n.write("problems.yaml", object{"onProblem": hookWithURL(url)})
	testutil.Must(n.t, n.reload())
}

func TestOutageOfTheReceiverLosesNoProblem(t *testing.T) {
	inPlaces(t, "single voter lease", func(f *fleet) {
		for _, n := range f.hosts {
			n.write("heartbeat.yaml", object{"heartbeat": object{"url": object{"value": "http://" + webhook}, "requireDelivery": true}})
			n.running.webhookError.Store(http.StatusBadGateway)
		}
		f.failOnce()
		sleep(40 * time.Second)
		beats := len(f.received("heartbeat"))
		f.expectTitles(3 * time.Minute)
		if now := len(f.received("heartbeat")); beats == 0 || now != beats {
			f.t.Errorf("%d heartbeats before the outage, %d after it", beats, now)
		}
		for _, n := range f.hosts {
			n.running.webhookError.Store(0)
		}
		f.expectTitles(75*time.Second, "Job j failed")
		if len(f.received("heartbeat")) == beats {
			f.t.Error("the heartbeat has not resumed")
		}
		f.runOnlyJob("0")
		f.expectTitles(time.Minute, "Job j no longer fails")
		f.expectOpen(0)
	})
}

func TestSenderWithoutItsSecretIsReplaced(t *testing.T) {
	inPlaces(t, "voter lease", func(f *fleet) {
		f.victim.sendProblemsTo(object{"fromFile": f.victim.file("url")})
		f.failOnce()
		f.expectTitles(105*time.Second, "Job j failed")
		f.runOnlyJob("0")
		f.expectTitles(40*time.Second, "Job j no longer fails")
		f.expectTitles(5*time.Minute, "The voters have different settings for alerts", "Node a cannot deliver reports")
		f.victim.writeText("url", "http://"+webhook)
		testutil.Must(f.t, f.victim.reload())
		f.expectOpen(time.Minute)
	})
}

func TestCorrectedReceiverGetsTheOpenProblem(t *testing.T) {
	inPlaces(t, "single", func(f *fleet) {
		f.victim.sendProblemsTo(object{"fromFile": f.victim.file("misspelled")})
		f.failOnce()
		f.expectTitles(3 * time.Minute)
		f.victim.sendProblemsTo(object{"value": "http://" + webhook})
		f.expectTitles(10*time.Second, "Job j failed")
		f.expectOpen(0, "failure a j")
	})
}

func TestAgentThatKeepsCrashingReports(t *testing.T) {
	testutil.Costly(t)
	crashEvery := func(f *fleet, life time.Duration, times int) {
		for range times {
			sleep(life)
			f.victim.crash(false)
			f.victim.start()
		}
	}
	t.Run("lost runs", func(t *testing.T) {
		inPlaces(t, "single", func(f *fleet) {
			f.setOnlyJob(object{"schedule": "@every 3s", "command": lastsAnHour})
			crashEvery(f, 3*time.Second, 12)
			if sent := f.received("onProblem"); len(sent) != 1 || sent[0].Job != "j" {
				f.t.Errorf("sent %v", sent)
			}
		})
	})
	t.Run("a problem with a delay", func(t *testing.T) {
		inPlaces(t, "single", func(f *fleet) {
			f.setOnlyJob(object{"schedule": notDue, "command": f.victim.file("missing")})
			crashEvery(f, time.Minute, 4)
			f.expectNoMessage()
			crashEvery(f, time.Minute, 3)
			f.expectOpen(10*time.Second, "not-ready a j")
		})
	})
}

func TestRecoverySaysWhatHappenedToTheJob(t *testing.T) {
	inPlaces(t, "single confined", func(f *fleet) {
		n := f.victim
		f.setOnlyJob(object{"schedule": notDue, "command": "0"})
		define := func(name, command string, enabled bool) {
			n.write("own.yaml", object{"jobs": []object{{"name": name, "schedule": "@every 10s", "command": command, "enabled": enabled, "clusterPolicy": localPolicy}}})
			testutil.Must(f.t, n.reload())
		}
		failAnd := func(change func(), within time.Duration, want ...string) {
			f.t.Helper()
			define("own", failsSoon, true)
			f.expectTitles(time.Minute, "Job own failed on a")
			change()
			f.expectTitles(within, want...)
		}
		failAnd(func() { define("own", "0", true) }, time.Minute, "Job own no longer fails on a")
		failAnd(func() { define("own", failsSoon, false) }, time.Minute, "Job own was disabled")
		sleep(5 * time.Second) // The job is removed between two runs, because a run that outlives its job has its own message.
		failAnd(func() { define("renamed", "0", true) }, time.Minute, "Job own was removed")

		sender := f.voters()[0]
		sender.write("health.yaml", object{"health": object{"minGrace": "3m"}})
		testutil.Must(f.t, sender.reload())
		failAnd(func() { define("own", "0", true) }, 3*time.Minute) // it has failed before, so the recovery is held back
		sender.expectProblems()
		f.expectTitles(time.Minute, "Job own no longer fails on a")
	})
}

func TestSlowReceiverPassesATestThroughAnotherNode(t *testing.T) {
	inPlaces(t, "voter", func(f *fleet) {
		sender := f.victim.running
		sender.frozen.Store(true)
		time.AfterFunc(7*time.Second, func() { sender.frozen.Store(false) })
		var answers []api.ReportAnswer
		testutil.Must(f.t, f.spare.running.call(http.MethodPost, "/test-reports", nil, &answers))
		require.Len(f.t, answers, 1, "answers")
		assert.True(f.t, answers[0].Delivered, "the test message should be delivered")
		assert.Equal(f.t, sender.name, answers[0].Node, "sender")
		assert.Len(f.t, f.received("onProblem"), 1, "received messages")
	})
}

func TestSilenceHoldsBackAnUndeliveredMessage(t *testing.T) {
	inPlaces(t, "single voter", func(f *fleet) {
		f.setFile("heartbeat.yaml", object{"heartbeat": object{"url": object{"value": "http://" + webhook}, "requireDelivery": true}})
		f.addRoute()
		f.failOnce()
		f.expectTitles(time.Minute)
		beats := len(f.received("heartbeat"))
		f.victim.mustPost("/silence", api.SilenceRequest{Match: "j", Seconds: new(180.0)})
		for _, n := range f.hosts {
			n.repairRoute()
		}
		f.expectTitles(time.Minute)
		if len(f.received("heartbeat")) == beats {
			f.t.Error("the silenced problem withholds the heartbeat")
		}
		f.restartSender()
		f.expectTitles(115 * time.Second)
		f.expectTitles(time.Minute, "team: Job j failed")
	})
}

func TestMessageContainsTheDescriptionOfAnotherHostsJob(t *testing.T) {
	inPlaces(t, "worker confined", func(f *fleet) {
		for n, command := range map[*node]string{f.victim: failsSoon, f.spare: "0"} {
			job := object{"name": "own", "schedule": "@every 10s", "command": command, "clusterPolicy": localPolicy, "description": "Runbook of " + n.name}
			n.write("own.yaml", object{"jobs": []object{job}})
			testutil.Must(f.t, n.reload())
		}
		f.expectTitles(time.Minute, "Job own failed on a")
		for _, r := range f.received("onProblem") {
			if !strings.Contains(r.Text, "Runbook of a") {
				f.t.Errorf("the message lacks the description:\n%s", r.Text)
			}
		}
	})
}

// A node judges the job at the instant of its firing, before it has heard of the run, and caches that verdict.
func TestRecordFromAnotherNodeEndsACachedVerdict(t *testing.T) {
	testutil.Costly(t)
	job := object{"name": "j", "schedule": "15 1 * * * * *", "command": failsSoon, "nodes": []string{safeTag}}
	playJobs(t, place{setup: setup{name: "static", size: 3}}, []object{job}, func(f *fleet) {
		sleep(time.Until(f.began.Add(75 * time.Second)))
		assert.Contains(f.t, get[plainText](f.victim, "/metrics"), "yacron2_problems 0", "metrics at the firing")
		sleep(3 * time.Second)
		assert.Contains(f.t, get[plainText](f.victim, "/metrics"), "yacron2_problems 1", "metrics after the failure")
	})
}
