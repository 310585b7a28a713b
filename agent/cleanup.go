package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// cleanup is one named shutdown step.
type cleanup struct {
	name string
	run  func(context.Context) error
}

// cleanupStack undoes setup steps in reverse order. A failed New, a failed Start and Stop all use it, so
// there is a single shutdown path.
type cleanupStack []cleanup

func (s *cleanupStack) push(name string, run func(context.Context) error) {
	*s = append(*s, cleanup{name, run})
}

// unwind runs every step, the newest first, and empties the stack. A failing step
// does not keep the others from running.
func (s *cleanupStack) unwind(ctx context.Context) error {
	var errs []error
	for _, step := range slices.Backward(*s) {
		if err := step.run(ctx); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", step.name, err))
		}
	}
	*s = nil
	return errors.Join(errs...)
}
