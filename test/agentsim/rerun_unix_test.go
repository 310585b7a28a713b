//go:build unix

package agentsim

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// repairShop is a fleet whose jobs all run on the victim, and whose operator follows the advice of its problems.
type repairShop struct {
	*fleet
	term   *terminal
	policy string
	broken sync.Map // the names of the jobs that fail
}

const (
	atMinute3 = "3 * * * *"
	slowJob   = "slow" // takes half a minute, unless it is repaired
)

// repairCases begin in minute 2. Each returns the runs that the advice must start, as "job@minute of the firing".
var repairCases = []struct {
	name  string
	cause func(*repairShop) (want []string)
}{
	{"failed firing", func(s *repairShop) []string {
		s.define(scheduledJob("j", atMinute3))
		s.failAtMinute3("j")
		return []string{"j@3"}
	}},
	{"failed first job", func(s *repairShop) []string {
		s.define(scheduledJob("j", atMinute3), stepAfter("last", "j"))
		s.failAtMinute3("j")
		return []string{"j@3", "last@3"}
	}},
	{"missed firing", func(s *repairShop) []string {
		s.define(scheduledJob("j", atMinute3))
		s.stayDown()
		return []string{"j@3"}
	}},
	{"missed range", func(s *repairShop) []string {
		s.define(scheduledJob("j", "3-5 * * * *"))
		s.stayDown()
		return []string{"j@3", "j@4", "j@5"}
	}},
	{"missed chain", func(s *repairShop) []string {
		s.define(scheduledJob("j", atMinute3), stepAfter("last", "j"))
		s.stayDown()
		return []string{"j@3", "last@3"}
	}},
	{"missed chain with two first jobs", func(s *repairShop) []string {
		s.define(scheduledJob("j", atMinute3), scheduledJob("k", atMinute3), stepAfter("last", "j", "k"))
		s.stayDown()
		return []string{"j@3", "k@3", "last@3"}
	}},
	{"lost run", func(s *repairShop) []string {
		s.define(scheduledJob(slowJob, atMinute3))
		s.sleepUntil(3*time.Minute + 10*time.Second)
		s.victim.crash(false)
		s.victim.start()
		return []string{"slow@3"}
	}},
	{"bad value", func(s *repairShop) []string {
		stepWith := func(pattern string) object {
			return edited(stepAfter("last", "j"), object{"parameters": []object{{"name": valuePrefix + "j", "from": "j", "pattern": pattern, "required": true}}})
		}
		s.define(scheduledJob("j", atMinute3), stepWith("nothing"))
		s.sleepUntil(4 * time.Minute)
		s.define(scheduledJob("j", atMinute3), stepWith(".+"))
		return []string{"j@3", "last@3"}
	}},
	{"step run by hand", func(s *repairShop) []string {
		s.define(scheduledJob("j", atMinute3), stepAfter("middle", "j"), stepAfter("last", "middle"))
		s.failAtMinute3("middle")
		s.runByHand("middle")
		return []string{"last@3"}
	}},
	{"step with two next steps run by hand", func(s *repairShop) []string {
		s.define(scheduledJob("j", atMinute3), stepAfter("middle", "j"),
			stepAfter("left", "middle"), stepAfter("right", "middle"), stepAfter("last", "left", "right"))
		s.failAtMinute3("middle")
		s.runByHand("middle")
		return []string{"left@3", "right@3", "last@3"}
	}},
	{"failed step removed", func(s *repairShop) []string {
		s.define(scheduledJob("j", atMinute3), stepAfter("middle", "j"), stepAfter("last", "middle"))
		s.failAtMinute3("middle")
		s.define(scheduledJob("j", atMinute3), stepAfter("last", "j"))
		return []string{"last@3"}
	}},
	{"failed step renamed", func(s *repairShop) []string {
		s.define(scheduledJob("j", atMinute3), stepAfter("middle", "j"), stepAfter("last", "middle"))
		s.failAtMinute3("middle")
		s.define(scheduledJob("j", atMinute3), stepAfter("renamed", "j"), stepAfter("last", "renamed"))
		return []string{"renamed@3", "last@3"}
	}},
	{"join with two failures, one of them renamed", func(s *repairShop) []string {
		s.define(scheduledJob("j", atMinute3), stepAfter("left", "j"), stepAfter("right", "j"), stepAfter("last", "left", "right"))
		s.broken.Store("left", true)
		s.failAtMinute3("right")
		s.define(scheduledJob("j", atMinute3), stepAfter("renamed", "j"), stepAfter("right", "j"), stepAfter("last", "renamed", "right"))
		s.term.expect(s.victim, "repair right", 1, "no failure explains why last was blocked")
		sleep(time.Minute)
		return []string{"renamed@3", "last@3"}
	}},
	{"failed step renamed with renamedFrom", func(s *repairShop) []string {
		s.define(scheduledJob("j", atMinute3), stepAfter("middle", "j"), stepAfter("last", "middle"))
		s.failAtMinute3("middle")
		s.define(scheduledJob("j", atMinute3), edited(stepAfter("renamed", "j"), object{"renamedFrom": "middle"}), stepAfter("last", "renamed"))
		return []string{"renamed@3", "last@3"}
	}},
	{"failed first job renamed with renamedFrom", func(s *repairShop) []string {
		s.define(scheduledJob("j", atMinute3), stepAfter("last", "j"))
		s.failAtMinute3("j")
		s.define(edited(scheduledJob("renamed", atMinute3), object{"renamedFrom": "j"}), stepAfter("last", "renamed"))
		return []string{"renamed@3", "last@3"}
	}},
	{"first job renamed while it waits for a retry", func(s *repairShop) []string {
		retry := object{"onFailure": object{"retry": object{"maximumRetries": 1, "initialDelay": 600, "maximumDelay": 600}}}
		s.define(edited(scheduledJob("j", atMinute3), retry), stepAfter("last", "j"))
		s.failAtMinute3("j")
		s.define(scheduledJob("renamed", atMinute3), stepAfter("last", "renamed"))
		return []string{"renamed@3", "last@3"}
	}},
	{"failed first job renamed", func(s *repairShop) []string {
		s.define(scheduledJob("j", atMinute3), stepAfter("last", "j"))
		s.failAtMinute3("j")
		s.define(scheduledJob("renamed", atMinute3), stepAfter("last", "renamed"))
		return []string{"renamed@3", "last@3"}
	}},
}

