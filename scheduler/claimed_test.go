package scheduler

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func secondly(name string) *Job { return &Job{Name: name, Schedule: everySecond, Location: time.UTC} }

// In any order, no claim is forgotten, and no other firing counts as claimed while the gaps fit.
func TestClaimedInAnyOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := make(claimedSet)
		claims := rapid.SliceOfN(rapid.Int64Range(0, 99), 1, 60).Draw(t, "claims")
		for _, second := range claims {
			c.add(secondly("j"), time.Unix(1e9+second, 0))
		}
		for second := range int64(100) {
			got, want := c.has("j", time.Unix(1e9+second, 0)), slices.Contains(claims, second)
			if got != want && (want || len(claims) <= spansKept) {
				t.Fatalf("second %d: claimed is %t", second, got)
			}
		}
	})
}

func TestClaimedNeverForgetsAndBlocksLittle(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := make(claimedSet)
		base := time.Unix(1_900_000_000, 0)
		now, set := base, 0
		asked := map[time.Time]bool{}
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			switch {
			case set < spansKept-1 && rapid.IntRange(0, 9).Draw(t, "what") == 0:
				now = base.Add(time.Duration(rapid.Int64Range(-1e6, 1e6).Draw(t, "to")) * time.Second)
				c.clockSet()
				set++
			default:
				now = now.Add(time.Duration(rapid.IntRange(1, 100).Draw(t, "by")) * time.Second)
				if c.has("j", now) {
					continue
				}
				if asked[now] {
					t.Fatalf("%s was forgotten", now)
				}
				c.add(secondly("j"), now)
				asked[now] = true
			}
		}
		for at := range asked {
			if !c.has("j", at) {
				t.Fatalf("%s was forgotten", at)
			}
		}
		if c.has("k", now) || c["j"] != nil && max(len(c["j"].current), len(c["j"].earlier)) > spansKept {
			t.Fatal("too much")
		}
	})
}

// A clock that once jumped ahead blocks what was claimed there, and nothing before.
func TestClaimedAfterAJumpAhead(t *testing.T) {
	c := make(claimedSet)
	now := time.Unix(1_900_000_000, 0)
	c.add(secondly("j"), now)
	c.clockSet()
	c.add(secondly("j"), now.Add(365*24*time.Hour))
	c.clockSet()
	for i := 1; i < 1000; i++ {
		at := now.Add(time.Duration(i) * time.Minute)
		if c.has("j", at) {
			t.Fatalf("%s is blocked", at)
		}
		c.add(secondly("j"), at)
	}
	if !c.has("j", now.Add(365*24*time.Hour)) {
		t.Error("the claim of the jump is forgotten")
	}
}

func TestClaimedForgetsRemovedJobs(t *testing.T) {
	c := make(claimedSet)
	for i := range absentKept + 50 {
		c.add(secondly(fmt.Sprint("j", i)), time.Unix(int64(i), 0))
	}
	present := map[string]*entry{"j0": {}, "j1": {}}
	c.forget(present)
	if len(c) != absentKept+2 || !c.has("j0", time.Unix(0, 0)) || c.has("j2", time.Unix(2, 0)) ||
		!c.has(fmt.Sprint("j", absentKept+49), time.Unix(absentKept+49, 0)) {
		t.Errorf("%d are left", len(c))
	}
}
