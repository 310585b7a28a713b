package report

import (
	"errors"
	"net/url"
	"time"
)

const (
	// attempts is the maximum number of delivery attempts.
	attempts = 3
	// alertAttempts is the maximum number of attempts for PagerDuty. These attempts take about half an hour.
	alertAttempts = 20

	// maxRetryAfter is the longest Retry-After delay that is honoured, except with status 429.
	maxRetryAfter = 10 * time.Minute

	// longPause is the shortest pause that is spent in a separate queue, so that it does not block other
	// reports to the same destination.
	longPause = time.Minute

	// maxDelivery limits one report, with its attempts and the pauses between them.
	maxDelivery = time.Hour
)

// Reasons why a delivery is not retried.
var (
	errStopping = errors.New("not retried because the agent is stopping")
	errTooLate  = errors.New("not retried because the report is too old")
	errQueued   = errors.New("not sent because it waited an hour for earlier reports")

	errRateLimited = errors.New("the server is rate limiting requests (status 429)")
)

// outgoing is one report on its way to one destination.
type outgoing struct {
	delivery
	reporter   *Reporter
	report     *Report
	wantAnswer bool // read the body of successful HTTP responses too
	queued     time.Time
	deadline   time.Time // of all attempts

	secrets        []string // the values of sources; "" for those that are not set
	send           sender   // nil if there is nothing to send
	failedAttempts int

	unanswered     int  // attempts of OnProblem whose request was sent completely, but not answered
	lacksSecret    bool // a source could not be read
	timedOut       bool // a command has timed out; it may have had an effect, so it must not be repeated
	partlyAccepted bool // the message has reached at least one of its recipients
}

// render resolves the secrets and prepares the report.
func (o *outgoing) render() (err error) {
	if err := o.reporter.ctx.Err(); err != nil { // Stop is abandoning the queue
		return err
	}
	o.secrets, err = resolveSecrets(o.sources)
	o.lacksSecret = err != nil
	if err == nil {
		o.send, err = o.prepare(o)
	}
	return err
}

// resolveSecrets reads the sources up to the first error. The value of a source that is not set is "".
func resolveSecrets(sources []Secret) (values []string, err error) {
	for _, source := range sources {
		value, err := source.ResolveForReport()
		if err != nil && source.IsSet() {
			return values, err
		}
		values = append(values, value)
	}
	return values, nil
}

// errorText returns the text of err without the secrets.
func (o *outgoing) errorText(err error) string {
	if u, ok := errors.AsType[*url.Error](err); ok {
		err = u.Err // its text has the whole address
	}
	return newRedactor(o.secrets...).Replace(err.Error())
}

// logFields describes a failed delivery for the log.
func (o *outgoing) logFields(err error) []any {
	fields := []any{"job", o.report.Job, "hook", string(o.report.Hook), "reporter", o.kind, "error", o.errorText(err)}
	if route := o.report.route(); route != "" {
		fields = append(fields, "route", route)
	}
	return fields
}

// deliver sends one report, with a few attempts.
func (r *Reporter) deliver(d delivery, report *Report) { r.deliverQueued(d, report, time.Now()) }

// deliverQueued is like deliver, for a report that was queued at the time since.
func (r *Reporter) deliverQueued(d delivery, report *Report, since time.Time) {
	o := &outgoing{delivery: d, reporter: r, report: report, queued: since, deadline: time.Now().Add(maxDelivery)}
	if err := o.render(); err != nil {
		r.fail(o, err)
	} else if o.send != nil {
		r.attempt(o)
	}
}

// attempt sends the report, and again after a pause if the failure is temporary.
func (r *Reporter) attempt(o *outgoing) {
	err := r.sendWithinRateLimit(o)
	if err == nil {
		r.undelivered.update(o, nil)
		return
	}
	o.failedAttempts++
	wait, again := r.pause(err, o.failedAttempts, o.persistent)
	if again && o.failedAttempts == attempts {
		r.cfg.Logger.Warn("a report is delayed: still trying", "job", o.report.Job, "reporter", o.kind, "error", o.errorText(err))
	}
	due := time.Now().Add(wait) // time in the queue counts as part of the pause
	retry := func() {
		switch {
		case !r.sleep(time.Until(due)):
			r.fail(o, joinErrors(err, errStopping))
		case time.Now().After(o.deadline):
			r.fail(o, joinErrors(err, errTooLate))
		default:
			r.attempt(o)
		}
	}
	if !again {
		r.fail(o, err)
		return
	}
	retriesInline := wait < longPause || o.persistent || o.inline
	if retriesInline || !r.enqueue(o.delivery, o.report, queueLength, " later", retry) {
		retry()
	}
}

// sleep waits for d. It returns false early if the Reporter stops.
func (r *Reporter) sleep(d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-r.running.Done():
	}
	return r.running.Err() == nil
}

// fail logs and counts a report that was not delivered.
func (r *Reporter) fail(o *outgoing, err error) {
	log := o.logFields(err)
	if (errors.Is(err, errStopping) || r.ctx.Err() != nil) && o.report.Receipt.keep() {
		r.cfg.Logger.Warn("a report was not delivered yet: it will be sent after the next start", log...)
		return
	}
	r.failed.Add(1)
	r.undelivered.update(o, err)
	if o.report.RunID != "" {
		log = append(log, "run", o.report.RunID)
	}
	if o.failedAttempts > 1 {
		log = append(log, "attempts", o.failedAttempts)
	}
	r.cfg.Logger.Error("a report was not delivered", log...)
}

// temporary is an error of a delivery that may succeed later. Either the report did not arrive, or a duplicate is
// acceptable.
type temporary struct {
	err        error
	after      time.Duration // the pause that the server asked for; 0: none
	greylisted bool          // the server refuses for some minutes, as greylisting does

	rateLimited bool // the status was 429
	unanswered  bool // the whole request was sent, so the receiver may have handled it
}

func (e *temporary) Error() string { return e.err.Error() }
func (e *temporary) Unwrap() error { return e.err }

// pause returns how long to wait after attempt number n has failed. The boolean is false if the report must not be
// retried.
func (r *Reporter) pause(err error, n int, persistent bool) (time.Duration, bool) {
	t, ok := errors.AsType[*temporary](err)
	if ok && persistent {
		pauses := r.limits.alertPauses
		return max(pauses[min(n, len(pauses))-1], min(t.after, maxRetryAfter)), n < alertAttempts
	}
	if !ok || t.after > maxRetryAfter || n >= attempts {
		return 0, false
	}
	pauses := r.limits.pauses[:]
	if t.greylisted {
		pauses = r.limits.mailPauses[:]
	}
	return max(pauses[n-1], t.after), true
}
