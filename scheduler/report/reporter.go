package report

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/time/rate"

	"github.com/yacron2/yacron2/internal/lists"
)

// limits holds the timeouts and retry delays that tests shorten.
type limits struct {
	pauses      [attempts - 1]time.Duration
	mailPauses  [attempts - 1]time.Duration // after a 4xx reply of a mail server
	alertPauses []time.Duration             // of PagerDuty and OnProblem; the last one repeats
	mailStep    time.Duration               // each reply of a mail server
	mailEnd     time.Duration               // the reply to the whole message
	shell       time.Duration               // one command, until SIGTERM
}

var defaultLimits = limits{
	pauses: [...]time.Duration{time.Second, 5 * time.Second},
	// Servers that greylist accept a mail 5 minutes after the first attempt.
	mailPauses: [...]time.Duration{5 * time.Second, 6 * time.Minute},
	// PagerDuty asks for a backoff of some minutes.
	alertPauses: []time.Duration{time.Second, 5 * time.Second, 15 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute},
	mailStep:    5 * time.Minute,  // at least what RFC 5321, section 4.5.3.2, asks for
	mailEnd:     10 * time.Minute, // the same section
	shell:       time.Minute,
}

const (
	// queueBytes bounds the output that waits to be reported.
	queueBytes = 64 << 20

	// dropEvery is the shortest time between two log lines about dropped reports.
	dropEvery = 10 * time.Second
)

