package audit

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// Definition is what determines the firings of a job. Its JSON form is stored.
type Definition struct {
	Schedule schedule.Saved `json:"schedule,omitzero"` // zero for a step
	Zone     string         `json:"zone,omitempty"`
	After    string         `json:"after,omitempty"`   // the jobs before a step, one per line
	Backend  string         `json:"backend,omitempty"` // that shares the firings among the nodes; "": each node has its own
	Leader   bool           `json:"leader,omitempty"`  // no firing may run twice
	// Deadline is how long a firing can stay undecided while later ones are decided; 0: no limit.
	Deadline time.Duration `json:"deadline,omitempty"`
	// Splay is the longest time by which any node delays the firings. Deadline counts from the end of the delay.
	Splay time.Duration `json:"splay,omitempty"`
}

// Group is some jobs with one definition.
type Group struct {
	Definition
	Jobs []string `json:"jobs"`
}

// ScheduleSet lists the jobs of a configuration that have firings, grouped by their definitions.
type ScheduleSet []Group

// ScheduleSetOf returns the schedule set of a node. backend is "" without election. The order of the jobs makes no
// difference.
func ScheduleSetOf(jobs []*jobspec.Job, backend string) ScheduleSet {
	set, index := ScheduleSet{}, make(map[Definition]int)
	saved := make(map[[2]string]schedule.Saved) // many jobs share one
	splays := jobspec.Splays(jobs)
	for _, j := range slices.SortedFunc(slices.Values(jobs), func(a, b *jobspec.Job) int { return strings.Compare(a.Name, b.Name) }) {
		d := Definition{After: strings.Join(j.After, "\n"), Leader: j.ClusterPolicy == election.Leader, Splay: splays[j.Name]}
		if j.ClusterPolicy != election.EveryNode {
			d.Backend = backend
		}
		if !j.Enabled && j.DisabledReason == "" || j.Excluded && d.Backend == "" || j.Schedule.Reboot() {
			continue
		}
		if d.After == "" {
			key := [2]string{j.Schedule.String(), j.Schedule.Canonical()}
			if _, ok := saved[key]; !ok {
				saved[key] = j.Schedule.Save()
			}
			d.Schedule, d.Zone = saved[key], cmp.Or(j.Timezone, localName())
			if len(j.Uses) == 0 && j.OnMissed != jobspec.MissedRunOnce && j.OnMissed != jobspec.MissedRunAll {
				d.Deadline = max(j.StartingDeadline, time.Second)
			}
		}
		if _, ok := index[d]; !ok {
			index[d], set = len(set), append(set, Group{Definition: d})
		}
		set[index[d]].Jobs = append(set[index[d]].Jobs, j.Name)
	}
	return set
}

// localName identifies a local time zone that has no name, by its offsets in winter and summer.
func localName() string {
	winter := time.Date(2026, time.January, 1, 0, 0, 0, 0, time.Local)
	return "local" + winter.Format("-07:00") + winter.AddDate(0, 6, 0).Format("-07:00")
}

// firings is a set of instants in Unix seconds.
type firings interface {
	count(span) int64
	// trim returns the span from the first to the last firing within a span that has some.
	trim(span) span
}

// timetable is the firings of a schedule.
type timetable struct {
	*schedule.Schedule
	zone *time.Location
}

// timetable returns the firings of a definition that is not a step; nil if this machine cannot compute them.
func (d Definition) timetable() firings {
	zone, err := time.LoadLocation(d.Zone)
	if d.Zone == localName() {
		zone, err = time.Local, nil
	}
	s, invalid := d.Schedule.Restore()
	if err != nil || invalid != nil {
		return nil
	}
	return timetable{s, zone}
}

func (t timetable) count(s span) int64 {
	if next := t.Next(time.Unix(s.first-1, 0), t.zone); next.IsZero() || next.Unix() > s.last {
		return 0 // the usual answer, and Next is faster than Count
	} else if s.first == s.last {
		return 1
	}
	return t.Count(time.Unix(s.first-1, 0), time.Unix(s.last, 0), t.zone)
}

func (t timetable) trim(s span) span {
	return span{t.Next(time.Unix(s.first-1, 0), t.zone).Unix(), t.Prev(time.Unix(s.last, 0), t.zone).Unix()}
}

// instants is a sorted list of firings without duplicates.
type instants []int64

func (l instants) within(s span) instants {
	from, _ := slices.BinarySearch(l, s.first)
	to, _ := slices.BinarySearch(l, s.last+1)
	return l[from:max(from, to)]
}

func (l instants) count(s span) int64 { return int64(len(l.within(s))) }

func (l instants) trim(s span) span {
	l = l.within(s)
	return span{l[0], l[len(l)-1]}
}

func sorted(l instants) instants {
	slices.Sort(l)
	return slices.Compact(l)
}