func scheduledJob(name, schedule string) object { return object{"name": name, "schedule": schedule} }

func stepAfter(name string, before ...string) object { return object{"name": name, "after": before} }

func TestAdvisedCommandRunsTheFiringOfItsProblem(t *testing.T) {
	testutil.Costly(t)
	term := newTerminal(t)
	term.pause = 100 * time.Millisecond
	for _, where := range [][2]string{{"single", leader}, {"voter", leader}, {"confined", everyNode}, {"confined", localPolicy}} {
		for _, c := range repairCases {
			t.Run(fmt.Sprint(where[0], "-", where[1], "-", c.name), func(t *testing.T) {
				playRepairShop(t, where[0], func(s *repairShop) {
					s.term, s.policy = term, where[1]
					want := c.cause(s)
					sleep(90 * time.Second)
					before := len(s.startsSince(0))

					advice := s.followAllAdvice()

					assert.ElementsMatch(s.t, want, s.firingsStarted()[before:], "runs after %q", advice)
					assert.Empty(s.t, s.openProblems(), "problems after %q", advice)
				})
			})
		}
	}
}

func TestRoundThatNeverGotItsFileIsSentOnce(t *testing.T) {
	for name, c := range map[string]struct {
		schedule, pollFor string
		nextRound         time.Duration
	}{
		"the next round ends the polling and succeeds at once": {"3,5 * * * *", "10m", 5 * time.Minute},
		"the next round succeeds just after the last poll":     {"3,5 * * * *", "110s", 5 * time.Minute},
		"the next round succeeds a day later":                  {"", "1m", 24*time.Hour + 3*time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			playRepairShop(t, "single", func(s *repairShop) {
				s.policy = leader
				daily := fmt.Sprintf("3 %d * * *", s.began.UTC().Hour())
				s.broken.Store("j", true)
				s.define(edited(scheduledJob("j", cmp.Or(c.schedule, daily)), object{"poll": object{"every": "11s", "for": c.pollFor}}))
				s.sleepUntil(c.nextRound - time.Second)
				s.broken.Clear()
				sleep(15 * time.Minute)

				alerts := slices.DeleteFunc(s.received("onProblem"), func(r report) bool { return r.Recovered })
				assert.Len(s.t, alerts, 1, "alerts")
				assert.Empty(s.t, s.openProblems(), "problems after the next round")
			})
		})
	}
}

