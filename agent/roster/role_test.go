package roster

import (
	"testing"

	"github.com/yacron2/yacron2/test/testutil"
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
	told := f.state.Load().Roster.clone()
	told.Version++
	told.byName("w").Vote = true
	told.move(worker.Key, "w:2")
	told.move(before.Key, "elsewhere:1")
	f.take(t.Context(), worker.Key, &message{Roster: told, Removed: true, Settings: map[string][]byte{"roster": told.encode()}})
	s := f.state.Load()
	if !s.IsMember() || s.Roster.String() != "a at "+before.Address+", w at w:2 (worker)" {
		t.Errorf("the members are %s", s.Roster)
	}
}
