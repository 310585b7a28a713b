package scheduler

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// These tests edit a chain while it has an open round.

const atOne = "0 1 * * *"

func asApproval(j *jobspec.Job) { j.Approval = true }
func elsewhere(j *jobspec.Job)  { j.Excluded = true }

// A restart forgets the definitions with which a round began. Its steps must not overtake each other then.
func TestOpenRoundKeepsItsOrderWithOtherDefinitions(t *testing.T) {
	for name, c := range map[string]struct {
		old     func(*jobspec.Job) // changes the step after dump
		fails   bool
		between []string // the steps before upload after the restart
		want    StepState
	}{
		"an approval is renamed":               {asApproval, false, []string{"verify"}, StepBlocked},
		"a step with a retry is renamed":       {retries(1, time.Hour, time.Hour), true, []string{"verify"}, StepBlocked},
		"a step is split":                      {asApproval, false, []string{"verify", "sign"}, StepBlocked},
		"a step is added after an approval":    {asApproval, false, []string{"check", "sign"}, StepWaiting},
		"two are added after a pending retry":  {retries(1, time.Hour, time.Hour), true, []string{"check", "verify", "sign"}, StepWaiting},
		"a step that has succeeded is renamed": {func(*jobspec.Job) {}, false, []string{"verify"}, StepBlocked},
		"a step that has succeeded is removed": {func(*jobspec.Job) {}, false, nil, StepSucceeded},
		"a step is added after a success":      {func(*jobspec.Job) {}, false, []string{"check", "sign"}, StepBlocked},
	} {
		jobs := func(between ...string) []*jobspec.Job {
			list := []*jobspec.Job{testJob(t, "dump", "0 1 * * *")}
			for _, step := range append(between, "upload") {
				list = append(list, testJob(t, step, everyHour, after(list[len(list)-1].Name)))
			}
			if len(between) > 0 {
				c.old(list[1])
			}
			return list
		}
		t.Run(name, func(t *testing.T) {
			agents(t, 0, func(h *harness) {
				if c.fails {
					h.runner.behave = func(job string, _ int) behaviour { return behaviour{code: strings.Count(job, "check")} }
				}
				h.begin(false, nil, jobs("check")...)
				must(t, h.PauseJob(history.Pause{Job: "upload", Since: time.Now(), Until: oneOClock.Add(10 * time.Minute)}))
				wait(time.Hour + 5*time.Minute)
			}, func(h *harness) {
				h.begin(false, nil, jobs(c.between...)...)
				wait(30 * time.Minute)
				round, _ := h.Chains.Round("upload", time.Time{})
				if got := round.Steps[len(round.Steps)-1].State; got != c.want || (len(h.firings("upload")) > 0) != (c.want == StepSucceeded) {
					t.Errorf("%supload ran %v; want it %s", h.steps(t), h.firings("upload"), c.want)
				}
			})
		})
	}
}

// Both definitions of send need an approval.
func TestStepThatGetsAnotherApprovalWaitsAfterARestart(t *testing.T) {
	for name, old := range map[string]func(*jobspec.Job){"the old one stays": asApproval, "the old one is disabled": disabled} {
		t.Run(name, func(t *testing.T) {
			dump := testJob(t, "dump", atOne)
			agents(t, 0, func(h *harness) {
				h.begin(false, nil, dump, testJob(t, "ask", atOne, after("dump"), asApproval), testJob(t, "send", atOne, after("ask")))
				wait(65 * time.Minute)
			}, func(h *harness) {
				h.begin(false, nil, dump, testJob(t, "ask", atOne, after("dump"), asApproval, old),
					testJob(t, "sign", atOne, after("dump"), asApproval), testJob(t, "send", atOne, after("sign")))
				wait(time.Minute)
				equal(t, "send without approval", h.firings("send"), nil)
			})
		})
	}
}

