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
	l, err := s.write(ctx, normal, basis{cached: true}, func(before *coordination.Lease) (*coordination.Lease, error) {
		if !s.holds(before, hold) {
			return nil, lost(before)
		}
		ran, err := ranOf(before)
		if err != nil {
			return nil, err
		}
		verdicts, ran = lease.Reboots(ran, s.cfg.Identity.InstanceID, jobSetID, jobs)
		if !slices.ContainsFunc(verdicts, func(v election.Verdict) bool { return v.Outcome == election.Granted }) {
			return nil, nil
		}
		next := before.DeepCopy()
		if mark != nil {
			if _, err := s.setMark(next, *mark); err != nil {
				return nil, err
			}
		}
		return next, setRan(next, ran)
	}, nil)
	if err != nil {
		return make([]election.Verdict, len(jobs)), nil, err
	}
	return verdicts, marksOf(l), nil
}
