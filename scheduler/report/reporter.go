package report

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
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

	ctx      context.Context // of deliveries
	cancel   context.CancelFunc
	stopping chan struct{} // closed when pauses are over

	mu         sync.Mutex // guards the fields below
	stopped    bool
	dropLogged time.Time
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
	return &Reporter{
		cfg:      cfg,
		limits:   defaultLimits(),
		lanes:    newLanes(queueBytes),
		groups:   groups{open: make(map[string][]*Report)},
		http:     newTransport(cfg.RootCAs),
		ctx:      ctx,
		cancel:   cancel,
		stopping: make(chan struct{}),
	}
}

// Report queues r for every reporter of the hooks, which may be nil. It does not wait.
func (r *Reporter) Report(hooks *Hooks, report *Report) {
	for _, d := range hooks.deliveries() {
		if !r.gather(d, hooks.Group, report) {
			r.queue(d, report)
		}
	}
}

// deliveries lists the reporters that are set, in the order of the configuration's reference.
func (h *Hooks) deliveries() (all []delivery) {
	if h == nil {
		return nil
	}
	if h.Mail != nil {
		all = append(all, &mailDelivery{h.Mail})
	}
	if h.Sentry != nil {
		all = append(all, &sentryDelivery{h.Sentry})
	}
	if h.Shell != nil {
		all = append(all, &shellDelivery{h.Shell})
	}
	if h.Webhook != nil {
		all = append(all, &webhookDelivery{Webhook: h.Webhook})
	}
	if h.Slack != nil {
		all = append(all, &service{"slack", []Secret{h.Slack.URL}, slackMessage})
	}
	if h.Teams != nil {
		all = append(all, &service{"teams", []Secret{h.Teams.URL}, teamsMessage})
	}
	if h.Discord != nil {
		all = append(all, &service{"discord", []Secret{h.Discord.URL}, discordMessage})
	}
	if h.Ntfy != nil {
		all = append(all, &service{"ntfy", []Secret{h.Ntfy.URL, h.Ntfy.Token}, ntfyMessage})
	}
	if h.PagerDuty != nil {
		all = append(all, &service{"pagerduty", []Secret{h.PagerDuty.IntegrationKey}, h.PagerDuty.event})
	}
	if h.Healthchecks != nil {
		all = append(all, &healthchecksDelivery{h.Healthchecks})
	}
	if h.CronMail != nil {
		all = append(all, &cronMailDelivery{h.CronMail})
	}
	return all
}

// delivery is one reporter of one hook.
type delivery interface {
	// kind is the name of the reporter in the configuration.
	kind() string
	// lane returns the queue key. It may contain secrets: do not log it.
	lane(report *Report) string
	// secrets resolves the values that must be redacted. It is called once per delivery.
	secrets() ([]string, error)
	// prepare renders the report and returns its sender; nil if there is nothing to send.
	prepare(r *Reporter, report *Report, secrets []string) (sender, error)
}

// sender makes one delivery attempt and returns the receiver's response, if any.
type sender func(context.Context) (answer string, err error)

func (r *Reporter) queue(d delivery, report *Report) {
	report.Receipt.hold()
	defer report.Receipt.Release()
	width := laneWidth
	if _, ordered := d.(*healthchecksDelivery); ordered {
		width = 1
	}
	if r.enqueue(d, report, width, "", func() { r.deliver(d, report) }) {
		return
	}
	r.mu.Lock()
	stopped := r.stopped
	r.mu.Unlock()
	if !stopped || !report.Receipt.keep() {
		r.dropped(d.kind(), report.Job)
	}
}

// enqueue queues work for the destination of d; it returns false if there is no room. Work
// of different stages does not wait for each other.
func (r *Reporter) enqueue(d delivery, report *Report, width int, stage string, do func()) bool {
	report.Receipt.hold()
	added := r.lanes.add(d.kind()+stage+" "+d.lane(report), width, work{size: report.size(), do: func() {
		defer report.Receipt.Release()
		do()
	}})
	if !added {
		report.Receipt.Release()
	}
	return added
}

// dropped logs a report that found no room, at most once per dropEvery.
func (r *Reporter) dropped(kind, job string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	if !r.dropLogged.IsZero() && now.Sub(r.dropLogged) < dropEvery {
		return
	}
	r.dropLogged = now
	r.cfg.Logger.Warn("a report was dropped: the queue is full or the agent is stopping",
		"job", job, "reporter", kind, "dropped_so_far", r.lanes.drops())
}

// Dropped returns how many reports and statsd lines were dropped because they could not be queued.
func (r *Reporter) Dropped() uint64 { return r.lanes.drops() }

// Pending returns the number of queued and active reports and statsd lines.
func (r *Reporter) Pending() int { return r.lanes.pending() }

// Failed returns how many reports were not delivered, after all attempts.
func (r *Reporter) Failed() uint64 { return r.failed.Load() }

// deliver sends one report, with a few attempts.
func (r *Reporter) deliver(d delivery, report *Report) {
	p := &deliveryState{delivery: d, report: report}
	var err error
	if p.secrets, err = d.secrets(); err == nil {
		p.send, err = d.prepare(r, report, p.secrets)
	}
	switch {
	case err != nil:
		r.fail(p, err)
	case p.send != nil:
		r.attempt(p)
	}
}

// deliveryState is the delivery state of one report to one destination.
type deliveryState struct {
	delivery
	report  *Report
	secrets []string
	send    sender
	made    int // attempts
}

// attempt sends with retries. Long delays use a separate queue, so that they do not block other
// reports to the same destination.
func (r *Reporter) attempt(p *deliveryState) {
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
				r.fail(p, fmt.Errorf("%w; %w", err, early))
				return
			}
			r.attempt(p)
		}
		if again && wait >= r.limits.longPause && r.enqueue(p.delivery, p.report, laneLength, " later", resume) {
			return
		}
		if again {
			if early := r.sleep(ctx, wait); early != nil {
				again, err = false, fmt.Errorf("%w; %w", err, early)
			}
		}
		if !again {
			r.fail(p, err)
			return
		}
	}
}

// fail logs and counts a report that was not delivered.
func (r *Reporter) fail(p *deliveryState, err error) {
	log := []any{"job", p.report.Job, "hook", string(p.report.Hook), "reporter", p.kind(), "error", newRedactor(p.secrets...).error(err)}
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
	case <-r.stopping:
		return errStopping
	case <-ctx.Done():
	}
	if r.ctx.Err() != nil { // which follows stopping
		return errStopping
	}
	return errTooLate
}

// Stop rejects new reports and delivers the queued ones without retries. When ctx ends, it abandons the
// rest.
func (r *Reporter) Stop(ctx context.Context) error {
	r.mu.Lock()
	if !r.stopped {
		r.stopped = true
		close(r.stopping)
	}
	r.mu.Unlock()
	r.lanes.close()
	idle := make(chan struct{})
	go func() { // ends with the lanes, which are waited for below
		r.lanes.wait()
		close(idle)
	}()
	var err error
	select {
	case <-idle:
	case <-ctx.Done():
		err = fmt.Errorf("abandoned pending reports: %w", ctx.Err())
	}
	r.cancel()
	<-idle
	return err
}

// readSome reads at most n characters of an answer and ignores the rest.
func readSome(body io.Reader, n int) string {
	data, _ := io.ReadAll(io.LimitReader(body, int64(4*n)))
	text, _ := first(string(data), n)
	return text
}
