package report

import (
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"
)

// RunStarted sends the start of a run to statsd. s may be nil.
func (r *Reporter) RunStarted(s *Statsd, job string) {
	if s != nil {
		r.statsd(s, job, "start:1|g")
	}
}

// RunEnded sends the result and duration of a run to statsd. s may be nil.
func (r *Reporter) RunEnded(s *Statsd, job string, success bool, took time.Duration) {
	// Existing dashboards expect this sample rate; nothing is sampled.
	if s != nil {
		r.statsd(s, job, "stop:1|g", "success:"+flag(success)+"|g", fmt.Sprintf("duration:%d|ms|@0.1", max(0, took).Milliseconds()))
	}
}

// statsd queues one datagram, in order with the others to that server.
func (r *Reporter) statsd(s *Statsd, job string, metrics ...string) {
	text := s.Prefix + "." + strings.Join(metrics, "\n"+s.Prefix+".") + "\n"
	address := net.JoinHostPort(s.Host, strconv.Itoa(s.Port))
	ok := r.lanes.add("statsd "+address, 1, work{size: len(text) + 256, do: func() {
		if err := r.sendDatagram(address, text); err != nil {
			r.cfg.Logger.Error("failed to send metrics to statsd", "job", job, "server", address, "error", err)
		}
	}})
	if !ok {
		r.drop("statsd", job)
	}
}

// sendDatagram resolves the server each time: it may have moved.
func (r *Reporter) sendDatagram(address, text string) error {
	dialer := net.Dialer{Timeout: 5 * time.Second} // for the look-up
	conn, err := dialer.DialContext(r.ctx, "udp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = conn.Write([]byte(text))
	return err
}
