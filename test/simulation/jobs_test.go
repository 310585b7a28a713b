package simulation

import (
	"slices"
	"strconv"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/lists"
)

type Time = core.Time

// every fires at the multiples of a period.
type every Time

func (e every) Next(after Time) Time { return (after/Time(e) + 1) * Time(e) }
func (e every) Prev(upTo Time) Time  { return upTo / Time(e) * Time(e) }
func (e every) Count(after, upTo Time) int64 {
	return max(0, int64(upTo/Time(e)-after/Time(e)))
}

func (e every) Plain() core.Schedule { return e }
func (e every) Text() string         { return strconv.Itoa(int(e)) }
func (every) Parse(text string) core.Schedule {
	period, err := strconv.Atoi(text)
	if err != nil {
		return nil
	}
	return every(period)
}

// later is a schedule in a zone whose local times come later.
type later struct {
	every
	by Time
}

func (l later) Plain() core.Schedule         { return l }
func (l later) Next(after Time) Time         { return l.every.Next(after-l.by) + l.by }
func (l later) Prev(upTo Time) Time          { return l.every.Prev(upTo-l.by) + l.by }
func (l later) Count(after, upTo Time) int64 { return l.every.Count(after-l.by, upTo-l.by) }

func timetable(period Time) core.Timetable {
	return core.Timetable{Schedule: every(period), Sum: uint64(period)}
}

// job is a core.Job with what its processes do.
type job struct {
	core.Job
	lasts        Time
	fails        int  // one run in so many fails; 0: none
	pinned       bool // only one node may run it
	spreads      bool // it has distribution: spread
	preferLeader bool
	second       bool // only the second edition has it

	edited *core.Job // its settings in the second edition; nil: the same
}

// chain has the jobs of a core.Chain. Reloads switch between two editions of the configuration.
type chain struct {
	periods [2]Time // by edition
	jobs    []*job
	tagged  bool // its jobs select workerTag
}

const (
	deadline   = 3000
	maxWaiting = 6
)

var retry = core.Retry{Maximum: 2, InitialDelay: 300, MaximumDelay: 900, Multiplier: 2, Jitter: 0.5}

// sizes are those of the limits, by edition.
var sizes = [2]map[string]int{{"one": 1, "busy": 1, "some": 2, cpu: 1}, {"one": 1, "busy": 1, "some": 3, cpu: 1}}

func after(names ...core.JobID) []core.JobID { return names }

func periodic(period Time, jobs ...*job) chain {
	return chain{periods: [2]Time{period, period}, jobs: jobs}
}

var standard = newJobSet([]chain{
	periodic(1000, &job{Job: core.Job{ID: "tick"}, lasts: 50}),
	periodic(2000, &job{Job: core.Job{ID: "all", OnMissed: core.RunAll}, lasts: 100, pinned: true}),
	periodic(4000, &job{Job: core.Job{ID: "all-in-turn", OnMissed: core.RunAll, Concurrency: core.Forbid, Retry: retry, MissedWithin: 20_000}, lasts: 200, fails: 3}),
	periodic(3000, &job{Job: core.Job{ID: "once", OnMissed: core.RunOnce}, lasts: 300}),
	periodic(4000, &job{Job: core.Job{ID: "forbid", Concurrency: core.Forbid, Retry: retry}, lasts: 1500, fails: 3}),
	periodic(3000, &job{Job: core.Job{ID: "replace", Concurrency: core.Replace}, lasts: 3500}),
	periodic(5000, &job{Job: core.Job{ID: "fussy", OnlyIfLastSucceeded: true}, lasts: 100, fails: 8}),
	periodic(15_000, &job{Job: core.Job{ID: "long", Concurrency: core.Forbid, Uses: []string{"some"}}, lasts: 9000}),
	// Two jobs that nearly always fill a limit, so that one waits while the node of the other has a fault.
	periodic(10_000, &job{Job: core.Job{ID: "hog", Concurrency: core.Forbid, Uses: []string{"busy"}}, lasts: 7000}),
	periodic(10_000, &job{Job: core.Job{ID: "rival", Concurrency: core.Forbid, Uses: []string{"busy"}}, lasts: 2000}),
	periodic(8000, &job{Job: core.Job{ID: "slot", Uses: []string{"one"}}, lasts: 800}),
	periodic(8000, &job{Job: core.Job{ID: "slots", Uses: []string{"one", "some"}, MissedWithin: 9000}, lasts: 800}),
	{periods: [2]Time{2000, 3000}, jobs: []*job{{Job: core.Job{ID: "moving", OnMissed: core.RunAll}, lasts: 50, pinned: true}}},
	periodic(2000, &job{Job: core.Job{ID: "passing", OnMissed: core.RunAll, Retry: retry}, lasts: 400, fails: 3, second: true}),
	periodic(6000,
		&job{Job: core.Job{ID: "dump", Retry: retry}, lasts: 100, fails: 4},
		&job{Job: core.Job{ID: "left", After: after("dump"), Retry: retry, Uses: []string{"some"}}, lasts: 300, fails: 3},
		&job{Job: core.Job{ID: "right", After: after("dump")}, lasts: 700, fails: 5, pinned: true},
		&job{Job: core.Job{ID: "join", After: after("left", "right")}, lasts: 50},
		&job{Job: core.Job{ID: "tidy", After: after("join"), AllDone: true}, lasts: 50},
		&job{Job: core.Job{ID: "added", After: after("dump")}, lasts: 50, second: true}),
	periodic(7000,
		&job{Job: core.Job{ID: "prepare", OnMissed: core.RunAll}, lasts: 100},
		&job{Job: core.Job{ID: "fetch"}, lasts: 100},
		&job{Job: core.Job{ID: "checked", After: after("prepare", "fetch"), Approval: true}},
		&job{Job: core.Job{ID: "send", After: after("checked")}, lasts: 50}),
})

