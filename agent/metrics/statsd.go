package metrics

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/hashicorp/go-hclog"
	gometrics "github.com/hashicorp/go-metrics"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
)

const (
	// gaugeInterval is how often the gauges are repeated, for a server that has lost them.
	gaugeInterval = 10 * time.Second
	// lookupInterval is how often the name of the server is resolved.
	lookupInterval = 10 * time.Second
	// flushWait lets go-metrics send its buffer. It does so every 100 ms, but not when it is shut down.
	flushWait = 150 * time.Millisecond
)

// Statsd sends metrics to the server of the telemetry section. Sending never blocks: go-metrics drops what it cannot
// deliver. Its methods are safe for concurrent use.
type Statsd struct {
	log    hclog.Logger
	view   func() *election.View
	lookup func(ctx context.Context, host string) ([]string, error)

	mu      sync.Mutex // held while the sink is used, which must not happen after its shutdown
	section config.Telemetry
	sink    *gometrics.StatsdSink // nil: there is no section
	node    string                // under which gauges were last sent; "": none were

	cancel context.CancelFunc // nil: there is no section
	done   sync.WaitGroup
}

// NewStatsd returns a sender without a server. view returns the newest view of the cluster, or nil. Stop must be called.
func NewStatsd(log hclog.Logger, view func() *election.View) *Statsd {
	return &Statsd{log: log, view: view, lookup: net.DefaultResolver.LookupHost}
}

// Apply puts a telemetry section into effect; nil turns sending off. Calls of Apply and Stop must not overlap.
func (s *Statsd) Apply(section *config.Telemetry) {
	if section != nil && *section == s.section {
		return
	}
	s.disconnect()
	if section == nil {
		return
	}
	log := s.log.With("address", section.StatsdAddress)
	failures := &sinkLog{log: log}
	sink, err := gometrics.NewStatsdSinkWithLogger(section.StatsdAddress, failures)
	if err != nil {
		log.Error("cannot send metrics to statsd", "error", err)
		return
	}
	s.mu.Lock()
	s.section, s.sink = *section, sink
	s.mu.Unlock()
	ctx, cancel := context.WithCancel(context.Background())
	s.cancel = cancel
	s.done.Go(func() { s.repeatGauges(ctx) })
	s.done.Go(func() { s.followName(ctx, section.StatsdAddress, failures) })
}

// followName keeps the sink at one of the IP addresses of the server's name. go-metrics resolves the name again only
// after a failed write, and a write to a silent address does not fail.
func (s *Statsd) followName(ctx context.Context, address string, failures *sinkLog) {
	host, port, _ := net.SplitHostPort(address) // the configuration has checked it
	current := host
	for ctx.Err() == nil {
		found, _ := s.lookup(ctx, host) // after a failure, the old address is the best guess
		if len(found) > 0 && !slices.Contains(found, current) {
			current = found[0]
			s.replaceSink(ctx, net.JoinHostPort(current, port), failures)
		}
		_ = timing.Sleep(ctx, lookupInterval) // the loop checks ctx
	}
}

// replaceSink sends further metrics to another address.
func (s *Statsd) replaceSink(ctx context.Context, address string, failures *sinkLog) {
	sink, err := gometrics.NewStatsdSinkWithLogger(address, failures)
	if err != nil {
		failures.Warn("", "error", err)
		return
	}
	s.mu.Lock()
	old := s.sink
	s.sink = sink
	s.mu.Unlock()
	_ = timing.Sleep(ctx, flushWait) // the metrics are lost if ctx ends first
	old.Shutdown()
}

// Stop gives the last metrics time to leave, and ends sending. It returns nil.
func (s *Statsd) Stop(ctx context.Context) error {
	if s.cancel != nil {
		_ = timing.Sleep(ctx, flushWait) // the metrics are lost if ctx ends first
	}
	s.disconnect()
	return nil
}

func (s *Statsd) disconnect() {
	if s.cancel == nil {
		return
	}
	s.cancel()
	s.cancel = nil
	s.done.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sink.Shutdown()
	s.section, s.sink = config.Telemetry{}, nil
}

func (s *Statsd) repeatGauges(ctx context.Context) {
	for ctx.Err() == nil {
		s.ViewChanged(s.view())
		_ = timing.Sleep(ctx, gaugeInterval) // the loop checks ctx
	}
}

// Observe sends the metrics for an event of the dispatcher.
func (s *Statsd) Observe(e scheduler.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sink == nil || e.Job == nil {
		return
	}
	job := e.Job.Name
	switch e.Kind {
	case scheduler.RunFinished, scheduler.RunAbandoned:
		if e.Run == nil || e.Run.IsAside() {
			return
		}
		s.sink.IncrCounter(s.key("job", job, "runs", string(e.Run.Outcome)), 1)
		if took, ok := e.Run.Duration(); ok {
			s.sink.AddSample(s.key("job", job, "duration"), float32(took.Seconds()*1000))
		}
	case scheduler.FiringMissed:
		s.sink.IncrCounter(s.key("job", job, "missed", e.Missed.Code), float32(max(1, e.Missed.Count)))
	}
}

// ViewChanged sends the gauges of the cluster. v is nil while no backend runs. They are then 0, because a server keeps
// the last value.
func (s *Statsd) ViewChanged(v *election.View) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if v != nil {
		s.node = v.NodeName()
	}
	if s.sink == nil || s.node == "" {
		return
	}
	s.sink.SetPrecisionGauge(s.key("cluster", s.node, "leader"), boolValue(leads(v)))
	s.sink.SetPrecisionGauge(s.key("cluster", s.node, "quorate"), boolValue(v != nil && v.Quorate()))
	s.sink.SetPrecisionGauge(s.key("cluster", s.node, "members"), float64(liveMembers(v)))
}

// liveMembers counts this node and those that it knows to be running. v may be nil.
func liveMembers(v *election.View) int {
	if v == nil {
		return 0
	}
	names := map[string]bool{v.NodeName(): true}
	for _, p := range v.Peers() {
		if p.Status.Fresh() {
			names[p.NodeName] = true
		}
	}
	if lease := v.Lease(); lease != nil {
		for _, c := range lease.Others {
			names[c.NodeName] = true
		}
	}
	return len(names)
}

// key returns the name of a metric. mu is held.
func (s *Statsd) key(parts ...string) []string {
	key := []string{s.section.Prefix}
	for _, part := range parts {
		key = append(key, strings.Map(nameCharacter, part))
	}
	return key
}

// nameCharacter replaces punctuation in the names of jobs and nodes, which has a meaning in statsd.
func nameCharacter(r rune) rune {
	if unicode.IsLetter(r) || unicode.IsDigit(r) || r == '-' {
		return r
	}
	return '_'
}

// sinkLog warns of the first error of a sink only. One whose server is down has an error every five seconds.
type sinkLog struct {
	log    hclog.Logger
	warned atomic.Bool
}

func (l *sinkLog) Error(message string, args ...any) { l.Warn(message, args...) }

func (l *sinkLog) Warn(_ string, args ...any) {
	level := hclog.Warn
	if l.warned.Swap(true) {
		level = hclog.Debug
	}
	l.log.Log(level, "cannot send metrics to statsd; they are dropped until it is reachable", args...)
}