// The round is still open, because slow runs. deploy has never had a definition without its approval.
func TestRepeatedRoundStartsNoNewStepWithoutItsApproval(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		h.lasts("slow", time.Hour)
		dump, check, slow := testJob(t, "dump", atOne, leader), testJob(t, "check", atOne, leader, after("dump")), testJob(t, "slow", atOne, leader, after("dump"))
		begin(dump, check, slow)
		wait(65 * time.Minute)
		reload(dump, check, slow, testJob(t, "ask", atOne, leader, after("dump"), asApproval), testJob(t, "deploy", atOne, leader, after("check", "ask")))
		_, err := h.StartFiring(t.Context(), "check", oneOClock, true, StartOptions{})
		must(t, err)
		wait(time.Minute)
		equal(t, "deploy without approval", h.firings("deploy"), nil)
	})
}

// The job that begins a manual round is the last one in its work.
func TestManualRoundWaitsForARenamedFirstJob(t *testing.T) {
	jobs := func(name string) []*jobspec.Job {
		return []*jobspec.Job{testJob(t, name, atOne, retries(1, time.Hour, time.Hour)), testJob(t, "a", atOne), testJob(t, "step", atOne, after("a", name))}
	}
	agents(t, 0, func(h *harness) {
		h.runner.behave = func(job string, _ int) behaviour { return behaviour{code: strings.Count(job, "b")} }
		h.begin(false, nil, jobs("b")...)
		wait(time.Minute)
		at, firsts, err := h.Chains.NewRound("b")
		must(h.t, err)
		for _, first := range firsts {
			_, err = h.Chains.StartRound(h.t.Context(), first.Name, at, StartOptions{})
			must(h.t, err)
		}
		wait(time.Minute)
	}, func(h *harness) {
		h.begin(false, nil, jobs("c")...)
		wait(time.Minute)
		equal(t, "step after a failure", h.firings("step"), nil)
	})
}

// x gets its new definition, because its nodes change. y keeps the old one.
func TestSwappedStepsWithOtherNodesEndTheirRound(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		h.lasts("dump", 10*time.Minute)
		dump := testJob(t, "dump", atOne, leader)
		begin(dump, testJob(t, "x", atOne, leader, after("dump"), elsewhere), testJob(t, "y", atOne, leader, after("x")))
		wait(65 * time.Minute)
		reload(dump, testJob(t, "y", atOne, leader, after("dump")), testJob(t, "x", atOne, leader, after("y")))
		wait(10 * time.Hour)
		equal(t, "no record", append(unaccounted(h, "x", 1), unaccounted(h, "y", 1)...), nil)
	})
}

func TestRoundEndsAfterItsChainBecameEveryNode(t *testing.T) {
	for name, steps := range map[string][]*jobspec.Job{"the step is removed": nil, "the leader does not match": {testJob(t, "step", atOne, after("dump"), elsewhere)}} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				h.lasts("dump", 10*time.Minute)
				h.begin(true, newFakeCoordinator(leading()), testJob(t, "dump", atOne, leader), testJob(t, "step", atOne, leader, after("dump")))
				wait(65 * time.Minute)
				h.Apply(Plan{Elect: true, Jobs: append(steps, testJob(t, "dump", atOne))})
				wait(10 * time.Hour)
				equal(t, "no record", unaccounted(h, "step", 1), nil)
			})
		})
	}
}

// The round is not in the lane in which its chain gets new firings.
func TestRoundInAnotherLaneKeepsItsSteps(t *testing.T) {
	for _, joins := range []bool{false, true} {
		t.Run(map[bool]string{false: "without a majority", true: "after joining a cluster"}[joins], func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				dump := testJob(t, "dump", atOne, prefer)
				jobs := []*jobspec.Job{dump, testJob(t, "ask", atOne, prefer, after("dump"), asApproval), testJob(t, "send", atOne, prefer, after("ask"))}
				co := newFakeCoordinator(cutOff())
				h.begin(!joins, co, jobs...)
				wait(65 * time.Minute)
				if joins {
					co.set(leading())
					h.Apply(Plan{Elect: true, Jobs: jobs})
				}
				h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{dump, testJob(t, "send", atOne, prefer, after("dump"))}})
				wait(time.Minute)
				equal(t, "send without approval", h.firings("send"), nil)
			})
		})
	}
}

