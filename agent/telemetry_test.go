package agent

import (
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// statsdServer collects what arrives on a UDP port.
type statsdServer struct {
	net.PacketConn
	received testutil.Buffer
}

func listenStatsd(t *testing.T) *statsdServer {
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	testutil.Must(t, err)
	s := &statsdServer{PacketConn: conn}
	var reader sync.WaitGroup
	reader.Go(func() { io.Copy(&s.received, conn.(*net.UDPConn)) })
	t.Cleanup(func() {
		conn.Close()
		reader.Wait()
	})
	return s
}

func (s *statsdServer) await(t *testing.T, lines ...string) {
	t.Helper()
	for _, line := range lines {
		testutil.Await(t, line, func() bool { return strings.Contains("\n"+s.received.String(), "\n"+line) })
	}
}

func TestTelemetryOfJobs(t *testing.T) {
	t.Parallel()
	const job = "db.dump:1|c"
	first, second := listenStatsd(t), listenStatsd(t)
	a := startNode(t, "node-a", "jobs: [{name: '"+job+"', schedule: manual, command: 'true'}]\n", "", map[string]string{
		"telemetry.hcl": fmt.Sprintf("telemetry {\n statsd_address = %q\n}\n", first.LocalAddr()),
	})
	a.finishedRun(job)
	first.await(t, "yacron2.job.db_dump_1_c.runs.success:1.000000|c", "yacron2.job.db_dump_1_c.duration:")

	// The scheduler's events do not wait for a server that is down.
	first.Close()
	missed := scheduler.Event{Kind: scheduler.FiringMissed, Job: a.config.Load().Jobs[0], Missed: &history.Missed{Code: "paused", Count: 3}}
	for range 10000 {
		a.statsd.Observe(missed)
	}
	testutil.Await(t, "a warning", func() bool { return strings.Contains(a.log.String(), "cannot send metrics to statsd") })

	a.write("telemetry.hcl", fmt.Sprintf("telemetry {\n statsd_address = %q\n prefix = \"prod.cron\"\n}\n", second.LocalAddr()))
	testutil.Must(t, a.Reload(t.Context()))
	a.statsd.Observe(missed)
	second.await(t, "prod.cron.job.db_dump_1_c.missed.paused:3.000000|c")
}

func TestTelemetryOfCluster(t *testing.T) {
	t.Parallel()
	server := listenStatsd(t)
	startVoterAndWaiter(t, fmt.Sprintf("telemetry: {statsdAddress: %q}\n", server.LocalAddr()))
	server.await(t, "yacron2.cluster.a.leader:1.", "yacron2.cluster.a.quorate:1.", "yacron2.cluster.a.members:1.", "yacron2.cluster.b.leader:0.")
}
