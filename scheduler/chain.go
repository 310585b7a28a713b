package scheduler

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// jobChain is a group of jobs that are connected by After or belong to the same DAG. An independent job forms
// a chain by itself.
type jobChain struct {
	name    string        // the alphabetically first name among the first jobs
	members []*trackedJob // the first jobs and then the steps, in dependency order
	firsts  []*trackedJob
	lane    core.Lane // the lane for new firings, except during a fallback

	table, previous             core.Timetable // see core.Chain
	loaded, loadedBeforeRestart core.Time
	delayedAfter                core.Time
	mayHaveDelayed              bool
	fallback                    core.Fallback
}

func (c *jobChain) key() string { return c.lane.Key(c.name) }

// keys returns the chain's key in every lane, starting with its current lane.
func (c *jobChain) keys() []string {
	keys := []string{c.key()}
	for _, l := range []core.Lane{sharedLane, localLane, fallbackLane} {
		if l != c.lane {
			keys = append(keys, l.Key(c.name))
		}
	}
	return keys
}

// inFallback reports whether the chain gets its firings in the fallback lane.
func (c *jobChain) inFallback() bool { return c.fallback.Active() }

// link divides the jobs into chains.
func (p *jobTable) link() {
	neighbours := make(map[*trackedJob][]*trackedJob)
	connect := func(a, b *trackedJob) {
		neighbours[a], neighbours[b] = append(neighbours[a], b), append(neighbours[b], a)
	}
	dags := make(map[string]*trackedJob)
	for _, e := range p.jobs {
		e.chain = nil
		for _, name := range e.job.After {
			if before := p.configured(name); before != nil {
				connect(e, before)
			}
		}
		if dag := e.job.DAG; dag != "" {
			dags[dag] = cmp.Or(dags[dag], e)
			connect(e, dags[dag])
		}
	}
	var join func(*trackedJob, *jobChain)
	join = func(e *trackedJob, c *jobChain) {
		if e.chain == nil {
			e.chain = c
			for _, other := range neighbours[e] {
				join(other, c)
			}
		}
	}
	p.chains = make([]*jobChain, 0, len(p.jobs))
	for _, e := range p.jobs {
		if e.job.step() {
			continue
		}
		if e.chain == nil {
			p.chains = append(p.chains, &jobChain{name: e.name})
			join(e, p.chains[len(p.chains)-1])
		}
		c := e.chain
		c.name, c.firsts = min(c.name, e.name), append(c.firsts, e)
		c.members = slices.Clip(c.firsts)
	}
	listed := make(map[*trackedJob]bool)
	var list func(*trackedJob)
	list = func(e *trackedJob) {
		if e != nil && e.job.step() && e.chain != nil && !listed[e] {
			listed[e] = true
			for _, name := range e.job.After {
				list(p.configured(name))
			}
			e.chain.members = append(e.chain.members, e)
		}
	}
	for _, e := range p.jobs {
		list(e)
	}
}

// timetable returns the firings of a chain.
func (c *jobChain) timetable() core.Timetable {
	i := slices.IndexFunc(c.firsts, func(e *trackedJob) bool { return !e.job.SwitchedOff() && !(e.job.Excluded && c.lane == localLane) })
	if i < 0 || !c.firsts[i].job.Schedule.Timed() {
		return core.Never
	}
	job := c.firsts[i].job
	times, except, _ := strings.Cut(job.Schedule.Canonical(), " except ")
	sum := max(crc32.ChecksumIEEE([]byte(times+"\x00"+job.zone())), uint32(core.Never.Sum)+1) //nolint:gosec // a small constant
	return core.Timetable{Schedule: firings{job.Schedule, job.Location}, Sum: uint64(crc32.ChecksumIEEE([]byte(except)))<<32 | uint64(sum)}
}

