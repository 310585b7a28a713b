//go:build unix

package agentsim

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// teamURLFile contains the URL of the route "team". The route is broken on a node that lacks the file.
const teamURLFile = "team-url"

// addRoute sends the problems of all jobs to the route "team", which works only on the given nodes.
func (f *fleet) addRoute(working ...*node) {
	for _, n := range working {
		n.repairRoute()
	}
	for _, n := range f.voters() {
		route := edited(hookWithURL(object{"fromFile": n.file(teamURLFile)}), object{"name": "team", "jobs": []string{"*"}})
		n.write("problems.yaml", object{"onProblem": edited(hook(), object{"routes": []object{route}})})
		testutil.Must(f.t, n.reload())
	}
}

func (n *node) repairRoute() { n.writeText(teamURLFile, "http://"+webhook+"/team") }

// restartSender crashes and starts the node that sends onProblem. In a cluster, a different node becomes the sender.
func (f *fleet) restartSender() {
	f.victim.crash(false)
	f.victim.start()
}

func TestRouteSurvivesARestartAndAChangeOfTheSender(t *testing.T) {
	inPlaces(t, "single voter lease", func(f *fleet) {
		f.addRoute(f.hosts...)
		f.failOnce()
		f.expectTitles(time.Minute, "team: Job j failed")
		f.restartSender()
		f.expectTitles(90 * time.Second)
		f.runOnlyJob("0")
		f.expectTitles(time.Minute, "team: Job j no longer fails")
		if f.spare != nil {
			sent := f.received("onProblem")
			require.Len(f.t, sent, 2, "the problem and its recovery")
			assert.NotEqual(f.t, sent[0].from.name, sent[1].from.name, "sender of the recovery")
		}
	})
}

func TestAnotherNodeDeliversForABrokenRoute(t *testing.T) {
	inPlaces(t, "voter", func(f *fleet) {
		f.addRoute(f.spare)
		f.failOnce()
		f.expectTitles(2*time.Minute, "team: Job j failed")
	})
}

func TestBrokenRouteIsReportedAndKeepsItsMessage(t *testing.T) {
	inPlaces(t, "single", func(f *fleet) {
		f.addRoute()
		f.failOnce()
		f.expectTitles(7*time.Minute, "Node a cannot deliver reports")
		f.restartSender()
		f.expectTitles(time.Minute)
		f.victim.repairRoute()
		f.expectTitles(30*time.Second, "team: Job j failed", "Node a no longer has undelivered reports")
	})
}

func TestNewRouteIsToldOfAHungJob(t *testing.T) {
	inPlaces(t, "single", func(f *fleet) {
		f.setFile("health.yaml", object{"health": object{"minGrace": "1m"}})
		job := object{"schedule": "@every 10s", "command": "0", "concurrencyPolicy": "Forbid"}
		f.setOnlyJob(job)
		f.expectTitles(time.Minute)
		f.setOnlyJob(edited(job, object{"command": lastsAnHour}))
		f.expectTitles(3*time.Minute, "Job j is overdue")
		f.addRoute(f.victim)
		f.expectTitles(time.Minute, "team: Job j is overdue")
	})
}

func TestReportTestCoversEveryRoute(t *testing.T) {
	inPlaces(t, "voter", func(f *fleet) {
		f.addRoute(f.victim)
		var answers []api.ReportAnswer
		testutil.Must(f.t, f.spare.running.call(http.MethodPost, "/test-reports", nil, &answers))
		sent := f.received("onProblem")
		require.Len(f.t, answers, 2, "answers")
		assert.Empty(f.t, answers[0].Route, "route of the first answer")
		assert.Equal(f.t, "team", answers[1].Route, "route of the second answer")
		require.Len(f.t, sent, 2, "received messages")
		assert.NotEqual(f.t, sent[0].route, sent[1].route, "routes of the messages")
		assert.NotEqual(f.t, sent[0].id, sent[1].id, "IDs of the messages")
	})
}
