package command

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

func someFleet() api.Fleet {
	idle := api.JobSummary{Enabled: true, ScheduledIn: new(90.0)}
	ended := api.NullString(api.At(noon.Add(-time.Hour)).String())
	return api.Fleet{
		Enabled: true, Backend: "gossip", NodeName: "yacron-a", Distribution: api.SingleLeader, ElectLeader: true, Interval: 30,
		Nodes: []api.FleetNode{
			{NodeName: "yacron-a", Self: true, Status: api.PeerSelf, AsOf: api.At(noon), Jobs: map[string]api.JobSummary{
				"backup": {Enabled: true, ScheduledIn: new(3600.0), Last: &api.LastSummary{Outcome: api.OutcomeFailure, FinishedAt: ended, Duration: new(61.0), ExitCode: new(3)}},
				"feed":   {Running: true, Enabled: true},
				"idle":   idle, "off": {}, "boot": {Enabled: true},
			}},
			{NodeName: "yacron-b", Host: "b:1", Status: api.PeerAgreed, AsOf: api.At(noon.Add(-3 * time.Second)), Truncated: true, Jobs: map[string]api.JobSummary{
				"backup": {Enabled: true, ScheduledIn: new(3600.0), Last: &api.LastSummary{Outcome: api.OutcomeSuccess, FinishedAt: "odd\x1b[31m"}},
				"feed":   {Enabled: true, ScheduledIn: new(2.5)},
				"idle":   idle, "off": {},
			}},
			{Host: "c:1", Status: api.PeerUnreachable},
		},
	}
}

func TestFleet(t *testing.T) {
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{"/fleet": someFleet()})}
	r := run(t, env, "fleet")
	r.expect(t, base.ExitOK, []string{"JOB"}, nil)
	golden(t, "fleet.txt", r.out)

	r = run(t, env, "fleet", "-job=feed")
	r.expect(t, base.ExitOK, []string{"feed  yacron-a  running", "feed  yacron-b  due in 2 seconds"}, nil)

	r = run(t, env, "fleet", "-format=json")
	r.expect(t, base.ExitOK, []string{"{"}, nil)
	var back api.Fleet
	r.decode(t, &back)
	require.Len(t, back.Nodes, 3, "nodes")
	assert.Len(t, back.Nodes[0].Jobs, 5, "jobs of the first node")
	run(t, env, "fleet", "-job=feeed").expect(t, base.ExitFailed, []string{"NODE"}, []string{`no node has a job "feeed", did you mean "feed"?`})
}

func TestFleetOfNobody(t *testing.T) {
	env := map[string]string{base.EnvAddress: serve(t, map[string]any{"/fleet": api.Fleet{}})}
	run(t, env, "fleet").expect(t, base.ExitOK, []string{"This agent has no data from other nodes"}, nil)
	if r := run(t, env, "fleet", "-format=json"); r.out != "{\n  \"enabled\": false,\n  \"nodes\": []\n}\n" {
		t.Errorf("got %s", r.out)
	}
}
