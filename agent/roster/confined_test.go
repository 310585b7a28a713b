package roster

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestConfinedWorkerGetsOnlyItsExtract(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		f.add("v", Terms{})
		token := f.invite("x", Terms{Confined: true})
		w := f.add("w", Terms{})
		exchange, err := f.send(w, new(message))
		testutil.Must(t, err)
		check, err := f.send(newIdentity("x"), &message{Join: &application{Name: "x", Secret: token.Secret}})
		testutil.Must(t, err)
		for r, want := range map[*Roster]string{w.Roster: "ABCw", exchange.Roster: "ABCw", check.Roster: "ABC"} {
			assert.Equal(t, want, votes(r), "members in the extract")
			assert.Nil(t, r.Invitations, "invitations in the extract")
		}
		assert.Nil(t, exchange.Settings, "settings that the worker receives")
	})
}

func TestConfinedWorkerChangesNothing(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		w := f.add("w", Terms{})
		before := f.roster().encode()
		forged := w.Roster.clone()
		forged.Epoch++
		*forged.byName("w") = Member{Name: "w", Key: w.key(), Address: "b:1", Moves: 9, Vote: true}
		for _, request := range []*message{
			{Roster: forged}, {Removed: true}, {Duplicate: "w:1"}, {Settings: map[string][]byte{"roster": forged.encode()}},
			{Join: &application{Name: "w", Address: "b:1"}}, {Join: &application{Name: "w", Address: "b:1", Commit: true}},
		} {
			_, err := f.send(w, request)
			testutil.Must(t, err)
		}
		assert.Equal(t, string(before), string(f.roster().encode()), "roster of the voter")
		assert.Empty(t, f.a.Barred(), "reason why the voter is barred")
		assert.Empty(t, troublesOf(f.a), "troubles of the voter")

		_, err := f.send(w, &message{Body: json.RawMessage("{}")})
		wantError(t, err, "not allowed to make this request")
		_, err = f.send(w, &message{JobSet: strings.Repeat("x", maxUntrustedMessage)})
		wantError(t, err, "EOF")
		for range confinedBurst {
			_, err = f.send(w, new(message))
		}
		wantError(t, err, "too many requests")
	})
}

func TestConfinedWorkerAsksOnlyAfterAHint(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		f.connect("w", "a", "b", "c")
		w := f.run(f.add("w", Terms{}))
		pass(time.Minute)
		before := f.workerDials.Load()
		f.add("v", Terms{})
		testutil.Must(t, f.a.Tag(t.Context(), "w", []string{"web"}))
		pass(time.Minute)
		if dials := f.workerDials.Load() - before; dials > 0 {
			t.Errorf("it has made %d exchanges without a hint", dials)
		}
		f.hint.Add(1)
		pass(exchangeEvery)
		seat := w.Seat()
		assert.Len(t, seat.Confined, 1, "confined workers that the worker knows")
		assert.Len(t, seat.Peers, 3, "peers of the worker")
		assert.Equal(t, []string{"web"}, seat.Role.Tags, "tags of the worker after the hint")
	})
}

func TestNewJobsOfAConfinedWorkerNeedNoExchange(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		f.connect("w", "a", "b", "c")
		f.connect("a", "b", "c", "w")
		w := f.run(f.add("w", Terms{}))
		pass(time.Minute)
		before := f.workerDials.Load()
		w.Configure(Options{Node: "w", Confined: true, JobSet: election.JobSet{ID: "other jobs"}})
		pass(time.Minute)
		assert.Equal(t, before, f.workerDials.Load(), "connections that the worker has opened")

		jobSets := func(n *Node) []string {
			return lists.Map(n.Status().Members, func(m MemberStatus) string { return m.JobSet })
		}
		assert.Equal(t, []string{"jobs", "jobs", "jobs", "jobs of w"}, jobSets(f.a), "job sets according to a voter")
		assert.Equal(t, []string{"jobs of a", "jobs of b", "jobs of c", "other jobs"}, jobSets(w), "job sets according to the worker")
	})
}

func TestConfinementOutlastsAReplacement(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		f.add("w", Terms{Tags: []string{"web"}, RemoveAfter: time.Hour})
		f.invite("w", Terms{Replace: true})
		f.join("w", f.invite("w", Terms{Replace: true}))
		m := f.roster().byName("w")
		assert.True(t, m.Confined, "the replacement should be confined")
		assert.Len(t, m.Tags, 1, "tags of the replacement")
		assert.Equal(t, time.Hour, m.RemoveAfter, "RemoveAfter of the replacement")
		wantError(t, f.a.Promote(t.Context(), "w"), "never gets a vote")
	})
}

