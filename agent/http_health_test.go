package agent

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/testutil"
)

func TestProbesNeedNoToken(t *testing.T) {
	a := startAgent(t, someJobs, "  authToken:\n    value: secret\n")
	for _, path := range []string{"/health", "/ready"} {
		if resp, body := a.request("GET", path, nil); resp.StatusCode != 200 || body != "ok" || resp.Header.Get("Cache-Control") != "no-store" {
			t.Errorf("%s: %d %q %v", path, resp.StatusCode, body, resp.Header)
		}
		if resp, body := a.request("HEAD", path, nil); resp.StatusCode != 200 || body != "" {
			t.Errorf("HEAD %s: %d %q", path, resp.StatusCode, body)
		}
		if _, body := a.request("GET", path, http.Header{"Accept": {"application/json"}}); body != `{"ok":true}` {
			t.Errorf("%s as JSON: %s", path, body)
		}
		if resp, _ := a.request("POST", path, nil); resp.StatusCode != 405 || resp.Header.Get("Allow") != "GET,HEAD" {
			t.Errorf("POST %s: %d", path, resp.StatusCode)
		}
		if resp, _ := a.request("GET", path+"/", nil); resp.StatusCode != 401 {
			t.Errorf("%s/: %d", path, resp.StatusCode)
		}
	}
}

func TestReadyWhileStoppingAndWithoutQuorum(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	pipe := filepath.Join(dir, "pipe")
	makeFIFO(t, pipe)
	a := startCluster(t, 3, "jobs:\n  - name: slow\n    command: read x < "+pipe+"\n    schedule: '@yearly'\n", "")
	one := a[0]
	awaitLeader(t, a)
	for _, other := range a[1:] {
		if err := other.Stop(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	testutil.Await(t, "quorum is lost", func() bool {
		c, err := one.client.Cluster(t.Context())
		return err == nil && !c.Quorate
	})
	if health, err := one.client.Ready(t.Context()); err != nil || !health.OK {
		t.Errorf("without quorum: %+v, %v", health, err)
	}
	if err := one.client.Start(t.Context(), "slow"); err != nil {
		t.Fatal(err)
	}
	stopped := make(chan error, 1)
	go func() { stopped <- one.Stop(context.Background()) }()
	testutil.Await(t, "the agent tells that it stops", func() bool {
		health, err := one.client.Ready(t.Context())
		return err == nil && health == api.Health{Reason: "the agent is stopping"}
	})
	if resp, body := one.request("GET", "/ready", nil); resp.StatusCode != 503 || body != "the agent is stopping" {
		t.Errorf("as text: %d %q", resp.StatusCode, body)
	}
	if resp, _ := one.request("GET", "/health", nil); resp.StatusCode != 200 {
		t.Errorf("an agent that stops in peace is to be killed: %d", resp.StatusCode)
	}
	if err := os.WriteFile(pipe, []byte("go\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := <-stopped; err != nil {
		t.Error(err)
	}
}

// A request that arrives before the start waits for it.
func TestReadyBeforeTheStart(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a.yaml")
	if err := os.WriteFile(file, []byte("web: {listen: ['http://127.0.0.1:0']}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	log := &testutil.Buffer{}
	a, err := New(Options{ConfigFiles: []string{file}, Stdout: log, Stderr: log})
	if err != nil {
		t.Fatal(err)
	}
	defer a.Stop(context.Background())
	conn, err := net.Dial("tcp", a.Addresses()[0])
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_, err = io.WriteString(conn, "GET /ready HTTP/1.0\r\n\r\n")
	if err := errors.Join(err, a.Start(t.Context())); err != nil {
		t.Fatal(err)
	}
	if answer, err := io.ReadAll(conn); !strings.HasPrefix(string(answer), "HTTP/1.0 200 ") {
		t.Errorf("got %q, %v", answer, err)
	}
}
