package kubernetes

import (
	"context"
	"slices"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/lease"
)

// ClaimReboot adds the one-shots to those that ran. The record names the process: if the
// response to a write is lost, the next read shows whether the write succeeded.
func (s *Store) ClaimReboot(ctx context.Context, hold lease.Hold, jobSetID string, jobs []string, mark *lease.Mark) ([]election.Verdict, []lease.Mark, error) {
	var verdicts []election.Verdict
	l, err := s.writeHeld(ctx, normal, hold, func(next *coordination.Lease) (bool, error) {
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
	}, nil)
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
