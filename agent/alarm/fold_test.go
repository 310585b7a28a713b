package alarm

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

func newFoldWorld(t *testing.T, s ProblemSettings) *problemWorld {
	s.Fold = true
	return newProblemWorld(t, "abc", s)
}

// addOnHosts adds a problem of a job that each host runs for itself.
func (w *problemWorld) addOnHosts(kind, code, job, cause string, hosts ...string) {
	for _, host := range hosts {
		w.list.Problems = append(w.list.Problems, health.Problem{PerHost: true, Hosts: []string{host}, OpenProblem: api.OpenProblem{
			Key: health.Key(kind, job, host), Kind: kind, Code: code, Job: job, Node: host, Cause: "on " + host + ": " + cause,
			Group: strings.ReplaceAll(cause, " ", "-"),
		}})
	}
}

func (w *problemWorld) failOn(job string, hosts ...string) {
	w.addOnHosts(api.ConditionFailing, api.OutcomeFailure, job, "exited with code 1", hosts...)
}

func (w *problemWorld) recoverOn(hosts ...string) {
	w.list.Problems = slices.DeleteFunc(slices.Clone(w.list.Problems), func(p health.Problem) bool { return slices.Contains(hosts, p.Node) })
}

// silenceHosts silences exactly the given hosts.
func (w *problemWorld) silenceHosts(hosts ...string) {
	silences := health.Silences{}
	for _, host := range hosts {
		silences.Active = append(silences.Active, api.Silence{Node: host})
	}
	silences.Mark(w.list.Problems)
	for _, m := range w.nodes {
		m.watcher.cfg.Silenced = func(p *health.Problem) bool { return silences.CoverRecorded(p, true) }
	}
}

func (w *problemWorld) newest() *health.Problem { return &w.notifications[0].Problem }

func TestOneJobOnManyHostsIsOneAlert(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.addOnHosts(api.ConditionFailing, api.OutcomeFailure, "x", "timed out", "h1")
	w.failOn("x", "h2", "h3", "h4", "h5", "h6", "h7")
	w.expect(30*time.Second, "a +x")
	key := w.newest().Key
	assert.Equal(t, "Job x failed on 7 hosts", w.newest().Title(), "title")
	assert.Equal(t, "7 hosts (h2, h3, h4, h5, h6 and 2 more). 2 different errors: [6 hosts] on h2: exited with code 1; [1 host] on h1: timed out", w.newest().Cause, "cause")

	w.recoverOn("h1", "h2", "h3", "h4", "h5", "h6")
	w.expect(2 * time.Hour)
	w.recoverOn("h7")
	w.expect(time.Minute, "a -x")
	assert.Equal(t, key, w.newest().Key, "key of the recovery")
	assert.Equal(t, "Job x is no longer listed as failing on 7 hosts", w.newest().EndTitle(""), "title of the recovery")
}

func TestFoldedAlertOfOneHostReadsAsUsual(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.failOn("x", "h1")
	w.expect(30*time.Second, "a +x")
	assert.Equal(t, "Job x failed on h1", w.newest().Title(), "title")
	assert.Equal(t, "on h1: exited with code 1", w.newest().Cause, "cause")
}

func TestUpdatesComeWithGrowingPauses(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.failOn("x", "h1", "h2", "h3", "h4", "h5", "h6", "h7")
	w.expect(30*time.Second, "a +x")
	for _, minutes := range []time.Duration{5, 10, 20} {
		w.failOn("x", fmt.Sprint("new", int(minutes), "a"))
		w.expect(minutes * time.Minute / 2)
		w.failOn("x", fmt.Sprint("new", int(minutes), "b"))
		w.expect(minutes*time.Minute/2 - time.Minute)
		w.expect(time.Minute+listInterval, "a *x")
	}
	assert.Equal(t, "13 hosts (new20a, new20b, new10a, new10b, new5a and 8 more). For example, on new20a: exited with code 1", w.newest().Cause, "last update")
	w.expect(5 * time.Hour)
}

