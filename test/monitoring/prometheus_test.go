package monitoring

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// prometheus is a Prometheus server with the example configuration and shorter intervals.
type prometheus struct {
	tb  testing.TB
	url string
}

// startPrometheus scrapes the nodes and evaluates the rules each second. It ends with the
// test.
func startPrometheus(tb testing.TB, nodes []*testcluster.Node) *prometheus {
	tb.Helper()
	path := program(tb, "prometheus")
	dir := tb.TempDir()
	var targets []string
	for _, n := range nodes {
		targets = append(targets, fmt.Sprintf("%q", target(n)))
	}
	config := strings.Replace(read(tb, "prometheus.yml"), `"127.0.0.1:8080", "127.0.0.1:8081", "127.0.0.1:8082"`, strings.Join(targets, ", "), 1)
	config = strings.ReplaceAll(config, "15s", "1s")
	for name, text := range map[string]string{
		"prometheus.yml": config,
		// The promtool tests cover the "for" durations.
		"yacron2.rules.yml": regexp.MustCompile(`for: \w+`).ReplaceAllString(read(tb, "yacron2.rules.yml"), "for: 2s"),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			tb.Fatal(err)
		}
	}
	address := fmt.Sprintf("127.0.0.1:%d", testcluster.FreePorts(tb, 1)[0])
	p := &prometheus{tb: tb, url: "http://" + address}
	logFile := filepath.Join(dir, "log")
	cmd := exec.Command(path, "--config.file="+filepath.Join(dir, "prometheus.yml"), "--storage.tsdb.path="+filepath.Join(dir, "data"),
		"--web.listen-address="+address, "--log.level=warn")
	cmd.SysProcAttr = testcluster.ProcessAttributes()
	run, err := testcluster.Launch(cmd, logFile, nil)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		if <-run.Exited; !cmd.ProcessState.Success() {
			tb.Errorf("prometheus: %v", cmd.ProcessState)
		}
		text, _ := os.ReadFile(logFile)
		if strings.Contains(string(text), "level=error") {
			tb.Error("prometheus has logged an error")
		}
		if tb.Failed() {
			tb.Logf("log of prometheus:\n%s", text)
		}
	})
	return p
}

// get decodes the data of a Prometheus API response.
func (p *prometheus) get(path string, into any) error {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, p.url+path, nil)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	var answer struct {
		Status, Error string
		Data          json.RawMessage
	}
	if err := json.Unmarshal(body, &answer); err != nil {
		return fmt.Errorf("%s: %s: %w", path, resp.Status, err)
	}
	if answer.Status != "success" {
		return fmt.Errorf("%s: %s", path, answer.Error)
	}
	return json.Unmarshal(answer.Data, into)
}

// query returns how many series an expression has now.
func (p *prometheus) query(expr string) (int, error) {
	var answer struct{ Result []json.RawMessage }
	err := p.get("/api/v1/query?query="+url.QueryEscape(expr), &answer)
	return len(answer.Result), err
}

// firing returns the firing alerts with their instances, nodes or jobs, and the oldest evaluation time of the
// rule groups. If an alert has the label kind, its name is NAME/KIND, or NAME/KIND/CODE if it also has a code.
func (p *prometheus) firing() (alerts map[string][]string, evaluated time.Time, err error) {
	var answer struct {
		Groups []struct {
			LastEvaluation time.Time
			Rules          []struct {
				Name, Health, LastError string
				Alerts                  []struct {
					State  string
					Labels map[string]string
				}
			}
		}
	}
	if err := p.get("/api/v1/rules", &answer); err != nil {
		return nil, time.Time{}, err
	}
	alerts = map[string][]string{}
	for i, g := range answer.Groups {
		if i == 0 || g.LastEvaluation.Before(evaluated) {
			evaluated = g.LastEvaluation
		}
		for _, r := range g.Rules {
			if r.Health == "err" {
				return nil, evaluated, fmt.Errorf("%s: %s", r.Name, r.LastError)
			}
			for _, a := range r.Alerts {
				if a.State == "firing" {
					name := path.Join(r.Name, a.Labels["kind"], a.Labels["code"])
					alerts[name] = append(alerts[name], path.Join(a.Labels["instance"], a.Labels["node_name"], a.Labels["job_name"]))
					slices.Sort(alerts[name])
				}
			}
		}
	}
	return alerts, evaluated, nil
}

// settle waits until the alerts in want, and no others except those in either, have fired for long enough to
// trigger any alert. The time starts again after a difference: one scrape that takes over a second resolves alerts.
func (p *prometheus) settle(what string, want map[string][]string, either ...string) {
	p.tb.Helper()
	differs := func(alerts map[string][]string) error {
		alerts = maps.Clone(alerts)
		for _, name := range either {
			delete(alerts, name)
		}
		for name, instances := range want {
			if !slices.Equal(alerts[name], instances) {
				return fmt.Errorf("%s fires for %q, want %q; all: %v", name, alerts[name], instances, alerts)
			}
			delete(alerts, name)
		}
		if len(alerts) > 0 {
			return fmt.Errorf("unexpected alerts: %v", alerts)
		}
		return nil
	}
	var since time.Time // zero while the alerts differ
	testcluster.EventuallyWithin(p.tb, 2*testcluster.Patience, what, func() error {
		alerts, evaluated, err := p.firing()
		if err := errors.Join(err, differs(alerts)); err != nil {
			since = time.Time{}
			return err
		}
		// Longer than the "for" duration of the alerts.
		if since = cmp.Or(since, time.Now()); evaluated.Before(since.Add(3 * time.Second)) {
			return fmt.Errorf("as wanted only since %s", since)
		}
		return nil
	})
}

