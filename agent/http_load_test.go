package agent

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
)

// openStream opens an event stream over a connection of its own, without a client that
// would cost more than the agent does.
func openStream(tb testing.TB, network, address string) *bufio.Reader {
	tb.Helper()
	conn, err := net.Dial(network, address)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = conn.Close() })
	if _, err := io.WriteString(conn, "GET /events HTTP/1.1\r\nHost: a\r\n\r\n"); err != nil {
		tb.Fatal(err)
	}
	r := bufio.NewReaderSize(conn, 1024)
	resp, err := http.ReadResponse(r, nil)
	if err != nil || resp.StatusCode != http.StatusOK {
		tb.Fatalf("a stream: %v, %v", resp, err)
	}
	return r
}

// A thousand dashboards that only listen get every event, and leave room for others.
func TestManyIdleStreams(t *testing.T) {
	const n = 1000
	a := startNode(t, "node-a", strings.ReplaceAll(someJobs, "@reboot", "@yearly"), "", nil, func(o *Options) { o.maxStreams = n })
	readers := make([]*bufio.Reader, n)
	for i := range readers {
		readers[i] = openStream(t, "unix", a.socket)
	}
	if _, err := a.client.Jobs(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := a.client.Start(t.Context(), "daily job"); err != nil {
		t.Fatal(err)
	}
	for i, r := range readers {
		for line := ""; line != "event: run-started\n"; {
			var err error
			if line, err = r.ReadString('\n'); err != nil {
				t.Fatalf("reader %d: %v", i, err)
			}
		}
	}
}
