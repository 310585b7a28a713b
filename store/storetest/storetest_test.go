package storetest

import (
	"context"
	"errors"
	"sync"
	"testing"

	"github.com/yacron2/yacron2/store"
)

func TestLocal(t *testing.T) {
	Run(t, []store.Store{store.NewLocal(nil, nil)}, nil)
}

// Local does not compare before it writes, so two processes that shared one would lose updates.
func TestNoticesLostUpdate(t *testing.T) {
	shared := store.NewLocal(nil, nil)
	if err := checkLinearizable(t.Context(), []store.Store{shared, shared}, nil); !errors.Is(err, errNotLinearizable) {
		t.Fatalf("got %v, want %v", err, errNotLinearizable)
	}
}

// lossy drops every fifth write. It reports an error for that one and the next, unless it lies.
type lossy struct {
	*store.Local
	lies bool

	mu    sync.Mutex
	calls map[string]int
}

func (l *lossy) Update(ctx context.Context, keys []string, change store.Change) []error {
	l.mu.Lock()
	l.calls[keys[0]]++
	n := l.calls[keys[0]] % 5
	l.mu.Unlock()
	errs := l.Local.Update(ctx, keys, func(key string, r store.Read) ([]byte, error) {
		value, err := change(key, r)
		if n == 1 {
			value = r.Value
		}
		return value, err
	})
	for i := range errs {
		if !l.lies && (n == 1 || n == 2) {
			errs[i] = errors.New("no response")
		}
	}
	return errs
}

func TestOnlyFailedUpdatesMayBeLost(t *testing.T) {
	for lies, want := range map[bool]error{false: nil, true: errNotLinearizable} {
		s := &lossy{Local: store.NewLocal(nil, nil), lies: lies, calls: map[string]int{}}
		if err := checkLinearizable(t.Context(), []store.Store{s}, nil); !errors.Is(err, want) {
			t.Errorf("lies=%t: got %v, want %v", lies, err, want)
		}
	}
}
