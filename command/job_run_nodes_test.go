package command

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

func TestJobRunTakesATag(t *testing.T) {
	peer := func(name api.NullString, tags ...string) api.Peer {
		return api.Peer{NodeName: name, Tags: tags, LastSeen: api.At(noon)}
	}
	cluster := api.Cluster{Enabled: true, NodeName: "a", Peers: []api.Peer{
		peer("db"), peer("w1", "web", "db"), peer("w2", "web", "eu"), peer("w3", "web", "old"), {Host: "away:9443"},
	}}
	server := httptest.NewServer(agentHandler(func(w http.ResponseWriter, r *http.Request) {
		answers := map[string]any{
			"/cluster":      cluster,
			"/jobs/j":       api.Job{Name: "j", Nodes: []string{"!old"}},
			"/jobs/j/start": api.Start{State: api.StartStarted, Node: r.URL.Query().Get("node")},
		}
		body, _ := api.Marshal(answers[r.URL.Path])
		w.Write(body)
	}))
	defer server.Close()
	const unseen = "warning: the tags of away:9443 are not known, because there is no connection\n"
	for node, want := range map[string]result{
		"web":    {base.ExitOK, "Started j on w1.\nStarted j on w2.\n", unseen},
		"web+eu": {base.ExitOK, "Started j on w2.\n", unseen},
		"db":     {base.ExitOK, "Started j on db.\n", ""},
		"old":    {base.ExitFailed, "", `is not configured to run on any node with the tag "old"`},
		"wbe":    {base.ExitFailed, "", `no known node has the name or the tag "wbe"`},
	} {
		t.Run(node, func(t *testing.T) {
			got := run(t, nil, "job", "run", "j", "-node", node, "-address", server.URL)
			got.expect(t, want.code, []string{want.out}, []string{want.err})
			if got.out != want.out {
				t.Errorf("got %q, want only %q", got.out, want.out)
			}
		})
	}
}

func TestJobRunSaysWhatStartsAJobOfOtherNodes(t *testing.T) {
	env := runningAgent(t, "jobs: [{name: j, schedule: manual, command: x, nodes: [web]}]")
	run(t, env, "job", "run", "j").expect(t, base.ExitFailed, nil, []string{"hint: yacron2 run j -node owner"})
}
