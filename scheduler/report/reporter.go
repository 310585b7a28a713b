package report

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/time/rate"
)

// limits holds timeouts and retry delays. Tests shorten them.
type limits struct {
	report     time.Duration // one report, with its attempts and the pauses between them
	pauses     [attempts - 1]time.Duration
	mailPauses [attempts - 1]time.Duration // after a 4xx reply of a mail server
	longPause  time.Duration               // from here on, a pause does not hold up others

	mail     time.Duration // one attempt to send a mail
	mailDial time.Duration // its connection
	mailStep time.Duration // each reply of the server
	mailEnd  time.Duration // the reply to the whole message
	sentry   time.Duration // one request
	shell    time.Duration // one command, until SIGTERM
	kill     time.Duration // from there to SIGKILL
	statsd   time.Duration // the look-up of the server's address
}

func defaultLimits() limits {
	return limits{
		report: time.Hour,
		pauses: [...]time.Duration{time.Second, 5 * time.Second},
		// Servers that greylist accept a mail 5 minutes after the first attempt.
		mailPauses: [...]time.Duration{5 * time.Second, 6 * time.Minute},
		longPause:  time.Minute,
		mail:       30 * time.Minute,
		mailDial:   30 * time.Second,
		mailStep:   5 * time.Minute,  // at least what RFC 5321, section 4.5.3.2, asks for
		mailEnd:    10 * time.Minute, // the same section
		sentry:     30 * time.Second,
		shell:      time.Minute,
		kill:       5 * time.Second,
		statsd:     5 * time.Second,
	}
}

const (
	// queueBytes bounds the output that waits to be reported.
	queueBytes = 64 << 20

	// dropEvery is how often dropped reports are logged at most.
	dropEvery = 10 * time.Second
)

// Config holds the dependencies of a Reporter. All fields are optional.
type Config struct {
	Logger  hclog.Logger
	Version string // of this program, for User-Agent and the like

	// Environ is the environment of shell reporters; nil is this process's own.
	Environ []string
	// Stdout and Stderr receive the output of shell reporters; nil are those of
	// this process.
	Stdout, Stderr *os.File
	// RootCAs are trusted in place of the system's.
	RootCAs *x509.CertPool
}

// Reporter delivers reports. It is safe for concurrent use.
type Reporter struct {
	cfg    Config
	limits limits
	lanes  *lanes
	http   *http.Transport
	failed atomic.Uint64
	groups groups

	// Stop ends running at once, which ends all pauses. It ends ctx, which aborts deliveries, last.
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
	cfg.Stdout, cfg.Stderr = cmp.Or(cfg.Stdout, os.Stdout), cmp.Or(cfg.Stderr, os.Stderr)
	ctx, cancel := context.WithCancel(context.Background())
	running, stop := context.WithCancel(ctx)
	return &Reporter{
		cfg:         cfg,
		limits:      defaultLimits(),
		lanes:       newLanes(queueBytes),
		groups:      groups{open: make(map[string][]*Report)},
		http:        newTransport(cfg.RootCAs),
		ctx:         ctx,
		cancel:      cancel,
		running:     running,
		stop:        stop,
		dropWarning: rate.Sometimes{Interval: dropEvery},
	}
}

// Report queues r for every reporter of the hooks, which may be nil. It does not wait.
func (r *Reporter) Report(hooks *Hooks, report *Report) {
	for _, d := range hooks.deliveries(report.Job) {
		if !r.addToGroup(d, hooks.Group, report) {
			r.queue(d, report)
		}
	}
}

func (r *Reporter) queue(d delivery, report *Report) {
	report.Receipt.hold()
	defer report.Receipt.Release()
	width := laneWidth
	if d.ordered {
		width = 1
	}
	queued := r.enqueue(d, report, width, "", func() { r.deliver(d, report) })
	if !queued && (r.running.Err() == nil || !report.Receipt.keep()) {
		r.dropped(d.kind, report.Job)
	}
}

