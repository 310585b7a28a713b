package lease

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/yacron2/yacron2/election"
)

var noon = time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)

func drawInstant(t *rapid.T) time.Time {
	return time.Unix(rapid.Int64Range(0, 200_000_000_000).Draw(t, "second"), rapid.Int64Range(0, 999_999_999).Draw(t, "nanosecond")).UTC()
}

func TestClaimKeysSortByInstantAndTellIt(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := drawInstant(t), drawInstant(t)
		job := rapid.String().Draw(t, "job")
		x, y := claimKey(job, a), claimKey(rapid.String().Draw(t, "other job"), b)
		if got, err := parseClaimKey(x); err != nil || !got.Equal(a) {
			t.Fatalf("%s is of %s: %v, %v", x, a, got, err)
		}
		if a.Before(b) && x >= y || a.After(b) && x <= y {
			t.Fatalf("%s and %s do not sort like %s and %s", x, y, a, b)
		}
		if !strings.HasPrefix(x, formatFloor(a)+"/") || !a.Equal(b) && strings.HasPrefix(y, formatFloor(a)+"/") {
			t.Fatalf("prefix %s of %s, beside %s", formatFloor(a)+"/", x, y)
		}
	})
}

func TestParseClaimKeyRefuses(t *testing.T) {
	for _, key := range []string{"", "x", "20261130T120000.000000000Z", "20261130T120000.000000000Z/", "20261130T120000.000000000Z/8",
		"20261130T120000.000000000Z/-1", "20261130T120000Z/1", "20261330T120000.000000000Z/1", "20261130T120000.000000000Z/1/2"} {
		if at, err := parseClaimKey(key); err == nil {
			t.Errorf("%q is taken for %s", key, at)
		}
	}
}

func TestShardsShareTheWork(t *testing.T) {
	shards := map[string]int{}
	for i := range 8000 {
		shards[claimKey(fmt.Sprintf("job-%d", i), noon)]++
	}
	for key, n := range shards {
		if n < 800 || n > 1200 {
			t.Errorf("%s has %d of 8000 jobs", key, n)
		}
	}
	if len(shards) != claimShards {
		t.Errorf("%d shards, want %d", len(shards), claimShards)
	}
}

func TestDecodeClaimsRefusesNonsense(t *testing.T) {
	for _, data := range []string{"x", "[]", `{"jobs":{"a":0}}`, `{"claimants":[{}],"jobs":{"a":1}}`, `{"claimants":[{}],"jobs":{"a":-1}}`, `{"claimants":[{"token":-1}]}`} {
		if c, err := decodeClaims([]byte(data)); err == nil {
			t.Errorf("%s is taken for %+v", data, c)
		}
	}
}

func FuzzDecodeClaims(f *testing.F) {
	f.Add([]byte(`{"claimants":[{"token":7,"instance":"i","node":"n"}],"jobs":{"a":0}}`))
	f.Add([]byte(``))
	f.Fuzz(func(t *testing.T, data []byte) {
		c, err := decodeClaims(data)
		if err != nil {
			return
		}
		for job := range c.Jobs {
			if v := c.verdict(election.Firing{Job: job, At: noon}, "me", time.Time{}); v.Outcome == election.Pending {
				t.Fatalf("%q is in the record and not given", job)
			}
		}
		encoded := JSON(c)
		again, err := decodeClaims(encoded)
		if err != nil || len(again.Jobs) != len(c.Jobs) {
			t.Fatalf("%s decodes to %+v, %v", encoded, again, err)
		}
	})
}

func FuzzDecodeRan(f *testing.F) {
	f.Add([]byte(`[{"jobSetId":"v1:a","jobs":{"boot":"i"}}]`), "v1:a", "boot")
	f.Add([]byte(`[null]`), "", "")
	f.Fuzz(func(t *testing.T, data []byte, set, job string) {
		r, err := DecodeRan(data)
		if err != nil {
			return
		}
		want, known := r.Jobs(set)[job]
		if !known {
			want = "me"
		}
		if by, ran := r.Add(set, "me", job).Jobs(set)[job]; by != want || !ran {
			t.Fatalf("%s after adding %q under %q: %q, %v", data, job, set, by, ran)
		}
	})
}

