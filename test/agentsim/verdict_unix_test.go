//go:build unix

package agentsim

import (
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The transcripts of package health specify the rules. These tests check that whole agents collect what the rules need.

func TestServiceRecoversAfterAReboot(t *testing.T) {
	life(t, t.TempDir(), 0, object{"schedule": everyMinute, "command": hangs, "concurrencyPolicy": "Forbid"}, func(f *fleet, n *node) {
		f.setFile("stop.yaml", object{"shutdownTimeout": 5})
		sleep(70 * time.Second)
		n.shutDown()
		sleep(4 * time.Minute)
		n.start()
		f.expectOpen(5*time.Minute, "down a j")
		f.expectOpen(12 * time.Minute)
	})
}

func TestReplacedServiceStaysRecovered(t *testing.T) {
	inPlaces(t, "single worker", func(f *fleet) {
		f.setFile("health.yaml", object{"health": object{"minGrace": "90s"}})
		job := object{"schedule": "*/2 * * * *", "command": failsSoon, "clusterPolicy": everyNode, "concurrencyPolicy": "Replace"}
		if f.spare != nil {
			job["nodes"] = []string{ownTag}
		}
		f.setOnlyJob(job)
		f.expectOpen(3*time.Minute, "failure a j")
		f.setOnlyJob(edited(job, object{"command": hangs}))
		sleep(4 * time.Minute)
		for range 4 {
			f.expectOpen(30 * time.Second)
		}
	})
}

func TestLaterSuccessesDoNotHideAHangingRun(t *testing.T) {
	for _, policy := range []string{leader, everyNode} {
		t.Run(policy, func(t *testing.T) {
			inPlaces(t, "single confined lease", func(f *fleet) {
				f.setFile("health.yaml", object{"health": object{"minGrace": "2m"}})
				job := object{"schedule": "@every 2s", "command": "0", "clusterPolicy": policy}
				if f.spare != nil {
					job["nodes"] = []string{ownTag}
				}
				for _, command := range []string{"0", hangs, "0"} {
					f.setOnlyJob(edited(job, object{"command": command}))
					sleep(11 * time.Second)
				}
				f.expectOpen(150*time.Second, "long-run a j") // The history has dropped the successes before the run.
				f.victim.mustPost("/jobs/j/cancel", nil)
				f.expectOpen(time.Minute)
			})
		})
	}
}

func TestFirstRunOnANewHostCanBeOverdue(t *testing.T) {
	testutil.Long(t, "a day of a cluster takes a minute")
	play(t, setup{size: 2, leases: true, scripted: true}, 1, func(w *world) {
		f := &fleet{world: w, hosts: w.nodes, victim: w.nodes[0]}
		job := object{"name": "j", "schedule": "5 * * * *", "command": "1000", "clusterPolicy": everyNode, "concurrencyPolicy": "Forbid", "nodes": []string{"a"}}
		for _, n := range w.nodes {
			n.write("jobs.yaml", object{"jobs": []object{job}})
			n.start()
		}
		sleep(10 * time.Minute)
		f.setOnlyJob(edited(job, object{"command": hangs, "nodes": []string{"b"}}))
		sleep(26 * time.Hour) // longer than the grace period of a job without a success
		w.nodes[0].expectProblems("no-success b j")
	})
}

func TestExceededSLAIsSentWithinAMinute(t *testing.T) {
	job := object{"schedule": "manual", "command": hangs, "sla": object{"maxRuntimeSeconds": 600}}
	life(t, t.TempDir(), 0, job, func(f *fleet, n *node) {
		n.mustPost("/jobs/j/start", nil)
		sleep(11 * time.Minute)
		if sent := summaries(f.sentProblems()); len(sent) != 1 || !strings.Contains(sent[0], "beyond its maxRuntime") {
			f.t.Errorf("onProblem has %q", sent)
		}
	})
}

func TestNeitherADrainNorANewScheduleResolvesAHang(t *testing.T) {
	inPlaces(t, "worker lease", func(f *fleet) {
		f.setFile("health.yaml", object{"health": object{"minGrace": "1m"}})
		job := object{"schedule": everyMinute, "command": "0", "clusterPolicy": everyNode, "nodes": []string{ownTag}, "concurrencyPolicy": "Forbid"}
		f.setOnlyJob(job)
		sleep(time.Minute)
		f.setOnlyJob(edited(job, object{"command": hangs}))
		f.expectOpen(3*time.Minute, "no-success a j")
		f.setOnlyJob(edited(job, object{"command": hangs, "schedule": "*/2 * * * *"}))
		f.expectOpen(time.Minute, "no-success a j")
		f.victim.mustPost("/drain?force=true&node=a", nil)
		f.expectOpen(time.Minute, "no-success a j")
		if messages := f.received("onProblem"); len(messages) != 1 {
			f.t.Errorf("%d messages about one hang", len(messages))
		}
	})
}
