package agent

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// scraped is a scrape: series with labels, as written, to value.
type scraped map[string]string

func parsePage(text string) scraped {
	p := scraped{}
	for line := range strings.Lines(text) {
		if at := strings.LastIndexByte(line, ' '); !strings.HasPrefix(line, "#") && at > 0 {
			p[line[:at]] = strings.TrimSpace(line[at:])
		}
	}
	return p
}

func (a *testAgent) scrape() scraped {
	a.t.Helper()
	resp, body := a.request("GET", "/metrics", http.Header{"Authorization": {"Bearer secret"}})
	if resp.StatusCode != 200 {
		a.t.Fatalf("scrape: %d %s", resp.StatusCode, body)
	}
	return parsePage(body)
}

// expect compares series; "absent" is what its name says.
func (p scraped) expect(t *testing.T, want map[string]string) {
	t.Helper()
	for series, value := range want {
		got, ok := p[series]
		if !ok {
			got = "absent"
		}
		if got != value {
			t.Errorf("%s is %s, want %s", series, got, value)
		}
	}
}

func (p scraped) number(t *testing.T, series string) float64 {
	t.Helper()
	v, err := strconv.ParseFloat(p[series], 64)
	if err != nil {
		t.Fatalf("%s is %q", series, p[series])
	}
	return v
}

const countedJobs = `
jobs:
  - name: zeta
    command: "true"
    schedule: "@yearly"
  - name: alpha
    command: exit 3
    schedule: "@yearly"
    clusterPolicy: EveryNode
  - name: long
    command: exec sleep 600
    schedule: "0 0 1 1 *"
    sla: {maxRuntimeSeconds: 86400}
  - name: none
    command: ["/nonexistent/program"]
    schedule: "@yearly"
  - name: off
    command: "true"
    schedule: "* * * * *"
    enabled: false
  - name: boot
    command: exit 1
    schedule: "@reboot"
    onFailure:
      retry: {maximumRetries: 1, initialDelay: 0.01, maximumDelay: 1, backoffMultiplier: 1}
  - name: ticking
    command: "true"
    schedule: "* * * * * * *"
`

