package report

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/time/rate"
)

// newPipedFixture returns a fixture with the real pauses, for a synctest bubble. answer gets the body of each request, and
// returns the status of the response, which headers may follow.
func newPipedFixture(t *testing.T, answer func(body string) string) *fixture {
	b := newFixture(t, Config{Dial: func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		go func() {
			defer far.Close()
			if request, err := http.ReadRequest(bufio.NewReader(far)); err == nil {
				body, _ := io.ReadAll(request.Body)
				fmt.Fprintf(far, "HTTP/1.1 %s\r\nContent-Length: 0\r\n\r\n", answer(string(body)))
			}
		}()
		return near, nil
	}})
	b.limits = defaultLimits
	return b
}

func TestRateLimitSlowsTheQueue(t *testing.T) {
	const reports = 40
	for name, c := range map[string]struct {
		burst     int
		refill    time.Duration
		header    string
		delivered int
		within    time.Duration
	}{
		"with Retry-After":    {10, time.Second, "\r\nRetry-After: 1", reports, 31 * time.Second},
		"without Retry-After": {10, 5 * time.Second, "", reports, 3 * time.Minute},
		"a long Retry-After":  {20, time.Minute, "\r\nRetry-After: 1300", reports, 22 * time.Minute},
		"for good":            {1, 24 * time.Hour, "\r\nRetry-After: 300", 1, time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var delivered atomic.Int32
				bucket := rate.NewLimiter(rate.Every(c.refill), c.burst)
				b := newPipedFixture(t, func(string) string {
					if !bucket.Allow() {
						return "429 Too Many Requests" + c.header
					}
					delivered.Add(1)
					return "200 OK"
				})
				began := time.Now()
				for i := range reports {
					b.Report(&Hooks{Webhook: hookTo("http://127.0.0.1")}, failed(fmt.Sprint("job-", i)))
				}
				b.queues.wait()
				if int(delivered.Load()) != c.delivered || int(b.Failed()) != reports-c.delivered {
					t.Errorf("%d delivered and %d failed, want %d of %d delivered", delivered.Load(), b.Failed(), c.delivered, reports)
				}
				if took := time.Since(began); took > c.within {
					t.Errorf("the queue took %s, want at most %s", took, c.within)
				}
			})
		})
	}
}
