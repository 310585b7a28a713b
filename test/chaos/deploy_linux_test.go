package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// A deployment replaces the container of a node. A single agent returns with its disk under a new host name, and a node
// of a lease backend returns with a new name and an empty disk. The agents of node a are called a, a-1, a-2 and so on.
// The evidence has only the name of the node.

// storeWait is a little less than the time for which a stopping agent tries to reach its store.
const storeWait = 18 * time.Second

// losesDisks reports whether a node can return with an empty dataDir.
func (s setup) losesDisks() bool { return s.wipe || s.Deploys && !s.single() }

// deployments returns graceful and killed deployments, independent of the other faults so that they overlap.
func (p planner) deployments(duration time.Duration) []step {
	graceful, killed := judge.Retire, judge.Wipe
	if p.setup.single() {
		graceful, killed = judge.Stop, judge.PowerOff
	}
	var steps []step
	for at := p.between(1, 10); p.setup.Deploys && at < duration; at += p.between(5, 25) {
		kind := []judge.Kind{graceful, killed}[len(steps)%2]
		steps = append(steps, step{at: at, length: p.between(0.2, 3), fault: kind, deploys: true, nodes: p.shuffled()[:1], atLeader: p.IntN(2) == 0})
	}
	return steps
}

// agentName returns the name of the newest agent of a node.
func (r *run) agentName(node string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if count := r.deployments[node]; count > 0 {
		return fmt.Sprint(node, "-", count)
	}
	return node
}

// nodeOf returns the node of an agent that a record names.
func (s setup) nodeOf(agent string) string {
	if s.single() { // Its records have the name of the host, or none.
		return s.Nodes[0]
	}
	node, _, _ := strings.Cut(agent, "-")
	return node
}

// nameAgent changes the command of an agent so that the agent has its newest name.
func (r *run) nameAgent(cmd *exec.Cmd, node string) {
	if !r.setup.single() {
		cmd.Args = append(cmd.Args, "-node-name", r.agentName(node))
		return
	}
	cmd.Args = slices.Concat([]string{"unshare", "--uts", "sh", "-c", `hostname "$0" && exec "$@"`, r.agentName(node)}, cmd.Args)
	cmd.Path, cmd.Err = exec.LookPath(cmd.Args[0])
}

// deploy replaces the agent of a node with one that has a new name.
func (r *run) deploy(n *testcluster.Node, s step) {
	old := r.agentName(n.NodeName)
	r.withEvidence(func(*judge.Evidence) { r.deployments[n.NodeName]++ })
	r.t.Logf("%s: %s is replaced (%s)", now().Format(time.TimeOnly), old, s.fault)
	if r.setup.single() {
		r.during(s, func() func() { return r.halt(n, s.fault) })
		return
	}
	fault := judge.Fault{Kind: s.fault, Nodes: s.nodes, From: now()}
	record := func() {
		fault.To = now()
		r.withEvidence(func(e *judge.Evidence) { e.Faults = append(e.Faults, fault) })
	}
	r.endPod(n, s.fault, func() {
		if now().Sub(fault.From) > storeWait { // The agent may have given up, which has the effect of a kill.
			fault.Kind = judge.Wipe
		}
		fault.Undoing = now()
		r.start(n)
		r.setHalted(n, false)
		if fault.Kind == judge.Retire {
			record()
			return
		}
		r.until("cluster remove "+old, r.removal(old), record)
	})
}

// endPod ends the agent and the jobs of a node, deletes its dataDir, and then calls next.
func (r *run) endPod(n *testcluster.Node, kind judge.Kind, next func()) {
	r.setHalted(n, true)
	unmark := func() {}
	if kind == judge.Retire {
		unmark = r.mark(stoppingFile + n.NodeName)
		n.Terminate()
	} else {
		n.Kill()
		r.killJobs(n.NodeName)
	}
	r.afterExit(n, func() {
		if kind == judge.Retire {
			r.checkExitCode(n)
		}
		unmark()
		r.must(os.RemoveAll(n.DataDir))
		next()
	})
}

// removal returns a function that tries to remove a killed pod, as the manual advises. Otherwise the pod's slots and
// chains would wait for a day.
func (r *run) removal(pod string) func() error {
	// A pod that has never reached the store is unknown. A node that has only just connected also says so, but not this often.
	const enoughDenials = 50
	denials := 0
	return func() error {
		err := errors.New("no node is up")
		for _, n := range r.up(r.setup.Nodes) {
			ctx, cancel := context.WithTimeout(r.ctx, 3*time.Second)
			view, _ := n.Client.Cluster(ctx) // After an error, the view has no quorum.
			_, err = n.Client.Remove(ctx, api.RemoveRequest{Name: pod})
			cancel()
			if err != nil && view.Quorate && strings.Contains(err.Error(), "has no node of that name") {
				denials++
			}
			if err == nil || denials == enoughDenials {
				return nil
			}
		}
		return err
	}
}
