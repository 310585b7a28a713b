package core

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// Version 0.3.0 has encoded this value, in which each field has another content.
func TestFormatIsThatOfTheRelease(t *testing.T) {
	released, _ := hex.DecodeString("0102084404011104140443010018010604010405000001000000000004040000810102620b01000d000e0600000000060263" +
		"0b020f0d01a01f000a00040f0002640b010001000000000001004802650b01000000000000000000b002ffbd610100010412" +
		"03060614081117030401190a0402010001010c08746578740101030103040102660601011004010404070404060403011704" +
		"0c00736c6f7473")
	s := State{
		Progress: Progress{Timetable: 2, Since: 3, Decided: 4, Next: 5},
		Backlog:  Backlog{Firings: Spans{{6, 7}}, Schedule: "text"},
		Rounds: Rounds{{Firing: 8, Work: []Work{
			{Job: "key", Attempt: 1, Kind: CatchUp, NotBefore: 9, NotAfter: 10, Replacing: true},
			{Job: "b", Attempt: 1, Phase: Granted, Kind: Manual, Request: 11, RequestedAt: 12, Holder: 13, Token: 14, WasGranted: true, NoRetry: true},
			{Job: "c", Attempt: 2, Phase: Ended, Kind: Requested, Request: 11, RetryDelays: 15, Holder: 13, Token: 14000, WasGranted: true,
				Result: Lost, Cause: NoTrace, EndedAt: 16},
			{Job: "d", Attempt: 1, Phase: Settled, Kind: Repeated, Request: 11, WasGranted: true, Result: Succeeded},
			{Job: "e", Attempt: 1, Kind: Backfilled, Request: 11, BeforeJoining: true, AfterSum: AfterSum([]JobID{"c", "d"})},
		}}},
		Outbox: Outbox{{Run: Run{"key", "b", 17, 18, 3}, First: 19, Count: 20, RequestedAt: 21, Ended: 22, Result: Blocked, Cause: JobMissing, Holder: 23, Final: true}},
		Token:  24, Receipts: []Receipt{{25, 26, 27}}, NeverStarted: Spans{{28, 29}}, LastFailure: Marks{{"b", 30}}, QueuePosition: Marks{{"c", 31}},
		Membership:  Membership{FirstJobs: []JobID{"b", "key"}, Joined: Marks{{"b", 32}}, Left: Marks{{"f", 33}}},
		Assignments: Assignments{{Span{34, 35}, noChain}},
		Fence:       Fence{UpTo: 36, Lifted: 37},
		Clocks: ClockRepair{Gap: Span{38, 39}, GapIsIdle: true, DecidedEarly: Spans{{40, 41}}, Rewinds: []Position{{42, 43}},
			RewoundAt: 44, Trusted: true, HighestSince: 45, BacklogUpTo: 46, RecordedAsMissed: Span{47, 48}},
	}
	if got, err := Decode("key", released); err != nil || !reflect.DeepEqual(got, s) {
		t.Errorf("decoded as %+v, %v", got, err)
	}
	if got := s.Encode("key"); !bytes.Equal(got, released) {
		t.Errorf("encoded as %x", got)
	}
}

// Different versions read the journal and the requests of a handover, so the JSON names must not change.
func TestRenamedFieldsKeepTheirJSONNames(t *testing.T) {
	var entry Entry
	require.NoError(t, json.Unmarshal([]byte(`{"Asked": 1}`), &entry))
	assert.Equal(t, Entry{RequestedAt: 1}, entry, "journal entry")

	var request Request
	require.NoError(t, json.Unmarshal([]byte(`{"EndedAsked": {"j": 2}, "Once": true, "Passed": true}`), &request))
	assert.Equal(t, Request{EndedRequestedAt: map[JobID]Time{"j": 2}, NoRetry: true, PassedOver: true}, request, "request")
}

