package slots

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/election"
)

// cluster connects the tables of the nodes a, b and c.
type cluster struct {
	tables sync.Map // by node
	// link returns the delay of a message; a negative one loses it.
	link func(from, to string) time.Duration
}

var nodes = []string{"a", "b", "c"}

func fast(string, string) time.Duration { return time.Millisecond }

// disk is a Store that may be full.
type disk struct {
	states []NodeState
	full   atomic.Bool
}

func (d *disk) SlotStates() []NodeState { return d.states }

func (d *disk) SetSlotStates(states []NodeState) error {
	if d.full.Load() {
		return errors.New("the disk is full")
	}
	d.states = states
	return nil
}

func (c *cluster) start(t *testing.T, me string, store Store) *Table {
	state := election.State{NodeName: me, InstanceID: me}
	for _, n := range nodes {
		if n != me {
			state.Peers = append(state.Peers, election.Peer{NodeName: n, InstanceID: n, Status: election.StatusAgreed})
		}
	}
	view := election.NewView(state)
	table := New(Config{
		Node: func() string { return me }, Store: store, Changed: func(...string) {},
		Cluster: func() (bool, *election.View) { return true, view },
		Ask: func(_ context.Context, node string, own NodeState) ([]NodeState, error) {
			delay := c.link(me, node)
			<-time.After(delay.Abs())
			other, up := c.tables.Load(node)
			if !up || delay < 0 {
				return nil, errors.New("no connection")
			}
			defer func() { <-time.After(delay) }()
			return other.(*Table).Answer(own)
		},
	})
	table.Start(true)
	c.tables.Store(me, table)
	t.Cleanup(table.Stop)
	return table
}

func db(slots int) []Limit { return []Limit{{"db", slots}} }

// expect waits a minute and checks which tickets are granted.
func expect(t *testing.T, want string, tickets ...*Ticket) {
	t.Helper()
	<-time.After(time.Minute)
	var got []bool
	for _, k := range tickets {
		got = append(got, k.Granted())
	}
	if fmt.Sprint(got) != "["+want+"]" {
		t.Errorf("granted: %v, want %s", got, want)
	}
}

func TestOldestRequestOfAnyNodeIsServedFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, now := &cluster{link: fast}, time.Now()
		first := c.start(t, "a", nil).Request("j", now, db(1))
		newer := c.start(t, "b", nil).Request("j", now.Add(2), db(1))
		older := c.start(t, "c", nil).Request("j", now.Add(1), db(1))
		expect(t, "true false false", first, older, newer)
		first.Release()
		expect(t, "true false", older, newer)
	})
}

func TestCompetingNodesStayWithinTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{link: func(string, string) time.Duration { return rand.N(50*time.Millisecond) - 10*time.Millisecond }}
		var running atomic.Int32
		var jobs sync.WaitGroup
		for _, n := range nodes {
			table := c.start(t, n, nil)
			jobs.Go(func() {
				for range 200 {
					<-time.After(time.Until(time.Now().Truncate(time.Minute).Add(time.Minute)))
					k := table.Request("j", time.Now(), db(2))
					<-k.Ready()
					if running.Add(1) > 2 {
						t.Error("three runs at a time")
					}
					<-time.After(time.Second)
					running.Add(-1)
					k.Release()
				}
			})
		}
		jobs.Wait()
	})
}

func TestSlotIsStoredBeforeItIsGranted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var cut atomic.Bool
		c, store := &cluster{link: func(from, to string) time.Duration {
			if cut.Load() && (from == "a" || to == "a") {
				return -1
			}
			return 1
		}}, &disk{}
		store.full.Store(true)
		b := c.start(t, "b", store)
		held := c.start(t, "a", nil).Request("j", time.Now(), db(1))
		expect(t, "false", held)
		if why := held.table.Obstacle(db(2), nil); !strings.Contains(why, "has stored") {
			t.Errorf("obstacle: %q", why)
		}
		store.full.Store(false)
		expect(t, "true", held)

		cut.Store(true)
		b.Stop()
		c.start(t, "b", &disk{states: b.stored()})
		next := c.start(t, "c", nil).Request("j", time.Now(), db(1))
		held.Release()
		expect(t, "false", next)
		cut.Store(false)
		expect(t, "true", next)
	})
}

// stored returns what the table has written.
func (t *Table) stored() []NodeState {
	t.saving.Lock()
	defer t.saving.Unlock()
	return t.cfg.Store.SlotStates()
}

func TestRestartFreesSlotsThatWereTakenWithAClockAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, ahead := &cluster{link: fast}, time.Now().Add(time.Hour).UnixMicro()
		old := NodeState{Node: "a", Process: ahead, Revision: ahead, Requests: []Request{{Job: "j", Limits: db(1), Held: ahead}}}
		c.start(t, "c", &disk{states: []NodeState{old}})
		k := c.start(t, "b", nil).Request("j", time.Now(), db(1))
		expect(t, "false", k)
		c.start(t, "a", nil)
		expect(t, "true", k)
	})
}

func TestAdoptedRunHoldsItsSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := New(Config{Node: func() string { return "a" }, Cluster: func() (bool, *election.View) { return false, nil }, Changed: func(...string) {}})
		if _, err := table.Answer(NodeState{Node: "b"}); !errors.Is(err, ErrNotStarted) {
			t.Errorf("before the start: %v", err)
		}
		adopted := table.Occupy("old", time.Now(), db(1))
		table.Start(false)
		defer table.Stop()
		k := table.Request("new", time.Time{}, db(1))
		expect(t, "true false", adopted, k)
		adopted.Release()
		expect(t, "true", k)
	})
}
