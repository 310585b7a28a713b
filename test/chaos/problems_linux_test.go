package chaos

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// This file has the jobs, faults and receiver with which onProblem is checked.

const (
	minGrace = 10 * time.Second
	// stuckTime allows for the next firing, its grace period and the message.
	stuckTime = 3*minGrace + judge.ReportLimit

	hangingJob   = "hanging"
	retryingStep = "retrying"

	// teamRoute is the route of hangingJob. Its URL has the name as the query.
	teamRoute = "team"
	// silenceTime ends after the message about retryingStep would be due, and while the step is still stuck.
	silenceTime = 90 * time.Second

	stuckFile    = "stuck-"    // followed by the name of a job
	stoppingFile = "stopping-" // followed by the name of a node, whose agent waits for its jobs
	secretDir    = "secret-"   // followed by the name of a node; the directory contains the URLs of the receivers

	// problemsAddress is where the receiver of onProblem listens if each node has its own network.
	problemsAddress = "127.0.0.1:990"
	// noAnswer is the status of a receiver that lets its requests time out.
	noAnswer = -1
)

// withProblems turns onProblem on, if a run is long enough for a job to be stuck.
func (s setup) withProblems(duration time.Duration) setup {
	if duration >= longestRun && s.Rules == nil {
		s.MinGrace = minGrace
	}
	return s
}

// stuckJobs returns the jobs that can get stuck. Other faults often make the hanging job fail or miss a firing, which is
// reported as such. The step always has a retry ahead, so it is reported only for being overdue.
func stuckJobs() []job {
	const isStuck = "[ -e " + stuckFile + "$YACRON2_JOB_NAME ]"
	return []job{
		{
			Job:    judge.Job{Name: hangingJob, Period: 4 * time.Second, Forbid: true},
			script: "while " + isStuck + "; do [ ! -e " + stoppingFile + "$" + nodeVariable + " ] || { code=1; break; }; sleep 1; done",
		},
		{Job: judge.Job{Name: "feed", Period: 6 * time.Second, OnMissed: judge.RunAll}},
		{Job: judge.Job{Name: retryingStep, After: []string{"feed"}, Retries: judge.Forever}, script: "! " + isStuck + " || code=1"},
	}
}

// problemFaults returns stuck jobs and faults of the delivery, independent of the other faults so that they overlap.
func (p planner) problemFaults(duration time.Duration) []step {
	if p.setup.MinGrace == 0 {
		return nil
	}
	steps := []step{
		{at: p.between(0, 15), length: stuckTime, fault: judge.Stuck, job: hangingJob},
		{at: p.between(0, 15), length: stuckTime, fault: judge.Stuck, job: retryingStep},
		{at: p.between(10, 50), length: p.between(30, 130), fault: judge.NoSecret},
	}
	statuses := []int{http.StatusInternalServerError, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusTooManyRequests, noAnswer}
	for at := p.between(20, 50); at < duration; at += p.between(30, 70) {
		length := min(p.between(5, 25), duration-at)
		steps = append(steps, step{at: at, length: length, fault: judge.WebhookError, status: statuses[p.IntN(len(statuses))]})
		at += length
	}
	return steps
}

// serveProblems starts the receiver of onProblem where a node can always reach it, and returns its URL. All nodes get the
// same URL, because different secrets would be a problem.
func (r *run) serveProblems(n *testcluster.Node) string {
	if r.problemsURL != "" && !r.setup.packets {
		return r.problemsURL
	}
	server := httptest.NewUnstartedServer(http.HandlerFunc(r.receiveProblems))
	if r.setup.packets {
		r.must(server.Listener.Close())
		server.Listener = r.net.ListenAt(n.NodeName, problemsAddress)
	}
	server.Start()
	r.t.Cleanup(server.Close)
	r.problemsURL = server.URL
	return server.URL
}

// configureProblems gives a node onProblem.
func (r *run) configureProblems(n *testcluster.Node) {
	webhook := r.serveProblems(n)
	settings := object{"health": object{"minGrace": r.setup.MinGrace.String()}}
	if !n.Confined {
		route := r.problemReceiver(n, webhook, teamRoute)
		route["name"] = teamRoute
		route["jobs"] = []string{hangingJob}
		section := r.problemReceiver(n, webhook, "")
		section["routes"] = []object{route}
		settings["onProblem"] = section
		r.withEvidence(func(e *judge.Evidence) { e.Routes = map[string]string{hangingJob: teamRoute} })
	}
	n.WriteFile("problems.yaml", toJSON(settings))
}

// problemReceiver stores the URL of a route among the secrets of a node, and returns the route's report section.
func (r *run) problemReceiver(n *testcluster.Node, webhook, route string) object {
	secret := filepath.Join(r.file(secretDir+n.NodeName), "url-"+route)
	r.must(os.MkdirAll(filepath.Dir(secret), 0o700))
	r.must(os.WriteFile(secret, []byte(webhook+"/?"+route), 0o600))
	return webhookWith(object{"fromFile": secret}, "report_id recovered problems node")
}

