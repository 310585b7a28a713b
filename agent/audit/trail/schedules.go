package trail

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// The kinds of the notes on schedules.
const (
	loadKind = "load"      // has an audit.Load
	setKind  = "schedules" // has a SetPart
)

// SetPart is a part of an audit.Set in compressed JSON. Nodes with the same set write the same notes.
type SetPart struct {
	Set   string `json:"set"`
	Index int    `json:"index"`
	Data  []byte `json:"data"`
}

const (
	partSize = 8 << 10   // bytes; with base64, a part fits a note
	maxSet   = 256 << 20 // bytes of JSON
)

// Schedules notes which schedules this node has, as package audit describes.
type Schedules struct {
	NoteStore
	members members

	mu     sync.Mutex
	id     string // of the set in force
	packed []byte
	noVote bool
	day    time.Time   // on which that was last stored
	timer  *time.Timer // nil unless it is started
}

// Apply notes the schedules of jobs that have just been put into effect. backend is "" without election.
func (s *Schedules) Apply(jobs []*jobspec.Job, backend string) {
	now := time.Now()
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_ = json.NewEncoder(z).Encode(audit.SetOf(jobs, backend)) // text and numbers, into memory
	_ = z.Close()
	sum := sha256.Sum256(packed.Bytes())
	s.mu.Lock()
	defer s.mu.Unlock()
	if id := fmt.Sprintf("%x", sum[:12]); id != s.id {
		if s.id, s.packed, s.day = id, packed.Bytes(), (time.Time{}); s.timer != nil {
			s.write("", now)
		}
	}
}

// SetVote notes whether this node takes part in the jobs that the nodes share. Before the first call it does.
func (s *Schedules) SetVote(votes bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.noVote == votes {
		s.noVote = !votes
		if s.timer != nil {
			s.write("", time.Now())
		}
	}
}

// notedValue is the name of a value of the history. Versions without these notes remove it.
const notedValue = "schedules noted"

// Start notes the start of the agent, and then repeats the note until Stop.
func (s *Schedules) Start() {
	s.mu.Lock()
	defer s.mu.Unlock()
	event := audit.Started
	if s.History.Values.Get(notedValue) == nil {
		event = audit.Fresh
		s.History.Values.Set(notedValue, []byte("true"))
	}
	s.write(event, time.Now())
	s.timer = time.AfterFunc(audit.NoteEvery, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.timer != nil {
			s.write("", time.Now())
			s.timer.Reset(audit.NoteEvery)
		}
	})
}

// Stop notes the stop of the agent.
func (s *Schedules) Stop(context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.timer != nil {
		s.timer.Stop()
		s.timer = nil
		s.write(audit.Stopped, time.Now())
	}
	return nil
}

// write stores a load. It also stores the set once a day, so that pruning leaves a copy; mu is held.
func (s *Schedules) write(event string, now time.Time) {
	if day := now.Truncate(24 * time.Hour); !day.Equal(s.day) {
		s.day = day
		for i, part := range slices.Collect(slices.Chunk(s.packed, partSize)) {
			s.note(history.Note{ID: fmt.Sprintf("%012x%s%d", day.UnixMilli(), s.id, i), Kind: setKind, At: now}, SetPart{s.id, i, part})
		}
	}
	s.note(history.Note{Kind: loadKind, At: now, Standing: true}, s.load(event, now))
}

// load returns the present load of this node; mu is held.
func (s *Schedules) load(event string, now time.Time) audit.Load {
	origin, _ := s.History.Origin()
	return audit.Load{Node: s.Node(), At: now, Origin: origin, Set: s.id, Event: event, NoVote: s.noVote}
}

// timeline returns the schedules of all nodes up to now. isSingle is set if no cluster is running.
func (s *Schedules) timeline(isSingle bool) (_ *audit.Timeline, now time.Time, err error) {
	s.mu.Lock()
	now = time.Now()
	loads := []audit.Load{s.load("", now)}
	parts := map[string]map[int][]byte{s.id: {0: s.packed}}
	s.mu.Unlock()
	used := map[string]bool{loads[0].Set: true}
	for r, err := range s.Archive.All(archive.Query{Kind: loadKind}) {
		if err != nil {
			return nil, now, err
		}
		if l, ok := loadIn(r.Note); ok {
			loads = append(loads, l)
			used[l.Set] = true
		}
	}
	for r, err := range s.Archive.All(archive.Query{Kind: setKind}) {
		if err != nil {
			return nil, now, err
		}
		var p SetPart
		if json.Unmarshal(r.Note.Data, &p) != nil {
			continue
		}
		p.Set = idIn(r.Note, p.Set)
		if !used[p.Set] || p.Set == loads[0].Set {
			continue
		}
		if parts[p.Set] == nil {
			parts[p.Set] = make(map[int][]byte)
		}
		parts[p.Set][p.Index] = p.Data
	}
	if isSingle {
		audit.JoinFormerNames(loads)
	}
	sets := unpackSets(loads, parts)
	removals, err := s.removals()
	if err != nil {
		return nil, now, err
	}
	return audit.NewTimeline(append(loads, removals...), sets, now), now, nil
}

// loadIn decodes the configuration load that a note records, and reports whether the note could be decoded.
func loadIn(n *history.Note) (audit.Load, bool) {
	l := audit.Load{Node: n.Node, At: n.At}
	err := json.Unmarshal(n.Data, &l)
	if ofConfined(n) {
		confineLoad(&l, n)
	}
	return l, err == nil
}

// unpackSets returns the sets of some loads by ID, without those that are incomplete, damaged or too large. The loads
// are newest first, so a confined worker beyond its limit loses the oldest.
func unpackSets(loads []audit.Load, parts map[string]map[int][]byte) map[string]audit.Set {
	sets := make(map[string]audit.Set)
	tried := make(map[string]bool)
	unpacked := make(map[string]int) // bytes, by node
	for _, l := range loads {
		if tried[l.Set] {
			continue
		}
		tried[l.Set] = true

		limit := maxSet
		if l.Confined {
			limit = maxConfinedSets - unpacked[l.Node]
		}
		data, err := unpack(parts[l.Set], limit)
		unpacked[l.Node] += len(data)
		var set audit.Set
		if err == nil && json.Unmarshal(data, &set) == nil {
			sets[l.Set] = set
		}
	}
	return sets
}

// unpack joins the parts of a set, and returns up to limit bytes of its JSON.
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