func TestMetricsCountRuns(t *testing.T) {
	a := startAgent(t, countedJobs, "")
	ctx := t.Context()
	begin := float64(time.Now().Unix())
	a.scrape().expect(t, map[string]string{
		`yacron2_job_runs_total{job_name="zeta",status="success"}`:                         "0",
		`yacron2_job_runs_total{job_name="off",status="cancelled"}`:                        "0",
		`yacron2_job_duration_seconds_bucket{job_name="zeta",le="+Inf"}`:                   "0",
		`yacron2_job_duration_seconds_bucket{job_name="zeta",le="3600.0"}`:                 "0",
		`yacron2_job_retries_total{job_name="zeta"}`:                                       "0",
		`yacron2_job_permanent_failures_total{job_name="zeta"}`:                            "0",
		`yacron2_job_start_failures_total{job_name="zeta"}`:                                "0",
		`yacron2_job_late{check="maxRuntime",job_name="long"}`:                             "0",
		`yacron2_job_sla_breaches_total{check="maxRuntime",job_name="long"}`:               "0",
		`yacron2_job_last_success_timestamp_seconds{job_name="zeta"}`:                      "absent",
		`yacron2_job_last_failure_timestamp_seconds{job_name="zeta"}`:                      "absent",
		`yacron2_job_last_run_timestamp_seconds{job_name="zeta"}`:                          "absent",
		`yacron2_job_last_run_success{job_name="zeta"}`:                                    "absent",
		`yacron2_job_enabled{job_name="off"}`:                                              "0",
		`yacron2_job_enabled{job_name="zeta"}`:                                             "1",
		`yacron2_job_running{job_name="zeta"}`:                                             "0",
		`yacron2_job_next_run_timestamp_seconds{job_name="off"}`:                           "absent",
		`yacron2_job_next_run_timestamp_seconds{job_name="boot"}`:                          "absent",
		`yacron2_jobs{state="enabled"}`:                                                    "6",
		`yacron2_jobs{state="disabled"}`:                                                   "1",
		`yacron2_job_info{cluster_policy="Leader",job_name="zeta",schedule="@yearly"}`:     "1",
		`yacron2_job_info{cluster_policy="EveryNode",job_name="alpha",schedule="@yearly"}`: "1",
		`yacron2_job_labels{job_name="zeta"}`:                                              "1",
		`yacron2_cluster_enabled`:                                                          "0",
		`yacron2_cluster_leader_transitions_total`:                                         "absent",
		`yacron2_cluster_quorum_transitions_total`:                                         "absent",
		`yacron2_cluster_size`:                                                             "absent",
		`yacron2_config_last_reload_successful`:                                            "1",
		`yacron2_config_reloads_total{result="success"}`:                                   "0",
	})
	for _, job := range []string{"zeta", "zeta", "alpha", "none", "long"} {
		if err := a.client.Start(ctx, job); err != nil {
			t.Fatal(err)
		}
	}
	testutil.Await(t, "one runs", func() bool { return a.scrape()[`yacron2_job_running{job_name="long"}`] == "1" })
	running := a.scrape()
	if next := running.number(t, `yacron2_job_next_run_timestamp_seconds{job_name="long"}`); next <= begin {
		t.Errorf("a running job is due at %v", next)
	}
	if err := a.client.Cancel(ctx, "long"); err != nil {
		t.Fatal(err)
	}
	if _, err := a.client.Pause(ctx, "off", api.PauseRequest{}); err != nil {
		t.Fatal(err)
	}
	want := map[string]string{
		`yacron2_job_runs_total{job_name="zeta",status="success"}`:       "2",
		`yacron2_job_runs_total{job_name="zeta",status="failure"}`:       "0",
		`yacron2_job_runs_total{job_name="alpha",status="failure"}`:      "1",
		`yacron2_job_permanent_failures_total{job_name="alpha"}`:         "1",
		`yacron2_job_runs_total{job_name="none",status="failure"}`:       "1",
		`yacron2_job_start_failures_total{job_name="none"}`:              "1",
		`yacron2_job_permanent_failures_total{job_name="none"}`:          "1",
		`yacron2_job_runs_total{job_name="long",status="cancelled"}`:     "1",
		`yacron2_job_permanent_failures_total{job_name="long"}`:          "0",
		`yacron2_job_runs_total{job_name="boot",status="failure"}`:       "2",
		`yacron2_job_retries_total{job_name="boot"}`:                     "1",
		`yacron2_job_permanent_failures_total{job_name="boot"}`:          "1",
		`yacron2_job_duration_seconds_count{job_name="zeta"}`:            "2",
		`yacron2_job_duration_seconds_bucket{job_name="zeta",le="+Inf"}`: "2",
		`yacron2_job_duration_seconds_bucket{job_name="zeta",le="60.0"}`: "2",
		`yacron2_job_duration_seconds_count{job_name="long"}`:            "1",
		`yacron2_job_last_run_exit_code{job_name="alpha"}`:               "3",
		`yacron2_job_last_run_success{job_name="alpha"}`:                 "0",
		`yacron2_job_last_run_exit_code{job_name="long"}`:                "-15",
		`yacron2_job_last_run_success{job_name="long"}`:                  "0",
		`yacron2_job_last_run_exit_code{job_name="none"}`:                "127",
		`yacron2_job_last_run_success{job_name="zeta"}`:                  "1",
		`yacron2_job_last_success_timestamp_seconds{job_name="alpha"}`:   "absent",
		`yacron2_job_last_failure_timestamp_seconds{job_name="long"}`:    "absent",
		`yacron2_job_running{job_name="long"}`:                           "0",
		`yacron2_job_paused{job_name="off"}`:                             "1",
		`yacron2_job_paused{job_name="zeta"}`:                            "0",
	}
	var p scraped
	testutil.Await(t, "everything is counted", func() bool {
		p = a.scrape()
		for series, value := range want {
			if p[series] != value && value != "absent" {
				return false
			}
		}
		return p.number(t, `yacron2_firing_delay_seconds_count{trigger="schedule"}`) > 0
	})
	p.expect(t, want)
	for _, series := range []string{
		`yacron2_job_last_success_timestamp_seconds{job_name="zeta"}`, `yacron2_job_last_failure_timestamp_seconds{job_name="alpha"}`,
		`yacron2_job_last_run_timestamp_seconds{job_name="zeta"}`, `yacron2_start_time_seconds`, `yacron2_config_last_reload_success_timestamp_seconds`,
	} {
		if at := p.number(t, series); at < begin-60 || at > begin+600 {
			t.Errorf("%s is %v", series, at)
		}
	}
	if ran := p.number(t, `yacron2_firings_total{outcome="run"}`); ran < 1 {
		t.Errorf("%v firings ran", ran)
	}
	if took := p.number(t, `yacron2_job_duration_seconds_sum{job_name="long"}`); took <= 0 {
		t.Errorf("the long run took %v", took)
	}
}