// Node b reloads before the round begins under the old jobs, and then takes it over. No agent restarts.
func TestRoundKeepsItsStepsInARollingReload(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		dump := testJob(t, "dump", atOne, leader)
		c.begin(dump, testJob(t, "ask", atOne, leader, after("dump"), asApproval), testJob(t, "send", atOne, leader, after("ask")))
		next := Plan{Elect: true, Jobs: []*jobspec.Job{dump, testJob(t, "send", atOne, leader, after("dump"))}}
		wait(59 * time.Minute)
		c.b.Apply(next)
		wait(2 * time.Minute)
		c.c.Apply(next)
		c.cut(c.a) // b and c are the majority now
		wait(time.Minute)
		c.ran("send")
	})
}

func TestRejectionIsRecordedAsItsRoundTreatsIt(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		jobs := func(rule jobspec.OnReject) []*jobspec.Job {
			return []*jobspec.Job{testJob(t, "dump", atOne), testJob(t, "ask", atOne, after("dump"), asApproval, func(j *jobspec.Job) { j.OnReject = rule })}
		}
		h.begin(false, nil, jobs(jobspec.RejectSkip)...)
		wait(65 * time.Minute)
		h.Apply(Plan{Jobs: jobs(jobspec.RejectFail)})
		_, err := h.Chains.Decide(t.Context(), Approval{Job: "ask"})
		must(t, err)
		equal(t, "records", h.history.of("ask"), []string{"cancelled 1 rejected"})
	})
}

func TestStepWithAPendingRetryBecomesAnApproval(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		h.runner.behave = func(job string, _ int) behaviour { return behaviour{code: strings.Count(job, "check")} }
		dump := testJob(t, "dump", atOne, leader)
		begin(dump, testJob(t, "check", atOne, leader, after("dump"), retries(1, time.Hour, time.Hour)))
		wait(65 * time.Minute)
		reload(dump, testJob(t, "check", atOne, leader, after("dump"), asApproval))
		wait(2 * time.Hour)
		_, err := h.Chains.Decide(t.Context(), Approval{Job: "check", Granted: true})
		must(t, err)
	})
}

// The state is named after the first job, and the edit comes before this agent starts.
func TestApprovalSurvivesAnEditOfItsChainAndARestart(t *testing.T) {
	for name, edit := range map[string]func(dump, ask, send *jobspec.Job) []*jobspec.Job{
		"the chain becomes EveryNode": func(dump, ask, send *jobspec.Job) []*jobspec.Job {
			dump.ClusterPolicy, ask.ClusterPolicy, send.ClusterPolicy = election.EveryNode, election.EveryNode, election.EveryNode
			return []*jobspec.Job{dump, ask, send}
		},
	} {
		for _, elect := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", election ", elect), func(t *testing.T) {
				store := newSharedStore()
				begin := func(h *harness, edit func(dump, ask, send *jobspec.Job) []*jobspec.Job) {
					var c Coordinator
					if elect {
						c = store.connect(leading())
					}
					h.begin(elect, c, edit(testJob(t, "dump", atOne, leader), testJob(t, "ask", atOne, leader, after("dump"), asApproval), testJob(t, "send", atOne, leader, after("ask")))...)
					wait(65 * time.Minute)
				}
				agents(t, 0, func(h *harness) {
					begin(h, func(dump, ask, send *jobspec.Job) []*jobspec.Job { return []*jobspec.Job{dump, ask, send} })
				}, func(h *harness) {
					begin(h, edit)
					_, err := h.Chains.Decide(h.t.Context(), Approval{Job: "ask", Granted: true})
					must(h.t, err)
					wait(time.Minute)
					equal(h.t, "send", h.firings("send"), []string{"01:00/1"})
				})
			})
		}
	}
}

