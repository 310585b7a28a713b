package lease

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// stubStore is a store whose Watch, Acquire, Reload and free space can be overridden.
type stubStore struct {
	*memoryStore
	watch   func(ctx context.Context, changed func()) error
	acquire func() error // nil goes on to the store
	reload  func()
	full    atomic.Bool
}

func (o *stubStore) Reload() error {
	if o.reload != nil {
		o.reload()
	}
	return nil
}

func (o *stubStore) Read(ctx context.Context) (Snapshot, error) {
	s, err := o.memoryStore.Read(ctx)
	if o.full.Load() {
		s.Full = ErrFull
	}
	return s, err
}

func (o *stubStore) Watch(ctx context.Context, changed func()) error {
	if o.watch == nil {
		return o.memoryStore.Watch(ctx, changed)
	}
	return o.watch(ctx, changed)
}

func (o *stubStore) Acquire(ctx context.Context, seen Record) (Hold, error) {
	if o.acquire != nil {
		if err := o.acquire(); err != nil {
			return Hold{}, err
		}
	}
	return o.memoryStore.Acquire(ctx, seen)
}

// manage starts a process on the store.
func manage(t *testing.T, store *stubStore) (*Manager, *testutil.Buffer) {
	t.Helper()
	start, log := time.Now(), &testutil.Buffer{}
	m, err := New(Config{Backend: "memory", Identity: store.who, JobSet: JobSet{ID: "v1:a"}, Timing: simTiming(), Store: store,
		Clock:  func() time.Duration { return time.Since(start) },
		Logger: hclog.New(&hclog.LoggerOptions{Output: log, Level: hclog.Debug})})
	if err != nil {
		t.Fatal(err)
	}
	if err := m.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	return m, log
}

// A watch that keeps failing is restarted with backoff. A long-lived one resets the backoff.
func TestWatchIsRestarted(t *testing.T) {
	for name, test := range map[string]struct {
		lasts       time.Duration
		least, most int // in two minutes
	}{
		"ends at once": {0, 10, 40},
		"lasts":        {11 * time.Second, 10, 12},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var watches atomic.Int32
				m, _ := manage(t, &stubStore{memoryStore: newMemory(false, simTTL).open(0), watch: func(ctx context.Context, changed func()) error {
					watches.Add(1)
					changed()
					_ = timing.Sleep(ctx, test.lasts) // to its end, or that of ctx
					return errors.New("it has ended")
				}})
				pass(2 * time.Minute)
				if begun := int(watches.Load()); begun < test.least || begun > test.most {
					t.Errorf("it was begun %d times, want %d to %d", begun, test.least, test.most)
				}
				if err := m.Stop(t.Context()); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

// During a lock delay, the record is requested once per pause, and no failure is logged.
func TestLockDelayIsPolled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const barred = 15 * time.Second
		start := time.Now()
		var requests atomic.Int32
		m, log := manage(t, &stubStore{memoryStore: newMemory(false, simTTL).open(0), acquire: func() error {
			requests.Add(1)
			if time.Since(start) < barred {
				return ErrLockDelay
			}
			return nil
		}})
		pass(barred + 2*simTiming().Retry)
		if !m.View().IsLeader() {
			t.Error("it does not lead once the record may be had")
		}
		asked := int(requests.Load())
		if most := int(barred/simTiming().Retry) + 3; asked > most || asked < 3 {
			t.Errorf("it was asked for %d times in %v, want at most %d", asked, barred, most)
		}
		if n := log.Count("request failed"); n != 0 {
			t.Errorf("that was logged as a failure %d times", n)
		}
		if err := m.Stop(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// A full store changes Quorate, so it is signalled like any other change of the view.
func TestFullStoreIsSignalled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &stubStore{memoryStore: newMemory(false, simTTL).open(0)}
		m, _ := manage(t, store)
		pass(simTTL)
		<-m.Updates()
		for _, full := range []bool{true, false} {
			store.full.Store(full)
			pass(maintenanceInterval + simTTL)
			select {
			case <-m.Updates():
			default:
				t.Errorf("no update after the store became full=%t", full)
			}
			if m.View().Quorate() == full {
				t.Errorf("full and quorate are both %t", full)
			}
		}
		if err := m.Stop(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// Renewed credentials are loaded although the store rejects the current ones.
func TestReloadWhileRequestsFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &stubStore{memoryStore: newMemory(false, simTTL).open(0)}
		store.reload = func() { store.setCut(false) }
		m, _ := manage(t, store)
		store.setCut(true)
		pass(maintenanceInterval + simTTL)
		if !m.View().IsLeader() {
			t.Error("it does not lead again")
		}
		if err := m.Stop(t.Context()); err != nil {
			t.Error(err)
		}
	})
}
