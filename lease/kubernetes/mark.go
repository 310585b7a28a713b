package kubernetes

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/lease"
)

// runningKey names the annotation of a process's running mark.
func runningKey(instance string) string { return keyFor(runningKeys, instance) }

type storedMark struct {
	lease.Mark
	// Written is in Unix seconds. The oldest marks are dropped first when the Lease is full.
	Written int64 `json:"written"`
}

// marksOf returns the running marks of all processes, by instance.
func marksOf(l *coordination.Lease) []lease.Mark {
	marks := []lease.Mark{}
	if l == nil {
		return marks
	}
	for key, text := range l.Annotations {
		var m storedMark
		if strings.HasPrefix(key, runningKeys) && json.Unmarshal([]byte(text), &m) == nil && m.InstanceID != "" {
			marks = append(marks, m.Mark)
		}
	}
	slices.SortFunc(marks, func(a, b lease.Mark) int { return cmp.Compare(a.InstanceID, b.InstanceID) })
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
