package agent

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/election"
)

// scriptedBackend is a backend whose start succeeds or fails as a test says. It stands
// in for gossip where the test is about when a backend is started, not what it does.
type scriptedBackend struct {
	backend          // what the test does not expect to be called
	err              error
	mu               sync.Mutex
	set              jobSet
	cluster          *config.Cluster
	started, stopped bool
	resigned         bool
}

func (b *scriptedBackend) Start(context.Context) error {
	b.started = b.err == nil
	return b.err
}
func (b *scriptedBackend) Stop(context.Context) error   { b.stopped = true; return nil }
func (b *scriptedBackend) Resign(context.Context) error { b.resigned = true; return nil }
func (b *scriptedBackend) View() *election.View {
	return election.NewView(election.State{NodeName: "n", JobSetID: b.set.ids.ID})
}
func (b *scriptedBackend) Adopt(next *backendPlan, set jobSet) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.cluster, b.set = next.cluster, set
}

// pass lets the time of a bubble pass.
func pass(d time.Duration) { <-time.After(d) }

// bench records what a coordination installs.
type bench struct {
	*coordination
	mu        sync.Mutex
	installed []backend
}

func newBench() *bench {
	b := &bench{}
	b.coordination = newCoordination(hclog.NewNullLogger(), func(c backend) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.installed = append(b.installed, c)
	}, func(context.Context) {})
	return b
}

func (b *bench) newest() (backend, int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if n := len(b.installed); n > 0 {
		return b.installed[n-1], n
	}
	return nil, 0
}

func TestCoordinationTriesUntilTheBackendStarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newBench()
		failure := errors.New("port in use")
		attempts := 0
		good := &scriptedBackend{}
		c.Apply(t.Context(), &backendPlan{cluster: &config.Cluster{NodeName: "a"}, build: func(set jobSet) (backend, error) {
			attempts++
			if attempts < 4 {
				return &scriptedBackend{err: failure}, nil
			}
			good.Adopt(new(backendPlan), set)
			return good, nil
		}}, jobSet{ids: election.JobSet{ID: "v1:x"}})
		c.Start()
		defer func() { _ = c.Stop(context.Background()) }()

		if v, err := c.State(); v != nil || !errors.Is(err, failure) {
			t.Fatalf("after the first attempt: view %v, error %v", v, err)
		}
		if got, n := c.newest(); n != 0 {
			t.Fatalf("a backend that did not start was installed: %v", got)
		}
		pass(time.Minute)
		synctest.Wait()
		if got, n := c.newest(); n != 1 || got != backend(good) {
			t.Fatalf("installed %d times, newest %v", n, got)
		}
		view, err := c.State()
		require.NoError(t, err)
		require.NotNil(t, view, "view of the started backend")
		assert.Equal(t, "v1:x", view.JobSetID(), "job-set ID")
		if attempts != 4 {
			t.Errorf("%d attempts", attempts)
		}
	})
}

func TestCoordinationKeepsABackendThatSuits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newBench()
		var built []*scriptedBackend
		plan := func(name string, interval time.Duration) *backendPlan {
			cluster := &config.Cluster{Backend: name, Gossip: &config.Gossip{Interval: interval}}
			return &backendPlan{cluster: cluster, check: func(before *config.Cluster) error {
				return errors.New("not in place of " + before.Backend)
			}, build: func(set jobSet) (backend, error) {
				b := &scriptedBackend{set: set, cluster: cluster}
				built = append(built, b)
				return b, nil
			}}
		}
		c.Apply(t.Context(), plan("a", 1), jobSet{ids: election.JobSet{ID: "one"}})
		if err := c.Check(plan("b", 1)); err != nil {
			t.Errorf("nothing runs that could be lost: %v", err)
		}
		c.Start()
		defer func() { _ = c.Stop(context.Background()) }()

		next := plan("a", 2)
		if err := c.Check(next); err != nil {
			t.Errorf("a section that the backend can adopt: %v", err)
		}
		c.Apply(t.Context(), next, jobSet{ids: election.JobSet{ID: "two"}})
		synctest.Wait()
		require.Len(t, built, 1, "backends after a change that the backend can adopt")
		require.Equal(t, "two", built[0].set.ids.ID, "adopted job set")
		require.Same(t, next.cluster, built[0].cluster, "adopted cluster section")
		require.False(t, built[0].stopped, "the backend should keep running")
		if err := c.Check(plan("b", 2)); err == nil || err.Error() != "not in place of a" {
			t.Errorf("a section that cannot start in the place of one that runs: %v", err)
		}
		if err := c.Check(nil); err != nil {
			t.Errorf("no section: %v", err)
		}
		c.Apply(t.Context(), plan("b", 2), jobSet{ids: election.JobSet{ID: "three"}})
		synctest.Wait()
		require.Len(t, built, 2, "backends after a change that needs a new backend")
		require.True(t, built[0].stopped, "the old backend should be stopped")
		require.Equal(t, "three", built[1].set.ids.ID, "job set of the new backend")
		c.Apply(t.Context(), nil, jobSet{ids: election.JobSet{ID: "four"}})
		synctest.Wait()
		if !built[1].stopped || c.View() != nil {
			t.Error("a removed section leaves its backend running")
		}
		if got, _ := c.newest(); got != nil {
			t.Errorf("still installed: %v", got)
		}
	})
}

