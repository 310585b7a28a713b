package core

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"pgregory.net/rapid"
)

func TestStatesSurviveEncoding(t *testing.T) {
	instant := rapid.Map(rapid.Int64Range(0, 1<<45), func(ms int64) Time { return Time(ms) })
	name := rapid.SampledFrom([]string{"key", "other", "ü\x00"})
	states := rapid.MakeCustom[State](rapid.MakeConfig{Types: map[reflect.Type]*rapid.Generator[any]{
		reflect.TypeFor[Time](): instant.AsAny(), reflect.TypeFor[string](): name.AsAny(),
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
	w.Origin %= Requested + 1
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
				t.Errorf("%+v: %v", s, err)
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
		c := hourly(fmt.Sprint("job-", i), uint64(random.Uint32()))
		in := owner(hour)
		in.Roles[c.Key] = Owner
		first := Plan(c, State{}, in)
		ended := first.Starts[0].Entry
		ended.Result, in.Now = Succeeded, 2*hour
		in.Journal = map[Run]*Entry{ended.Run: &ended}
		s := Plan(c, first.State, in).State
		if len(s.Rounds) != 1 || len(s.Outbox) != 1 {
			t.Fatalf("%+v", s)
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