func TestWorkThatASingleAgentMayNoLongerRunHasARecord(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.lasts("dump", 10*time.Minute)
		dump := testJob(t, "dump", atOne, uses("db", 1))
		h.begin(false, nil, dump, testJob(t, "step", atOne, after("dump")), testJob(t, "waits", "1 1 * * *", uses("db", 1)))
		wait(65 * time.Minute)
		h.Apply(Plan{Jobs: []*jobspec.Job{dump, testJob(t, "step", atOne, after("dump"), elsewhere), testJob(t, "waits", "1 1 * * *", uses("db", 1), elsewhere)}})
		wait(time.Hour)
		equal(t, "missed", append(h.history.missedOf("step"), h.history.missedOf("waits")...), []string{"01:00:00 no-node", "01:01:00 no-node"})
	})
}

// The leader reloads first, and writes the new timetable before it notices that it is outvoted.
func TestBacklogSurvivesARollingChangeOfItsSchedule(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		hog := testJob(t, "hog", "30 0 1 1 *", leader, uses("db", 1))
		c.a.lasts("hog", 3*time.Hour)
		c.begin(hog, testJob(t, "j", everyHour, leader, uses("db", 1)))
		wait(3*time.Hour + 5*time.Minute)
		next := []*jobspec.Job{hog, testJob(t, "j", "0 12 * * *", leader, uses("db", 1))}
		c.a.Apply(Plan{Elect: true, Jobs: next})
		wait(time.Second)
		c.cut(c.a)
		wait(time.Second)
		c.reload(next...)
		c.cut()
		wait(time.Hour)
		c.ran("j", "a 01:00/1", "a 02:00/1", "a 03:00/1")
	})
}

// The round began without a, which did not run on this node then.
func TestStepDoesNotNeedAFirstJobThatItsRoundLeftOut(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.lasts("b", 10*time.Minute)
		b, step := testJob(t, "b", atOne), testJob(t, "step", atOne, after("a", "b"))
		h.begin(true, newFakeCoordinator(following()), testJob(t, "a", atOne, elsewhere), b, step)
		wait(65 * time.Minute)
		h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{testJob(t, "a", atOne), b, step}})
		wait(time.Hour)
		equal(t, "step", h.firings("step"), []string{"01:00/1"})
	})
}

// The repeat adds ask to the round behind send, which follows it.
func TestRepeatedRoundKeepsItsOrderWithOtherDefinitions(t *testing.T) {
	dump, hold := testJob(t, "dump", atOne), testJob(t, "hold", atOne, after("dump"), asApproval)
	jobs := []*jobspec.Job{dump, testJob(t, "send", atOne, after("dump")), hold}
	agents(t, 0, func(h *harness) {
		h.begin(false, nil, jobs...)
		wait(65 * time.Minute)
		h.Apply(Plan{Jobs: []*jobspec.Job{dump, testJob(t, "ask", atOne, after("dump"), asApproval), testJob(t, "send", atOne, after("ask")), hold}})
		_, err := h.StartFiring(h.t.Context(), "dump", oneOClock, true, StartOptions{})
		must(h.t, err)
		wait(time.Minute)
	}, func(h *harness) {
		h.begin(false, nil, jobs...)
		wait(time.Minute)
		equal(t, "send without approval", h.firings("send"), nil)
	})
}

func TestPlanOfAnEditedRoundAllocatesLinearly(t *testing.T) {
	allocated := func(steps int) uint64 {
		jobs := func(before ...string) []*jobspec.Job {
			list := []*jobspec.Job{testJob(t, "dump", atOne), testJob(t, "ask", atOne, after("dump"), asApproval)}
			for i := range steps {
				list = append(list, testJob(t, fmt.Sprint("step", i), atOne, after(before...)))
			}
			return list
		}
		var from, to runtime.MemStats
		agents(t, 0, func(h *harness) {
			h.begin(false, nil, jobs("dump", "ask")...)
			wait(61 * time.Minute)
		}, func(h *harness) {
			h.begin(false, nil, jobs("ask")...)
			wait(time.Second)
			runtime.ReadMemStats(&from)
			h.PausesChanged()
			synctest.Wait()
			runtime.ReadMemStats(&to)
		})
		return to.TotalAlloc - from.TotalAlloc
	}
	if small, large := allocated(250), allocated(1000); large > 8*small {
		t.Errorf("one plan allocates %d kB for 250 steps, and %d kB for 1,000", small>>10, large>>10)
	}
}
