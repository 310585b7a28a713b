package agent

import (
	"net/http"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/testutil"
)

func TestSilencedProblemIsListedButDoesNotAlert(t *testing.T) {
	t.Parallel()
	a := startAgent(t, `jobs: [{name: invoice, command: exit 1, schedule: manual}]`, "")
	testutil.Must(t, a.client.Start(t.Context(), "invoice"))
	awaitNotify := func(value string) {
		testutil.Await(t, "a problem with notify="+value, func() bool {
			_, page := a.request("GET", "/metrics", nil)
			return strings.Contains(page, `notify="`+value+`"} 1`)
		})
	}
	awaitNotify("true")
	result, err := a.client.Silence(t.Context(), api.SilenceRequest{Match: "inv*"})
	if err != nil || !strings.Contains(result.Warning, "no dataDir") {
		t.Errorf("%+v, %v", result, err)
	}
	awaitNotify("false")
	if problems, err := a.client.Problems(t.Context()); err != nil || len(problems) != 1 || !problems[0].Silenced {
		t.Errorf("%+v, %v", problems, err)
	}
	_, err = a.client.Unsilence(t.Context(), "inv*", "")
	testutil.Must(t, err)
	awaitNotify("true")
}

func TestLimitedTokenSilencesOnlyItsJobs(t *testing.T) {
	t.Parallel()
	a := startAgent(t, limitedJobs, "  tokens: [{name: team, scope: operate, value: secret, jobs: [mine-*]}]\n")
	for request, allowed := range map[api.SilenceRequest]bool{
		{Match: "mine-j*"}: true, {Match: "*"}: false, {Match: "hidden-job"}: false, {Node: a.node()}: false,
	} {
		_, silenceErr := a.client.Silence(t.Context(), request)
		_, endErr := a.client.Unsilence(t.Context(), request.Match, request.Node)
		for _, err := range []error{silenceErr, endErr} {
			if allowed && err != nil || !allowed && api.StatusOf(err) != http.StatusForbidden {
				t.Errorf("%+v: %v", request, err)
			}
		}
	}
}
