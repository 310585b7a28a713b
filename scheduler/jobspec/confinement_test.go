package jobspec

import (
	"strings"
	"testing"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

func TestWhichJobsAConfinedWorkerGets(t *testing.T) {
	web := election.Selector{"web"}
	after := []string{"job"}
	for name, c := range map[string]struct {
		job, step Job
		refusal   string
	}{
		"its tag":                 {job: Job{Nodes: web}},
		"each node":               {job: Job{ClusterPolicy: election.EveryNode}},
		"its own approval":        {job: Job{Local: true, Approval: true}},
		"chain on its tag":        {job: Job{Nodes: web}, step: Job{After: after, Nodes: web}},
		"no nodes":                {refusal: "do not select"},
		"only exclusions":         {job: Job{Nodes: election.Selector{"!db"}}, refusal: "do not select"},
		"excluded by name":        {job: Job{Nodes: election.Selector{"web", "!web1"}}, refusal: "do not select"},
		"its name":                {job: Job{Nodes: election.Selector{"web1"}}, refusal: "not its name"},
		"its name with its tag":   {job: Job{Nodes: election.Selector{"web+web1"}}, refusal: "not its name"},
		"shared limit":            {job: Job{Nodes: web, Uses: []history.Limit{{Name: "db"}}}, refusal: "it uses a shared limit"},
		"chain with another host": {job: Job{Nodes: web}, step: Job{After: after}, refusal: "step in its chain does not select"},
		"chain with an approval":  {job: Job{Nodes: web}, step: Job{After: after, Nodes: web, Approval: true}, refusal: "step in its chain is an approval"},
	} {
		t.Run(name, func(t *testing.T) {
			c.job.Name = "job"
			c.step.Name = "step"
			Link([]*Job{&c.job, &c.step})
			got := c.job.RefusesConfined("web1", web)
			if (got == "") != (c.refusal == "") || !strings.Contains(got, c.refusal) {
				t.Errorf("got %q, want %q", got, c.refusal)
			}

			view := election.NewView(election.State{NodeName: "web1", Tags: web, Worker: true, Confined: true})
			owns := c.job.Electorate(view).AvailableLeader() == "web1"
			if len(c.job.Nodes) > 0 && owns != (got == "") {
				t.Errorf("the election disagrees: owns is %v", owns)
			}
		})
	}
}
