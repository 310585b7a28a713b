package schedule

import (
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"time"
)

// MaxUnion is how many schedules Union accepts.
const MaxUnion = 32

// Separator separates the schedules in the text of a union.
const Separator = "; "

// Union returns a schedule that fires whenever one of several results of Parse does, once for
// each instant. Their order and repetitions make no difference. It returns an error for none
// or more than MaxUnion, and if @reboot, @every or manual is combined with another schedule.
func Union(list ...*Schedule) (*Schedule, error) {
	if len(list) == 0 || len(list) > MaxUnion {
		return nil, fmt.Errorf("a list needs 1 to %d schedules, not %d", MaxUnion, len(list))
	}
	parts := slices.Clone(list)
	slices.SortFunc(parts, func(a, b *Schedule) int { return strings.Compare(a.canonical, b.canonical) })
	parts = slices.CompactFunc(parts, func(a, b *Schedule) bool { return a.canonical == b.canonical })
	if len(parts) == 1 {
		return parts[0], nil
	}
	specs := make(union, len(parts))
	s := &Schedule{firings: specs}
	var texts, canonicals []string
	for i, p := range parts {
		if p.Manual() {
			return nil, errors.New("manual cannot be combined with other schedules")
		}
		if specs[i], _ = p.firings.(*spec); specs[i] == nil {
			return nil, errors.New("@reboot and @every cannot be combined with other schedules")
		}
		s.fixed = s.fixed || p.fixed
		texts, canonicals = append(texts, p.text), append(canonicals, p.canonical)
	}
	s.text, s.canonical = strings.Join(texts, Separator), strings.Join(canonicals, Separator)
	return s, nil
}

// union combines schedules with fields. The empty union is @reboot or manual.
type union []*spec

func (u union) next(t int64, loc *time.Location) (first int64, found bool) {
	for _, p := range u {
		if at, ok := p.next(t, loc); ok && (!found || at < first) {
			first, found = at, true
		}
	}
	return first, found
}

// count takes one step for each day.
func (u union) count(from, to int64, loc *time.Location) (n int64) {
	known := map[dayPart]int64{}
	for t := from; t <= to; {
		seg := segmentAt(t, loc)
		if t == seg.start { // fixed times that the clock has skipped fire at this instant
			if firesAt(u, t, loc) {
				n++
			}
			t++
			continue
		}
		w, shown := t+seg.offset, seg.shown(t, loc)
		midnight := dayOf(w) * secondsPerDay
		end := min(midnight+secondsPerDay, min(to+1, seg.end)+seg.offset)
		repeated := w < shown
		if repeated {
			end = min(end, shown)
		}
		part := dayPart{from: w - midnight, to: end - midnight}
		for i, p := range u {
			part.active[i] = !(p.fixed && repeated) && p.calendar.matchesDay(w)
		}
		if _, ok := known[part]; !ok {
			known[part] = u.countIn(part)
		}
		n += known[part]
		t = end - seg.offset
	}
	return n
}

// dayPart is the seconds [from, to) of a day, and the schedules of a union that apply to them.
type dayPart struct {
	from, to int64
	active   [MaxUnion]bool
}

func (u union) countIn(part dayPart) (n int64) {
	for minute := part.from / 60; minute*60 < part.to; minute++ {
		var seconds uint64
		for i, p := range u {
			if v := &p.calendar.values; part.active[i] && v.Hour&(1<<(minute/60)) != 0 && v.Minute&(1<<(minute%60)) != 0 {
				seconds |= v.Second
			}
		}
		seconds &= 1<<min(60, part.to-minute*60) - 1
		n += int64(bits.OnesCount64(seconds >> max(0, part.from-minute*60)))
	}
	return n
}

// note returns the first note of the schedules that fire at the instant t.
func (u union) note(t int64, loc *time.Location) string {
	for _, p := range u {
		if note := p.note(t, loc); note != "" && firesAt(p, t, loc) {
			return note
		}
	}
	return ""
}