// Config holds the dependencies of a Reporter. All fields are optional.
type Config struct {
	Logger  hclog.Logger
	Version string // of this program, for User-Agent and the like

	// Environ is the environment of shell reporters; nil is this process's own.
	Environ []string
	// Stdout and Stderr receive the output of shell reporters. They default to the streams of this process.
	Stdout, Stderr io.Writer
	// RootCAs are trusted in place of the system's.
	RootCAs *x509.CertPool
	// Dial replaces TCP for HTTP requests.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// Reporter delivers reports. It is safe for concurrent use.
type Reporter struct {
	cfg    Config
	limits limits
	queues *queueSet
	http   *http.Transport

	failed, dropped atomic.Uint64
	undelivered     undelivered

	dialMail func(ctx context.Context, network, address string) (net.Conn, error)
	lookupIP func(ctx context.Context, host string) ([]net.IPAddr, error)

	groups       map[string]group // the open groups
	groupsMu     sync.Mutex
	alarmBacklog alarmBacklog
	outboxes     outboxes

	rateLimits rateLimits

	// Stop first cancels the context running, which ends all pauses. It cancels ctx last, which aborts the remaining
	// deliveries.
	running, ctx context.Context
	stop, cancel context.CancelFunc

	dropWarning rate.Sometimes
}

// New returns a Reporter that works until Stop.
func New(cfg Config) *Reporter {
	if cfg.Logger == nil {
		cfg.Logger = hclog.NewNullLogger()
	}
	if cfg.Environ == nil {
		cfg.Environ = os.Environ()
	}
	cfg.Stdout = cmp.Or[io.Writer](cfg.Stdout, os.Stdout)
	cfg.Stderr = cmp.Or[io.Writer](cfg.Stderr, os.Stderr)
	ctx, cancel := context.WithCancel(context.Background())
	running, stop := context.WithCancel(ctx)
	return &Reporter{
		cfg:          cfg,
		limits:       defaultLimits,
		queues:       newQueueSet(queueBytes),
		groups:       make(map[string]group),
		alarmBacklog: alarmBacklog{byKey: make(map[string][]alarmMessage)},
		outboxes:     outboxes{byKey: make(map[outboxKey]*outbox)},
		rateLimits:   rateLimits{until: make(map[destination]time.Time)},
		http:         newTransport(&cfg),
		dialMail:     (&net.Dialer{Timeout: mailDialTimeout}).DialContext,
		lookupIP:     net.DefaultResolver.LookupIPAddr,
		ctx:          ctx,
		cancel:       cancel,
		running:      running,
		stop:         stop,
		dropWarning:  rate.Sometimes{Interval: dropEvery},
	}
}

// Report queues the report for every reporter of the hooks, which may be nil. It does not wait.
func (r *Reporter) Report(hooks *Hooks, report *Report) {
	report.Receipt.hold() // until all are queued
	defer report.Receipt.Release()
	for _, d := range hooks.deliveries(report.Job) {
		if report.Alarm != nil && !d.persistent { // the queue of a persistent delivery already keeps the order
			r.sendInOrder(alarmMessage{d, hooks.Group, report})
		} else if !r.addToGroup(d, hooks.Group, report) {
			r.queue(d, report)
		}
	}
}

// queue queues the report for one reporter.
func (r *Reporter) queue(d delivery, report *Report) {
	since := time.Now()
	queued := r.enqueue(d, report, cmp.Or(d.concurrency, queueConcurrency), "", func() {
		// Each persistent report blocks its queue, so a long outage would otherwise fill the queue.
		if d.persistent && time.Since(since) > maxDelivery {
			r.fail(&outgoing{delivery: d, report: report}, errQueued)
			return
		}
		r.deliverQueued(d, report, since)
	})
	if !queued && (r.running.Err() == nil || !report.Receipt.keep()) {
		r.drop(d.kind, report.Job)
	}
}

// enqueue queues work for the destination of d; it returns false if there is no room. Each stage has a separate queue.
func (r *Reporter) enqueue(d delivery, report *Report, concurrency int, stage string, do func()) bool {
	report.Receipt.hold()
	added := r.queues.add(d.kind+stage+" "+d.queueKey, concurrency, work{size: report.size(), do: func() {
		defer report.Receipt.Release()
		do()
	}})
	if !added {
		report.Receipt.Release()
	}
	return added
}

// drop counts a report that could not be queued, and logs at most one per dropEvery.
func (r *Reporter) drop(kind, job string) {
	r.dropped.Add(1)
	r.dropWarning.Do(func() {
		r.cfg.Logger.Warn("a report was dropped: the queue is full or the agent is stopping",
			"job", job, "reporter", kind, "dropped_so_far", r.Dropped())
	})
}

// Dropped returns how many reports and statsd lines were dropped because they could not be queued.
func (r *Reporter) Dropped() uint64 { return r.dropped.Load() }

// Pending returns the number of queued and active reports and statsd lines.
func (r *Reporter) Pending() int { return int(r.queues.pending.Load()) }

// Failed returns how many reports were not delivered, after all attempts.
func (r *Reporter) Failed() uint64 { return r.failed.Load() }

// CountFailed counts a report that was given up before it reached the Reporter.
func (r *Reporter) CountFailed() { r.failed.Add(1) }

// Stop rejects new reports and delivers the queued ones without retries. When ctx ends, it abandons the
// rest.
func (r *Reporter) Stop(ctx context.Context) error {
	r.stop()
	r.queues.close()
	defer r.cancel()
	inTime := context.AfterFunc(ctx, r.cancel)
	r.queues.wait()
	if !inTime() {
		return fmt.Errorf("abandoned pending reports: %w", ctx.Err())
	}
	return nil
}

// Answer is the result of a delivery made by Try.
type Answer struct {
	Reporter  string // as the configuration calls it
	Delivered bool
	Text      string // what the receiver answered, or why the report did not arrive; without secrets
}

// Try sends a report through each reporter of hooks, which may be nil, without queueing or retries. It
// returns one Answer per reporter.
func (r *Reporter) Try(ctx context.Context, hooks *Hooks, report *Report) []Answer {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(r.ctx, cancel)()
	all := hooks.deliveries(report.Job)
	answers := make([]Answer, len(all))
	lists.Parallel(all, func(i int, d delivery) {
		o := &outgoing{delivery: d, reporter: r, report: report, wantAnswer: true}
		text := "nothing to send"
		err := o.render()
		if err == nil && o.send != nil {
			if text, err = o.send(ctx); err == nil {
				r.undelivered.update(o, nil)
			}
		}
		text = newRedactor(o.secrets...).Replace(text)
		if err != nil {
			text = o.errorText(err)
		}
		answers[i] = Answer{Reporter: d.kind, Delivered: err == nil, Text: text}
	})
	return answers
}
