package timing

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestLaterAndEarlier(t *testing.T) {
	first, second := time.Unix(1, 0), time.Unix(2, 0)
	for _, pair := range [][2]time.Time{{first, second}, {second, first}} {
		if !Earlier(pair[0], pair[1]).Equal(first) || !Later(pair[0], pair[1]).Equal(second) {
			t.Errorf("wrong order of %v", pair)
		}
	}
}

func TestSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for _, tt := range []struct {
			d, takes time.Duration
			want     error
		}{
			{-time.Second, 0, nil},
			{time.Second, time.Second, nil},
			{time.Hour, 59 * time.Second, context.DeadlineExceeded},
			{0, 0, context.DeadlineExceeded},
		} {
			start := time.Now()
			if err := Sleep(ctx, tt.d); !errors.Is(err, tt.want) || time.Since(start) != tt.takes {
				t.Errorf("Sleep(%v) returned %v after %v", tt.d, err, time.Since(start))
			}
		}
	})
}
