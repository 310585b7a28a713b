//go:build unix

package agentsim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// containerJobs are healthy jobs, whose commands are their durations in milliseconds. The jobs "poll", "export" and
// "cache" are running at each deployment, and finish before the next firing of any job.
var containerJobs = []object{
	{"name": "poll", "schedule": "*/20 * * * *", "command": "90000", "concurrencyPolicy": "Forbid"},
	{"name": "export", "schedule": "0 13 * * *", "command": "240000", "uses": []string{limit}},
	{"name": "upload", "after": []string{"export"}, "command": "30000"},
	{"name": "cache", "schedule": "0 * * * *", "command": "90000", "clusterPolicy": everyNode},
	{"name": "rotate", "schedule": "0 0 * * *", "command": "1000", "clusterPolicy": everyNode},
	{"name": "backup", "schedule": "0 2 * * *", "command": "600000", "uses": []string{limit}, "concurrencyPolicy": "Forbid"},
	{"name": "digest", "schedule": "0 8 * * *", "command": "1000", "clusterPolicy": prefer},
	{"name": "weekly", "schedule": "0 6 * * 0", "command": "3600000"},
}

// Docker gives the volume of a single agent a new host name with each deployment.
func TestDailyDeploymentsOfASingleAgent(t *testing.T) {
	testutil.Long(t, "it simulates two weeks")
	playDeployments(t, setup{size: 1}, 14, func(w *world) {
		w.nodes[0].shutDown()
		sleep(5 * time.Second)
		w.nodes[0].startContainer()
	})
}

// A Deployment with two replicas starts a pod with a new name and an empty disk before it stops an old pod.
func TestDailyDeploymentsOnALease(t *testing.T) {
	testutil.Long(t, "it simulates three days")
	playDeployments(t, setup{size: 3, leases: true, longLease: true}, 3, func(w *world) {
		for _, old := range w.containers() {
			spare := w.others(w.containers()...)[0]
			spare.lives++
			spare.startContainer()
			sleep(10 * time.Second)
			old.shutDown()
		}
	})
}

// playDeployments deploys every day at 13:01, and expects no problem and no message. In a cluster, the last node is a spare.
func playDeployments(t *testing.T, s setup, days int, deploy func(*world)) {
	s.scripted = true
	play(t, s, 1, func(w *world) {
		sleep(time.Minute) // No firing is due while the nodes connect.
		for _, n := range w.nodes[:max(1, s.size-1)] {
			n.startContainer()
		}
		for w.today() < days && !w.t.Failed() {
			sleep(time.Until(time.Now().Truncate(time.Minute).Add(time.Minute)))
			if time.Now().UTC().Format("15:04") == "13:01" {
				deploy(w)
			}
			n := pick(w, w.containers()...)
			for _, p := range get[[]api.OpenProblem](n, "/problems") {
				w.t.Errorf("%s: %s shows %q: %s", time.Now().UTC().Format(time.ANSIC), n, p.Key, p.Cause)
			}
		}
		for _, r := range slices.Concat(w.received("onProblem"), w.received("onTrouble")) {
			w.t.Errorf("%s: %s has sent %+v", r.at.UTC().Format(time.ANSIC), r.from, r)
		}
		w.expectDailyRuns(days, "export", "upload", "backup", "digest")
	})
}

// containers returns the nodes that are up.
func (w *world) containers() []*node {
	return slices.DeleteFunc(slices.Clone(w.nodes), func(n *node) bool { return !n.up() })
}

// startContainer starts an agent under a name that was never used before.
func (n *node) startContainer() {
	n.name = fmt.Sprintf("%08x", n.rand.Uint32())
	n.write("problems.yaml", object{"onProblem": hook()})
	n.write("jobs.yaml", object{"jobs": containerJobs, "limits": object{limit: 1}})
	n.start()
}

// expectDailyRuns checks that each of the jobs has started once on each day.
func (w *world) expectDailyRuns(days int, jobs ...string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, job := range jobs {
		runs := slices.DeleteFunc(slices.Clone(w.processes), func(p *process) bool { return p.job != job })
		if len(runs) != days {
			w.t.Errorf("%s has run %d times in %d days", job, len(runs), days)
		}
		for _, second := range judge.Repeats(runs, func(p *process) judge.Attempt { return judge.Attempt{Firing: p.firing} }) {
			w.t.Errorf("%v is a repeat", second)
		}
	}
}