// limitedKV fails the test if a transaction exceeds the limit, and loses the responses that lose selects.
type limitedKV struct {
	KV
	t     rapid.TB
	limit int
	lose  func() bool
}

func (kv limitedKV) Commit(ctx context.Context, _ *Hold, writes []KeyWrite) (uint64, error) {
	if records := len(writes) - 1; records > kv.limit { // one checks the floor
		kv.t.Fatalf("%d records at once, the limit is %d", records, kv.limit)
	}
	done, err := kv.KV.Commit(ctx, nil, writes)
	if kv.lose() {
		return 0, errUnreachable
	}
	return done, err
}

// No firing is granted twice, however many responses are lost, and all are decided once none is.
func TestClaimsWithLostResponses(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		world := newMemory(false, simTTL)
		owners := map[election.Firing]string{}
		for round := range rapid.IntRange(1, 6).Draw(t, "claimants") {
			me := claimant{Token: uint64(round + 1), Instance: fmt.Sprintf("i%d", round%3), Node: "n"}
			var firings []election.Firing
			for i := range rapid.IntRange(1, 40).Draw(t, "firings") {
				firings = append(firings, election.Firing{Job: fmt.Sprintf("job-%d", i), At: noon.Add(time.Duration(rapid.IntRange(0, 2).Draw(t, "instant")) * time.Second)})
			}
			r := world.openAs(round, Identity{NodeName: me.Node, InstanceID: me.Instance}).Records
			r.MaxWrites, r.MaxBytes = rapid.IntRange(1, 9).Draw(t, "records at once"), rapid.IntRange(1, 4000).Draw(t, "bytes")
			losses := rapid.IntRange(0, 20).Draw(t, "lost responses")
			r.KV = limitedKV{r.KV, t, r.MaxWrites, func() bool { losses--; return losses >= 0 && rapid.Bool().Draw(t, "lost") }}
			verdicts, _, err := r.Claim(t.Context(), Hold{Token: me.Token}, firings, nil)
			for errors.Is(err, errUnreachable) {
				verdicts, _, err = r.Claim(t.Context(), Hold{Token: me.Token}, firings, nil)
			}
			if err != nil {
				t.Fatal(err)
			}
			for i, v := range verdicts {
				f := firings[i]
				switch owner := owners[f]; {
				case v.Outcome == election.Pending:
					t.Fatalf("%v is not settled", f)
				case v.Outcome == election.Granted && owner != "" && owner != me.Instance:
					t.Fatalf("%v was given to %s and to %s", f, owner, me.Instance)
				case v.Outcome == election.Denied && (owner == "" || owner == me.Instance):
					t.Fatalf("%v of %q was denied to %s", f, owner, me.Instance)
				case v.Outcome == election.Granted:
					owners[f] = me.Instance
				}
			}
		}
	})
}

func TestFloorDeniesOlderFirings(t *testing.T) {
	at := func(s int) election.Firing {
		return election.Firing{Job: "a", At: noon.Add(time.Duration(s) * time.Second)}
	}
	world := newMemory(false, simTTL)
	s := world.open(0)
	world.records[s.Floor] = memoryRecord{[]byte(formatFloor(noon)), 1}
	hold, err := s.Acquire(t.Context(), Record{})
	if err != nil {
		t.Fatal(err)
	}
	verdicts, _, err := s.Claim(t.Context(), hold, []election.Firing{at(-1), at(0), at(1)}, nil)
	if written := world.list(s.Claims); err != nil || len(written) != 1 || written[0].Key != s.Claims+claimKey("a", noon.Add(time.Second)) {
		t.Fatalf("written: %+v, %v", written, err)
	}
	for i, want := range []election.Outcome{election.Denied, election.Denied, election.Granted} {
		if v := verdicts[i]; v.Outcome != want || want == election.Denied && v.Code != string(election.RefusedTooOld) {
			t.Errorf("firing %d: %+v, want %s", i, v, want)
		}
	}
}

