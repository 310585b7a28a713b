package report

import (
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/test/lib/webhooktest"
)

func TestMessagesOfAnAlarmKeepTheirOrder(t *testing.T) {
	busy := func(w http.ResponseWriter) {
		w.Header().Set("Retry-After", "300")
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	many := strings.Repeat(" j3", maxBacklog)
	for name, c := range map[string]struct {
		second     func(http.ResponseWriter) // answers the second request
		group      time.Duration
		stops      bool
		sent, want string // the first letter of a message is its job
	}{
		"a retry":            {second: busy, sent: "k0 j1 j2 k1", want: "k0 j1 k1 j1 j2"},
		"too many":           {second: busy, sent: "k0 j1 j2" + many, want: "k0 j1 j1" + many},
		"a retry of a group": {second: busy, group: 4 * time.Second, sent: "k0 j1 j2", want: "k0 j1 j1 j2"},
		"the agent stops":    {second: func(http.ResponseWriter) { <-time.After(8 * time.Second) }, stops: true, sent: "k0 j1 j2", want: "k0 j1 j2"},
	} {
		s := webhooktest.New(t, func(w http.ResponseWriter, n int) {
			if n == 2 {
				c.second(w)
			}
		})
		synctest.Test(t, func(t *testing.T) {
			b, hook := newFixture(t, Config{}), hookTo(s.URL)
			b.http.RegisterProtocol("http", s)
			hook.Body = new("{{ fail_reason }}")
			var open sync.WaitGroup
			for message := range strings.FieldsSeq(c.sent) {
				open.Add(1)
				r := &Report{Hook: OnLate, Job: message[:1], FailReason: message, Alarm: &Alarm{Check: "lateAfter"}, Receipt: NewReceipt(open.Done)}
				b.Report(&Hooks{Webhook: hook, Group: c.group}, r)
				r.Receipt.Release()
				<-time.After(3 * time.Second)
			}
			if c.stops && b.Stop(t.Context()) != nil {
				t.Error("reports were abandoned")
			}
			open.Wait()
			b.queues.wait()
			var got []string
			for _, r := range s.Requests() {
				got = append(got, r.Body)
			}
			if strings.Join(got, " ") != c.want || len(b.alarmBacklog.byKey) > 0 {
				t.Errorf("%s: got %q, left %v", name, got, b.alarmBacklog.byKey)
			}
		})
	}
}