// No invitation is open, and the roster does not list the key as removed.
func TestConfinedWorkerLearnsOfItsRemoval(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		id := f.add("w", Terms{})
		behind, err := f.a.Remove(t.Context(), "w", false)
		testutil.Must(t, err)
		_, err = f.send(id, &message{ListedIn: &rosterVersion{Version: f.roster().Version + 1}})
		wantError(t, err, errUnknown.Error()) // A voter that is behind declares no removal.

		w := f.run(id)
		role, _ := w.Role()
		assert.True(t, role.Left, "the worker should know that it has left")
		assert.Empty(t, behind, "members that have missed the removal")
		assert.True(t, id.AskVoters(t.Context(), f.dial).Removed, "the voters should confirm the removal")
	})
}

func TestJoinBesideAnAgentThatHasNotLearnedOfItsRemoval(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		f.connect("w", "a", "b", "c")
		old := f.add("w", Terms{})
		w := f.run(old)
		next := f.add("w", Terms{Replace: true})
		testutil.Must(t, next.Save(w.cfg.DataDir))
		f.hint.Add(1)
		pass(time.Minute)
		w.retire(old.key())
		if seat := w.Seat(); seat.Key != next.key() {
			t.Errorf("it does not use the new key: %s", seat.Barred)
		}
	})
}

func TestLeave(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		wantError(t, f.b.BeginLeave(), "only a worker")
		_, err := f.send(f.b.Identity(), &message{Leave: true})
		wantError(t, err, "only a worker")
		v := f.run(f.add("v", Terms{}))
		w := f.run(f.add("w", Terms{}))
		for range 2 {
			testutil.Must(t, w.BeginLeave())
			testutil.Must(t, w.Leave(t.Context()))
		}
		if votes(f.roster()) != "ABCv" || f.events.String() != "w left;" {
			t.Errorf("the members are %s, after %s", f.roster(), &f.events)
		}

		f.nodes.Clear()
		testutil.Must(t, v.BeginLeave())
		wantError(t, v.Leave(t.Context()), "continues as a member")
		if v.Seat().Role.Left {
			t.Error("a worker that could not leave runs no shared jobs")
		}
	})
}

func TestConfinedWorkerFollowsARecovery(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		w := f.run(f.add("w", Terms{}))
		f.stop(f.a)
		f.stop(f.b)
		f.connect("c")
		_, _, err := w.Recover(t.Context(), nil)
		wantError(t, err, "confined")
		_, lost, err := f.c.Recover(t.Context(), []string{"c"})
		testutil.Must(t, err)
		pass(2 * exchangeEvery)
		assert.Equal(t, "Cw", votes(w.Identity().Roster), "members on the worker")
		assert.Len(t, lost, 2, "lost members")
		assert.Empty(t, w.Barred(), "reason why the worker is barred")
	})
}

func TestRemoveAfter(t *testing.T) {
	for name, hinder := range map[string]func(*testCluster){
		"another voter sees it": func(f *testCluster) { f.connect("c", "a", "b", "w") },
		"no quorum":             func(f *testCluster) { f.connect("a") },
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, f *testCluster) {
				f.add("v", Terms{})
				f.add("w", Terms{RemoveAfter: time.Minute})
				hinder(f)
				pass(2 * time.Minute)
				f.connect("a", "c")
				f.connect("c", "a")
				f.stop(f.b) // A minority that is down hinders nothing.
				pass(50 * time.Second)
				if got := votes(f.roster()); got != "ABCvw" {
					t.Errorf("before its time, the members are %s", got)
				}
				pass(30 * time.Second)
				if got := votes(f.roster()); got != "ABCv" || f.events.String() != "w expired;" {
					t.Errorf("the members are %s, after %s", got, &f.events)
				}
			})
		})
	}
}

func TestInvalidTerms(t *testing.T) {
	withCluster(t, func(t *testing.T, f *testCluster) {
		for want, terms := range map[string]Terms{
			"needs -confined":       {Reusable: true, Worker: true},
			"needs -reusable":       {Max: 1},
			"needs -worker":         {RemoveAfter: time.Hour},
			"from 1 to 1023":        {Reusable: true, Confined: true, Max: -1},
			"a host name":           {Reusable: true, Confined: true},
			"listed twice":          {Tags: []string{"a", "a"}},
			"must not begin with !": {Tags: []string{"!a"}},
		} {
			_, err := f.tryInvite("w[", terms)
			wantError(t, err, want)
		}
	})
}
