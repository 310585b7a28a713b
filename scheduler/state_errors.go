package scheduler

import (
	"errors"
	"fmt"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/store"
)

// A state that is damaged or too large stops only the jobs that need it. The store itself works, so this does
// not count as an outage.

// concernsOneState reports whether the store has answered, and refused one key.
func concernsOneState(err error) bool {
	return errors.Is(err, core.ErrFormat) || errors.Is(err, store.ErrTooLarge) || errors.Is(err, store.ErrNotPermitted)
}

// setStateError remembers why a state can't be used. A nil error clears the entry.
func (s *stores) setStateError(key string, err error) {
	if err == nil {
		delete(s.stateErrors, key)
		return
	}
	if s.stateErrors[key] == nil {
		s.log.Error("the jobs that need this state do not run", "state", core.JobOf(key), "error", err)
	}
	s.stateErrors[key] = err
}

// stateError says why a job can't run for lack of a usable state, or returns "".
func (s *stores) stateError(e *trackedJob) string {
	if len(s.stateErrors) == 0 {
		return ""
	}
	for _, key := range []string{e.chain.key(), e.chain.lane.Key(e.id)} {
		err := s.stateErrors[key]
		if errors.Is(err, core.ErrFormat) {
			return fmt.Sprintf("the stored state of %s is damaged, or from a later version: upgrade this node, or give that job a new name without renamedFrom", core.JobOf(key))
		}
		if err != nil {
			return err.Error()
		}
	}
	if err := s.stateErrors[core.SlotsKey]; err != nil && e.job.UsesSharedLimits() {
		return "shared limits: " + err.Error()
	}
	return ""
}
