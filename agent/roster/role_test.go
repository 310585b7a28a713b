package roster

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestRolesChangeThroughTheStore(t *testing.T) {
	r, all := rosterOf("abcd", ""), map[string]string{"a": "j", "b": "j", "c": "j", "d": "j"}
	expect := func(store, want string) {
		t.Helper()
		r.advance("a", storeOf(store), func(Member) bool { return true }, noon)
		if got := votes(r); got != want {
			t.Fatalf("%s with the store %s, want %s", got, store, want)
		}
	}
	testutil.Must(t, r.demote("d", false, storeOf("abcd"), all))
	expect("abcd", "ABC[d]")
	expect("abc", "ABCd")
	expect("abc", "ABCd") // It is ready, and gets no vote.
	if r.demote("c", false, storeOf("abc"), all) == nil || r.promote("d", nil) == nil {
		t.Error("one of three was demoted without force, or an unreachable worker was promoted")
	}
	testutil.Must(t, r.promote("d", all))
	expect("abc", "ABCD")
}

func TestVoterTakesOnlyTheAddressFromAWorker(t *testing.T) {
	f, worker := newFounder(t), Member{Name: "w", Key: newIdentity("w").key(), Address: "w:1", Worker: true}
	testutil.Must(t, f.change(t.Context(), func(r *Roster) error {
		r.Members = append(r.Members, worker)
		return nil
	}))
	before := f.state.Load().own()
	received := f.state.Load().Roster.clone()
	received.Version++
	received.byName("w").Vote = true
	received.move(worker.Key, "w:2")
	received.move(before.Key, "elsewhere:1")
	f.applyMessage(t.Context(), worker.Key, &message{Roster: received, Removed: true, Settings: map[string][]byte{"roster": received.encode()}})
	s := f.state.Load()
	if !s.IsMember() || s.Roster.String() != "a at "+before.Address+", w at w:2 (worker)" {
		t.Errorf("the members are %s", s.Roster)
	}
}

// voterWithWorkers returns the members a, v and w of one cluster, in which only a has a vote.
func voterWithWorkers(t *testing.T) (a, v, w *founder) {
	a = newFounder(t)
	v = newNamedFounder(t, "v")
	w = newNamedFounder(t, "w")
	r := a.Identity().Roster.clone()
	r.Version++
	for _, worker := range []*founder{v, w} {
		own := worker.state.Load().own()
		r.Members = append(r.Members, Member{Name: own.Name, Key: own.Key, Address: own.Address, Worker: true})
	}
	for _, f := range []*founder{a, v, w} {
		f.mu.Lock()
		err := f.replace(r.clone(), false)
		f.mu.Unlock()
		testutil.Must(t, err)
	}
	return a, v, w
}

func TestWorkerSeesThatAVoterHasCaughtUp(t *testing.T) {
	t.Parallel()
	a, _, w := voterWithWorkers(t)
	w.connected.Store([]string{"a"})
	newer := a.Identity().Roster.clone()
	newer.Version++
	testutil.Must(t, w.adopt(newer, false))
	voter := *newer.byName("a")
	isBehind := func() bool {
		return slices.ContainsFunc(w.Status().Members, func(m MemberStatus) bool { return strings.HasPrefix(m.Note, "is behind") })
	}
	require.True(t, w.exchange(t.Context(), voter), "the voter should answer")
	require.True(t, isBehind(), "the voter should be behind at first")

	testutil.Must(t, a.adopt(newer, false))
	w.contacts.update(voter.Key, func(r *result) { r.next = time.Time{} }) // This skips the wait for the next exchange.
	w.round(t.Context())
	assert.Eventually(t, func() bool { return !isBehind() }, exchangeEvery, 10*time.Millisecond, "the worker should ask the voter again")
}

func TestNewVoterIsGettingItsVoteUntilItIsInTheStore(t *testing.T) {
	t.Parallel()
	id, err := Found("a", "a:1")
	require.NoError(t, err)
	id.Roster.Store = storeOf("b")
	dir, settings := t.TempDir(), store.NewSettings()
	t.Cleanup(settings.Close)
	require.NoError(t, id.Save(dir))
	var cluster Cluster
	n := New(Config{
		DataDir: dir, Logger: hclog.NewNullLogger(), Now: time.Now, Settings: settings,
		Cluster: func() Cluster { return cluster }, Moved: func() {},
	})
	n.Configure(Options{Node: "a", Address: "a:1"})

	assert.Equal(t, "is getting its vote", n.Status().Members[0].Note, "note before the node has heard from the store")
	cluster.Store = storeOf("ab")
	assert.Empty(t, n.Status().Members[0].Note, "note once the store includes the node")
}

// cutOff makes the node's connections to another one fail.
func (f *founder) cutOff(from *founder) {
	f.cfg.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		if address == from.state.Load().Address {
			return nil, errors.New("no route")
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}
}

func TestRecoveryIsRefusedWhileASurvivorReachesTheVoters(t *testing.T) {
	t.Parallel()
	a, v, w := voterWithWorkers(t)
	v.cutOff(a)
	w.connected.Store([]string{"a"})
	_, _, err := v.Recover(t.Context(), []string{"v", "w"})
	if err == nil || !strings.Contains(err.Error(), "w still reaches a majority") {
		t.Errorf("got %v, want a refusal", err)
	}
}

// The node's copy of the roster may predate a promotion of the worker.
func TestUnconfirmedDemotionFailsAlthoughTheCopyListsAWorker(t *testing.T) {
	t.Parallel()
	a, _, _ := voterWithWorkers(t)
	a.cfg.Settings.SetAlone(false) // Updates now fail, because there is no store.
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	wantError(t, a.Demote(ctx, "w", false), "the change was not confirmed")
}

func TestWorkerFollowsARecoveryOnlyWithoutItsVoters(t *testing.T) {
	for name, test := range map[string]struct {
		survivors  []string
		votersLost bool
		want       string
	}{
		"voters answer":          {survivors: []string{"v", "w"}, want: "Avw"},
		"voters answer, removed": {survivors: []string{"v"}, want: "Avw"},
		"voters are lost":        {survivors: []string{"v", "w"}, votersLost: true, want: "Vw"},
	} {
		t.Run(name, func(t *testing.T) {
			a, v, w := voterWithWorkers(t)
			if test.votersLost {
				w.cutOff(a)
			}
			recovered := v.Identity().Roster.clone()
			recovered.recover("v", test.survivors, time.Now())
			testutil.Must(t, v.adopt(recovered, false))

			testutil.Await(t, "v answers", func() bool { return w.exchange(t.Context(), *recovered.byName("v")) })
			if got := w.members(); got != test.want || w.Identity().Removed {
				t.Errorf("the members are %s, want %s; removed: %v", got, test.want, w.Identity().Removed)
			}
		})
	}
}

func TestRepeatedReplacementKeepsTheRole(t *testing.T) {
	for name, pause := range map[string]time.Duration{"open invitation": 0, "expired invitation": 2 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			a, _, _ := voterWithWorkers(t)
			for range 2 {
				_, _, _, err := a.Invite(t.Context(), "w", Terms{TTL: time.Hour, Replace: true})
				testutil.Must(t, err)
				a.ahead.Add(int64(pause))
			}
			if open := a.Identity().Roster.Invitations; len(open) != 1 || !open[0].Worker {
				t.Errorf("the invitations are %+v, want one for a worker", open)
			}
		})
	}
}
