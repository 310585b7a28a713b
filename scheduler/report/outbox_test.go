package report

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/smtptest"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

type tracker struct{ accepted, partlyAccepted, timedOut, sentElsewhere, superseded atomic.Bool }

func (t *tracker) Needs(string) bool { return !t.sentElsewhere.Load() }
func (t *tracker) Accepted(string)   { t.accepted.Store(true) }
func (t *tracker) PartlyAccepted()   { t.partlyAccepted.Store(true) }
func (t *tracker) TimedOut(string)   { t.timedOut.Store(true) }
func (t *tracker) Superseded() bool  { return t.superseded.Load() }

// postProblem sends one message of OnProblem.
func (b *fixture) postProblem(hooks *Hooks, job string, over bool) *tracker {
	one := problemOf(job, over)
	b.ReportProblems(hooks, []*Report{one})
	return one.Problem.Tracker.(*tracker)
}

func problemHook() *Hooks {
	hooks := &Hooks{Webhook: hookTo("http://127.0.0.1")}
	hooks.Webhook.Body = new("{{ name }} {{ recovered }} {{ report_id }}")
	hooks.Webhook.Timeout = time.Second
	return hooks
}

func TestOpenProblemIsRetriedUntilItIsAccepted(t *testing.T) {
	for _, failure := range []string{"500 Error", "502 Bad Gateway", "429 Slow Down", "401 Unauthorized", "garbage", "timeout"} {
		t.Run(failure, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				back := time.Now().Add(3 * time.Hour)
				var requests atomic.Int32
				b := newPipedFixture(t, func(body string) string {
					requests.Add(1)
					if !strings.HasSuffix(body, problemOf("x", false).ID()) {
						t.Errorf("the ID has changed: %s", body)
					}
					if time.Now().After(back) {
						return "200 OK"
					}
					if failure == "timeout" {
						<-time.After(maxSlowTimeout + time.Second)
					}
					return failure
				})
				x := b.postProblem(problemHook(), "x", false)
				<-time.After(time.Until(back))
				assert.False(t, x.accepted.Load(), "the message should not be accepted during the outage")
				assert.Len(t, b.Undelivered(), 1, "undelivered messages during the outage")
				assert.Equal(t, uint64(1), b.Failed(), "failures during the outage")
				assert.LessOrEqual(t, int(requests.Load()), 200, "requests during the outage")
				b.queues.wait()
				assert.True(t, x.accepted.Load(), "the message should be accepted after the outage")
				assert.Empty(t, b.Undelivered(), "undelivered messages after the outage")
				assert.Zero(t, b.Pending(), "pending messages after the outage")
			})
		})
	}
}

func TestFailingMessageDoesNotBlockLaterOnes(t *testing.T) {
	for failure, delaysRecovery := range map[string]bool{"400 Bad Request": false, "500 Error": true} {
		synctest.Test(t, func(t *testing.T) {
			b := newPipedFixture(t, func(body string) string {
				if strings.HasPrefix(body, "x False") {
					return failure
				}
				return "200 OK"
			})
			x := b.postProblem(problemHook(), "x", false)
			<-time.After(time.Hour / 2)
			x.superseded.Store(true)
			recovery, y := b.postProblem(problemHook(), "x", true), b.postProblem(problemHook(), "y", false)
			synctest.Wait()
			got := []bool{y.accepted.Load(), recovery.accepted.Load()}
			b.queues.wait()
			if got = append(got, recovery.accepted.Load()); !slices.Equal(got, []bool{true, !delaysRecovery, true}) {
				t.Errorf("%s: accepted %v", failure, got)
			}
		})
	}
}

func TestMissingSecretIsShownUntilItIsBack(t *testing.T) {
	for _, takenOver := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			b, hooks := newPipedFixture(t, func(string) string { return "200 OK" }), problemHook()
			hooks.Webhook.URL = Secret{FromFile: filepath.Join(t.TempDir(), "url")}
			x := b.postProblem(hooks, "x", false)
			<-time.After(time.Minute)
			x.sentElsewhere.Store(takenOver)
			<-time.After(time.Hour)
			before := b.Undelivered()
			testutil.Must(t, os.WriteFile(hooks.Webhook.URL.FromFile, []byte("http://127.0.0.1"), 0o600))
			b.queues.wait()
			assert.Len(t, before, 1, "undelivered messages without the secret (taken over: %t)", takenOver)
			assert.Empty(t, b.Undelivered(), "undelivered messages with the secret (taken over: %t)", takenOver)
			assert.Equal(t, !takenOver, x.accepted.Load(), "the message should be sent unless another node took it over")
		})
	}
}

func TestBrokenRouteDoesNotAffectOtherRoutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answer := make(chan struct{})
		b := newPipedFixture(t, func(body string) string {
			if strings.HasPrefix(body, "dump") {
				<-answer
				return "400 Bad Request"
			}
			return "200 OK"
		})
		routed := problemOf("dump", false)
		routed.Problem.Route = "database"
		b.ReportProblems(problemHook(), []*Report{routed})
		other := b.postProblem(problemHook(), "x", false)
		synctest.Wait()
		if !other.accepted.Load() {
			t.Error("the default route waits for a route that hangs")
		}
		close(answer)
		synctest.Wait()
		b.postProblem(problemHook(), "y", false)
		synctest.Wait()
		if list := b.Undelivered(); len(list) != 1 || list[0].Route != "database" {
			t.Errorf("undelivered %v, want the route", list)
		}
		b.ProblemReceiversChanged(func(string) *Hooks { return nil })
		if list := b.Undelivered(); len(list) > 0 {
			t.Errorf("undelivered %v after the route was removed", list)
		}
	})
}

func TestSlowReceiverGetsFewCopies(t *testing.T) {
	for _, test := range []struct {
		delay    time.Duration
		status   string
		copies   int32 // in the first hour
		accepted bool
	}{
		{12 * time.Second, "200 OK", 2, true},
		{45 * time.Second, "200 OK", 3, true},
		{70 * time.Second, "200 OK", 7, false},
		{0, "504 Gateway Timeout", 7, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var copies atomic.Int32
			b := newPipedFixture(t, func(string) string {
				copies.Add(1)
				<-time.After(test.delay)
				return test.status
			})
			x := b.postProblem(problemHook(), "x", false)
			<-time.After(time.Hour)
			if copies.Load() != test.copies || x.accepted.Load() != test.accepted {
				t.Errorf("%+v: got %d copies, accepted %t", test, copies.Load(), x.accepted.Load())
			}
			x.sentElsewhere.Store(true)
			<-time.After(2 * maxSlowTimeout) // lets the receiver finish its last request
		})
	}
}

func TestOneDeadAddressDoesNotHoldBackMails(t *testing.T) {
	for _, reply := range []string{"550 no such user", "450 domain not found"} {
		server := &smtptest.Server{Refuse: map[string]string{"RCPT TO:<night@example.com>": reply}}
		hooks := &Hooks{Mail: mailTo(server.Start(t))}
		b := newFixture(t, Config{})
		for _, resolved := range []bool{false, true} {
			x := b.postProblem(hooks, "x", resolved)
			testutil.Await(t, "the mail counts as arrived", func() bool { return x.accepted.Load() || x.partlyAccepted.Load() })
		}
		if mails := server.Mails(); len(mails) != 2 {
			t.Errorf("%s: got %d mails, want the problem and its recovery", reply, len(mails))
		}
	}
}
