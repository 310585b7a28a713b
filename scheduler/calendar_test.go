package scheduler

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// calendar is a run of daily, weekly and monthly jobs over months, with real schedules and histories. Its faults
// outlast the periods that the other simulations never reach: goneAfter, core.Retention and a change of summer time.
type calendar struct {
	*cluster
	facts
	rand    *rand.Rand
	seed    uint64
	agents  []**harness
	down    map[string]bool // by node
	severed map[string]bool
	files   map[string]*jobspec.Job // the configuration, by first job; nil: removed
	clocks  bool                    // all clocks are wrong now and then
	wrong   time.Duration           // by so much at present
	calm    time.Time               // from here on nothing goes wrong, and runs are short
}

const (
	calendarFaults = 90 * oneDay
	calendarCalm   = 10 * oneDay
	approvedStep   = "j2-step"
)

var calendarJobs = []string{"j0", "j1", "j2", "j3", "j4", "j5", "j6", "j7"}

func TestCalendar(t *testing.T) {
	testutil.Costly(t)
	seeds := testutil.Seeds(12)
	if testing.Short() {
		seeds = testutil.Seeds(1)
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			playCalendar(t, seed)
		})
	}
}

// playCalendar has a cluster with odd seeds. The next two bits of the seed add wrong clocks and PreferLeader jobs.
func playCalendar(t *testing.T, seed uint64) {
	inCluster(t, func(_ *testing.T, nodes *cluster) {
		c := &calendar{cluster: nodes, facts: newFacts(), rand: rand.New(rand.NewPCG(seed, 3)), seed: seed, clocks: seed&2 != 0,
			agents: []**harness{&nodes.a, &nodes.b, &nodes.c}[:1+2*(seed&1)],
			down:   map[string]bool{"a": true, "b": true, "c": true}, severed: map[string]bool{}, files: map[string]*jobspec.Job{}}
		wait(time.Duration(26*365+c.rand.IntN(1461))*oneDay + 40*time.Second) // nothing is done within the deadline of a firing
		c.calm = time.Now().Add(calendarFaults)
		for _, name := range calendarJobs {
			c.files[name] = c.drawJob(name)
		}
		for _, h := range c.agents {
			(*h).history.Feed(c.records)
		}
		c.heal()
		for c.pass(c.while()); time.Now().Before(c.calm); c.pass(c.while()) {
			c.act()
		}
		c.heal()
		for _, name := range calendarJobs {
			c.resume(name)
		}
		for range calendarCalm / oneDay {
			c.pass(oneDay)
			for _, h := range c.running() { // each has its own rounds from a time without a majority
				for c.approve(h) {
					wait(time.Millisecond)
				}
			}
		}
		wait(time.Minute)
		c.checkIdle()
		for _, h := range c.agents {
			c.halt(h)
		}
		c.check()
	})
}

func oneOf[T any](c *calendar, list ...T) T { return list[c.rand.IntN(len(list))] }

// while draws a time between a minute and ten days.
func (c *calendar) while() time.Duration {
	return time.Duration(1+c.rand.IntN(oneOf(c, 10, 60, 600, 600, 1440, 1440, 3000, 14_400))) * time.Minute
}

func (c *calendar) logf(format string, args ...any) {
	c.t.Logf("%s "+format, append([]any{time.Now().UTC().Format(time.RFC3339)}, args...)...)
}

