package trail

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// maxSet is the largest set that an audit unpacks, in bytes of JSON.
const maxSet = 256 << 20

// timeline returns the schedules of all nodes in a period. isSingle is set if no cluster is running.
func (s *Schedules) timeline(period audit.Period, isSingle bool) (_ *audit.Timeline, now time.Time, err error) {
	s.mu.Lock()
	now = time.Now()
	current, packed := s.currentLoad("", now), s.packed
	s.mu.Unlock()

	removals, err := s.removals()
	if err != nil {
		return nil, now, err
	}
	loads, err := s.loadsSince(period.From.Add(-audit.LookBack), removals)
	if err != nil {
		return nil, now, err
	}
	loads = slices.Insert(loads, 0, current)
	sets, err := s.packedSetsOf(loads)
	if err != nil {
		return nil, now, err
	}
	sets.parts[current.SetID] = map[int][]byte{0: packed}
	if isSingle {
		audit.JoinFormerNames(loads)
	}
	take := sets.take
	if names := s.History.Names(); !names.IsEmpty() {
		take = withPresentNames(take, names, loads)
	}
	return audit.NewTimeline(append(loads, removals...), take, period.To, now), now, nil
}

// setReader returns the schedule set with an ID, and whether it is known.
type setReader = func(id string) (audit.ScheduleSet, bool)

// withPresentNames renames the jobs in the sets that some loads refer to. If a name has passed to a different job, the same
// set means different jobs before and after that, so the function gives the loads of each period their own set IDs.
func withPresentNames(read setReader, names core.Names, loads []audit.ConfigLoad) setReader {
	var takeovers []core.Time
	for _, naming := range names.All() {
		takeovers = append(takeovers, naming.Taken)
	}
	slices.Sort(takeovers)

	original := make(map[string]audit.ConfigLoad)
	for i, l := range loads {
		period, _ := slices.BinarySearch(takeovers, core.TimeOf(l.At)+1)
		loads[i].SetID = fmt.Sprint(l.SetID, " ", period)
		original[loads[i].SetID] = l
	}
	stored := make(map[string]audit.ScheduleSet)
	return func(id string) (audit.ScheduleSet, bool) {
		l := original[id]
		if _, wasRead := stored[l.SetID]; !wasRead {
			set, ok := read(l.SetID)
			if !ok {
				return nil, false
			}
			stored[l.SetID] = set
		}
		return stored[l.SetID].Renamed(func(job string) string { return names.Present(job, core.TimeOf(l.At)) }), true
	}
}

// loadsSince returns the configuration loads of all nodes after a time, and those that say what each node had at that
// time. The loads are newest first. Hourly repetitions are omitted, except for a node with removals, which they could
// follow.
func (s *Schedules) loadsSince(from time.Time, removals []audit.ConfigLoad) ([]audit.ConfigLoad, error) {
	wasRemoved := make(map[string]bool)
	for _, l := range removals {
		wasRemoved[l.Node] = true
	}
	subsets, err := s.Archive.Split(loadKind)
	if err != nil {
		return nil, err
	}
	var all []audit.ConfigLoad
	for source, subset := range subsets {
		var loads []audit.ConfigLoad
		for r, err := range s.Archive.Read(subset, time.Time{}, time.Time{}) {
			if err != nil {
				return nil, err
			}
			l, ok := loadIn(r.Annotation)
			if !ok {
				continue
			}
			if n := len(loads); n >= 2 && !wasRemoved[source.Node] && repeats(loads[n-2], l) && repeats(loads[n-1], l) {
				loads = loads[:n-1]
			}
			loads = append(loads, l)
			if l.At.Before(from) && l.Event != audit.Stopped {
				break
			}
		}
		all = append(all, loads...)
	}
	slices.SortStableFunc(all, func(a, b audit.ConfigLoad) int { return cmp.Or(b.At.Compare(a.At), cmp.Compare(a.Node, b.Node)) })
	return all, nil
}

// repeats reports whether a configuration load only says that the agent of an earlier load is still running.
func repeats(l, earlier audit.ConfigLoad) bool {
	unchanged := l.SetID == earlier.SetID && l.ReplicaID == earlier.ReplicaID && l.NoVote == earlier.NoVote && l.Confined == earlier.Confined
	return unchanged && l.Event == "" && earlier.Event != audit.Stopped
}

// loadIn decodes the configuration load that an annotation records, and reports whether the annotation could be
// decoded.
func loadIn(n *history.Annotation) (audit.ConfigLoad, bool) {
	l := audit.ConfigLoad{Node: n.Node, At: n.At}
	err := json.Unmarshal(n.Data, &l)
	if ofConfined(n) {
		confineLoad(&l, n)
	}
	return l, err == nil
}

// packedSets holds schedule sets in their stored form until a timeline needs them.
type packedSets struct {
	parts    map[string]map[int][]byte // by ID and index
	confined map[string]string         // the confined worker that a set belongs to, by ID
	unpacked map[string]int            // bytes, by confined worker
}

// packedSetsOf reads the schedule sets that the configuration loads refer to. The loads are newest first.
func (s *Schedules) packedSetsOf(loads []audit.ConfigLoad) (*packedSets, error) {
	sets := &packedSets{parts: make(map[string]map[int][]byte), confined: make(map[string]string), unpacked: make(map[string]int)}
	for _, l := range loads {
		sets.parts[l.SetID] = make(map[int][]byte)
		if l.Confined {
			sets.confined[l.SetID] = l.Node
		}
	}
	// A node stores its set on each day on which it records a load.
	firstDay := loads[len(loads)-1].At.Truncate(24 * time.Hour)
	for r, err := range s.Archive.All(archive.Query{Kind: setKind, From: firstDay}) {
		if err != nil {
			return nil, err
		}
		var p ScheduleSetPart
		if json.Unmarshal(r.Annotation.Data, &p) != nil {
			continue
		}
		if parts, used := sets.parts[idIn(r.Annotation, p.SetID)]; used {
			parts[p.Index] = p.Data
		}
	}
	return sets, nil
}

// take unpacks a schedule set, and forgets its stored form. It fails if the set is incomplete, damaged or too large.
func (p *packedSets) take(id string) (set audit.ScheduleSet, ok bool) {
	worker, isConfined := p.confined[id]
	limit := maxSet
	if isConfined {
		limit = maxConfinedSets - p.unpacked[worker]
	}
	data, err := unpack(p.parts[id], limit)
	delete(p.parts, id)
	p.unpacked[worker] += len(data)
	return set, err == nil && json.Unmarshal(data, &set) == nil
}

// unpack joins the parts of a schedule set, and returns up to limit bytes of its JSON.
func unpack(parts map[int][]byte, limit int) ([]byte, error) {
	var packed bytes.Buffer
	for i := range len(parts) {
		packed.Write(parts[i])
	}
	z, err := gzip.NewReader(&packed)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(z, int64(limit)))
}