// seesFailures waits until Prometheus has scraped a new failure from n agents. A restarted agent has
// no failure at first, which resolves the alerts for a while.
func (p *prometheus) seesFailures(n int, since time.Time) {
	p.tb.Helper()
	testcluster.Eventually(p.tb, "failures of each agent", func() error {
		got, err := p.query(fmt.Sprintf(`yacron2_job_last_failure_timestamp_seconds{job_name="bad"} >= %d`, since.Unix()))
		if err == nil && got != n {
			err = fmt.Errorf("%d agents show one, want %d", got, n)
		}
		return err
	})
}

// target returns the address at which Prometheus scrapes a node.
func target(n *testcluster.Node) string { return fmt.Sprintf("127.0.0.1:%d", n.APIPort) }

// instance returns the sorted values of that label for some nodes.
func instance(nodes ...*testcluster.Node) []string {
	var list []string
	for _, n := range nodes {
		list = append(list, target(n))
	}
	slices.Sort(list)
	return list
}

// TestPrometheus scrapes three agents in three states: healthy with a failing job, without a majority, and
// misconfigured as three separate clusters.
func TestPrometheus(t *testing.T) {
	testutil.Long(t, "it waits 40 s for alerts")
	t.Parallel()
	program(t, "prometheus")
	c := testcluster.New(t, testcluster.Options{Jobs: jobs})
	a, b, d := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	c.Start()
	c.AwaitAgreement("yacron-a")
	p := startPrometheus(t, c.Nodes)
	// These always fire, because one job fails.
	always := func(more map[string][]string) map[string][]string {
		all := map[string][]string{
			"Yacron2JobFailed": {"bad"}, "Yacron2JobFailing": {"bad"},
			"Yacron2Problem/failing": {"yacron-a/bad", "yacron-b/bad", "yacron-c/bad"},
		}
		maps.Copy(all, more)
		return all
	}
	// These can fire because other tests load the machine.
	either := []string{"Yacron2FiringsLate", "Yacron2FiringsMissed", "Yacron2Problem/missed"}

	p.settle("a healthy cluster", always(nil), either...)

	b.Kill()
	d.Kill()
	p.settle("no majority", always(map[string][]string{
		"Yacron2NoQuorum": instance(a), "Yacron2AgentDown": instance(b, d), "Yacron2NoLeader": {""}, "Yacron2PeerAway": instance(a),
		"Yacron2Problem/trouble/member-missing": {"yacron-b", "yacron-c"}, "Yacron2Problem/trouble/no-quorum": {""},
	}), either...)
	missFirings(t, a)
	testcluster.Eventually(t, "a missed firing", func() error {
		alerts, _, err := p.firing()
		if err == nil && !slices.Contains(alerts["Yacron2FiringsMissed"], "bad") {
			err = fmt.Errorf("firings are missed of %q", alerts["Yacron2FiringsMissed"])
		}
		return err
	})
	t.Run("selectors", func(t *testing.T) { p.selectors(t) })

	a.Kill()
	peers := map[*testcluster.Node][]string{}
	for _, n := range c.Nodes {
		peers[n], n.Peers = n.Peers, nil
		n.WriteConfig()
	}
	started := time.Now()
	c.Start()
	p.seesFailures(len(c.Nodes), started)
	p.settle("three leaders", always(map[string][]string{"Yacron2SplitBrain": {""}}), either...)

	c.Kill()
	for _, n := range c.Nodes {
		n.Peers = peers[n]
		n.WriteConfig()
	}
	started = time.Now()
	c.Start()
	c.AwaitAgreement("yacron-a")
	p.seesFailures(len(c.Nodes), started)
	p.settle("one cluster again", always(nil), either...)
}

// selectors checks that each selector of the rules and the dashboard has matched a series, except those for
// other kinds of cluster.
func (p *prometheus) selectors(t *testing.T) {
	for where, expr := range queries(t) {
		if _, err := p.query(strings.NewReplacer(`$job_name`, `.*`, `$job`, `.*`, `$__rate_interval`, `1m`).Replace(expr)); err != nil {
			t.Errorf("the query of %s failed: %v", where, err)
		}
		for _, s := range selectors(expr) {
			if strings.Contains(s, `backend!="gossip"`) {
				continue // a store
			}
			n, err := p.query("last_over_time(" + s + "[1h])")
			if err != nil || n == 0 {
				t.Errorf("%s chooses %s: %d series, %v", where, s, n, err)
			}
		}
	}
}