// The page is what Prometheus' own linter wants, in both formats and in a cluster.
func TestMetricsPage(t *testing.T) {
	t.Parallel()
	agents := startCluster(t, 3, countedJobs, "")
	leader := awaitLeader(t, agents)
	i := slices.IndexFunc(agents, func(a *testAgent) bool { return a.node() == leader })
	a := agents[i]
	testutil.Await(t, "a claim was granted", func() bool { return a.scrape()[`yacron2_claims_total{verdict="granted"}`] != "0" })
	resp, text := a.request("GET", "/metrics", nil)
	if got := resp.Header.Get("Content-Type"); got != "text/plain; version=0.0.4; charset=utf-8" {
		t.Errorf("content type %s", got)
	}
	problems, err := promlint.New(bytes.NewBufferString(text)).Lint()
	if err != nil || len(problems) > 0 {
		t.Errorf("lint: %v, %v", problems, err)
	}
	var sorted []string
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "yacron2_job_retries_total{") {
			sorted = append(sorted, strings.Split(line, `"`)[1])
		}
	}
	if !slices.IsSorted(sorted) || len(sorted) != 7 {
		t.Errorf("counters are in the order %q", sorted)
	}
	p := parsePage(text)
	p.expect(t, map[string]string{
		`yacron2_cluster_enabled`: "1",
		`yacron2_cluster_info{backend="gossip",distribution="single-leader",node_name="` + leader + `"}`: "1",
		`yacron2_cluster_size`:                                 "3",
		`yacron2_cluster_quorum`:                               "2",
		`yacron2_cluster_quorate`:                              "1",
		`yacron2_cluster_is_leader`:                            "1",
		`yacron2_cluster_leader_info{leader="` + leader + `"}`: "1",
		`yacron2_cluster_conflict{kind="nodename"}`:            "0",
		`yacron2_cluster_conflict{kind="size"}`:                "0",
		`yacron2_cluster_conflict{kind="policy"}`:              "0",
		`yacron2_cluster_peers{status="agreed"}`:               "2",
		`yacron2_cluster_peers{status="untrusted"}`:            "0",
		`yacron2_cluster_peers{status="drifted"}`:              "0",
		`yacron2_claims_total{verdict="denied"}`:               "0",
		`yacron2_reports_pending`:                              "0",
		`yacron2_reports_failed_total`:                         "0",
	})
	gossip := 0
	for series, value := range p {
		if strings.HasPrefix(series, "yacron2_gossip_") && strings.HasSuffix(series, "_total") && value != "0" {
			gossip++
		}
	}
	if gossip == 0 {
		t.Error("nothing is counted of the connections to peers")
	}
	for _, series := range []string{
		`yacron2_claims_asked_total`, `yacron2_cluster_leader_transitions_total`, `yacron2_cluster_quorum_transitions_total`, "go_goroutines", "process_start_time_seconds",
	} {
		if p.number(t, series) < 1 {
			t.Errorf("%s is %s", series, p[series])
		}
	}
	for _, use := range []string{"cluster", "cluster_ca"} {
		if end := p.number(t, `yacron2_certificate_expiry_timestamp_seconds{use="`+use+`"}`); end < float64(time.Now().Unix()) {
			t.Errorf("the certificate %s ends at %v", use, end)
		}
	}
	for _, secret := range []string{"exit 3", "/nonexistent", "sleep"} {
		if strings.Contains(text, secret) {
			t.Errorf("a command is shown: %q", secret)
		}
	}

	resp, open := a.request("GET", "/metrics", http.Header{"Accept": {"text/html, application/openmetrics-text;version=1.0.0;q=0.5"}})
	if got := resp.Header.Get("Content-Type"); got != "application/openmetrics-text; version=1.0.0; charset=utf-8" {
		t.Errorf("content type %s", got)
	}
	for _, want := range []string{
		"# TYPE yacron2 info\nyacron2_info{", "# TYPE yacron2_job_runs counter\nyacron2_job_runs_total{", "# TYPE yacron2_job_set info\n",
		"# TYPE yacron2_cluster_leader_transitions counter\nyacron2_cluster_leader_transitions_total ",
	} {
		if !strings.Contains(open, want) {
			t.Errorf("no %q in the open format", want)
		}
	}
	if !strings.HasSuffix(open, "\n# EOF\n") || strings.Contains(open, "_created") {
		t.Error("the end of the open format, or something that does not belong into it")
	}
	if resp, body := a.request("HEAD", "/metrics", nil); resp.StatusCode != 200 || body != "" {
		t.Errorf("HEAD: %d", resp.StatusCode)
	}
}

