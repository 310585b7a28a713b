//go:build unix

package agentsim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const (
	backupJob = stubborn + "-backup"
	// The limits of backupJob.
	lostAfter, killTimeout, retryDelay = 20 * time.Second, 10 * time.Second, time.Second
)

// playBackup runs a script ten seconds after the victim has begun a backup that takes three minutes.
func playBackup(t *testing.T, p place, script func(*fleet)) {
	backup := object{
		"name": backupJob, "schedule": "1 * * * *", "command": "180000",
		"lostAfter": lostAfter.String(), "killTimeout": killTimeout.String(),
		"onFailure": object{"retry": object{"maximumRetries": 2, "interrupted": true}}, "onPermanentFailure": hook(),
	}
	if p.size > 1 {
		testutil.Long(t, "a cluster takes seconds")
		backup["nodes"] = []string{sharedTag}
	}
	if !p.untrusted {
		backup["uses"] = []string{limit}
	}
	playJobs(t, p, []object{backup}, func(f *fleet) {
		sleep(time.Until(f.began.Add(70 * time.Second)))
		f.expectAttempts("1 on a")
		script(f)
	})
}

// expectAttempts checks where the attempts of the backup have started, and that each began after the previous one had ended.
func (f *fleet) expectAttempts(want ...string) {
	f.t.Helper()
	var got []string
	attempts := f.processesOf(backupJob)
	for i, p := range attempts {
		got = append(got, fmt.Sprint(p.number, " on ", p.on.name))
		if i > 0 && !attempts[i-1].endedBefore(p) {
			f.t.Errorf("%v overlaps the attempt before it", p)
		}
	}
	if !slices.Equal(got, want) {
		f.t.Fatalf("the attempts are %q, want %q", got, want)
	}
}

func (p *process) endedBefore(next *process) bool {
	<-p.done
	return !p.result.FinishedAt.After(next.result.StartedAt)
}

// expectQuietSuccess checks that the last attempt has succeeded, and that nobody was told about the job.
func (f *fleet) expectQuietSuccess() {
	f.t.Helper()
	attempts := f.processesOf(backupJob)
	if last := attempts[len(attempts)-1]; !last.hasSucceeded() {
		f.t.Errorf("%v has not succeeded", last)
	}
	for _, r := range slices.Concat(f.received("onProblem"), f.received("onPermanentFailure")) {
		if r.Job == backupJob || slices.ContainsFunc(r.Problems, func(p problem) bool { return p.Job == backupJob }) {
			f.t.Errorf("got %v, want no message about the job", r)
		}
	}
}

// hasLogged reports whether any agent has logged the text.
func (w *world) hasLogged(text string) (found bool) {
	w.locked(func() { found = strings.Contains(w.log.String(), text) })
	return found
}

func TestJobOutlivesItsHost(t *testing.T) {
	term := newTerminal(t)
	const oneWay = "it receives nothing"
	faults := map[string]func(*node) (repair func()){
		"cut": (*node).disconnect,
		"power": func(n *node) func() {
			heal := n.disconnect()
			n.losePower()
			return func() { heal(); n.start() }
		},
		oneWay: func(n *node) func() { return n.net.slow(&delay{to: n, by: 50 * time.Second}) },
	}
	for _, p := range places[1:] {
		for name, fault := range faults {
			if p.leases && name == oneWay { // Its heartbeats still arrive, so the others keep waiting.
				continue
			}
			t.Run(p.name+", "+name, func(t *testing.T) {
				playBackup(t, p, func(f *fleet) {
					failed := time.Now()
					repair := fault(f.victim)
					sleep(30 * time.Second)
					for _, command := range []string{"why", "job show"} {
						if shown := term.run(f.spare, "yacron2 "+command+" "+backupJob).output; !strings.Contains(shown, "will be given up at") {
							f.t.Errorf("%s does not say when the run will be given up:\n%s", command, shown)
						}
					}

					sleep(6 * time.Minute)
					f.expectAttempts("1 on a", "2 on b")
					assert.True(f.t, f.hasLogged("run lost: job="+backupJob), "an agent should have logged the loss")
					latest := lostAfter + killTimeout + retryDelay + 25*time.Second
					if name == oneWay { // The node is not silent until it has given up its connections.
						latest += 10 * time.Second
					}
					if took := f.processesOf(backupJob)[1].result.StartedAt.Sub(failed); took > latest {
						f.t.Errorf("the retry started after %v, want at most %v", took, latest)
					}
					if sent := summaries(f.sentProblems()); !strings.Contains(fmt.Sprint(sent), "node a does not answer") {
						f.t.Errorf("onProblem has sent %q, want the missing host", sent)
					}

					repair()
					sleep(2 * time.Minute)
					f.expectAttempts("1 on a", "2 on b")
					f.expectQuietSuccess()
					for _, command := range []string{"status", "audit"} {
						if result := term.run(f.spare, "yacron2 "+command); result.code != 0 {
							f.t.Errorf("%s exits with %d, want 0:\n%s", command, result.code, result.output)
						}
					}
				})
			})
		}
	}
}

