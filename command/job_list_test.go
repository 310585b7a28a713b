package command

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
)

func TestJobListSelectsJobs(t *testing.T) {
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{"/cluster": largeCluster(), "/jobs": []api.Job{
		{Name: "on-voters", ClusterPolicy: "Leader"},
		{Name: "on-web", ClusterPolicy: "Leader", Nodes: []string{"web"}},
		{Name: "on-each", ClusterPolicy: "EveryNode"},
		{Name: "withheld", ClusterPolicy: "EveryNode", Health: &api.JobHealth{Withheld: []api.Withheld{{Nodes: []string{"web01"}}}}},
		{Name: "own", Host: "web01"},
		{Name: "own", Host: "web02"},
	}})}
	for options, want := range map[string]string{
		"-node web01":            "on-web on-each own@web01",
		"-node yacron-b":         "on-voters on-each withheld",
		"-match on-*":            "on-voters on-web on-each",
		"-match o*n -node web02": "own@web02",
		"-match *web -match w*":  "on-web withheld",
		"-match none*":           "",
	} {
		jobs := runJSON[[]api.Job](t, env, "job list "+options, base.ExitOK)
		assert.Equal(t, want, strings.Join(lists.Map(jobs, func(j api.Job) string { return j.Name + render.Prefixed("@", j.Host) }), " "), options)
	}
	run(t, env, "job", "list", "-match", "none*").expect(t, base.ExitOK, []string{"No job matches."}, []string{"no job matches none*"})
	run(t, env, "job", "list", "-node", "wbe01").expect(t, base.ExitFailed, nil, []string{`no node has the name "wbe01"`})
}