// drawJob returns a job with random settings. The first three have a step.
func (c *calendar) drawJob(name string) *jobspec.Job {
	j := testJob(c.t, name, oneOf(c, "30 2 * * *", "0 0 * * *", "30 1,13 * * *", "15 3,9,15,21 * * *", "0 6 * * 1-5", "30 2 * * 0", "0 4 1,15 * *", "59 23 31 * *"), leader)
	var err error
	j.Timezone, j.UTC = oneOf(c, "UTC", "Europe/Berlin", "America/New_York", "Australia/Lord_Howe"), false
	j.Location, err = time.LoadLocation(j.Timezone)
	must(c.t, err)
	j.OnMissed, j.ConcurrencyPolicy = oneOf(c, jobspec.MissedSkip, jobspec.MissedRunOnce, jobspec.MissedRunAll), oneOf(c, jobspec.Allow, jobspec.Allow, jobspec.Forbid, jobspec.Replace)
	if c.rand.IntN(3) == 0 {
		retries(2, oneOf(c, time.Minute, 5*time.Hour), oneDay)(j)
	}
	if c.rand.IntN(4) == 0 {
		uses("db", 1)(j)
	}
	c.replaces[name] = c.replaces[name] || j.ConcurrencyPolicy == jobspec.Replace
	if c.seed&4 != 0 && c.rand.IntN(2) == 0 {
		prefer(j)
	}
	if queuesFirings(j) && c.rand.IntN(4) == 0 {
		j.MissedWithin = 2 * oneDay
	}
	return j
}

func hasStep(job string) bool { return job < calendarJobs[3] }

func (c *calendar) plan() (plan Plan) {
	plan.Elect = len(c.agents) > 1
	for _, name := range calendarJobs {
		j := c.files[name]
		if j == nil {
			continue
		}
		if plan.Jobs = append(plan.Jobs, j); hasStep(name) {
			step := *j
			step.Name, step.OnMissed, step.ConcurrencyPolicy, step.MissedWithin = name+"-step", jobspec.MissedSkip, jobspec.Allow, 0
			after(name)(&step)
			if step.Approval = step.Name == approvedStep; step.Approval {
				step.Uses, step.Retry = nil, jobspec.Retry{}
			}
			plan.Jobs = append(plan.Jobs, &step)
		}
	}
	return plan
}

// act injects a fault, ends one, or does what an operator would.
func (c *calendar) act() {
	h, job := oneOf(c, c.agents...), oneOf(c, calendarJobs...)
	switch c.rand.IntN(21) {
	case 0:
		c.halt(h)
	case 1:
		for _, h := range c.agents {
			c.halt(h)
		}
	case 2:
		c.restartAll(c.wrong)
	case 3:
		c.severed[(*h).node()], c.severed[oneOf(c, nodeNames...)] = true, true
		c.connectAll()
	case 4:
		c.boot(h)
	case 5, 6, 7:
		c.heal()
	case 8, 9, 10:
		c.edit(job)
	case 11, 12:
		c.pause(job)
	case 13:
		for _, job := range calendarJobs {
			c.resume(job)
		}
	case 14:
		c.backfill(*h, job)
	case 15:
		if c.clocks && c.decides() {
			c.excursion()
		}
	case 16:
		c.loseDisk(h)
	case 17, 18, 19:
		if hasStep(job) && c.rand.IntN(3) == 0 {
			job += "-step"
		}
		if c.serves(*h) {
			c.intervene(*h, job)
		}
	case 20:
		for c.serves(*h) && c.approve(*h) && c.rand.IntN(8) != 0 {
			continue
		}
	}
}

func (c *calendar) running() (up []*harness) {
	for _, h := range c.agents {
		if !c.down[(*h).node()] {
			up = append(up, *h)
		}
	}
	return up
}

// decides reports whether Leader jobs can run.
func (c *calendar) decides() bool {
	return len(c.apart) < 2 || len(c.agents) == 1 && len(c.running()) == 1
}

// serves reports whether an agent can take requests.
func (c *calendar) serves(h *harness) bool {
	return c.decides() && !c.down[h.node()] && !c.severed[h.node()]
}

func (c *calendar) connectAll() {
	c.logf("down %v, cut %v", c.down, c.severed)
	c.cut(slices.DeleteFunc(c.nodes(), func(h *harness) bool { return !c.down[h.node()] && !c.severed[h.node()] })...)
}