func TestCoordinationStartsNothingAfterResign(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newBench()
		attempts := 0
		c.Apply(t.Context(), &backendPlan{cluster: &config.Cluster{}, build: func(jobSet) (backend, error) {
			attempts++
			return nil, errors.New("no")
		}}, jobSet{})
		c.Start()
		defer func() { _ = c.Stop(context.Background()) }()
		if err := c.Resign(t.Context()); err != nil {
			t.Fatal(err)
		}
		before := attempts
		pass(time.Hour)
		synctest.Wait()
		if attempts > before {
			t.Errorf("%d attempts after Resign", attempts-before)
		}
	})
}

// A backend that starts while the agent begins to stop hands leadership over as well: or
// the others would wait for a leader that fires nothing.
func TestCoordinationResignsWhatIsStarting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newBench()
		b := &scriptedBackend{}
		c.Apply(t.Context(), &backendPlan{cluster: &config.Cluster{}, build: func(jobSet) (backend, error) {
			return b, c.Resign(context.Background())
		}}, jobSet{})
		c.Start()
		defer func() { _ = c.Stop(context.Background()) }()
		synctest.Wait()
		if !b.started || !b.resigned {
			t.Errorf("started %t, resigned %t", b.started, b.resigned)
		}
	})
}

// While a backend restarts, the old one stays installed with its handover view. It is removed only if
// the new one cannot start or none is configured.
func TestCoordinationBetweenTwoBackends(t *testing.T) {
	failure := errors.New("port in use")
	for what, test := range map[string]struct {
		err  error
		last *backendPlan // applied in the end
		want []string
	}{
		"it starts":              {nil, nil, []string{"a", "b"}},
		"it cannot start":        {failure, nil, []string{"a", "none"}},
		"it is not wanted":       {failure, &backendPlan{}, []string{"a", "none"}},
		"none is wanted instead": {nil, &backendPlan{}, []string{"a", "none"}},
	} {
		t.Run(what, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newBench()
				plan := func(name string, err error) *backendPlan {
					cluster := &config.Cluster{Backend: name}
					return &backendPlan{cluster: cluster, build: func(jobSet) (backend, error) {
						return &scriptedBackend{cluster: cluster, err: err}, nil
					}}
				}
				c.Apply(t.Context(), plan("a", nil), jobSet{})
				c.Start()
				defer func() { _ = c.Stop(context.Background()) }()
				if what != "none is wanted instead" {
					c.Apply(t.Context(), plan("b", test.err), jobSet{})
				}
				if test.last != nil {
					c.Apply(t.Context(), nil, jobSet{})
				}
				synctest.Wait()
				var got []string
				for _, b := range c.installed {
					if b == nil {
						got = append(got, "none")
					} else {
						got = append(got, b.(*scriptedBackend).cluster.Backend)
					}
				}
				if !slices.Equal(got, test.want) {
					t.Errorf("installed %q, want %q", got, test.want)
				}
			})
		})
	}
}