// jobSet is the configuration of a run.
type jobSet struct {
	chains    []chain
	jobs      map[core.JobID]*job
	chainOf   map[core.JobID]*chain // by job
	preferred []chain               // of PreferLeader jobs

	taggedJobs []core.JobID
}

func newJobSet(list []chain) jobSet {
	s := jobSet{chains: list, jobs: make(map[core.JobID]*job), chainOf: make(map[core.JobID]*chain)}
	for i := range list {
		for _, j := range list[i].jobs {
			if j.Deadline == 0 { // parallel runs share the others
				j.Deadline = deadline
			}
			s.jobs[j.ID], s.chainOf[j.ID] = j, &list[i]
			if list[i].tagged {
				s.taggedJobs = append(s.taggedJobs, j.ID)
			}
		}
	}
	return s
}

func (c *chain) id() core.JobID { return c.jobs[0].ID }
func (c *chain) key() string    { return string(c.id()) }
func (j *job) step() bool       { return len(j.After) > 0 }

const renamed = "new "

// regrouped adds a first job to each chain in the second edition, after which the chain is named then.
func (s jobSet) regrouped() jobSet {
	list := slices.Clone(s.chains)
	for i, c := range list {
		list[i].jobs = slices.Insert(slices.Clone(c.jobs), 1, &job{Job: core.Job{ID: renamed + c.id()}, lasts: 50, second: true})
	}
	return newJobSet(list)
}

// keyOf returns the key under which a node has a chain.
func (n *node) keyOf(c *chain) string {
	if n.regroups && n.edition == 1 {
		return renamed + c.key()
	}
	return c.key()
}

// configuration returns the chains of a node.
func (n *node) configuration() (list []*core.Chain) {
	for i := range n.chains {
		c := &n.chains[i]
		out := &core.Chain{Key: n.keyOf(c), Timetable: timetable(c.periods[n.edition]), Loaded: n.loaded,
			SingleNode: n.store == local, MaxWaiting: maxWaiting, Splay: n.splay}
		if c.jobs[0].second || n.regroups {
			out.Loaded = max(n.loaded, n.reloaded)
		}
		if c.periods[0] != c.periods[1] && n.reloaded != 0 {
			if out.Loaded = n.reloaded; n.reloaded%2 == 0 { // or it forgets, as if it was restarted with the new jobs
				out.Previous = timetable(c.periods[1-n.edition])
			}
		}
		if n.zone != 0 {
			out.Timetable.Schedule = later{every(c.periods[n.edition]), n.zone}
		}
		for _, j := range c.jobs {
			job := j.Job
			if n.edition == 1 && j.edited != nil {
				job = *j.edited
			}
			job.Unable = n.agent.lacks[string(j.ID)] != ""
			if n.retryDelay != 0 {
				job.Retry.InitialDelay, job.Retry.MaximumDelay = n.retryDelay, n.retryDelay
			}
			if !j.second || n.edition == 1 {
				out.Jobs = append(out.Jobs, &job)
			}
		}
		if len(out.Jobs) > 0 {
			list = append(list, out)
		}
	}
	return append(list, n.agent.preferredChains()...)
}

// keysOf returns the IDs of some jobs as keys or names.
func keysOf(jobs []core.JobID) []string {
	return lists.Map(jobs, func(job core.JobID) string { return string(job) })
}
