//go:build unix

package agentsim

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func (n *node) setClock(ahead time.Duration) { n.ahead.Store(int64(ahead)) }

// to1970 returns the error of a clock that has just started at the Unix epoch. It is a whole number of minutes.
func to1970() time.Duration { return time.Until(time.Unix(60, 0)).Truncate(time.Minute) }

func setClock(ahead time.Duration) func(*fleet) func() {
	return func(f *fleet) func() {
		f.victim.setClock(ahead)
		return func() { f.victim.setClock(0) }
	}
}

func (f *fleet) setClockBriefly() func() {
	correct := setClock(400 * day)(f)
	sleep(10 * time.Second)
	correct()
	return correct
}

func (f *fleet) bootIn1970() func() {
	f.victim.shutDown()
	correct := setClock(to1970())(f)
	f.victim.start()
	return correct
}

// Node a leads and sends onProblem until its clock is set.
func TestOneWrongClockDoesNotAffectTheCluster(t *testing.T) {
	testutil.Long(t, "a cluster takes seconds")
	for _, s := range []setup{{name: "gossip"}, {name: "lease", leases: true}, {name: "idle-lease", leases: true}} {
		for _, ahead := range []time.Duration{day, -10 * time.Minute} {
			t.Run(fmt.Sprint(s.name, ",", ahead), func(t *testing.T) {
				s.size, s.scripted = 3, true
				play(t, s, 1, func(w *world) { playWrongClock(&fleet{world: w, hosts: w.nodes, victim: w.nodes[0]}, ahead) })
			})
		}
	}
}

func playWrongClock(f *fleet, ahead time.Duration) {
	sends := f.name != "idle-lease" // Without onProblem, the nodes write no regular heartbeats.
	jobs := []object{
		{"name": "leader", "schedule": everyMinute, "command": "0"},
		{"name": "prefer", "schedule": everyMinute, "command": "0", "clusterPolicy": prefer},
	}
	for _, n := range f.hosts {
		n.write("jobs.yaml", object{"jobs": jobs})
		if sends {
			n.write("problems.yaml", object{"onProblem": hook()})
		}
		n.start()
		sleep(5 * time.Second)
	}
	sleep(2 * time.Minute)
	f.victim.setClock(ahead)
	sleep(7 * time.Minute)
	for _, n := range f.hosts {
		n.expectProblems("clock a")
	}
	if err := f.victim.running.call(http.MethodPost, "/jobs/leader/pause?scope=cluster", nil, nil); !strings.Contains(fmt.Sprint(err), "clock") {
		f.t.Errorf("a pause through the node with the wrong clock: %v", err)
	}
	f.victim.setClock(0)
	f.expectOpen(time.Minute)
	if sends {
		messages := f.received("onProblem")
		require.Len(f.t, messages, 2, "the problem and its recovery")
		assert.NotEqual(f.t, f.victim.name, messages[0].from.name, "sender of the problem")
	}
	f.locked(func() {
		for _, p := range f.processes {
			if late := p.result.StartedAt.Sub(p.firing); late < 0 || late > 30*time.Second {
				f.t.Errorf("%v has started %s after its time", p, late)
			}
		}
		if want := 10 * len(jobs); len(f.processes) != want {
			f.t.Errorf("%d runs, want %d", len(f.processes), want)
		}
	})
}

func TestClusterWhoseClocksAreBehindNamesTheClock(t *testing.T) {
	inPlaces(t, "voter lease", func(f *fleet) {
		f.setOnlyJob(object{"schedule": everyMinute, "command": "0"})
		sleep(6 * time.Minute)
		for _, n := range f.hosts {
			n.setClock(-5 * time.Minute)
		}
		f.expectOpen(90*time.Second, "clock j")
		for _, n := range f.hosts {
			n.setClock(0)
		}
		f.expectOpen(90 * time.Second)
	})
}

func TestFutureSelfReportHidesNoLaterOne(t *testing.T) {
	inPlaces(t, "confined lease", func(f *fleet) {
		f.setOnlyJob(object{"schedule": notDue, "command": "0"})
		f.victim.setClock(30 * day)
		sleep(time.Minute)
		f.victim.setClock(0)
		f.expectOpen(time.Minute)
		f.breakJobFile()
		f.expectOpen(6*time.Minute, "reload-failed a")
	})
}

func TestSettingTheClockChangesNoLimit(t *testing.T) {
	for name, sla := range map[string]object{"grace": {}, "success": {"maxTimeSinceSuccessSeconds": 1200}, "runtime": {"maxRuntimeSeconds": 900}} {
		for _, ahead := range []time.Duration{3 * time.Hour, -3 * time.Hour} {
			t.Run(fmt.Sprint(name, ",", ahead), func(t *testing.T) {
				job := object{"schedule": "5,10,15 1 * * *", "command": "0", "concurrencyPolicy": "Forbid", "sla": sla}
				life(t, t.TempDir(), 0, job, func(f *fleet, n *node) {
					sleep(6 * time.Minute)
					f.setOnlyJob(edited(job, object{"command": hangs}))
					sleep(10 * time.Minute)
					n.setClock(ahead)
					f.expectOpen(8 * time.Minute)
					sleep(2 * time.Minute)
					if got := get[[]problem](n, "/problems?kind=overdue"); len(got) != 1 {
						f.t.Errorf("a minute after the limit, the problems are %q", summaries(got))
					}
				})
			})
		}
	}
}