// splayOn returns how long a node delays the firings of a chain: the longest delay of its first jobs.
func (c *jobChain) splayOn(node string) (delay core.Time) {
	for _, e := range c.firsts {
		delay = max(delay, core.Time(e.job.SplayOn(node).Milliseconds()))
	}
	return delay
}

// applySplay delays the firings of a chain. Their deadlines count from the delayed time.
func applySplay(c *core.Chain, delay core.Time) {
	c.Splay = delay
	for _, j := range c.Jobs {
		j.Deadline += delay
		if j.MissedWithin != 0 {
			j.MissedWithin += delay
		}
	}
}

// firings is the schedule of a job as a core.Portable.
type firings struct {
	Schedule *schedule.Schedule
	Location *time.Location
}

// maxSource bounds the text of a schedule in a state, in bytes.
const maxSource = 1000

func (f firings) Plain() core.Schedule { return firings{f.Schedule.Plain(), f.Location} }

func (f firings) Text() string {
	saved := f.Schedule.Plain().Save()
	if len(saved.Text) > maxSource {
		return ""
	}
	return fmt.Sprintf("%s\n%t\n%s", f.Location, saved.Either, saved.Text)
}

func (firings) Parse(text string) core.Schedule {
	zone, text, _ := strings.Cut(text, "\n")
	either, text, _ := strings.Cut(text, "\n")
	location, unknown := time.LoadLocation(zone)
	s, err := schedule.Saved{Text: text, Either: either == "true"}.Restore()
	if unknown != nil || err != nil {
		return nil
	}
	return firings{s, location}
}

func (f firings) Next(after core.Time) core.Time {
	return millis(f.Schedule.Next(time.UnixMilli(int64(after)), f.Location))
}

func (f firings) Prev(upTo core.Time) core.Time {
	return millis(f.Schedule.Prev(time.UnixMilli(int64(upTo)), f.Location))
}

func (f firings) Count(after, upTo core.Time) int64 {
	return f.Schedule.Count(time.UnixMilli(int64(after)), time.UnixMilli(int64(upTo)), f.Location)
}

// rules converts the job to the settings that package core needs.
func (j *Job) rules(l core.Lane) *core.Job {
	ms := func(d time.Duration) core.Time { return core.Time((d + time.Millisecond - 1).Milliseconds()) }
	out := &core.Job{
		Name: j.Name, Disabled: j.SwitchedOff() || l == localLane && j.Excluded && !j.step(), Unable: !j.Enabled || j.Excluded && !j.Approval,
		After: j.After, AllDone: j.TriggerRule == AllDone, Approval: j.Approval, SkipOnReject: j.OnReject == RejectSkip,
		Deadline: ms(j.deadline()), MissedWithin: ms(j.MissedWithin), OnlyIfLastSucceeded: j.OnlyIfLastSucceeded,
		CatchUpDelay: ms(time.Duration(float64(j.CatchupJitter) * float64(crc32.ChecksumIEEE([]byte(j.Name))) / (1 << 32))),
		Retry:        core.Retry{Maximum: j.Retry.Maximum, InitialDelay: ms(j.Retry.InitialDelay), MaximumDelay: ms(j.Retry.MaximumDelay), Multiplier: j.Retry.Multiplier, Jitter: j.Retry.Jitter},
		Concurrency:  concurrencies[j.ConcurrencyPolicy], OnMissed: catchUps[j.OnMissed], Uses: limitNames(j.Uses),
		ContactLimit: j.contactLimit(l),
	}
	out.Retry.Interrupted = j.retriesInterrupted(l)
	return out
}

var (
	concurrencies = map[ConcurrencyPolicy]core.Concurrency{Forbid: core.Forbid, Replace: core.Replace}
	catchUps      = map[OnMissed]core.OnMissed{MissedRunOnce: core.RunOnce, MissedRunAll: core.RunAll}
)

func limitNames(limits []Limit) (names []string) {
	for _, l := range limits {
		names = append(names, l.Name)
	}
	return names
}