func playRepairShop(t *testing.T, placeName string, script func(*repairShop)) {
	p := places[slices.IndexFunc(places, func(p place) bool { return p.name == placeName })]
	if p.size > 1 {
		testutil.Long(t, "a cluster takes seconds")
	}
	p.scripted = true
	play(t, p.setup, 1, func(w *world) {
		s := &repairShop{fleet: newFleet(w, p)}
		s.jobs = []object{}
		w.behave = s.behaviour
		s.form()
		s.sleepUntil(2 * time.Minute)
		script(s)
	})
}

func (s *repairShop) behaviour(a attempt) (milliseconds, failsOneIn uint32) {
	if _, isBroken := s.broken.Load(a.job); isBroken {
		return 0, 1
	}
	if a.job == slowJob && time.Since(a.firing) < time.Minute { // The command would wait for a slow repair in real time.
		return 30_000, 0
	}
	return 0, 0
}

func (s *repairShop) sleepUntil(d time.Duration) { sleep(time.Until(s.began.Add(d))) }

func (s *repairShop) define(jobs ...object) {
	for _, job := range jobs {
		job["command"], job["clusterPolicy"] = "0", s.policy
		if s.spare != nil && s.policy != localPolicy {
			job["nodes"] = []string{ownTag}
		}
	}
	for _, n := range s.hosts {
		if s.policy != localPolicy || n == s.victim {
			n.write("jobs.yaml", object{"jobs": jobs})
			testutil.Must(s.t, n.reload())
		}
	}
	sleep(20 * time.Second)
}

// failAtMinute3 lets a job fail once, and then fixes the cause.
func (s *repairShop) failAtMinute3(job string) {
	s.broken.Store(job, true)
	s.sleepUntil(4 * time.Minute)
	s.broken.Clear()
}

// stayDown stops the victim until the firings of minutes 3 to 5 can no longer start late.
func (s *repairShop) stayDown() {
	s.victim.shutDown()
	s.sleepUntil(8 * time.Minute)
	s.victim.start()
}

func (s *repairShop) runByHand(job string) {
	result := s.term.run(s.victim, "yacron2 run "+job)
	require.Zero(s.t, result.code, "exit code of job run: %s", result.output)
	assert.Contains(s.t, result.output, "does not continue a round", "output of job run")
}

// reader returns the node on which the operator looks for problems.
func (s *repairShop) reader() *node { return cmp.Or(s.spare, s.victim) }

func (s *repairShop) openProblems() []api.OpenProblem {
	return get[[]api.OpenProblem](s.reader(), "/problems")
}

// followAllAdvice types the command of each open problem, exactly as it is printed, and waits for the jobs.
func (s *repairShop) followAllAdvice() (followed []string) {
	problems := s.openProblems()
	require.NotEmpty(s.t, problems, "problems")
	for _, p := range problems {
		parts := suggestion.FindStringSubmatch(p.Repair)
		require.NotNil(s.t, parts, "command in the advice of %+v", p)
		on := s.reader()
		if i := slices.IndexFunc(s.hosts, func(n *node) bool { return n.name == parts[1] }); i >= 0 {
			on = s.hosts[i]
		}
		result := s.term.run(on, parts[2])
		assert.Zero(s.t, result.code, "exit code of %q on %s: %s", p.Repair, on, result.output)
		followed = append(followed, p.Repair)
		sleep(5 * time.Second)
	}
	sleep(time.Minute)
	return followed
}

func (s *repairShop) firingsStarted() (runs []string) {
	for _, p := range s.startsSince(0) {
		runs = append(runs, fmt.Sprint(p.job, "@", p.firing.Sub(s.began).Minutes()))
	}
	return runs
}
