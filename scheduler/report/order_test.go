package report

import (
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
)

func TestMessagesOfAnAlarmKeepTheirOrder(t *testing.T) {
	s := newSink(t, func(w http.ResponseWriter, n int) {
		if n == 1 {
			w.Header().Set("Retry-After", "300")
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	synctest.Test(t, func(t *testing.T) {
		b, hook := newBench(t, Config{}), hookTo(s.URL)
		b.http.RegisterProtocol("http", s)
		hook.Body = text("{{ fail_reason }}")
		var open sync.WaitGroup
		send := func(job, reason string) {
			open.Add(1)
			r := &Report{Hook: OnLate, Job: job, FailReason: reason, Alarm: &Alarm{Check: "lateAfter"}, Receipt: NewReceipt(open.Done)}
			b.Report(&Hooks{Webhook: hook}, r)
			r.Receipt.Release()
			synctest.Wait()
		}
		send("j", "first")
		send("j", "dropped")
		want := []string{"first", "other", "first"}
		for i := range maxFollowing {
			send("j", fmt.Sprint(i))
			want = append(want, fmt.Sprint(i))
		}
		send("k", "other")
		open.Wait()
		b.lanes.wait()
		var got []string
		for _, r := range s.requests() {
			got = append(got, r.body)
		}
		if !slices.Equal(got, want) || b.Dropped() != 1 || len(b.following.byKey) > 0 {
			t.Errorf("got %q, dropped %d, left %v", got, b.Dropped(), b.following.byKey)
		}
	})
}