func (c *calendar) heal() {
	clear(c.severed)
	for _, h := range c.agents {
		c.boot(h)
	}
	c.connectAll()
}

func (c *calendar) halt(h **harness) {
	if name := (*h).node(); !c.down[name] {
		(*h).stop()
		c.down[name], c.starts = true, append(c.starts, (*h).runner.all()...)
		c.connectAll()
	}
}

func (c *calendar) boot(h **harness) {
	name := (*h).node()
	if !c.down[name] {
		return
	}
	next, salt := c.node(name, (*h).history.DB), time.Now().Unix()
	next.begins(time.Now().Add(c.wrong))
	next.co.woken = make(chan struct{}) // retries for weeks would take minutes
	next.runner.behave = func(job string, n int) behaviour {
		dice := crc32.ChecksumIEEE(fmt.Append(nil, c.seed, salt, job, n))
		if time.Now().After(c.calm) {
			return behaviour{}
		}
		lasts := []time.Duration{0, 0, 0, 0, 0, 0, time.Minute, time.Minute, time.Hour, 3 * time.Hour, 31 * time.Hour}[dice%11]
		return behaviour{lasts: lasts + 7*time.Millisecond, code: int(dice / 11 % 5 / 4)}
	}
	c.locked(func() { *h, c.down[name] = next, false })
	c.connectAll()
	if plan := c.plan(); plan.Elect {
		next.begin(true, next.co, plan.Jobs...)
	} else {
		next.begin(false, nil, plan.Jobs...)
	}
}

// loseDisk ends a node of a healthy cluster without a trace. It returns with an empty history.
func (c *calendar) loseDisk(h **harness) {
	if len(c.apart) > 0 {
		return
	}
	old := *h
	c.logf("wipe %s", old.node())
	c.accepted = slices.DeleteFunc(c.accepted, func(r history.Run) bool { return r.Node == old.node() })
	c.wipes = append(c.wipes, time.Now())
	c.cut(old)
	old.history.Feed(newFacts().records)
	c.halt(h)
	next := c.node(old.node(), history.NewMemory())
	next.history.Pauses.Merge(old.history.Pauses.Cluster())
	next.history.Feed(c.records)
	c.locked(func() { *h, c.apart = next, []*harness{next} })
}

// intervene starts or cancels a job.
func (c *calendar) intervene(h *harness, job string) {
	switch c.rand.IntN(4) {
	case 0:
		c.logf("cancel %s: %v", job, h.CancelJob(c.t.Context(), job))
	case 1:
		c.logf("cancel the retries of %s: %v", job, h.CancelRetries(c.t.Context(), job))
	default:
		id, err := h.Dispatcher.StartJob(c.t.Context(), job, StartOptions{})
		if c.logf("run %s on %s: %s %v", job, h.node(), id, err); err == nil {
			c.accepted = append(c.accepted, history.Run{ID: id, Job: job, Node: h.node()})
		}
	}
}

// approve decides on the oldest round that waits, and reports whether there was one.
func (c *calendar) approve(h *harness) bool {
	at, err := h.Chains.Decide(c.t.Context(), Approval{Job: approvedStep, Granted: c.rand.IntN(4) != 0})
	c.logf("approve %s %v: %v", approvedStep, at, err)
	return err == nil
}

// restartAll restarts the running agents, with clocks that are wrong by so much.
func (c *calendar) restartAll(wrong time.Duration) {
	up := slices.DeleteFunc(slices.Clone(c.agents), func(h **harness) bool { return c.down[(*h).node()] })
	for _, h := range up {
		c.halt(h)
	}
	c.wrong = wrong
	for _, h := range up {
		c.boot(h)
	}
}

