//go:build unix

package agentsim

import (
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// exportEnds is when the job export of playPods ends, counted from the beginning of the script.
const exportEnds = 10 * time.Second

// playPods runs a script on two nodes of a lease backend without a dataDir. The victim leads and is running the job
// export, for whose result and slot the step upload waits.
func playPods(t *testing.T, script func(*fleet)) {
	play(t, setup{size: 2, leases: true, volatile: true, scripted: true}, 1, func(w *world) {
		for _, n := range w.nodes {
			n.write("jobs.yaml", object{"limits": object{"db": 1}, "jobs": []object{
				{"name": "export", "schedule": "1 1 * * *", "command": "20000", "uses": []string{"db"}},
				{"name": "upload", "after": []string{"export"}, "command": "0", "uses": []string{"db"}},
			}})
			n.write("problems.yaml", object{"onProblem": hook()})
			n.start()
		}
		sleep(time.Until(w.began.Add(80*time.Second - exportEnds)))
		script(&fleet{world: w, hosts: w.nodes, victim: w.nodes[0], spare: w.nodes[1]})
	})
}

func (n *node) cutFromStore() (heal func()) { return n.net.cut([]*node{n}, []*node{n.store.node}) }

// expectStopWithin stops the agent, unless it is already stopping, and checks that it does not take too long.
func (n *node) expectStopWithin(limit time.Duration) {
	n.t.Helper()
	began := time.Now()
	n.shutDown()
	if took := time.Since(began); took > limit {
		n.t.Errorf("%s took %v to stop, want at most %v", n.name, took, limit)
	}
}

func TestStoppingAgentStoresItsResultAfterAnOutage(t *testing.T) {
	for _, outage := range []time.Duration{0, 4 * time.Second, 17 * time.Second} {
		t.Run(outage.String(), func(t *testing.T) {
			playPods(t, func(f *fleet) {
				f.victim.running.stop(f.over)
				sleep(exportEnds - time.Second/2)
				heal := f.victim.cutFromStore()
				sleep(outage)
				heal()
				f.victim.expectStopWithin(2 * time.Second)

				sleep(time.Minute)
				f.spare.expectSuccessOf("export")
				f.spare.expectSuccessOf("upload")
				f.spare.expectProblems()
				f.expectNoMessage()
			})
		})
	}
}

func (n *node) expectSuccessOf(job string) {
	n.t.Helper()
	runs := get[api.Runs](n, "/jobs/"+job+"/runs?scope=cluster").Runs
	if !slices.ContainsFunc(runs, func(r api.Run) bool { return r.Outcome == "success" }) {
		n.t.Errorf("%s knows these runs of %s: %+v", n.name, job, runs)
	}
}

func TestIdleAgentStoresItsLastHeartbeatAfterAnOutage(t *testing.T) {
	playPods(t, func(f *fleet) {
		f.setFile("each.yaml", object{"jobs": []object{{"name": "each", "schedule": notDue, "command": "0", "clusterPolicy": everyNode}}})
		sleep(time.Minute)
		heal := f.spare.cutFromStore()
		f.spare.running.stop(f.over)
		sleep(15 * time.Second)
		heal()
		f.spare.expectStopWithin(2 * time.Second)
		sleep(time.Minute)
		f.victim.expectProblems()
	})
}

func TestWaitForTheStoreEnds(t *testing.T) {
	for name, script := range map[string]func(*fleet){
		"by itself": func(f *fleet) {
			f.victim.cutFromStore()
			f.victim.expectStopWithin(exportEnds + 25*time.Second)
		},
		"with a second signal": func(f *fleet) {
			f.victim.cutFromStore()
			f.victim.running.stop(f.over)
			sleep(exportEnds + 2*time.Second)
			f.victim.running.agent.CancelRunning()
			f.victim.expectStopWithin(5 * time.Second)
		},
		"with nothing to store": func(f *fleet) {
			f.setFile("problems.yaml", object{})
			sleep(time.Minute)
			f.spare.cutFromStore()
			sleep(time.Minute)
			f.spare.expectStopWithin(4 * time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) { playPods(t, script) })
	}
}

func TestReadinessAwaitsOnlyTheFirstContactWithTheStore(t *testing.T) {
	play(t, setup{size: 2, leases: true, volatile: true, scripted: true}, 1, func(w *world) {
		n := w.nodes[0]
		expectReady := func(when string, want bool) {
			sleep(3 * ttl)
			testutil.Must(w.t, n.running.call("GET", "/ready", nil, nil))
			if err := n.running.call("GET", "/ready?store=true", nil, nil); (err == nil) != want {
				w.t.Errorf("%s, the probe returns %v", when, err)
			}
		}
		n.write("jobs.yaml", object{})
		heal := n.cutFromStore()
		n.start()
		expectReady("before the first contact", false)
		heal()
		expectReady("after the first contact", true)
		n.cutFromStore()
		expectReady("during an outage", true)
		n.timeout++
		n.write("cluster.yaml", object{"cluster": n.section()})
		testutil.Must(w.t, n.reload())
		expectReady("after a restart of the backend", true)
	})
}

// Each kubelet updates the files of a ConfigMap on its own, within about two minutes.
func TestSlowConfigMapUpdateSendsNoMessage(t *testing.T) {
	testutil.Costly(t)
	edition := func(command, ownJob string) object {
		return object{"jobs": []object{
			{"name": "changed", "schedule": everyMinute, "command": command},
			{"name": "changed-each", "schedule": everyMinute, "command": command, "clusterPolicy": everyNode},
			{"name": ownJob, "schedule": everyMinute, "command": "0"},
			{"name": ownJob + "-each", "schedule": everyMinute, "command": "0", "clusterPolicy": everyNode},
		}}
	}
	for name, order := range map[string][]int{"leader first": {0, 1}, "leader last": {1, 0}} {
		t.Run(name, func(t *testing.T) {
			playPods(t, func(f *fleet) {
				f.setFile("more.yaml", edition("0", "removed"))
				sleep(90 * time.Second)
				for _, i := range order {
					f.nodes[i].write("more.yaml", edition("1", "added"))
					testutil.Must(f.t, f.nodes[i].reload())
					sleep(130 * time.Second)
				}
				f.expectOpen(time.Minute)
				f.expectNoMessage()
				for _, r := range f.received("onTrouble") {
					f.t.Errorf("onTrouble has sent %+v", r)
				}
			})
		})
	}
}