func TestFoldingHidesNothing(t *testing.T) {
	t.Run("a different job", func(t *testing.T) {
		w := newFoldWorld(t, ProblemSettings{})
		w.failOn("x", "h1")
		w.expect(30*time.Second, "a +x")
		w.failOn("y", "h1", "h2")
		w.expect(30*time.Second, "a +y")
	})
	t.Run("a host that fails more than an hour later", func(t *testing.T) {
		w := newFoldWorld(t, ProblemSettings{})
		w.failOn("x", "h1")
		w.expect(61*time.Minute, "a +x")
		first := w.newest().Key
		w.failOn("x", "h2")
		w.expect(30*time.Second, "a +x")
		assert.NotEqual(t, first, w.newest().Key, "key of the second alert")
		w.recoverOn("h1")
		w.expect(time.Minute, "a -x")
		assert.Equal(t, first, w.newest().Key, "key of the recovery")
	})
	t.Run("a host that fails an hour after the first, but soon after the previous one", func(t *testing.T) {
		w := newFoldWorld(t, ProblemSettings{})
		w.failOn("x", "h1", "h2", "h3")
		w.expect(45*time.Minute, "a +x")
		w.failOn("x", "h4")
		w.expect(16*time.Minute, "a *x")
		w.failOn("x", "h5")
		w.expect(30*time.Second, "a +x")
	})
	t.Run("a host that fails just after the silence of an old failure has ended", func(t *testing.T) {
		w := newFoldWorld(t, ProblemSettings{})
		w.failOn("x", "h1")
		w.expect(30*time.Second, "a +x")
		w.silenceHosts("h1")
		w.expect(2 * time.Hour)
		w.silenceHosts()
		w.expect(30*time.Second, "a *x")
		w.failOn("x", "h2")
		w.expect(30*time.Second, "a +x")
	})
	t.Run("a host that recovers before the update", func(t *testing.T) {
		w := newFoldWorld(t, ProblemSettings{})
		w.failOn("x", "h1")
		w.expect(30*time.Second, "a +x")
		w.failOn("x", "h2")
		w.expect(time.Minute)
		w.recoverOn("h2")
		w.expect(5*time.Minute, "a *x")
		assert.Equal(t, "on h1: exited with code 1. Resolved on 1 host (h2)", w.newest().Cause, "cause")
	})
	t.Run("a host whose state is unknown", func(t *testing.T) {
		w := newFoldWorld(t, ProblemSettings{})
		w.failOn("x", "h1", "h2")
		w.expect(30*time.Second, "a +x")
		w.recoverOn("h1", "h2")
		w.list.AddChecks(health.UnknownCheck(api.ConditionFailing, "x", "h2"))
		w.expect(10 * time.Minute)
	})
	t.Run("a silence that ends", func(t *testing.T) {
		w := newFoldWorld(t, ProblemSettings{})
		w.failOn("x", "h1", "h2", "h3")
		w.silenceHosts("h3")
		w.expect(30*time.Second, "a +x")
		assert.Equal(t, []string{"h1", "h2"}, w.newest().Hosts, "hosts of the alert")
		w.silenceHosts("h1", "h2", "h3")
		w.expect(10 * time.Minute)
		w.silenceHosts("h3")
		w.expect(30*time.Second, "a *x")
	})
}

func TestOutageIsOneAlertAndItsMissesAreOneForEachRoute(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{Routes: []Route{{Name: "db", Jobs: []string{"dump-*"}}}})
	for _, host := range []string{"h1", "h2"} {
		w.list.Problems = append(w.list.Problems, health.MissingHost(&health.Host{Name: host}, []string{"x"}, health.Membership{}))
	}
	w.expect(6*time.Minute, "a +")
	assert.Equal(t, "2 hosts do not answer", w.newest().Title(), "title of the outage")
	w.recoverOn("h1", "h2")
	w.expect(time.Minute, "a -")

	w.addOnHosts(api.ConditionMissed, api.Down, "dump-a", "no agent was running", "h1")
	w.addOnHosts(api.ConditionMissed, api.Down, "dump-b", "no agent was running", "h2")
	w.addOnHosts(api.ConditionMissed, api.Down, "x", "no agent was running", "h1", "h2")
	w.expect(30*time.Second, "a +x +@db")
	assert.Equal(t, "Jobs missed firings during an outage of 2 hosts", w.notifications[1].Problem.Title(), "title for the route")
}

func TestRunsThatAnOutageHasInterruptedAreOneAlert(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.addOnHosts(api.ConditionFailing, api.CodeInterrupted, "x", "the node stopped answering", "h1", "h2")
	w.addOnHosts(api.ConditionFailing, api.OutcomeLost, "y", "the agent ended", "h3")
	w.expect(time.Minute, "a +")
	assert.Equal(t, "Runs were interrupted by an outage of 3 hosts", w.newest().Title(), "title")
	assert.Contains(t, w.newest().Cause, "2 jobs (x, y)", "cause")

	w.failOn("x", "h4")
	w.expect(30*time.Second, "a +x")
	assert.Equal(t, "Job x failed on h4", w.newest().Title(), "a real failure should have its own alert")
}

func TestMissesOfSuspendedHostsAreOneAlert(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.addOnHosts(api.ConditionMissed, scheduler.CodeLate, "x", "2m late", "h1", "h2")
	w.addOnHosts(api.ConditionMissed, scheduler.CodeSuperseded, "y", "noticed 2m late", "h2")
	w.expect(time.Minute, "a +")
	assert.Equal(t, "Jobs missed firings during an outage of 2 hosts", w.newest().Title(), "title")
}