func TestStatesSurviveEncoding(t *testing.T) {
	instant := rapid.Map(rapid.Int64Range(0, 1<<45), func(ms int64) Time { return Time(ms) })
	name := rapid.SampledFrom([]string{"key", "other", "ü\x00"})
	states := rapid.MakeCustom[State](rapid.MakeConfig{Types: map[reflect.Type]*rapid.Generator[any]{
		reflect.TypeFor[Time](): instant.AsAny(), reflect.TypeFor[string](): name.AsAny(),
		reflect.TypeFor[JobID](): rapid.Map(name, func(s string) JobID { return JobID(s) }).AsAny(),
	}})
	rapid.Check(t, func(t *rapid.T) {
		s := states.Draw(t, "state")
		s.Progress.Timetable |= 1 // or it may have no content
		for _, w := range s.Rounds.all() {
			makeConsistent(w)
		}
		want, data := fmt.Sprintf("%+v", s), s.Encode("key")
		if got, err := Decode("key", data); err != nil || fmt.Sprintf("%+v", got) != want {
			t.Fatalf("decoded as %+v, %v", got, err)
		}
		if _, err := Decode("key", data[:len(data)-1]); !errors.Is(err, ErrFormat) {
			t.Fatalf("a truncated value gives %v", err)
		}
	})
}

// makeConsistent takes random work through the transitions that lead to its phase.
func makeConsistent(w *Work) {
	drawn := *w
	w.Kind %= Requested + 1
	w.Request |= 1
	if w.isScheduled() {
		w.Request = 0
	}
	w.returnGrant()
	w.Result, w.EndedAt = 0, 0
	phase := drawn.Phase % (Settled + 1)
	if phase == Granted || phase > Granted && drawn.WasGranted {
		w.GrantTo(drawn.Holder|1, drawn.Token)
	}
	if phase >= Ended && w.WasGranted {
		w.Finish(drawn.Result|1, drawn.EndedAt)
	} else if phase >= Ended {
		w.end(drawn.Result|1, drawn.Cause)
	}
	if phase == Settled {
		w.settle()
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(Plan(hourly("j", 2), State{}, owner(hour)).State.Encode("j"))
	f.Add([]byte{format, 1, 0, 0, 0xff, 0xff, 0xff, 0xff, 0x0f})
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _ = decodeQueue(data)
		if s, err := Decode("j", data); err == nil {
			if _, err := Decode("j", s.Encode("j")); err != nil {
				t.Errorf("cannot decode the encoding of %+v: %v", s, err)
			}
		}
	})
}

// Kubernetes keeps all states in the annotations of one Lease, which are text of at most 256 KiB. Each job
// here has its own schedule, an outcome in its outbox and a run, and is identified by six bytes of a hash.
func TestTenThousandHeldJobsFitIntoALease(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	var states []byte
	for i := range 10_000 {
		c := hourly(JobID(fmt.Sprint("job-", i)), uint64(random.Uint32()))
		in := owner(hour)
		in.Roles[JobID(c.Key)] = Owner
		first := Plan(c, State{}, in)
		ended := first.Starts[0].Entry
		ended.Result, in.Now = Succeeded, 2*hour
		in.Journal = map[Run]*Entry{ended.Run: &ended}
		s := Plan(c, first.State, in).State
		if len(s.Rounds) != 1 {
			t.Fatalf("got %d open rounds, want 1: %+v", len(s.Rounds), s)
		}
		if len(s.Outbox) != 1 {
			t.Fatalf("got %d outcomes in the outbox, want 1: %+v", len(s.Outbox), s)
		}
		states = append(states, s.Encode(c.Key)...)
	}
	var packed bytes.Buffer
	w, _ := flate.NewWriter(&packed, flate.DefaultCompression)
	w.Write(states)
	w.Close()
	size := base64.StdEncoding.EncodedLen(6*10_000 + packed.Len())
	if t.Logf("%d bytes, from %d bytes of states", size, len(states)); size > 256<<10 {
		t.Error("too large")
	}
}
