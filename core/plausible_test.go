package core

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestImplausibleStates(t *testing.T) {
	forgeries := map[string]func(*State){
		"a negative instant":          func(s *State) { s.Progress.Next = -1 },
		"an instant after year 9999":  func(s *State) { s.Rounds[0].Work[0].NotAfter = 2 * latestInstant },
		"no attempt":                  func(s *State) { s.Rounds[0].Work[0].Attempt = 0 },
		"an unknown result":           func(s *State) { s.Outbox[0].Result = Blocked + 1 },
		"an outcome of another chain": func(s *State) { s.Outbox[0].Chain = "other" },
		"too many periods":            func(s *State) { s.Clocks.DecidedEarly = make(Spans, maxPeriods+1) },
		"too many grants":             func(s *State) { s.Rounds = slices.Repeat(s.Rounds, maxGranted+1) },
		"too many outcomes":           func(s *State) { s.Outbox = slices.Repeat(s.Outbox, maxPerJob+1) },
		"a job twice in a round":      func(s *State) { s.Rounds[0].Work = slices.Repeat(s.Rounds[0].Work, 2) },
		"a first job twice":           func(s *State) { s.Membership.FirstJobs = []JobID{"j", "j"} },
	}
	for name, forge := range forgeries {
		s := Plan(hourly("j", 2), State{}, owner(hour)).State
		s.Outbox = Outbox{{Run: Run{Chain: "j", Job: "j", Attempt: 1}, Result: Missed}}
		if !s.IsPlausible("j") {
			t.Fatalf("a true state is refused: %+v", s)
		}
		forge(&s)
		if s.IsPlausible("j") {
			t.Errorf("a state with %s is accepted", name)
		}
	}
}

// One goroutine plans all jobs of a node. So no state that a confined worker can write may make Plan hang or panic.
func TestPlanReturnsForContradictoryStates(t *testing.T) {
	halfHours := rapid.Map(rapid.Int64Range(0, 20), func(n int64) Time { return Time(n) * hour / 2 })
	instant := rapid.OneOf(halfHours, halfHours, halfHours, rapid.SampledFrom([]Time{0, 1, latestInstant}))
	states := rapid.MakeCustom[State](rapid.MakeConfig{Types: map[reflect.Type]*rapid.Generator[any]{
		reflect.TypeFor[Time]():     instant.AsAny(),
		reflect.TypeFor[string]():   rapid.SampledFrom([]string{"j", "step", "removed"}).AsAny(),
		reflect.TypeFor[int]():      rapid.IntRange(1, 3).AsAny(),
		reflect.TypeFor[uint64]():   rapid.Uint64Range(0, 3).AsAny(),
		reflect.TypeFor[Holder]():   rapid.SampledFrom([]Holder{0, 1, 2}).AsAny(),
		reflect.TypeFor[Phase]():    rapid.SampledFrom([]Phase{Waiting, Granted, Ended, Settled}).AsAny(),
		reflect.TypeFor[WorkKind](): rapid.SampledFrom([]WorkKind{Scheduled, CatchUp, Manual, Repeated, Backfilled}).AsAny(),
		reflect.TypeFor[Result]():   rapid.SampledFrom([]Result{0, 0, Succeeded, Failed, Lost, Missed}).AsAny(),
	}})

	rapid.Check(t, func(t *rapid.T) {
		c := hourly("j", 2)
		c.MaxWaiting = 5
		c.Jobs[0].OnMissed = rapid.SampledFrom([]OnMissed{Skip, RunOnce, RunAll}).Draw(t, "onMissed")
		c.Jobs[0].Concurrency = rapid.SampledFrom([]Concurrency{Allow, Forbid, Replace}).Draw(t, "concurrency")
		if rapid.Bool().Draw(t, "has a step") {
			c.Jobs = append(c.Jobs, &Job{ID: "step", After: []JobID{"j"}, Retry: Retry{Maximum: -1}})
		}
		role := rapid.SampledFrom([]Role{Owner, Recorder}).Draw(t, "role")

		s := states.Draw(t, "state")
		for now := 3 * hour; now < 6*hour; now += hour {
			stored, err := Decode("j", s.Encode("j"))
			if err != nil {
				t.Fatal(err)
			}
			in := owner(now)
			in.Roles = map[JobID]Role{"j": role, "step": role, "removed": Recorder}
			s = Plan(c, stored, in).State
		}
	})
}