func TestFoldedAlertHasOneReminder(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{RemindAfter: time.Hour})
	w.failOn("x", "h1", "h2")
	w.expect(150*time.Minute, "a +x", "a *x", "a *x")
}

func TestFoldedAlertSurvivesItsSender(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.failOn("x", "h0", "h1")
	w.expect(time.Minute, "a +x")
	key := w.newest().Key
	w.nodes[0].up = false
	w.failOn("x", "h2")
	w.expect(5*time.Minute, "b *x")
	assert.Equal(t, key, w.newest().Key, "key of the update")
	w.recoverOn("h0", "h1", "h2")
	w.expect(time.Minute, "b -x")
}

func TestFoldedAlertEndsAfterAnOlderNodeHasRelayedIt(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.failOn("x", "h1", "h2")
	w.expect(30*time.Second, "a +x")
	alarms := w.nodes[0].watcher.cfg.History.Alarms
	for _, r := range alarms.Select(isOpenProblem) {
		r.Fold = history.AlarmFold{}
		alarms.Set(r)
	}

	w.recoverOn("h1", "h2")
	w.expect(time.Minute, "a -x", "a -x -x")
	assert.Empty(t, alarms.Select(isOpenProblem), "open records")
}

func TestChangingTheOptionLeavesNoAlertOpen(t *testing.T) {
	w := newProblemWorld(t, "abc", ProblemSettings{})
	w.failOn("x", "h1")
	w.expect(30*time.Second, "a +x")
	w.onProblem.Fold = true
	w.failOn("x", "h2", "h3")
	w.expect(30*time.Second, "a +x")
	w.onProblem.Fold = false
	w.failOn("x", "h4")
	w.expect(30*time.Second, "a +x +x", "a -x", "a +x")

	w.recoverOn("h1", "h2", "h3", "h4")
	w.expect(time.Minute, "a -x -x -x -x")
	assert.Empty(t, w.nodes[0].watcher.cfg.History.Alarms.Select(isOpenProblem), "open records")

	w.expect(2 * time.Hour)
	w.failOn("x", "h2")
	w.expect(30*time.Second, "a +x")
	assert.Equal(t, health.Key(api.ConditionFailing, "x", "h2"), w.newest().Key, "key without the option")
}

func TestNewAlertForgetsTheHostsOfTheEarlierOne(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.failOn("x", "h1")
	w.expect(30*time.Second, "a +x")
	w.recoverOn("h1")
	w.expect(time.Minute, "a -x")
	w.failOn("x", "h2")
	w.expect(10*time.Minute, "a +x")
	assert.Equal(t, "on h2: exited with code 1", w.newest().Cause, "cause")
}

func TestTurningTheOptionOffOpensTheAlertOfEachHost(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.failOn("x", "h1", "h2", "h3")
	w.expect(30*time.Second, "a +x")
	folded := w.newest().Key
	w.recoverOn("h3")
	w.list.AddChecks(health.UnknownCheck(api.ConditionFailing, "x", "h3"))
	w.expect(10 * time.Minute)

	w.nodes[0].slow = true
	w.onProblem.Fold = false
	w.nodes[0].watcher.Apply(Settings{Problems: &w.onProblem})
	w.expect(30*time.Second, "a +x +x +x") // The folded alert stays open until a receiver has these.
	assert.Equal(t, health.Key(api.ConditionFailing, "x", "h1"), w.newest().Key, "key of a host's alert")

	w.nodes[0].slow = false
	w.expect(30*time.Second, "a -x")
	assert.Equal(t, folded, w.newest().Key, "key of the resolved alert")
	assert.Equal(t, "A newer alert has replaced the alert about job x", w.newest().EndTitle(w.notifications[0].Ending), "title")
}

func TestTurningTheOptionOffOpensNoAlertForARecoveredHost(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.failOn("x", "h1", "h2")
	w.expect(10*time.Minute, "a +x")
	w.recoverOn("h2")
	w.onProblem.Fold = false
	w.expect(time.Minute, "a +x", "a -x")
}

func (w *problemWorld) lose(m health.Membership, hosts ...string) {
	var list health.List
	for _, host := range hosts {
		list.Add(health.MissingHost(&health.Host{Name: host}, nil, m))
	}
	w.list.Problems = append(w.list.Problems, list.Problems...)
}