// enqueue queues work for the destination of d; it returns false if there is no room. Work
// of different stages does not wait for each other.
func (r *Reporter) enqueue(d delivery, report *Report, width int, stage string, do func()) bool {
	report.Receipt.hold()
	added := r.lanes.add(d.kind+stage+" "+d.lane, width, work{size: report.size(), do: func() {
		defer report.Receipt.Release()
		do()
	}})
	if !added {
		report.Receipt.Release()
	}
	return added
}

// dropped logs a report that could not be queued, at most once per dropEvery.
func (r *Reporter) dropped(kind, job string) {
	r.dropWarning.Do(func() {
		r.cfg.Logger.Warn("a report was dropped: the queue is full or the agent is stopping",
			"job", job, "reporter", kind, "dropped_so_far", r.Dropped())
	})
}

// Dropped returns how many reports and statsd lines were dropped because they could not be queued.
func (r *Reporter) Dropped() uint64 { return r.lanes.dropped.Load() }

// Pending returns the number of queued and active reports and statsd lines.
func (r *Reporter) Pending() int { return int(r.lanes.pending.Load()) }

// Failed returns how many reports were not delivered, after all attempts.
func (r *Reporter) Failed() uint64 { return r.failed.Load() }

// deliver sends one report, with a few attempts.
func (r *Reporter) deliver(d delivery, report *Report) {
	switch p, err := r.render(d, report); {
	case err != nil:
		r.fail(p, err)
	case p.send != nil:
		r.attempt(p)
	}
}

// attempt sends with retries. Long delays use a separate queue, so that they do not block other
// reports to the same destination.
func (r *Reporter) attempt(p *outgoing) {
	ctx, cancel := context.WithTimeout(r.ctx, r.limits.report)
	defer cancel()
	for {
		p.made++
		_, err := p.send(ctx)
		if err == nil {
			return
		}
		wait, again := r.pause(err, p.made)
		resume := func() {
			if early := r.sleep(r.ctx, wait); early != nil {
				r.fail(p, both(err, early))
				return
			}
			r.attempt(p)
		}
		if again && wait >= r.limits.longPause && r.enqueue(p.delivery, p.report, laneLength, " later", resume) {
			return
		}
		if again {
			if early := r.sleep(ctx, wait); early != nil {
				again, err = false, both(err, early)
			}
		}
		if !again {
			r.fail(p, err)
			return
		}
	}
}

// fail logs and counts a report that was not delivered.
func (r *Reporter) fail(p *outgoing, err error) {
	log := []any{"job", p.report.Job, "hook", string(p.report.Hook), "reporter", p.kind, "error", newRedactor(p.resolved...).error(err)}
	if (errors.Is(err, errStopping) || r.ctx.Err() != nil) && p.report.Receipt.keep() {
		r.cfg.Logger.Warn("a report was not delivered yet: it will be sent after the next start", log...)
		return
	}
	r.failed.Add(1)
	if p.report.RunID != "" {
		log = append(log, "run", p.report.RunID)
	}
	if p.made > 1 {
		log = append(log, "attempts", p.made)
	}
	r.cfg.Logger.Error("a report was not delivered", log...)
}

// Reasons why a delivery is not retried.
var (
	errStopping = errors.New("not retried because the agent is stopping")
	errTooLate  = errors.New("not retried because the report is too old")
)

// sleep waits until the next attempt, or returns why there is none.
func (r *Reporter) sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-r.running.Done():
	case <-ctx.Done():
	}
	if r.running.Err() != nil {
		return errStopping
	}
	return errTooLate
}

// Stop rejects new reports and delivers the queued ones without retries. When ctx ends, it abandons the
// rest.
func (r *Reporter) Stop(ctx context.Context) error {
	r.stop()
	r.lanes.close()
	defer r.cancel()
	inTime := context.AfterFunc(ctx, r.cancel)
	r.lanes.wait()
	if !inTime() {
		return fmt.Errorf("abandoned pending reports: %w", ctx.Err())
	}
	return nil
}
