package election

import (
	"cmp"
	"maps"
	"slices"
	"time"
	"unique"
)

// The bounds of a voter's memory. Beyond them the votes on the oldest firings are forgotten
// first, and those firings are refused.
const (
	maxVotes      = 50 * MaxFirings // as long as firings are unsettled
	maxClosedJobs = 5 * MaxFirings  // jobs with closed ranges, most of which were removed
)

// Pruning lists what may be forgotten.
type Pruning struct {
	// Votes are forgotten, and their instants closed, in this order: [Ranges.Close].
	Votes []Vote
	// Jobs lose their closed ranges, before new ones are added. LowWater replaces those ranges.
	Jobs     []string
	LowWater time.Time
}

// Empty reports whether nothing is forgotten.
func (p *Pruning) Empty() bool { return len(p.Votes)+len(p.Jobs) == 0 }

// Expired returns what may be forgotten by now, without changing anything: votes that are
// VoteAge old by the monotonic clock, whose instants are that old by the wall clock, and whose
// firings are settled. It takes both clocks, because a wall clock that once jumped ahead must
// not free a firing that could still be claimed.
//
// oldest returns a job's oldest unsettled firing, the zero instant if there is none. A nil
// function means that all firings are settled.
func (v *Votes) Expired(c Clock, oldest func(job string) time.Time) Pruning {
	p := Pruning{LowWater: v.lowWater}
	limit := c.Wall.Round(0).Add(-VoteAge)
	var unsettled []firingKey // only if some of them have to go
	for key, g := range v.grants {
		if c.Uptime-g.cast < VoteAge || key.at >= limit.UnixNano() {
			continue
		}
		if oldest != nil {
			// A claim with a number is a little later than its firing.
			if first := oldest(key.job.Value()); !first.IsZero() && key.at/int64(time.Second) >= first.Unix() {
				if len(v.grants) > maxVotes {
					unsettled = append(unsettled, key)
				}
				continue
			}
		}
		p.Votes = append(p.Votes, Vote{Firing: key.firing(), InstanceID: g.instance.Value()})
	}
	if extra := len(v.grants) - len(p.Votes) - maxVotes; extra > 0 {
		slices.SortFunc(unsettled, func(a, b firingKey) int { return cmp.Compare(a.at, b.at) })
		for _, key := range unsettled[:min(extra, len(unsettled))] {
			p.Votes = append(p.Votes, Vote{Firing: key.firing(), InstanceID: v.grants[key].instance.Value()})
		}
	}
	if extra := len(v.closed) - maxClosedJobs; extra > 0 {
		v.dropJobs(&p, extra, limit)
	}
	return p
}

// dropJobs lists the jobs whose last closed firing is the oldest, if it was before limit.
func (v *Votes) dropJobs(p *Pruning, n int, limit time.Time) {
	last := func(job unique.Handle[string]) int64 { r := v.closed[job]; return r[len(r)-1].To }
	jobs := slices.SortedFunc(maps.Keys(v.closed), func(a, b unique.Handle[string]) int { return cmp.Compare(last(a), last(b)) })
	for _, job := range jobs[:n] {
		end := time.Unix(last(job)+1, -1) // with all claims of that firing
		if !end.Before(limit) {
			break // the clock was ahead, or is behind: no mark may lie in the future
		}
		p.Jobs = append(p.Jobs, job.Value())
		if end.After(p.LowWater) {
			p.LowWater = end
		}
	}
}

// Prune forgets what p lists, after a durable voter has written it.
func (v *Votes) Prune(p Pruning) {
	for _, job := range p.Jobs {
		delete(v.closed, unique.Make(job))
	}
	for _, vote := range p.Votes {
		key := keyOf(vote.Firing)
		delete(v.grants, key)
		v.closed[key.job] = v.closed[key.job].Close(vote.Firing.At)
	}
	if p.LowWater.After(v.lowWater) {
		v.lowWater = p.LowWater
	}
}

// maxRanges is the number of ranges kept for one job.
const maxRanges = 16

// Range is a span of instants in seconds since the epoch, both ends included. All claims of
// one firing lie within the same second, so they are closed together.
type Range struct{ From, To int64 }

// Ranges are the closed instants of one job: settled firings whose votes were forgotten. They
// are in order, and at least VoteAge apart.
type Ranges []Range

// Contain reports whether the instant is closed.
func (r Ranges) Contain(at time.Time) bool {
	second := at.Unix()
	for i := len(r) - 1; i >= 0 && r[i].To >= second; i-- {
		if r[i].From <= second {
			return true
		}
	}
	return false
}

// Close adds an instant, and everything between it and the ranges within VoteAge of it. An
// instant further away, as after a clock was ahead, becomes a range of its own, so that what
// lies between stays open. Beyond maxRanges the lowest two become one. It may change r.
func (r Ranges) Close(at time.Time) Ranges {
	const near = int64(VoteAge / time.Second)
	second := at.Unix()
	i := len(r)
	for i > 0 && r[i-1].To >= second-near {
		i--
	}
	if i == len(r) || r[i].From > second+near {
		r = slices.Insert(r, i, Range{second, second})
	} else {
		r[i].From, r[i].To = min(r[i].From, second), max(r[i].To, second)
		if i+1 < len(r) && r[i+1].From <= r[i].To+near {
			r[i].To = r[i+1].To
			r = slices.Delete(r, i+1, i+2)
		}
	}
	if len(r) > maxRanges {
		r[1].From = r[0].From
		r = slices.Delete(r, 0, 1)
	}
	return r
}
