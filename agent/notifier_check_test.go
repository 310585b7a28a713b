package agent

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A check is pinged at each start, and then at the end once no retry follows.
func TestHealthchecksIsToldOfRuns(t *testing.T) {
	var mu sync.Mutex
	signals := map[string][]string{}
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		_, job, _ := strings.Cut(r.URL.Path, "/")
		job, signal, _ := strings.Cut(job, "/")
		signals[job] = append(signals[job], signal)
		if signal != "start" && !strings.Contains(string(body), "out of "+job) {
			t.Errorf("%s came with %q", r.URL, body)
		}
	}))
	defer server.Close()
	job := func(name, schedule, code string) string {
		return `
  - name: ` + name + `
    command: "echo out of ` + name + `; exit ` + code + `"
    schedule: "` + schedule + `"
    captureStdout: true
    healthchecks: {url: {value: "` + server.URL + "/" + name + `"}}
`
	}
	a := startAgent(t, "jobs:"+job("good", "@yearly", "0")+job("bad", "@reboot", "3")+
		"    onFailure: {retry: {maximumRetries: 1, initialDelay: 0.01, maximumDelay: 1, backoffMultiplier: 1}}\n", "")
	if err := a.client.Start(t.Context(), "good"); err != nil {
		t.Fatal(err)
	}
	got := func(job string) []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(signals[job])
	}
	testutil.Await(t, "both have ended", func() bool { return len(got("good")) == 2 && len(got("bad")) == 3 })
	if got := got("good"); !slices.Equal(got, []string{"start", ""}) {
		t.Errorf("of the success %q", got)
	}
	if got := got("bad"); !slices.Equal(got, []string{"start", "start", "fail"}) {
		t.Errorf("of the failure %q", got)
	}
}
