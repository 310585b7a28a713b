package trail

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/audit"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// The kinds of the annotations on schedules.
const (
	loadKind = "load"      // has an audit.ConfigLoad
	setKind  = "schedules" // has a ScheduleSetPart
)

// ScheduleSetPart is a part of an audit.ScheduleSet in compressed JSON. Nodes with the same set write the same
// annotations.
type ScheduleSetPart struct {
	SetID string `json:"set"`
	Index int    `json:"index"`
	Data  []byte `json:"data"`
}

// partSize is the length of ScheduleSetPart.Data in bytes. With base64, a part fits into an annotation.
const partSize = 8 << 10

// Schedules records which schedules this node has, as package audit describes.
type Schedules struct {
	Annotator
	members members

	mu     sync.Mutex
	id     string // of the set in force
	packed []byte
	noVote bool
	day    time.Time   // on which that was last stored
	timer  *time.Timer // nil unless it is started
}

// Apply records the schedules of jobs that have just been put into effect. backend is "" without election.
func (s *Schedules) Apply(jobs []*jobspec.Job, backend string) {
	now := time.Now()
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_ = json.NewEncoder(z).Encode(audit.ScheduleSetOf(jobs, backend)) // text and numbers, into memory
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

// SetVote records whether this node takes part in the jobs that the nodes share. Before the first call it does.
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

// recordedValue is the name of an entry in history.LocalKV. Versions without these annotations remove it.
const recordedValue = "schedules noted"

// Start records the start of the agent, and then repeats the annotation until Stop.
func (s *Schedules) Start() {
	s.mu.Lock()
	defer s.mu.Unlock()
	event := audit.Started
	if s.History.LocalKV.Get(recordedValue) == nil {
		event = audit.Fresh
		s.History.LocalKV.Set(recordedValue, []byte("true"))
	}
	s.write(event, time.Now())
	s.timer = time.AfterFunc(audit.RecordEvery, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.timer != nil {
			s.write("", time.Now())
			s.timer.Reset(audit.RecordEvery)
		}
	})
}

// Stop records the stop of the agent.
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

// write stores a configuration load. It also stores the schedule set once a day, so that pruning leaves a copy; mu is
// held.
func (s *Schedules) write(event string, now time.Time) {
	if day := now.Truncate(24 * time.Hour); !day.Equal(s.day) {
		s.day = day
		for i, part := range slices.Collect(slices.Chunk(s.packed, partSize)) {
			s.annotate(history.Annotation{ID: fmt.Sprintf("%012x%s%d", day.UnixMilli(), s.id, i), Kind: setKind, At: now}, ScheduleSetPart{s.id, i, part})
		}
	}
	s.annotate(history.Annotation{Kind: loadKind, At: now, Standing: true}, s.currentLoad(event, now))
}

// currentLoad describes the configuration that this node has now; mu is held.
func (s *Schedules) currentLoad(event string, now time.Time) audit.ConfigLoad {
	replicaID, _ := s.History.ReplicaID()
	return audit.ConfigLoad{Node: s.Node(), At: now, ReplicaID: replicaID, SetID: s.id, Event: event, NoVote: s.noVote}
}