func TestMissingVoterHasItsOwnAlert(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.lose(health.Membership{}, "h1", "h2", "h3")
	w.expect(6*time.Minute, "a +")
	w.lose(health.Membership{Missing: []string{"v1"}}, "v1")
	w.expect(6*time.Minute, "a +")
	assert.Equal(t, "Node v1 does not answer", w.newest().Title())
}

func TestVoterLeavesTheAlertOfAnOlderVersion(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{})
	w.lose(health.Membership{}, "h1", "h2", "v1")
	w.expect(6*time.Minute, "a +")
	w.recoverOn("v1")
	w.lose(health.Membership{Missing: []string{"v1"}}, "v1")
	w.expect(time.Minute, "a +")
	assert.Equal(t, "Node v1 does not answer", w.newest().Title())
}

func TestRoutesNeverShareAKey(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{Routes: []Route{{Name: "db", Jobs: []string{"dump"}}}})
	w.addOnHosts(api.ConditionMissed, api.Down, "dump", "no agent was running", "h1")
	w.expect(time.Minute, "a +dump@db")
	routed := w.newest().Key
	w.recoverOn("h1")
	w.expect(time.Minute, "a -dump@db")
	w.addOnHosts(api.ConditionMissed, api.Down, "x", "no agent was running", "h1")
	w.expect(time.Minute, "a +x")
	assert.NotEqual(t, routed, w.newest().Key)
}

// storeAlertOfVersion09 stores an open alert and its members as version 0.9 did.
func (w *problemWorld) storeAlertOfVersion09(route string, members []health.Problem) (key string) {
	key = health.Key(foldPrefix, members[0].FoldKey(), "0")
	store := func(key string, p health.Problem, fold history.AlarmFold) {
		r := w.nodes[0].watcher.problems.problemRecord(key, route)
		r.Problem, r.Notified, r.Since, r.Fold = "revision 1", true, w.now, fold
		r.Subject = history.AlarmSubject{Kind: p.Kind, Code: p.Code, Job: p.Job, Node: p.Node, Cause: p.Cause}
		w.nodes[0].db.Alarms.Set(r)
	}
	store(key, members[0], history.AlarmFold{Messages: 1, SentAt: w.now})
	for _, p := range members {
		store(p.Key, p, history.AlarmFold{Into: key})
	}
	return key
}

func TestAlertOfVersion09IsContinued(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{Routes: []Route{{Name: "db", Jobs: []string{"x"}}}})
	w.failOn("x", "h1", "h2")
	key := w.storeAlertOfVersion09("db", w.list.Problems)
	w.expect(10 * time.Minute)
	w.failOn("x", "h3")
	w.expect(time.Minute, "a *x@db")
	w.failOn("x", "h4")
	w.expect(time.Minute, "a +x@db")

	w.recoverOn("h1", "h2")
	w.expect(time.Minute, "a -x@db")
	assert.Equal(t, key, w.newest().Key, "key of the recovery")
}

func TestDefaultRouteAvoidsAKeyThatVersion09GaveToARoute(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{Routes: []Route{{Name: "db", Jobs: []string{"dump"}}}})
	w.addOnHosts(api.ConditionMissed, api.Down, "dump", "no agent was running", "h1")
	key := w.storeAlertOfVersion09("db", w.list.Problems)
	w.addOnHosts(api.ConditionMissed, api.Down, "x", "no agent was running", "h1")
	w.expect(time.Minute, "a +x")
	assert.NotEqual(t, key, w.newest().Key)
}

func TestFurtherFailuresDoNotDelayReminders(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{RemindAfter: time.Minute})
	w.failOn("x", "h1", "h2")
	w.expect(30*time.Second, "a +x")
	w.failOn("x", "h3")
	w.expect(3*time.Minute, "a *x", "a *x", "a *x")
}

func TestSilencedHostsCauseNoMessages(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{RemindAfter: time.Hour})
	w.failOn("x", "h1", "h2", "h3")
	w.expect(30*time.Second, "a +x")
	w.failOn("x", "h4")
	w.failWith("corrupt", "h5")
	w.expect(time.Minute)

	w.silenceHosts("h4", "h5")
	w.expect(30 * time.Minute) // no update and no new alert
	w.silenceHosts("h1", "h2", "h3", "h4", "h5")
	w.expect(time.Hour) // no reminder
}

// A silence inhibits the delivery of a reminder, so only the record shows whether one was added.
func TestSilencedAlertCollectsNoReminders(t *testing.T) {
	w := newFoldWorld(t, ProblemSettings{RemindAfter: 5 * time.Minute})
	w.failOn("x", "h1", "h2")
	w.expect(30*time.Second, "a +x")
	w.silenceHosts("h1", "h2")
	w.expect(10 * time.Minute)
	assert.Empty(t, w.nodes[0].db.Alarms.Select(hasUnsentMessages))
}