// A confined worker may not end the record of a different node's run, so the voters must record the loss themselves.
func TestConfinedWorkerFinishesTheRunOfAnother(t *testing.T) {
	term := newTerminal(t)
	playBackup(t, places[3], func(f *fleet) {
		second := f.nodes[len(f.nodes)-1]
		second.worker, second.confined, second.tags = true, true, []string{sharedTag}
		f.equip(second)
		f.enter(second, f.spare)
		f.spare.writeTags(safeTag)
		testutil.Must(f.t, f.spare.reload())
		sleep(20 * time.Second)

		f.victim.disconnect()
		sleep(5 * time.Minute)
		f.expectAttempts("1 on a", "2 on e")
		f.expectQuietSuccess()
		for _, n := range f.voters() {
			if running := get[api.Job](n, "/jobs/"+backupJob+"?scope=cluster").RunningOn; len(running) > 0 {
				f.t.Errorf("%s shows %+v, want no run in progress", n, running)
			}
		}
		term.expect(f.spare, "audit", 0)
	})
}

func TestNodeInContactKeepsItsRun(t *testing.T) {
	events := map[string]func(*fleet){
		"different jobs": func(f *fleet) {
			f.victim.write("more.yaml", object{"jobs": []object{{"name": "more", "schedule": "@yearly", "command": "0"}}})
			testutil.Must(f.t, f.victim.reload())
		},
		"drain":         func(f *fleet) { f.spare.mustPost("/drain?force=true&node=a", nil) },
		"wrong clock":   func(f *fleet) { f.victim.ahead.Store(int64(5 * time.Minute)) },
		"voter is down": func(f *fleet) { f.spare.crash(false) },
		"short outages": func(f *fleet) { f.victim.flap(8, 8*time.Second, 10*time.Second) },
		"graceful stop": func(f *fleet) { f.victim.shutDown() },
	}
	for _, p := range []place{places[1], places[3], places[4]} {
		for name, event := range events {
			t.Run(p.name+", "+name, func(t *testing.T) {
				playBackup(t, p, func(f *fleet) {
					event(f)
					sleep(time.Until(f.began.Add(245 * time.Second)))
					f.expectAttempts("1 on a")
					if first := f.processesOf(backupJob)[0]; !first.hasSucceeded() {
						f.t.Errorf("%v has not succeeded", first)
					}
				})
			})
		}
	}
}

func TestRemovalDoesNotShortenLostAfter(t *testing.T) {
	for _, p := range []place{places[2], places[4]} {
		t.Run(p.name, func(t *testing.T) {
			playBackup(t, p, func(f *fleet) {
				f.victim.disconnect()
				sleep(12 * time.Second)
				f.spare.mustPost("/cluster/remove", api.RemoveRequest{Name: f.victim.name})
				sleep(5 * time.Minute)
				f.expectAttempts("1 on a", "2 on b")
				f.expectQuietSuccess()
			})
		})
	}
}

// cancelAtShutdown stops the agent with a shutdownTimeout of one second.
func (n *node) cancelAtShutdown() {
	n.running.stop(n.over)
	sleep(time.Second)
	n.running.agent.CancelRunning()
}

func TestSingleAgentRetriesAfterItsRestart(t *testing.T) {
	for name, end := range map[string]func(*node){
		"power":    (*node).losePower,
		"shutdown": (*node).cancelAtShutdown,
		"crash during the shutdown": func(n *node) {
			n.cancelAtShutdown()
			sleep(killTimeout / 2)
			n.crash(false)
		},
	} {
		t.Run(name, func(t *testing.T) {
			playBackup(t, places[0], func(f *fleet) {
				end(f.victim)
				sleep(10 * time.Minute)
				f.victim.start()
				sleep(5 * time.Minute)
				f.expectAttempts("1 on a", "2 on a")
				f.expectQuietSuccess()
			})
		})
	}
}

