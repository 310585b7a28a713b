package kubernetes

import (
	"context"
	"encoding/json"
	"slices"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/lease"
)

// runningKey names the annotation of a process's running mark.
func runningKey(instance string) string { return keyFor(runningKeys, instance) }

type storedMark struct {
	lease.Mark
	// Written is in Unix seconds. The oldest marks are dropped first when the Lease is full.
	Written int64 `json:"written"`
}

// marksOf returns the running marks of all processes.
func marksOf(l *coordination.Lease) []lease.Mark {
	marks := []lease.Mark{}
	for _, key := range keysOf(l, runningKeys) {
		var m lease.Mark
		if json.Unmarshal([]byte(l.Annotations[key]), &m) == nil && m.InstanceID != "" {
			marks = append(marks, m)
		}
	}
	return marks
}

// setMark writes a running mark, or removes one without jobs, and reports whether that
// changes anything.
func (s *Store) setMark(l *coordination.Lease, mark lease.Mark) (changed bool) {
	key := runningKey(mark.InstanceID)
	if len(mark.Jobs) == 0 {
		_, there := l.Annotations[key]
		delete(l.Annotations, key)
		return there
	}
	text := lease.JSON(storedMark{Mark: mark, Written: s.cfg.WallClock().Unix()})
	annotate(l, key, string(text))
	return true
}

// SetMark writes the annotation with this process's running mark.
func (s *Store) SetMark(ctx context.Context, mark lease.Mark) error {
	return s.annotateOnly(ctx, func(next *coordination.Lease) (bool, error) { return s.setMark(next, mark), nil })
}

// DropMarks removes the annotations with the running marks of other processes.
func (s *Store) DropMarks(ctx context.Context, instances []string) error {
	return s.annotateOnly(ctx, func(next *coordination.Lease) (changed bool, err error) {
		for _, instance := range instances {
			changed = s.setMark(next, lease.Mark{InstanceID: instance}) || changed
		}
		return changed, nil
	})
}

// ClaimReboot adds the one-shots to those that ran. The record names the process: if the
// response to a write is lost, the next read shows whether the write succeeded.
func (s *Store) ClaimReboot(ctx context.Context, hold lease.Hold, jobSetID string, jobs []string, mark *lease.Mark) ([]election.Verdict, []lease.Mark, error) {
	var verdicts []election.Verdict
	l, err := s.write(ctx, change{hold: &hold, edit: func(next *coordination.Lease) (bool, error) {
		ran, err := ranOf(next)
		if err != nil {
			return false, err
		}
		verdicts, ran = lease.Reboots(ran, s.cfg.Identity.InstanceID, jobSetID, jobs)
		setRan(next, ran)
		if mark != nil {
			s.setMark(next, *mark)
		}
		return slices.ContainsFunc(verdicts, isGranted), nil
	}})
	if err != nil {
		return make([]election.Verdict, len(jobs)), nil, err
	}
	return verdicts, marksOf(l), nil
}

// MarkRan adds one-shots to the annotation of those that ran.
func (s *Store) MarkRan(ctx context.Context, jobSetID string, jobs ...string) error {
	return s.annotateOnly(ctx, func(next *coordination.Lease) (bool, error) {
		ran, err := ranOf(next)
		if err != nil {
			return false, err
		}
		before := next.Annotations[ranKey]
		setRan(next, ran.Add(jobSetID, s.cfg.Identity.InstanceID, jobs...))
		return next.Annotations[ranKey] != before, nil
	})
}