// hookedKV calls before at the start of each Get.
type hookedKV struct {
	KV
	before func(key string)
}

func (kv hookedKV) Get(ctx context.Context, key string) (KeyValue, error) {
	kv.before(key)
	return kv.KV.Get(ctx, key)
}

// A claim that the leader deletes during a look-up is not reported as free.
func TestLookUpDuringTidy(t *testing.T) {
	world := newMemory(true, simTTL)
	leader, other := world.open(0), world.open(1)
	hold, err := leader.Acquire(t.Context(), Record{})
	if err != nil {
		t.Fatal(err)
	}
	firings := []election.Firing{{Job: "a", At: noon}}
	if _, _, err := leader.Claim(t.Context(), hold, firings, nil); err != nil {
		t.Fatal(err)
	}
	other.KV = hookedKV{other.KV, func(key string) {
		if key == other.Floor {
			return
		}
		for _, clock := range []time.Duration{0, claimAge} {
			if err := leader.Tidy(t.Context(), hold, noon.Add(claimAge), clock); err != nil {
				t.Error(err)
			}
		}
	}}
	v, err := other.Claimed(t.Context(), firings)
	if err != nil || v[0].Outcome != election.Denied || len(world.list(leader.Claims)) != 0 {
		t.Errorf("verdicts %+v, %v; records %v", v, err, world.list(leader.Claims))
	}
}

// Records are deleted in order, and only when they are old by both the monotonic and the wall clock.
func TestPruning(t *testing.T) {
	keys := []string{claimKey("a", noon), claimKey("a", noon.Add(time.Minute)), claimKey("a", noon.Add(2*time.Minute))}
	var p pruning
	for i, step := range []struct {
		now, clock time.Duration // after noon, after the start
		keys       int
		floor      time.Duration // after noon; -1: none
	}{
		{0, 0, 1, -1},
		{time.Hour, time.Minute, 2, -1},        // the wall clock has jumped
		{claimAge - 1, claimAge, 2, -1},        // and back
		{claimAge, claimAge, 3, 0},             // the first is old by both clocks
		{claimAge + time.Hour, claimAge, 3, 0}, // the second was seen later
		{claimAge + time.Hour, claimAge + time.Minute, 3, time.Minute},
		{0, 3 * claimAge, 3, -1},
		{time.Hour, 3 * claimAge, 3, 2 * time.Minute},
	} {
		floor, err := p.Due(keys[:step.keys], noon.Add(step.now), step.clock)
		want := noon.Add(step.floor)
		if step.floor < 0 {
			want = time.Time{}
		}
		if err != nil || !floor.Equal(want) {
			t.Errorf("step %d: floor %s, %v; want %s", i, floor, err, want)
		}
	}
	if _, err := p.Due([]string{"nonsense"}, noon, 0); err == nil {
		t.Error("a key that is none went unnoticed")
	}
}

func TestRanRecordForgetsTheOldestSets(t *testing.T) {
	var r RanRecord
	for i := range maxRanSets + 1 {
		r = r.Add(fmt.Sprint("set-", i), "i", "boot")
		r = r.Add(fmt.Sprint("set-", i), "j", "warm")
	}
	if _, ran := r.Jobs("set-0")["boot"]; ran {
		t.Error("the oldest set is still there")
	}
	if got := slices.Sorted(maps.Keys(r.Jobs("set-1"))); !reflect.DeepEqual(got, []string{"boot", "warm"}) {
		t.Errorf("jobs of the second set: %v", got)
	}
	data := r.Encode()
	again, err := DecodeRan(data)
	if err != nil || !reflect.DeepEqual(again, r) {
		t.Errorf("%s decodes to %+v, %v", data, again, err)
	}
	if !json.Valid(data) {
		t.Errorf("%s", data)
	}
	if empty := (RanRecord{}).Encode(); string(empty) != "[]" {
		t.Errorf("an empty record is %s", empty)
	}
}