func TestBootIn1970KeepsTheLastSuccess(t *testing.T) {
	job := object{"schedule": daily, "command": "0", "sla": object{"maxTimeSinceSuccessSeconds": 3600}}
	life(t, t.TempDir(), 0, job, func(f *fleet, n *node) {
		sleep(30 * time.Minute)
		correct := f.bootIn1970()
		sleep(20 * time.Second)
		correct()
		f.expectOpen(30 * time.Minute)
		f.expectNoMessage()
		sleep(6 * time.Minute)
		n.expectProblems("sla j")
	})
}

func TestFutureSuccessHidesNoMiss(t *testing.T) {
	data, job := t.TempDir(), object{"schedule": daily, "command": "0"}
	for _, at := range []time.Duration{30 * day, 0} {
		life(t, data, at, job, func(f *fleet, _ *node) { f.expectOpen(10 * time.Minute) })
	}
	life(t, data, 3*day, job, func(f *fleet, _ *node) { f.expectOpen(time.Minute, "down a j") })
}

func TestFutureMissIsNoProblem(t *testing.T) {
	data, job := t.TempDir(), object{"schedule": "0 0 15 * *", "command": "0"}
	life(t, data, 0, job, func(f *fleet, _ *node) { f.expectOpen(time.Minute) })
	life(t, data, 20*day, job, func(f *fleet, _ *node) { f.expectOpen(time.Minute, "down a j") })
	life(t, data, 5*time.Minute, job, func(f *fleet, _ *node) { f.expectOpen(time.Minute) })
}

func TestLeapAheadDeletesNoRecord(t *testing.T) {
	data, job := t.TempDir(), object{"schedule": "3-5 1 1 * *", "command": failsSoon}
	life(t, data, 0, job, func(*fleet, *node) { sleep(10 * time.Minute) })
	for range 2 {
		life(t, data, 400*day, job, func(*fleet, *node) { sleep(time.Minute) })
	}
	life(t, data, 30*time.Minute, job, func(f *fleet, n *node) {
		sleep(time.Minute)
		n.expectProblems("failure a j")
		if runs := get[api.Runs](n, "/jobs/j/runs").Runs; len(runs) != 3 {
			f.t.Errorf("%d of 3 runs are left", len(runs))
		}
	})
}

func TestEachVoterShowsTheMissesOfClockJumps(t *testing.T) {
	testutil.Long(t, "a cluster takes seconds")
	job := object{"name": "each", "schedule": every(10), "command": "0", "clusterPolicy": everyNode}
	play(t, setup{size: 3, scripted: true}, 1, func(w *world) {
		for _, n := range w.nodes {
			n.write("jobs.yaml", object{"jobs": []object{job}})
			n.start()
		}
		sleep(time.Minute)
		for _, n := range w.nodes {
			n.setClock(90 * time.Second)
			sleep(40 * time.Second)
			n.setClock(0)
			sleep(7 * time.Second)
		}
		sleep(3 * time.Minute)

		for _, host := range w.nodes {
			want := host.missedOn(host.name)
			require.NotEmpty(w.t, want, "the jump should skip firings on %s", host.name)
			for _, reader := range w.nodes {
				assert.Equal(w.t, want, reader.missedOn(host.name), "missed firings of %s according to %s", host.name, reader.name)
			}
		}
	})
}

// missedOn returns the missed firings that a node knows of a host.
func (n *node) missedOn(host string) (missed []api.Missed) {
	for _, record := range get[api.RunPage](n, "/runs?status=missed&node="+host).Runs {
		missed = append(missed, *record.Missed)
	}
	return missed
}

// The clock jumps past the starting deadline while the node writes a grant. The voters then ignore the node's writes, so
// it releases the grant through the history.
func TestForbidJobContinuesAfterAClockJumpDuringItsGrant(t *testing.T) {
	testutil.Long(t, "a cluster takes seconds")
	const link = 200 * time.Millisecond
	job := sharedJob("forbid", object{"concurrencyPolicy": "Forbid"})
	playJobs(t, places[1], []object{job}, func(f *fleet) {
		defer f.net.slow(&delay{from: f.victim, by: link})()
		firing := time.Now().Truncate(sharedPeriod).Add(2 * sharedPeriod)
		sleep(time.Until(firing) + link/2)
		f.victim.setClock(day)
		sleep(3 * time.Minute)

		assert.True(f.t, f.hasLogged("giving up a claim"), "the node should release its grant")
		_, missed := f.runnersSince("forbid", firing.Add(time.Minute))
		assert.Empty(f.t, missed, "missed firings later than a minute after the jump")
	})
}
