package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// hookVariable holds the URL of the webhook, which names the sender. The job files stay the same on all nodes.
const hookVariable = "CHAOS_WEBHOOK"

// hook returns the configuration of a hook that sends a judge.Report.
func hook() object {
	return webhookWith(object{"fromEnvVar": hookVariable}, "report_id hook name firing run_id fail_reason lost trouble recovered")
}

// webhookWith returns the configuration of a hook that sends some template variables as a JSON object.
func webhookWith(url object, variables string) object {
	var fields []string
	for name := range strings.FieldsSeq(variables) {
		fields = append(fields, fmt.Sprintf(`"%s": {{ %[1]s|default(none)|tojson }}`, name))
	}
	return object{"report": object{"webhook": object{"url": url, "body": "{" + strings.Join(fields, ", ") + "}"}}}
}

// serveWebhook starts the webhook where a node can always reach it, and returns its URL.
func (r *run) serveWebhook(n *testcluster.Node) string {
	mux := http.NewServeMux()
	mux.HandleFunc("/{node}", r.receiveReport)
	server := httptest.NewUnstartedServer(mux)
	if r.setup.packets {
		r.must(server.Listener.Close())
		server.Listener = r.net.Listen(n.NodeName)
	}
	server.Start()
	r.t.Cleanup(server.Close)
	return server.URL + "/" + n.NodeName
}

// receiveReport is the receiver of the hooks. It mends the broken job when that is reported as late.
func (r *run) receiveReport(_ http.ResponseWriter, request *http.Request) {
	var m judge.Report
	if err := json.NewDecoder(request.Body).Decode(&m); err != nil {
		return // the sender was killed; a malformed report counts as missing
	}
	r.withEvidence(func(e *judge.Evidence) {
		m.At, m.Sender, m.Job = now(), request.PathValue("node"), firstName(m.Job)
		e.Reports = append(e.Reports, m)
	})
	if m.Hook == "onLate" && m.Job == brokenJob {
		if err := os.WriteFile(r.file(mendedFile), nil, 0o600); err != nil {
			r.t.Error(err)
		}
	}
}

// watchHistory collects records before newer ones displace them, or a node loses its disk.
func (r *run) watchHistory() {
	const interval = 10 * time.Second
	r.every(interval, func() {
		for _, n := range r.up(r.setup.Nodes) {
			r.collect(n, false)
		}
		for _, n := range r.up(r.setup.Nodes) {
			r.collectSkips(n, now().Add(-2*interval), now())
		}
	})
}

// collect adds a node's history of the cluster to the evidence, as far as the node answers. A confined worker shows
// only its own records.
func (r *run) collect(n *testcluster.Node, final bool) {
	answers := map[string]api.Runs{}
	for _, j := range r.jobs {
		client := n.Client.AllNodes()
		switch {
		case n.Confined && !j.selectsWorker(n.NodeName): // It would answer "ask a voter".
			continue
		case n.Confined:
			client = n.Client
		case j.Local:
			client = client.OnNode(j.Nodes[0])
		}
		ctx, cancel := context.WithTimeout(r.ctx, 5*time.Second)
		if j.Splay > 0 {
			r.collectDelay(ctx, n)
		}
		answer, err := client.Runs(ctx, r.nameOn(n, j.Name))
		cancel()
		if err != nil {
			return
		}
		for i, record := range answer.Runs {
			answer.Runs[i].Node = r.setup.nodeOf(record.Node)
		}
		for i, record := range answer.Missed {
			answer.Missed[i].Node = r.setup.nodeOf(record.Node)
			if n.Confined { // A node's own misses do not name it.
				answer.Missed[i].Node = n.NodeName
			}
		}
		answers[j.Name] = answer
	}
	r.withEvidence(func(e *judge.Evidence) {
		if final && e.Final[n.NodeName] == nil {
			e.Final[n.NodeName] = map[string]judge.Records{}
		}
		for job, answer := range answers {
			e.Shown[job] = judge.Records{
				Runs:   merge(e.Shown[job].Runs, answer.Runs, func(r api.Run) string { return r.ID + r.Outcome + r.Firing.String() }),
				Missed: merge(e.Shown[job].Missed, answer.Missed, func(m api.Missed) string { return m.Node + m.Code + m.First.String() + m.Firing.String() + m.Reason }),
			}
			// Runs of earlier answers stay, or a difference between nodes would leave the history with time. All answers after
			// the first final one count: on a busy machine, a run can come and go while the evidence is judged once.
			if records, known := e.Final[n.NodeName][job]; known || final {
				records.Runs = merge(records.Runs, answer.Runs, func(r api.Run) string { return r.ID + r.Firing.String() })
				if final {
					records.Missed = answer.Missed
				}
				e.Final[n.NodeName][job] = records
			}
		}
	})
}

// collectDelay adds the delay of the job with splay on a node, if that answers.
func (r *run) collectDelay(ctx context.Context, n *testcluster.Node) {
	if shown, err := n.Client.Job(ctx, splayedJob); err == nil {
		r.withEvidence(func(e *judge.Evidence) { e.Delays[n.NodeName] = time.Duration(shown.Delay) * time.Second })
	}
}

