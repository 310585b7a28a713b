package jobspec

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// fleetState is the state of the voter a, which agrees with the voter b and with some confined workers on one tag.
func fleetState(workers int) election.State {
	own := []election.Member{{NodeName: "a", InstanceID: "a", Agreed: true}}
	state := election.State{NodeName: "a", InstanceID: "a", Tags: []string{"web"}, ElectLeader: true, ConfiguredSize: 3}
	state.SetLacks(nil)
	state.Peers = []election.Peer{{NodeName: "b", InstanceID: "b", Status: election.StatusAgreed, Members: own, MutualAgreeing: []string{"a"}}}
	for i := range workers {
		name := fmt.Sprintf("web%04d", i)
		state.Peers = append(state.Peers, election.Peer{
			NodeName: name, InstanceID: name, Status: election.StatusAgreed, Tags: []string{"web"},
			Worker: true, Confined: true, MutualAgreeing: []string{"a", "b"},
		})
	}
	return state
}

func spreadJobs(count int) (jobs []*Job) {
	for i := range count {
		jobs = append(jobs, &Job{
			Name: fmt.Sprint("job-", i), ClusterPolicy: election.Leader, Nodes: election.Selector{"web"}, Distribution: election.Spread,
		})
	}
	return jobs
}

// changeOneFact changes something about a random peer, or about the node itself.
func changeOneFact(s *election.State, random *rand.Rand) {
	s.Peers = slices.Clone(s.Peers)
	p := &s.Peers[random.IntN(len(s.Peers))]
	rarely := random.IntN(4) == 0
	switch random.IntN(9) {
	case 0:
		p.Status = map[bool]election.Status{true: election.StatusUnreachable, false: election.StatusAgreed}[rarely]
	case 1:
		p.Impaired = rarely
	case 2:
		p.Tags = map[bool][]string{true: {"db"}, false: {"web"}}[rarely]
	case 3:
		s.Drained = map[bool][]string{true: {p.NodeName}}[rarely]
	case 4:
		var lacking election.State
		lacking.SetLacks(map[bool]election.Lacks{true: {"job-0": fmt.Sprint("file ", random.IntN(2))}}[rarely])
		p.Readiness, p.Lacks = lacking.Readiness, lacking.Lacks
	case 5:
		p.MutualAgreeing = map[bool][]string{false: {"a", "b"}}[rarely]
	case 6:
		s.Worker = rarely
	case 7:
		s.Peers[0].Status = map[bool]election.Status{true: election.StatusSyncing, false: election.StatusUnreachable}[rarely]
	default:
		s.Rounds++
	}
}

func TestOwnersDecideLikeTheJobs(t *testing.T) {
	jobs := spreadJobs(8)
	jobs[1].Distribution = election.SingleLeader
	jobs[2].ClusterPolicy = election.PreferLeader
	jobs[3].Approval = true
	jobs[4].Nodes = election.Selector{"db"}
	jobs[5].Confinement = &Confinement{obstacle: "a step uses a shared limit"}
	jobs[6].ClusterPolicy = election.EveryNode

	var owners Owners
	random := rand.New(rand.NewPCG(1, 2))
	state := fleetState(3)
	for step := range 10_000 {
		changeOneFact(&state, random)
		elect, view := random.IntN(20) > 0, election.NewView(state)
		owners.Update(elect, view)
		for _, job := range jobs {
			if got, want := owners.Decide(job), job.Decide(elect, view); got != want {
				t.Fatalf("step %d, %s: got %+v, want %+v", step, job.Name, got, want)
			}
		}
	}
}

func TestOwnersKeepTheirDecisionsAfterARound(t *testing.T) {
	var owners Owners
	job, state := spreadJobs(1)[0], fleetState(3)
	owners.Update(true, election.NewView(state))
	owners.Decide(job)

	state.Rounds++
	owners.Update(true, election.NewView(state))
	assert.Contains(t, owners.candidatesOf(job).earlier, job, "decisions that are still valid")
}

// BenchmarkOwners chooses the owners of 1,000 spread jobs among 1,000 workers.
func BenchmarkOwners(b *testing.B) {
	jobs := spreadJobs(1000)
	all := election.NewView(fleetState(1000))
	for name, next := range map[string]*election.View{"round": election.NewView(fleetState(1000)), "restart": election.NewView(fleetState(999))} {
		b.Run(name, func(b *testing.B) {
			var owners Owners
			views := []*election.View{all, next}
			for b.Loop() {
				slices.Reverse(views)
				owners.Update(true, views[0])
				for _, job := range jobs {
					owners.Decide(job)
				}
			}
		})
	}
}

func TestWhichJobsLeaveAWorkerWithoutAMajority(t *testing.T) {
	state := fleetState(2)
	state.Tags = nil
	state.Peers[1].Confined, state.Peers[2].Confined = false, false
	state.Peers[1].MutualAgreeing = []string{"a"}
	view := election.NewView(state)

	limits := []history.Limit{{Name: "db"}}
	const prefer = election.PreferLeader
	for name, c := range map[string]struct {
		job, step Job
		owner     string
	}{
		"a chain that can run alone": {Job{ClusterPolicy: prefer}, Job{ClusterPolicy: prefer, After: []string{"job"}}, "web0000"},
		"an unrelated Leader job":    {Job{ClusterPolicy: prefer}, Job{ClusterPolicy: election.Leader}, "web0000"},
		"a Leader step":              {Job{ClusterPolicy: prefer}, Job{ClusterPolicy: election.Leader, After: []string{"job"}}, "web0001"},
		"a limit":                    {Job{ClusterPolicy: prefer, Uses: limits}, Job{}, "web0001"},
		"a step with a limit":        {Job{ClusterPolicy: prefer}, Job{ClusterPolicy: prefer, Uses: limits, After: []string{"job"}}, "web0001"},
	} {
		c.job.Name, c.step.Name = "job", "step"
		c.job.Nodes = election.Selector{"web"}
		Link([]*Job{&c.job, &c.step})
		assert.Equal(t, c.owner, c.job.Decide(true, view).Owner, "owner with %s", name)
	}
}
