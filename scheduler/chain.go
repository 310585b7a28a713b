package scheduler

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// jobChain is the state of a jobspec.Chain in the dispatcher.
type jobChain struct {
	name    string        // name is the alphabetically first name among the first jobs.
	id      core.JobID    // id is the alphabetically first ID among them. It names the chain's states.
	members []*trackedJob // The first jobs come first, and then the steps in dependency order.
	firsts  []*trackedJob
	lane    core.Lane     // This lane gets the new firings, except during a fallback.
	splay   time.Duration // splay is how long this node delays the firings.

	table, previous             core.Timetable // See core.Chain.
	loaded, loadedBeforeRestart core.Time
	delayedAfter                core.Time
	mayHaveDelayed              bool
	fallback                    core.Fallback
	stopsWaiting                bool // The chain no longer waits for the shared store before it falls back.
}

func (c *jobChain) key() string { return c.lane.Key(c.id) }

// keys returns the chain's key in every lane, starting with its current lane.
func (c *jobChain) keys() []string {
	keys := append(make([]string, 0, 3), c.key())
	for _, l := range []core.Lane{sharedLane, localLane, fallbackLane} {
		if l != c.lane {
			keys = append(keys, l.Key(c.id))
		}
	}
	return keys
}

// inFallback reports whether the chain gets its firings in the fallback lane.
func (c *jobChain) inFallback() bool { return c.fallback.Active() }

// link divides the jobs of the plan into chains. They must already be tracked.
func (p *jobTable) link(jobs []*jobspec.Job) {
	chains := jobspec.Chains(jobs)
	p.chains = make([]*jobChain, len(chains))
	for i, chain := range chains {
		c := &jobChain{name: chain.Name, splay: chain.SplayOn(p.node())}
		for _, job := range chain.Members {
			e := p.tracked(job.Name)
			e.chain = c
			c.members = append(c.members, e)
		}
		c.firsts = slices.Clip(c.members[:len(chain.Firsts)])
		c.id = slices.MinFunc(c.firsts, func(a, b *trackedJob) int { return cmp.Compare(a.id, b.id) }).id
		p.chains[i] = c
	}
}

// timetable returns the firings of a chain.
func (c *jobChain) timetable() core.Timetable {
	i := slices.IndexFunc(c.firsts, func(e *trackedJob) bool { return !e.job.SwitchedOff() && !(e.job.Excluded && c.lane == localLane) })
	if i < 0 || !c.firsts[i].job.Schedule.Timed() {
		return core.Never
	}
	return timetableOf(c.firsts[i].job)
}

// timetableOf returns the firings of a job that has a timed schedule.
func timetableOf(job *jobspec.Job) core.Timetable {
	zone := job.ZoneName()
	return core.Timetable{Schedule: firings{job.Schedule, job.Location, zone}, Sum: timetableSum(job.Schedule, zone)}
}

// timetableSum returns core.Timetable.Sum. The direction of workingDay counts as part of the schedule.
func timetableSum(s *schedule.Schedule, zone string) uint64 {
	times, except, _ := strings.Cut(s.Canonical(), " except ")
	sum := max(crc32.ChecksumIEEE([]byte(times+"\x00"+zone)), uint32(core.Never.Sum)+1) //nolint:gosec // a small constant
	return uint64(crc32.ChecksumIEEE([]byte(except)))<<32 | uint64(sum)
}

// firesAt reports whether a firing of the schedule is due at the given time.
func firesAt(j *jobspec.Job, at time.Time) bool {
	return j.Schedule.Next(at.Add(-time.Second), j.Location).Equal(at)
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
	zone     string // zone is the name of Location.
}

// maxSource bounds the text of a schedule in a state, in bytes.
const maxSource = 1000

func (f firings) Plain() core.Schedule {
	if f.Schedule.Direction() == "" {
		f.Schedule = f.Schedule.Plain()
	}
	return f
}

func (f firings) Text() string {
	saved := f.Schedule.Plain().Save()
	if len(saved.Text) > maxSource || saved.WorkingDay != "" { // Moved firings depend on the dates, which the text omits.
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
	return firings{s, location, zone}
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

// rulesOf converts the job to the settings that package core needs.
func (p *jobTable) rulesOf(j *jobspec.Job, l core.Lane) *core.Job {
	names := p.names()
	ms := func(d time.Duration) core.Time { return core.Time((d + time.Millisecond - 1).Milliseconds()) }
	out := &core.Job{
		ID: names.ID(j.Name), Disabled: j.SwitchedOff() || l == localLane && j.Excluded && !j.IsStep(), Unable: !j.Enabled || j.Excluded && !j.Approval,
		After: names.IDs(j.After), AllDone: j.TriggerRule == jobspec.AllDone, Approval: j.Approval, SkipOnReject: j.OnReject == jobspec.RejectSkip,
		Deadline: ms(deadlineOf(j)), MissedWithin: ms(j.MissedWithin), OnlyIfLastSucceeded: j.OnlyIfLastSucceeded,
		CatchUpDelay: ms(time.Duration(float64(j.CatchupJitter) * float64(crc32.ChecksumIEEE([]byte(j.Name))) / (1 << 32))),
		Retry:        core.Retry{Maximum: j.Retry.Maximum, InitialDelay: ms(j.Retry.InitialDelay), MaximumDelay: ms(j.Retry.MaximumDelay), Multiplier: j.Retry.Multiplier, Jitter: j.Retry.Jitter},
		Concurrency:  concurrencies[j.ConcurrencyPolicy], OnMissed: catchUps[j.OnMissed], Uses: limitNames(j.Uses),
		ContactLimit: contactLimitOf(j, l), PreferLeader: j.ClusterPolicy == election.PreferLeader,
	}
	out.Sources, out.IsSource, out.HasParameters = names.IDs(j.Sources()), j.IsSource, len(j.Parameters) > 0
	out.Retry.Polls = j.Poll != nil
	out.Retry.Elsewhere = j.RetriesElsewhere()
	out.Retry.Interrupted = retriesInterrupted(j, l)
	return out
}

// queuesFirings reports whether the job's firings can wait beyond their deadline.
func queuesFirings(j *jobspec.Job) bool { return j.CatchesUp() || j.UsesLimits() }

// deadlineOf returns how late a firing may start. The minimum is one second, because no process can start
// exactly on time.
func deadlineOf(j *jobspec.Job) time.Duration { return max(j.StartingDeadline, time.Second) }

var (
	concurrencies = map[jobspec.ConcurrencyPolicy]core.Concurrency{jobspec.Forbid: core.Forbid, jobspec.Replace: core.Replace}
	catchUps      = map[jobspec.OnMissed]core.OnMissed{jobspec.MissedRunOnce: core.RunOnce, jobspec.MissedRunAll: core.RunAll}
)

func limitNames(limits []history.Limit) (names []string) {
	for _, l := range limits {
		names = append(names, l.Key())
	}
	return names
}