// collectDisplaced reads from a node's archive the results that the checker has not seen. The checker polls only the newest
// records of each job, and newer runs may have filled that list while the node was down.
func (r *run) collectDisplaced(n *testcluster.Node) {
	seen := r.snapshot()
	ctx, cancel := context.WithTimeout(r.ctx, 10*time.Second)
	defer cancel()
	for _, p := range seen.Runs {
		shown, watched := seen.Shown[p.Job]
		if !watched || p.Node != n.NodeName || p.Start.Before(seen.From) || p.Start.After(seen.To) || shown.HasResult(p.ID) {
			continue
		}
		if record, err := n.Client.RunRecord(ctx, r.nameOn(n, p.Job), p.ID); err == nil && record.Run != nil {
			r.addArchived(p.Job, *record.Run)
		}
	}

	// A run can be lost before its process has written to the journal.
	lost, _ := n.Client.QueryRuns(ctx, api.RunQuery{Node: n.NodeName, Status: []string{api.OutcomeLost}, From: seen.From, To: seen.To, Limit: 1000})
	for _, record := range lost.Runs {
		r.addArchived(firstName(record.Job), *record.Run)
	}
}

// addArchived adds a record from the archive to the evidence, unless its job is not watched or it tells nothing new.
func (r *run) addArchived(job string, record api.Run) {
	record.Node = r.setup.nodeOf(record.Node)
	r.withEvidence(func(e *judge.Evidence) {
		shown, watched := e.Shown[job]
		if watched && !shown.HasResult(record.ID) && !slices.Contains(shown.Outcomes(record.ID), record.Outcome) {
			r.t.Logf("run %s of %s is only in the archive", record.ID, job)
			e.Shown[job] = judge.Records{Runs: append(shown.Runs, record), Missed: shown.Missed}
		}
	})
}

// audit adds a node's own audit of the judged firings to the evidence.
func (r *run) audit(n *testcluster.Node) {
	var from, to time.Time
	r.withEvidence(func(e *judge.Evidence) { from, to = e.From, e.To })
	ctx, cancel := context.WithTimeout(r.ctx, 30*time.Second)
	defer cancel()
	if result, err := n.Client.Audit(ctx, "", from, to); api.StatusOf(err) != http.StatusNotFound {
		for i, j := range result.Jobs {
			result.Jobs[i].Name = firstName(j.Name)
		}
		r.withEvidence(func(e *judge.Evidence) { e.Audits[n.NodeName] = result }) // after an error it is empty, which is a finding
	}
}

// collectProblems keeps those problems of a node that it has shown each time.
func (r *run) collectProblems(n *testcluster.Node) {
	ctx, cancel := context.WithTimeout(r.ctx, 10*time.Second)
	defer cancel()
	open, err := n.Client.Problems(ctx)
	if err != nil {
		open = []api.OpenProblem{{Kind: api.KindTrouble, Cause: "it does not list its problems: " + err.Error()}}
	}
	for _, p := range open {
		if p.Code == api.CodeUndone {
			r.dismissUndone(ctx, n, p.Job)
		}
	}
	r.withEvidence(func(e *judge.Evidence) {
		before := e.StillOpen[n.NodeName]
		isNew := func(p api.OpenProblem) bool {
			return !slices.ContainsFunc(before, func(old api.OpenProblem) bool { return old.Key == p.Key })
		}
		switch {
		case !r.listedProblems[n.NodeName]:
			e.StillOpen[n.NodeName] = open
			r.listedProblems[n.NodeName] = err == nil
		case err == nil:
			e.StillOpen[n.NodeName] = slices.DeleteFunc(open, isNew)
		}
	})
}

// merge returns the old values whose keys are not among the fresh ones, followed by those.
func merge[T any](old, fresh []T, key func(T) string) []T {
	keys := map[string]bool{}
	for _, v := range fresh {
		keys[key(v)] = true
	}
	return append(slices.DeleteFunc(old, func(v T) bool { return keys[key(v)] }), fresh...)
}

const evidenceFile = "evidence.json"

// keep copies the evidence, the journal, and each node's log and configuration into a new directory.
func (r *run) keep(e *judge.Evidence, findings []judge.Finding) string {
	dir, err := os.MkdirTemp("", "yacron2-chaos-"+r.setup.Name+"-")
	r.must(err)
	write := func(name, content string) { r.must(os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600)) }
	write(evidenceFile, toJSON(e))
	write("faults.txt", timeline(e))
	var lines strings.Builder
	for _, f := range findings {
		fmt.Fprintln(&lines, f)
	}
	write("findings.txt", lines.String())
	journal, err := os.ReadFile(r.file(journalFile))
	r.must(err)
	write(journalFile, string(journal))
	for _, n := range r.cluster.Nodes {
		write(n.NodeName+".log", n.Log())
		r.must(os.CopyFS(filepath.Join(dir, n.NodeName+".config"), os.DirFS(r.file(filepath.Join(n.NodeName, "config")))))
	}
	return dir
}

// timeline lists the faults and pauses in the order of their start.
func timeline(e *judge.Evidence) string {
	const layout = "15:04:05.000"
	var lines []string
	for _, f := range e.Faults {
		detail := f.Job
		if f.Shift != 0 {
			detail = f.Shift.String()
		}
		if f.Links != nil {
			detail = fmt.Sprintf("links %v, delay %v, reset %t", f.Links, f.Delay, f.Resets)
		}
		lines = append(lines, fmt.Sprintf("%s to %s %s %v %s\n", f.From.Format(layout), f.To.Format(layout), f.Kind, f.Nodes, detail))
	}
	for _, q := range e.Requests {
		if q.Action == judge.Pause || q.Action == judge.Resume {
			lines = append(lines, fmt.Sprintf("%s to %s   %s job %s at %s %s\n", q.Sent.Format(layout), q.Done.Add(q.Length).Format(layout), q.Action, q.Job, q.Node, q.Error))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}
