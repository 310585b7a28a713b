package report

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"sort"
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
	ok := r.queues.add("statsd "+address, 1, work{size: len(text) + 256, do: func() {
		if err := r.sendDatagram(s, text); err != nil {
			r.cfg.Logger.Error("failed to send metrics to statsd", "job", job, "server", address, "error", err)
		}
	}})
	if !ok {
		r.drop("statsd", job)
	}
}

// sendDatagram resolves the server each time, because it may have moved. It prefers IPv4, on which statsd listens by
// default: UDP gives no sign that nothing listens on an address.
func (r *Reporter) sendDatagram(s *Statsd, text string) error {
	ctx, cancel := context.WithTimeout(r.ctx, 5*time.Second)
	defer cancel()
	addresses, err := r.lookupIP(ctx, cmp.Or(s.Host, "localhost"))
	if err != nil {
		return err
	}
	sort.SliceStable(addresses, func(i, j int) bool { return addresses[i].IP.To4() != nil && addresses[j].IP.To4() == nil })
	for _, address := range addresses { // the host may have no route for IPv4
		if err = writeUDP(&net.UDPAddr{IP: address.IP, Zone: address.Zone, Port: s.Port}, text); err == nil {
			break
		}
	}
	return err
}

func writeUDP(to *net.UDPAddr, text string) error {
	conn, err := net.DialUDP("udp", nil, to)
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = conn.Write([]byte(text))
	return err
}