// silenceRetryingStep creates a silence before the faults begin, and waits until all senders know of it.
func (r *run) silenceRetryingStep() {
	nodes := r.operable(r.setup.Nodes)
	result, err := nodes[0].Client.Silence(r.ctx, api.SilenceRequest{Match: retryingStep, Seconds: new(silenceTime.Seconds())})
	r.must(err)
	for _, n := range nodes {
		testcluster.Eventually(r.t, "the silence on "+n.NodeName, func() error {
			silences, err := n.Client.Silences(r.ctx)
			return errors.Join(err, testcluster.Expect("silences", len(silences), 1))
		})
	}
	r.withEvidence(func(e *judge.Evidence) {
		e.Silence = judge.Silence{Job: retryingStep, From: now(), Until: result.Silence.Until.Time}
	})
}

// receiveProblems is the receiver of onProblem.
func (r *run) receiveProblems(w http.ResponseWriter, request *http.Request) {
	body, err := io.ReadAll(request.Body)
	if err != nil {
		return // the sender was killed
	}
	var m struct {
		judge.Message
		Agent string `json:"node"`
	}
	if err := json.Unmarshal(body, &m); err != nil {
		r.problem("a message of onProblem is malformed: %v: %s", err, body)
	}
	switch status := int(r.webhookStatus.Load()); status {
	case 0:
		r.withEvidence(func(e *judge.Evidence) {
			m.At, m.Sender = now(), r.nodeOfAgent(m.Agent)
			m.Route = request.URL.RawQuery
			e.Messages = append(e.Messages, m.Message)
		})
	case noAnswer:
		<-request.Context().Done()
	default:
		w.WriteHeader(status)
	}
}

// nodeOfAgent is the inverse of agentName. The name of a single agent may be that of the machine.
func (r *run) nodeOfAgent(agent string) string {
	for _, node := range r.setup.Nodes {
		if agent == node || strings.HasPrefix(agent, node+"-") {
			return node
		}
	}
	if !r.setup.single() {
		return agent
	}
	return r.setup.Nodes[0]
}

// removeSecret takes the URLs away from the node that has sent the newest message, or else from the first node.
func (r *run) removeSecret(s step) {
	s.nodes = r.setup.Nodes[:1]
	r.withEvidence(func(e *judge.Evidence) {
		if len(e.Messages) > 0 {
			s.nodes = []string{e.Messages[len(e.Messages)-1].Sender}
		}
	})
	secret := r.file(secretDir + s.nodes[0])
	r.during(s, func() func() {
		r.must(os.Rename(secret, secret+".away"))
		return func() { r.must(os.Rename(secret+".away", secret)) }
	})
}

// awaitFirstSuccesses waits until the jobs that will get stuck have succeeded. Until then, their grace period is a day.
func (r *run) awaitFirstSuccesses() {
	for _, j := range stuckJobs() {
		testcluster.Eventually(r.t, "a success of "+j.Name, func() error {
			isSuccess := func(m judge.Report) bool { return m.Job == j.Name && m.Hook == "onSuccess" }
			return testcluster.Expect("reported", slices.ContainsFunc(r.snapshot().Reports, isSuccess), true)
		})
	}
}

// stick keeps a job from succeeding until its gap is long enough to be judged, and has been reported. Without a message,
// the job stays stuck for as long again, because the other faults extend the time that a message may take.
func (r *run) stick(s step) {
	from, unmark := now(), r.mark(stuckFile+s.job)
	var look func()
	look = func() {
		if now().Before(from.Add(2*s.length)) && !r.hasReportedGap(s.job) {
			r.schedule(now().Add(5*time.Second), look)
			return
		}
		undoing := now()
		unmark()
		r.withEvidence(func(e *judge.Evidence) {
			e.Faults = append(e.Faults, judge.Fault{Kind: judge.Stuck, Job: s.job, From: from, Undoing: undoing, To: now()})
		})
	}
	r.schedule(from.Add(s.length), look)
}

func (r *run) hasReportedGap(job string) bool {
	e := r.snapshot()
	e.To = now()
	return slices.ContainsFunc(e.LongGaps(), func(g judge.Gap) bool {
		_, reported := e.ReportOf(g)
		return g.Job == job && reported
	})
}

// mark creates a file that the jobs look for, and returns the function that removes it.
func (r *run) mark(name string) (remove func()) {
	r.must(os.WriteFile(r.file(name), nil, 0o600))
	return func() { r.must(os.Remove(r.file(name))) }
}

// logGaps says how each long gap was reported. A run with onProblem fails if its rule had nothing to judge.
func logGaps(t *testing.T, e *judge.Evidence) {
	gaps := e.LongGaps()
	if e.Setup.MinGrace > 0 && len(gaps) == 0 {
		t.Error("no job was overdue for long enough to need a message")
	}
	for _, g := range gaps {
		if p, reported := e.ReportOf(g); reported {
			t.Logf("job %s was overdue for %v, and was reported with the code %s", g.Job, g.To.Sub(g.From).Round(time.Second), p.Code)
		}
	}
}