// edit changes a job on all nodes, unless its last change has yet to take effect.
func (c *calendar) edit(name string) {
	old, drawn := c.files[name], c.drawJob(name)
	if old != c.inForce[name] {
		return
	}
	j := drawn
	if old != nil {
		j = new(*old)
	}
	switch kind := c.rand.IntN(7); {
	case old == nil, !old.Enabled:
		j.Enabled = true
	case kind == 0:
		j = nil
	case kind == 1:
		j.Enabled = false
	case kind == 2:
		j.Timezone, j.Location = drawn.Timezone, drawn.Location
	case kind == 3:
		var days schedule.DateSet
		for range 6 {
			must(c.t, days.Add(time.Now().AddDate(0, 0, c.rand.IntN(20)-5).Format(time.DateOnly)))
		}
		j.Schedule = j.Schedule.Plain().Except(days.Dates())
	case kind == 4:
		j.Schedule, j.ScheduleText = drawn.Schedule, drawn.ScheduleText
	default:
		j = drawn
	}
	c.files[name], c.edits[name] = j, append(c.edits[name], time.Now())
	c.logf("edit %s: %s", name, settingsOf(j))
	for _, h := range c.running() {
		h.Apply(c.plan())
	}
}

func settingsOf(j *jobspec.Job) string {
	if j == nil || !j.Enabled {
		return fmt.Sprint("off, removed ", j == nil)
	}
	return fmt.Sprint([]any{j.Schedule.Canonical(), j.Timezone, j.ClusterPolicy, j.OnMissed, j.MissedWithin, j.ConcurrencyPolicy, j.Uses, j.Retry.InitialDelay})
}

// pause pauses a job, in place of an earlier pause.
func (c *calendar) pause(job string) {
	if len(c.running()) > 0 && c.files[job] != nil {
		c.setPause(history.Pause{Job: job, Since: time.Now(), Until: time.Now().Add(c.while() + c.while())})
	}
}

func (c *calendar) resume(job string) {
	if len(c.running()) > 0 && c.pausedUntil[job].After(time.Now()) {
		c.setPause(history.Pause{Job: job, Since: time.Now()})
	}
}

// setPause resumes a job if the pause has no end.
func (c *calendar) setPause(p history.Pause) {
	c.logf("pause %s until %v", p.Job, p.Until)
	switch c.pausedUntil[p.Job] = p.Until; {
	case len(c.agents) > 1:
		for _, h := range c.nodes() {
			_, err := h.history.Pauses.SetEverywhere(p, p.Until.IsZero())
			must(c.t, err)
			h.PausesChanged()
		}
	case p.Until.IsZero():
		must(c.t, c.a.ResumeJob(p.Job))
	default:
		must(c.t, c.a.PauseJob(p))
	}
}

// backfill asks for a past firing, which may have run.
func (c *calendar) backfill(h *harness, job string) {
	if j := c.files[job]; j != nil && c.serves(h) {
		at := j.Schedule.Prev(time.Now().Add(-3*c.while()), j.Location)
		c.asked[slot{job, at.Unix()}] = true
		_, err := h.StartFiring(c.t.Context(), job, at, false, StartOptions{})
		c.logf("backfill %s %v: %v", job, at.UTC(), err)
	}
}

// excursion makes all clocks wrong for some minutes.
func (c *calendar) excursion() {
	wrong := oneOf(c, c.while(), -c.while(), 2*time.Hour, -2*time.Hour, 400*oneDay, -20*365*oneDay)
	for _, by := range []time.Duration{wrong, 0} {
		restart := c.rand.IntN(2) == 0
		if c.logf("clocks %v, restart %t", by, restart); restart {
			c.restartAll(by)
		}
		c.wrong = by
		for _, h := range c.running() {
			h.offset.Store(int64(by))
			h.wakeLoop()
		}
		from := time.Now()
		if by == 0 {
			c.pass(oneOf(c, time.Minute, 16*time.Minute)) // see core.ClockRepair
		} else {
			c.pass(time.Duration(1+c.rand.IntN(10)) * time.Minute)
			c.excursions = append(c.excursions, excursion{from, time.Now(), by})
		}
	}
}
