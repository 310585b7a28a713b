package kubernetes

import (
	"context"
	"slices"

	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/lease"
)

// ClaimReboot records that the @reboot jobs have run. The record names this process, so if the response to the write
// is lost, the next read shows whether the write succeeded.
func (s *Store) ClaimReboot(ctx context.Context, hold lease.Hold, jobSetID string, jobs []string) ([]election.Verdict, error) {
	var verdicts []election.Verdict
	_, err := s.write(ctx, change{hold: &hold, edit: func(next *coordination.Lease) (bool, error) {
		ran, err := ranOf(next)
		if err != nil {
			return false, err
		}
		verdicts, ran = lease.Reboots(ran, s.cfg.Identity.InstanceID, jobSetID, jobs)
		setRan(next, ran)
		return slices.ContainsFunc(verdicts, func(v election.Verdict) bool { return v.Outcome == election.Granted }), nil
	}})
	if err != nil {
		return make([]election.Verdict, len(jobs)), err
	}
	return verdicts, nil
}

// MarkRan records that the @reboot jobs have run, without requiring a hold.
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
