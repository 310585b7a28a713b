package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// cleanupStack undoes setup steps in reverse order. A failed New, a failed Start and Stop all use it, so
// there is a single shutdown path.
type cleanupStack []func(context.Context) error

func (s *cleanupStack) push(name string, run func(context.Context) error) {
	*s = append(*s, func(ctx context.Context) error {
		if err := run(ctx); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		return nil
	})
}

// pushFunc is push for a step that does not wait or fail.
func (s *cleanupStack) pushFunc(run func()) {
	*s = append(*s, func(context.Context) error {
		run()
		return nil
	})
}

// unwind runs every step, the newest first, and empties the stack. A failing step
// does not keep the others from running.
func (s *cleanupStack) unwind(ctx context.Context) error {
	var errs []error
	for _, step := range slices.Backward(*s) {
		errs = append(errs, step(ctx))
	}
	*s = nil
	return errors.Join(errs...)
}

// limited wraps a cleanup step with a timeout.
func limited(limit time.Duration, step func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		return step(ctx)
	}
}