func TestMetricsAccess(t *testing.T) {
	const token = "  authToken: {value: secret}\n"
	for _, tt := range []struct {
		web           string
		without, with int
	}{
		{"", 200, 200},
		{token, 401, 200},
		{token + "  metrics: {public: true}\n", 200, 200},
		{token + "  metrics: {public: true, enabled: false}\n", 401, 404},
		{"  metrics: false\n", 404, 404},
	} {
		a := startAgent(t, someJobs, tt.web)
		if resp, _ := a.request("GET", "/metrics", nil); resp.StatusCode != tt.without {
			t.Errorf("%q without a token: %d, want %d", tt.web, resp.StatusCode, tt.without)
		}
		if resp, _ := a.request("GET", "/metrics", http.Header{"Authorization": {"Bearer secret"}}); resp.StatusCode != tt.with {
			t.Errorf("%q with a token: %d, want %d", tt.web, resp.StatusCode, tt.with)
		}
	}
	a := startAgent(t, someJobs, "  headers: {X-Extra: yes, content-type: text/evil}\n")
	resp, _ := a.request("GET", "/metrics", nil)
	assert.Equal(t, "yes", resp.Header.Get("X-Extra"), "X-Extra")
	assert.Len(t, resp.Header.Values("Content-Type"), 1, "Content-Type")
	assert.NotEqual(t, "text/evil", resp.Header.Get("Content-Type"), "web.headers should not replace the Content-Type")
}

func TestMetricsSurviveReloadsAndForgetJobs(t *testing.T) {
	a := startAgent(t, countedJobs, "")
	ctx := t.Context()
	for _, job := range []string{"zeta", "alpha", "long"} {
		if err := a.client.Start(ctx, job); err != nil {
			t.Fatal(err)
		}
	}
	testutil.Await(t, "two have ended", func() bool {
		p := a.scrape()
		return p[`yacron2_job_runs_total{job_name="zeta",status="success"}`] == "1" && p[`yacron2_job_runs_total{job_name="alpha",status="failure"}`] == "1"
	})
	without := func(names ...string) string {
		var kept []string
		for _, job := range strings.SplitAfter(strings.TrimPrefix(countedJobs, "\njobs:\n"), "\n  - ") {
			if name := strings.TrimPrefix(strings.Split(job, "\n")[0], "name: "); !slices.Contains(names, strings.TrimPrefix(name, "  - name: ")) {
				kept = append(kept, strings.TrimSuffix(job, "\n  - "))
			}
		}
		for i, job := range kept {
			kept[i] = "  - " + strings.TrimPrefix(job, "  - ")
		}
		return "jobs:\n" + strings.Join(kept, "\n") + "\n"
	}
	a.write("jobs.yaml", without("alpha", "long"))
	if err := a.Reload(ctx); err != nil {
		t.Fatal(err)
	}
	// The file watch may have read the files as well.
	p := a.scrape()
	p.expect(t, map[string]string{
		`yacron2_job_runs_total{job_name="zeta",status="success"}`:   "1",
		`yacron2_job_runs_total{job_name="alpha",status="failure"}`:  "absent",
		`yacron2_job_enabled{job_name="alpha"}`:                      "absent",
		`yacron2_job_runs_total{job_name="long",status="cancelled"}`: "0", // it runs still
		`yacron2_job_enabled{job_name="long"}`:                       "absent",
		`yacron2_config_reloads_total{result="success"}`:             strconv.Itoa(a.loaded.Load().Reloads),
		`yacron2_config_last_reload_successful`:                      "1",
	})
	// A file with errors changes only the gauges that report it.
	good := p.number(t, "yacron2_config_last_reload_success_timestamp_seconds")
	a.write("jobs.yaml", "jobs: 5\n")
	if err := a.Reload(ctx); err == nil {
		t.Fatal("a broken file was taken")
	}
	a.scrape().expect(t, map[string]string{
		`yacron2_config_last_reload_successful`:                    "0",
		`yacron2_config_reloads_total{result="failure"}`:           strconv.Itoa(a.loaded.Load().Failures),
		`yacron2_job_runs_total{job_name="zeta",status="success"}`: "1",
	})
	if now := a.scrape().number(t, "yacron2_config_last_reload_success_timestamp_seconds"); now != good {
		t.Errorf("last success %v, before the failure %v", now, good)
	}
	if err := a.client.Cancel(ctx, "long"); err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "the removed job's run is counted", func() bool {
		return a.scrape()[`yacron2_job_runs_total{job_name="long",status="cancelled"}`] == "1"
	})
	// New bounds reset only the histograms. The removed job disappears.
	a.write("jobs.yaml", without("long"))
	a.write("web.yaml", "web:\n  listen:\n    - unix://"+a.socket+"\n  metrics: {durationBuckets: [0.5, 120]}\n")
	if err := a.Reload(ctx); err != nil {
		t.Fatal(err)
	}
	a.scrape().expect(t, map[string]string{
		`yacron2_job_runs_total{job_name="long",status="cancelled"}`:      "absent",
		`yacron2_job_runs_total{job_name="zeta",status="success"}`:        "1",
		`yacron2_job_duration_seconds_count{job_name="zeta"}`:             "0",
		`yacron2_job_duration_seconds_bucket{job_name="zeta",le="0.5"}`:   "0",
		`yacron2_job_duration_seconds_bucket{job_name="zeta",le="120.0"}`: "0",
		`yacron2_job_duration_seconds_bucket{job_name="zeta",le="5.0"}`:   "absent",
		`yacron2_job_runs_total{job_name="alpha",status="failure"}`:       "0", // it is back, and new
		`yacron2_job_last_failure_timestamp_seconds{job_name="alpha"}`:    "absent",
		`yacron2_job_last_run_exit_code{job_name="alpha"}`:                "3", // from the history
	})
}

