package metrics

import (
	"context"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestStatsdFollowsAServerThatHasMoved(t *testing.T) {
	const before, after = "127.0.0.2", "127.0.0.1"
	server, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.ParseIP(after)})
	testutil.Must(t, err)
	var received testutil.Buffer
	var reader sync.WaitGroup
	reader.Go(func() { io.Copy(&received, server) })
	defer reader.Wait()
	defer server.Close()

	s := NewStatsd(hclog.NewNullLogger(), func() *election.View { return nil })
	s.lookup = func(context.Context, string) ([]string, error) { return []string{after}, nil }
	s.Apply(&config.Telemetry{Prefix: "cron", StatsdAddress: strings.Replace(server.LocalAddr().String(), after, before, 1)})
	defer s.Stop(t.Context())

	testutil.Await(t, "a metric at the new address", func() bool {
		s.Observe(scheduler.Event{Kind: scheduler.FiringMissed, Job: &jobspec.Job{Name: "a"}, Missed: &history.Missed{Code: "late"}})
		return received.Count("cron.job.a.missed.late") > 0
	})
}
