package agent

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

// One node has other jobs, or too few peers. One message names that, and another one reports the fix.
func TestDifferingNodeIsReportedOnce(t *testing.T) {
	testutil.Long(t, "agents report nothing in their first 10 s")
	t.Parallel()
	const jobs = "jobs: [{name: j, command: 'true', schedule: '@yearly'}]\n"
	for check, test := range map[string]struct {
		nodes int
		text  string
		set   func(m *member, peers []string, broken bool)
	}{
		"jobs-differ": {3, "nodes whose jobs differ", func(m *member, _ []string, broken bool) {
			m.write("jobs.yaml", map[bool]string{false: jobs, true: "jobs: []\n"}[broken])
		}},
		"conflict": {5, "Leader jobs do not run because of a conflict", func(m *member, peers []string, broken bool) {
			m.peers = map[bool][]string{false: peers, true: peers[:2]}[broken]
		}},
	} {
		t.Run(check, func(t *testing.T) {
			t.Parallel()
			receiver := webhooktest.New(t, nil)
			members := startMembers(t, test.nodes, jobs)
			for _, m := range members {
				m.change(map[string]string{"interval": "1",
					"onTrouble": `{report: {webhook: {url: {value: "` + receiver.URL + `"}, body: "{{ trouble }} {{ recovered }} {{ fail_reason }}"}}}`})
			}
			awaitAgreement(t, members)
			messages := func() []string { // the certificates of the test last a day
				return slices.DeleteFunc(receiver.Bodies(), func(body string) bool { return strings.HasPrefix(body, "certificate") })
			}
			last := members[len(members)-1]
			peers := last.peers
			for i, want := range []string{check + " False ", check + " True "} {
				test.set(last, peers, i == 0)
				last.change(nil)
				testutil.Await(t, "a message", func() bool { return len(messages()) > i })
				got := messages()
				require.Len(t, got, i+1, "messages")
				require.True(t, strings.HasPrefix(got[i], want), "message %q should start with %q", got[i], want)
				require.Contains(t, got[0], test.text, "first message")
			}
		})
	}
}

// An EveryNode job fails on one node. The successes on the others do not resolve its alert.
func TestPagerDutyAlertPerNode(t *testing.T) {
	t.Parallel()
	receiver := webhooktest.New(t, nil)
	hook := `{report: {pagerduty: {integrationKey: {value: key}, url: "` + receiver.URL + `"}}}`
	agents := startCluster(t, 3, `jobs: [{name: disk, command: "test $YACRON2_NODE = node-a", schedule: "@yearly", clusterPolicy: EveryNode,
  onPermanentFailure: `+hook+`, onSuccess: `+hook+"}]\n", "")
	awaitLeader(t, agents)
	events := func() (all []string) {
		for _, body := range receiver.Bodies() {
			var e map[string]any
			if err := json.Unmarshal([]byte(body), &e); err != nil {
				t.Fatal(err)
			}
			all = append(all, fmt.Sprint(e["event_action"], " ", e["dedup_key"]))
		}
		return all
	}
	want := []string{"trigger yacron2 disk: node node-b", "resolve yacron2 disk: node node-a"}
	for i, a := range []*testAgent{agents[1], agents[0]} {
		if err := a.client.Start(t.Context(), "disk"); err != nil {
			t.Fatal(err)
		}
		testutil.Await(t, want[i], func() bool {
			return slices.Contains(events(), want[i]) && len(agents[0].history.ClusterRuns("disk", 2)) == i+1
		})
	}
	if err := agents[0].Stop(t.Context()); err != nil { // delivers all that is queued
		t.Fatal(err)
	}
	if got := events(); !slices.Equal(got, want) {
		t.Errorf("events %q, want %q", got, want)
	}
}

// An expiring CA is a problem of the cluster. A node has one of its own if a certificate does not depend on that.
func TestCertificateTroubles(t *testing.T) {
	now := time.Now()
	for _, test := range []struct {
		cluster, ca, web int // days
		want             string
	}{
		{90, 900, 90, ""},
		{2, 900, 90, `"a" false;`},
		{2, 2, 90, `"" false;"a" true;`},
		{90, 2, 90, `"" false;"a" true;`},
		{1, 2, 90, `"" false;"a" false;`},
		{2, 2, 3, `"" false;"a" false;`},
	} {
		in := func(use string, days int) api.Certificate {
			return api.Certificate{Use: use, Expires: api.At(now.AddDate(0, 0, days)), RenewAt: api.At(now.AddDate(0, 0, days-14))}
		}
		got := ""
		for _, trouble := range health.CertificateTroubles("a", []api.Certificate{in("cluster", test.cluster), in("cluster_ca", test.ca), in("web", test.web)}, now) {
			got += fmt.Sprintf("%q %v;", trouble.Node, trouble.Inhibited)
		}
		if got != test.want {
			t.Errorf("%+v: got %s", test, got)
		}
	}
}
