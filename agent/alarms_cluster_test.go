package agent

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/yacron2/yacron2/test/testutil"
)

// An external monitor gets a heartbeat while the cluster works. When the majority is lost, the
// heartbeat stops and the remaining node reports it.
func TestLostMajorityIsToldOf(t *testing.T) {
	testutil.Long(t, "a missing majority is ignored for 30 s after the start")
	t.Parallel()
	var mu sync.Mutex
	got := map[string][]string{}
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		got[r.URL.Path] = append(got[r.URL.Path], string(body))
	}))
	defer server.Close()
	messages := func(path string) []string {
		mu.Lock()
		defer mu.Unlock()
		return append([]string{}, got[path]...)
	}
	agents := startCluster(t, 3, "heartbeat: {url: {value: \""+server.URL+"/beat\"}}\njobs: []\n",
		"  onTrouble: {report: {webhook: {url: {value: \""+server.URL+"/trouble\"}, body: \"{{ node }} {{ trouble }} {{ recovered }} {{ fail_reason }}\"}}}\n")
	awaitLeader(t, agents)
	testutil.Await(t, "the heart beats", func() bool { return len(messages("/beat")) > 0 })
	if all := messages("/trouble"); len(all) != 0 {
		t.Errorf("told of %q although all is well", all)
	}
	for _, a := range agents[:2] {
		if err := a.Stop(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	testutil.Await(t, "the last node tells", func() bool { return len(messages("/trouble")) > 0 })
	if all := messages("/trouble"); len(all) != 1 || !strings.HasPrefix(all[0], "node-c no-quorum False there is no majority: 1 of 3 nodes agree with node node-c, 2 are needed") {
		t.Errorf("told of %q", all)
	}
	if all := messages("/beat"); len(all) > 2 { // node-b may have led for a moment
		t.Errorf("%d beats", len(all))
	}
}
