package chaos

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// addWorkers adds two nodes to a setup. The tagged nodes begin as its workers.
func (s *setup) addWorkers() {
	s.Nodes = append(s.Nodes, "y", "z")
	s.Joins, s.Workers = true, tagged
}

// pinToWorkers gives the tagged nodes a step of the chain, a user of the shared limit, retries and a PreferLeader job.
func pinToWorkers(jobs []job) []job {
	for i := range jobs {
		if slices.Contains([]string{"left", "slot-2", "flaky"}, jobs[i].Name) {
			jobs[i].Nodes = tagged
		}
	}
	prefer := judge.Job{Name: "pinned-prefer", Period: 3 * time.Second, Policy: judge.PreferLeader, Deadline: 30 * time.Second, Nodes: tagged}
	return append(jobs, job{Job: prefer})
}

// roleChanges are independent of the faults, so that they overlap.
func (p planner) roleChanges(duration time.Duration) []step {
	if p.setup.Workers == nil {
		return nil
	}
	var steps []step
	for at := p.between(3, 10); at < duration; at += p.between(5, 25) {
		steps = append(steps, step{at: at, changesRole: true, nodes: p.setup.Trusted(p.shuffled())})
	}
	return steps
}

// roles is the checker's own account of who votes.
type roles struct {
	workers  []string
	changing bool
}

// changeRole promotes a worker or demotes a voter, in turn. It asks until the cluster has agreed.
func (r *run) changeRole(s step) {
	if r.roles.changing {
		return
	}
	r.roles.changing = true
	demotes := len(r.roles.workers) < len(r.setup.Workers)
	name := s.nodes[slices.IndexFunc(s.nodes, func(n string) bool { return slices.Contains(r.roles.workers, n) != demotes })]
	command := "promote"
	if demotes {
		command = "demote"
		r.roles.workers = append(r.roles.workers, name)
	} else {
		r.roles.workers = slices.DeleteFunc(r.roles.workers, func(n string) bool { return n == name })
	}
	from, attempt := now(), 0
	ask := func() error {
		nodes := r.operable(s.nodes)
		if len(nodes) == 0 {
			return errors.New("no node is up")
		}
		attempt++
		if _, stderr, code := nodes[attempt%len(nodes)].Command("cluster", command, name); code != 0 {
			return errors.New(stderr)
		}
		return nil
	}
	done := func() {
		r.roles.changing = false
		r.t.Logf("cluster %s %s took %v", command, name, now().Sub(from).Round(time.Millisecond))
		r.withEvidence(func(e *judge.Evidence) {
			e.Roles = append(e.Roles, judge.RoleChange{Node: name, Worker: demotes, From: from, To: now()})
			e.Faults = append(e.Faults, judge.Fault{Kind: judge.Reload, Nodes: []string{name}, From: from, To: now()})
		})
	}
	r.until("cluster "+command+" "+name, ask, func() {
		r.until(name+" has its role", func() error { return hasRole(r.cluster.Node(name), demotes) }, done)
	})
}

func hasRole(n *testcluster.Node, worker bool) error {
	if !worker {
		return hasVote(n)
	}
	c, err := n.Cluster()
	if err == nil && !c.Worker {
		err = fmt.Errorf("%s is not a worker; the roster is %+v", n.NodeName, c.Roster)
	}
	return err
}
