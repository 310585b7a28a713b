//go:build unix

package agentsim

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestDifferentSecretOfAVoterIsReported(t *testing.T) {
	inPlaces(t, "voter worker lease", func(f *fleet) {
		f.spare.sendProblemsTo(object{"value": "http://" + webhook + "/?other"})
		f.expectTitles(2 * time.Minute)
		for _, n := range f.hosts {
			assert.Contains(f.t, get[api.Node](n, "/node").AlertsDiffer, "the value of a secret", "difference on %s", n)
			assert.Empty(f.t, n.problems(), "problems of %s in the first minutes", n)
		}
		f.expectTitles(2*time.Minute, "The voters have different settings for alerts")
		for _, n := range f.hosts {
			assert.Len(f.t, n.problems(), 1, "problems of %s", n)
		}

		f.spare.writeText("url", "http://"+webhook)
		f.spare.sendProblemsTo(object{"fromFile": f.spare.file("url")})
		f.expectTitles(time.Minute, "The voters have the same settings for alerts again")
	})
}

func TestOpenAlertSurvivesTheMoveToAppliedFiles(t *testing.T) {
	inPlaces(t, "single voter worker", func(f *fleet) {
		url := f.victim.file("url") // All simulated nodes can read this path.
		f.victim.writeText("url", "http://"+webhook)
		f.failOnce()
		f.expectTitles(time.Minute, "Job j failed")

		for _, n := range f.hosts {
			n.enableApply()
			testutil.Must(f.t, n.reload())
		}
		f.voters()[0].applyFile(object{"jobs": []object{}, "onProblem": hookWithURL(object{"fromFile": url})})
		for _, n := range f.voters() {
			assert.Equal(f.t, []string{"onProblem"}, get[api.Node](n, "/node").Overridden, "overridden sections of %s", n)
			n.remove("problems.yaml")
			testutil.Must(f.t, n.reload())
		}
		f.expectTitles(5 * time.Minute)
		f.runOnlyJob("0")
		f.expectTitles(time.Minute, "Job j no longer fails")

		f.victim.remove("url")
		testutil.Must(f.t, f.voters()[0].reload())
		assert.Contains(f.t, summaries(f.voters()[0].problems())[0], "cannot read the secret", "problem of a voter without the secret")
	})
}

// applyFile makes one file the first applied version.
func (n *node) applyFile(content object) {
	text, err := json.Marshal(content)
	testutil.Must(n.t, err)
	archive, err := bundle.Pack(map[string][]byte{"applied.yaml": text})
	testutil.Must(n.t, err)
	statement := bundle.Statement{Cluster: get[api.ApplyStatus](n, "/apply").Cluster, Version: 1, Content: bundle.Hash(archive)}
	signed, err := bundle.Sign(statement, n.signer(), time.Now())
	testutil.Must(n.t, err)
	signed.Content = archive
	var result api.ApplyResult
	testutil.Must(n.t, n.running.call(http.MethodPost, "/apply", signed, &result))
	require.True(n.t, result.Applied, "the version should be applied: %+v", result)
}

func TestRouteSelectsAHostsOwnJobByItsLabels(t *testing.T) {
	inPlaces(t, "single worker confined lease", func(f *fleet) {
		route := edited(hookWithURL(object{"value": "http://" + webhook + "/team"}), object{"name": "team", "labels": object{"team": "data"}})
		for _, n := range f.voters() {
			n.write("problems.yaml", object{"onProblem": edited(hook(), object{"routes": []object{route}})})
			testutil.Must(f.t, n.reload())
		}
		own := object{"name": "dump", "clusterPolicy": localPolicy, "schedule": notDue, "command": failsSoon, "labels": object{"team": "data"}}
		f.victim.write("own.yaml", object{"jobs": []object{own}})
		testutil.Must(f.t, f.victim.reload())
		sleep(10 * time.Second)
		f.victim.mustPost("/jobs/dump/start", nil)
		f.expectTitles(time.Minute, "team: Job dump failed")

		f.victim.remove("own.yaml")
		testutil.Must(f.t, f.victim.reload())
		f.expectTitles(2*time.Minute, "team: Job dump was removed")
	})
}