// The host dies before the run has obeyed.
func TestCancelledRunIsNotRetried(t *testing.T) {
	playBackup(t, places[1], func(f *fleet) {
		m := f.victim.running
		f.background.Go(func() { _ = m.call("POST", "/jobs/"+backupJob+"/cancel", nil, nil) }) // The crash ends the request.
		sleep(time.Second)
		f.victim.crash(false)
		sleep(2 * time.Minute)
		f.expectAttempts("1 on a")
	})
}

func TestManualRunIsGivenUpButNotRetried(t *testing.T) {
	playBackup(t, places[1], func(f *fleet) {
		sleep(3 * time.Minute)
		f.victim.mustPost("/jobs/"+backupJob+"/start", nil)
		sleep(5 * time.Second)
		f.victim.disconnect()
		sleep(90 * time.Second)
		f.expectAttempts("1 on a", "1 on a")
		if last := get[api.Job](f.spare, "/jobs/"+backupJob+"?scope=cluster").LastRun; last.Outcome != api.OutcomeLost {
			f.t.Errorf("the last run has the outcome %q, want lost", last.Outcome)
		}
	})
}

// Advice to run the job now would start it beside its own retry.
func TestStatusSaysToWaitForARunningRetry(t *testing.T) {
	term := newTerminal(t)
	playBackup(t, places[0], func(f *fleet) {
		f.victim.losePower()
		f.victim.start()
		sleep(time.Minute)
		f.expectAttempts("1 on a", "2 on a")
		shown := term.run(f.victim, "yacron2 status").output
		assert.Contains(f.t, shown, "attempt 2 is running", "cause in status")
		assert.Contains(f.t, shown, "Wait for that attempt", "advice in status")
	})
}

func TestEachHostWaitsForItsOwnRetry(t *testing.T) {
	testutil.Long(t, "a cluster takes seconds")
	job := object{
		"name": "sync", "schedule": "1 * * * *", "command": "60000 1", "clusterPolicy": everyNode, "nodes": []string{sharedTag},
		"onFailure": object{"retry": object{"maximumRetries": 1}},
	}
	playJobs(t, places[1], []object{job}, func(f *fleet) {
		sleep(time.Until(f.began.Add(150 * time.Second)))
		problems := get[[]api.OpenProblem](f.spare, "/problems")
		assert.Len(f.t, problems, 2, "problems after a failure on each host")
		for _, p := range problems {
			assert.Contains(f.t, p.Repair, "Wait for that attempt", "advice for host %s", p.Node)
		}
	})
}

// The node that sends the messages cannot see the waiting retries of a different host's EveryNode and Local jobs.
func TestEveryPolicyIsRetriedQuietlyAfterARestart(t *testing.T) {
	testutil.Long(t, "a cluster takes seconds")
	jobWith := func(policy string) object {
		return object{
			"name": policy, "clusterPolicy": policy, "schedule": "1 * * * *", "command": "30000", "nodes": []string{ownTag},
			"onFailure": object{"retry": object{"maximumRetries": 1, "initialDelay": "2m", "interrupted": true}},
		}
	}
	shared := []object{jobWith(leader), jobWith(prefer), jobWith(everyNode)}
	local := jobWith(localPolicy)
	delete(local, "nodes")
	for _, p := range places[1:] {
		for name, end := range map[string]func(*node){"power": (*node).losePower, "shutdown": (*node).cancelAtShutdown} {
			t.Run(p.name+", "+name, func(t *testing.T) {
				playJobs(t, p, shared, func(f *fleet) {
					f.victim.write("local.yaml", object{"jobs": []object{local}})
					require.NoError(f.t, f.victim.reload())
					sleep(time.Until(f.began.Add(70 * time.Second)))
					end(f.victim)
					sleep(40 * time.Second)
					f.victim.start()
					sleep(4 * time.Minute)

					for _, job := range []string{leader, prefer, everyNode, localPolicy} {
						attempts := f.processesOf(job)
						require.Len(f.t, attempts, 2, "attempts of the %s job", job)
						assert.True(f.t, attempts[1].hasSucceeded(), "the retry of the %s job should succeed", job)
					}
					assert.Empty(f.t, f.received("onProblem"), "messages of onProblem")
				})
			})
		}
	}
}
