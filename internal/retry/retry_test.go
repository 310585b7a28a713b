package retry

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestCall(t *testing.T) {
	busy, refused := errors.New("busy"), errors.New("refused")
	for name, c := range map[string]struct {
		results []error // after these, an attempt waits for the context
		want    error
	}{
		"success":              {[]error{busy, busy, nil}, nil},
		"final":                {[]error{busy, refused}, refused},
		"cause of the timeout": {[]error{busy}, busy},
		"only a timeout":       {nil, context.DeadlineExceeded},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			err := Call(ctx, func(err error) bool { return errors.Is(err, refused) }, func() (err error) {
				if len(c.results) == 0 {
					<-ctx.Done()
					return ctx.Err()
				}
				err, c.results = c.results[0], c.results[1:]
				return err
			})
			if !errors.Is(err, c.want) || len(c.results) > 0 {
				t.Errorf("%s: got %v with %d attempts left, want %v", name, err, len(c.results), c.want)
			}
		})
	}
}