func TestMetricsRecallWhatOutlivedTheAgent(t *testing.T) {
	a := startAgent(t, "dataDir: "+t.TempDir()+countedJobs, "")
	if err := a.client.Start(t.Context(), "zeta"); err != nil {
		t.Fatal(err)
	}
	const success = `yacron2_job_last_success_timestamp_seconds{job_name="zeta"}`
	testutil.Await(t, "it has ended", func() bool { return a.scrape()[success] != "" })
	before := a.scrape()[success]
	a.startAgain()
	a.scrape().expect(t, map[string]string{success: before, `yacron2_job_runs_total{job_name="zeta",status="success"}`: "0"})
	for i := range history.DefaultLimits().RunsPerJob {
		if err := a.history.AddRun(history.Run{ID: fmt.Sprint(i), Job: "zeta", Node: a.node(), Outcome: history.Failure, FinishedAt: time.Now()}); err != nil {
			t.Fatal(err)
		}
	}
	a.startAgain()
	a.scrape().expect(t, map[string]string{success: before})
}

func TestMetricsOfTheProcess(t *testing.T) {
	agents := startCluster(t, 3, someJobs, "", func(i int, o *Options) { o.ProcessMetrics = i == 0 })
	awaitLeader(t, agents)
	var text string
	testutil.Await(t, "memberlist counts", func() bool {
		_, text = agents[0].request("GET", "/metrics", nil)
		return strings.Contains(text, "\nmemberlist_")
	})
	problems, err := promlint.New(bytes.NewBufferString(text)).Lint()
	if err != nil || len(problems) > 0 {
		t.Errorf("lint: %v, %v", problems, err)
	}
	if _, other := agents[1].request("GET", "/metrics", nil); strings.Contains(other, "\nmemberlist_") {
		t.Error("another agent shows them too")
	}
}

func TestReloadMetricShowsFailuresOutsideTheFiles(t *testing.T) {
	t.Parallel()
	a := startAgent(t, "jobs: []\n", "")
	a.write("jobs.yaml", "apply: {signers: signers}\n")
	if err := a.Reload(t.Context()); !errors.Is(err, errApplyNeedsDataDir) {
		t.Fatalf("reload: %v", err)
	}
	if got := a.scrape().number(t, "yacron2_config_last_reload_successful"); got != 0 {
		t.Errorf("the metric is %v after a failed reload", got)
	}
}
