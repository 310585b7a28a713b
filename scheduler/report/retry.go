package report

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"
)

const (
	// attempts is the maximum number of delivery attempts.
	attempts = 3

	// maxRetryAfter is the longest Retry-After delay that is honoured.
	maxRetryAfter = 10 * time.Minute
)

// temporary is an error of a delivery that certainly did not arrive and may succeed
// later.
type temporary struct {
	err     error
	after   time.Duration // the pause that the server asked for; 0: none
	minutes bool          // the server refuses for some minutes, as greylisting does
}

func (e *temporary) Error() string { return e.err.Error() }
func (e *temporary) Unwrap() error { return e.err }

// pause returns how long to wait after attempt number n failed; false if there is no other
// attempt.
func (r *Reporter) pause(err error, n int) (time.Duration, bool) {
	var t *temporary
	if !errors.As(err, &t) || t.after > maxRetryAfter {
		return 0, false
	}
	pauses := r.limits.pauses[:]
	if t.minutes {
		pauses = r.limits.mailPauses[:]
	}
	if n > len(pauses) {
		return 0, false
	}
	return max(pauses[n-1], t.after), true
}

// refusal turns the status of an HTTP answer into an error, or nil.
func refusal(resp *http.Response, body string, repeatable bool, now time.Time) error {
	if resp.StatusCode < 300 {
		return nil
	}
	err := fmt.Errorf("the server answered %s", resp.Status)
	if body != "" {
		err = fmt.Errorf("%w: %s", err, body)
	}
	if resp.StatusCode < 400 {
		return fmt.Errorf("the server answered %s, a redirect that is not followed", resp.Status)
	}
	// After other errors, such as 504, the report may still have arrived.
	busy := resp.StatusCode == http.StatusTooManyRequests
	if busy || resp.StatusCode == http.StatusServiceUnavailable || repeatable && resp.StatusCode >= 500 {
		return &temporary{err: err, after: retryAfter(resp.Header.Get("Retry-After"), now), minutes: busy && repeatable}
	}
	return err
}

// retryAfter reads the header of that name: seconds or a date.
func retryAfter(value string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(value, 10, 31); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(value); err == nil {
		return max(0, at.Sub(now))
	}
	return 0
}
