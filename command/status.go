package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/tlscheck"
	"github.com/yacron2/yacron2/api"
)

// exitTrouble is the exit code of status if the cluster or the agent is in trouble.
const exitTrouble = 3

// statusTimeout is when an agent that does not answer counts as trouble. Monitors do not wait much longer.
const statusTimeout = 20 * time.Second

func statusCommand(c *command) action {
	c.describe("Show whether everything is all right", "[options]", `
Shows the quorum, the nodes, the jobs that are failing, missed or overdue on any
node, pauses, waiting approvals and certificates. For the connected node, it also
shows the disk, lost reports, and crontabs or settings that are not in effect.
Pauses, approvals and drained nodes are not problems. For an EveryNode job,
other nodes count only with failures among its last 50 runs. With a lease
backend, a failed reload is shown only by its own node.

Exit codes: 0 all is well, 1 jobs have problems, 3 the cluster or the agent is
in trouble or can't be asked, 2 invalid usage.`)
	c.formatFlag()
	return func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, statusTimeout)
		defer cancel()
		s, err := fetchStatus(ctx, c.Env, c.client)
		if err != nil {
			f := c.explain(err)
			if f.code = exitTrouble; c.format == formatJSON {
				_ = c.json(overall{State: stateTrouble, Troubles: []string{f.text}}, "  ") // the failure is printed too
			}
			return f
		}
		return cmp.Or[error](c.show(s, nil, func() { c.printStatus(s) }), exitCode(map[string]int{stateJobs: exitFailed, stateTrouble: exitTrouble}[s.State]))
	}
}

// The values of overall.State.
const (
	stateOK      = "ok"
	stateJobs    = "job-problems"
	stateTrouble = "trouble"
)

// overall is the JSON output of status.
type overall struct {
	State    string   `json:"state"`
	Troubles []string `json:"troubles,omitempty"` // of the cluster and the agent, with what to do

	Jobs      int       `json:"jobs"`
	Running   int       `json:"running"`
	Failing   []jobNote `json:"failing,omitempty"`
	Missed    []jobNote `json:"missed,omitempty"`
	Overdue   []jobNote `json:"overdue,omitempty"`
	Paused    []jobNote `json:"paused,omitempty"`
	Approvals []jobNote `json:"approvals,omitempty"`

	Node    *api.Node    `json:"node,omitempty"` // absent for an agent before 0.3
	Cluster *api.Cluster `json:"cluster,omitempty"`

	stranded string // an unreachable node that holds up a job
}

// jobNote says why status lists a job.
type jobNote struct {
	Job    string `json:"job"`
	Detail string `json:"detail"`
	Chain  bool   `json:"in_chain,omitempty"`

	repair string // the command that continues its round, if it has failed in a chain
}

func fetchStatus(ctx context.Context, e Env, client *api.Client) (*overall, error) {
	cluster, err := client.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	jobs, jobsErr := client.AllNodes().Jobs(ctx)
	if errors.Is(jobsErr, api.ErrNodeOnly) {
		e.hintf("%s: showing only its own jobs", api.ErrNodeOnly)
		jobs, jobsErr = client.Jobs(ctx)
	}
	s := &overall{Cluster: &cluster, Troubles: clusterTroubles(&cluster)}
	node, nodeErr := client.Node(ctx)
	if s.Node = &node; api.StatusOf(nodeErr) == http.StatusNotFound {
		s.Node, nodeErr = nil, nil
	}
	ready, readyErr := client.Ready(ctx)
	loaded, loadedErr := client.AllNodes().ConfigStatus(ctx)
	if err := cmp.Or(jobsErr, nodeErr, readyErr, loadedErr); err != nil {
		return nil, err
	}
	trouble := func(is bool, text string) {
		if is {
			s.Troubles = append(s.Troubles, text)
		}
	}
	trouble(!ready.OK, "The agent is not ready: "+ready.Reason+".")
	trouble(loaded.State == api.ConfigFailed && !cluster.Enabled, // a cluster has it among its troubles
		"The last reload failed, and the previous configuration stays in effect. Run `yacron2 reload` to see the errors.")
	trouble(len(loaded.FailedOn) > 0, "The last reload failed on "+strings.Join(loaded.FailedOn, ", ")+". Run `yacron2 reload` there to see the errors.")
	if d := node.Disk; d != nil {
		trouble(d.Full, "The disk of dataDir is nearly full, so no more output is stored. Free some space, or lower history.maxSize.")
		trouble(d.Error != "", "Records cannot be written: "+d.Error+".")
	}
	trouble(node.LogBlocked, "The agent's log or standard output is blocked, so lines are dropped, and jobs that write there directly hang. Check the program that reads it.")
	for _, cert := range s.certificates() {
		trouble(cert.Expires.Sub(e.Now()) < tlscheck.RenewBefore && (cert.Use != "cluster" || len(cluster.Troubles) == 0), // or it is among them
			"A certificate needs to be renewed: "+expiryText(cert, e.Now())+".")
	}
	s.Troubles = slices.Concat(s.Troubles, ignoredTexts(loaded.Warnings), each(node.Undelivered, undeliveredText))
	s.addJobs(jobs, e.Now())
	switch s.State = stateOK; {
	case len(s.Troubles) > 0:
		s.State = stateTrouble
	case len(s.Failing)+len(s.Missed)+len(s.Overdue) > 0:
		s.State = stateJobs
	}
	return s, nil
}

// ignoredTexts describes the first parts of the configuration that are not in effect.
func ignoredTexts(warnings []api.Problem) (texts []string) {
	for _, w := range warnings {
		if w.Ignored && len(texts) < listedNotes {
			texts = append(texts, "Not in effect: "+cmp.Or(w.File, w.Key)+textIf(w.Line > 0, fmt.Sprint(":", w.Line))+": "+w.Message+prefixed("; ", w.Hint)+".")
		}
	}
	return texts
}

func undeliveredText(u api.Undelivered) string {
	return fmt.Sprintf("The %s report%s was not delivered by %s at %s: %s.%s", u.Hook, prefixed(" of ", u.Job), u.Reporter, instantText(u.At), u.Error,
		textIf(u.Job != "", " After a fix, run `"+shellJoin("yacron2", "report", "test", u.Job)+"`."))
}

// clusterTroubles is advice, and covers the troubles for which that has none.
func clusterTroubles(c *api.Cluster) []string {
	switch list := advice(c); {
	case c.Error != "":
		return []string{"This agent's cluster is not running: " + c.Error + "."}
	case len(list) > 0 || !c.Enabled:
		return list
	case c.Conflict:
		return []string{"Leader jobs do not run: " + strings.Join(conflicts(c), "; ") + "."}
	case c.ElectLeader && c.Distribution != api.Spread && c.Leader == "":
		return []string{"There is no leader, so Leader jobs do not run. An election takes some seconds."}
	case slices.ContainsFunc(c.Peers, func(p api.Peer) bool { return p.Status != api.PeerAgreed && p.Status != api.PeerSelf }):
		return []string{"This node does not agree with all others. Run `yacron2 members` for details."}
	}
	return nil
}

// certificates returns those of the agent, and those that its peers have presented.
func (s *overall) certificates() []api.Certificate {
	list := slices.Clone(s.Cluster.Certificates)
	if s.Node != nil {
		list = slices.Clone(s.Node.Certificates)
	}
	for _, p := range s.Cluster.Peers {
		if p.Status != api.PeerSelf && !p.CertificateExpires.IsZero() {
			list = append(list, api.Certificate{Use: "node " + cmp.Or(string(p.NodeName), p.Host), Expires: p.CertificateExpires})
		}
	}
	return list
}

func expiryText(cert api.Certificate, now time.Time) string {
	name := cmp.Or(map[string]string{"cluster": "this node", "cluster_ca": "the CA", "web": "the API"}[cert.Use], cert.Use)
	if !cert.Expires.After(now) {
		return "that of " + name + " has expired"
	}
	return "that of " + name + " expires in " + leftText(cert.Expires.Sub(now))
}

func (s *overall) addJobs(jobs []api.Job, now time.Time) {
	s.Jobs = len(jobs)
	hasSteps := make(map[string]bool)
	for _, j := range jobs {
		for _, before := range j.After {
			hasSteps[before] = true
		}
	}
	for _, j := range jobs {
		chained := hasSteps[j.Name] || len(j.After) > 0
		add := func(list *[]jobNote, detail string) {
			n := jobNote{Job: j.Name, Detail: detail, Chain: chained}
			if n.Chain {
				n.repair = repairOf(&j)
			}
			*list = append(*list, n)
		}
		if j.Running {
			s.Running++
		}
		if !j.Enabled && j.Missed == nil { // with that, it is disabled because this machine can't run it
			continue
		}
		switch last := j.LastRun; {
		case last != nil && (last.Outcome == api.OutcomeFailure || last.Outcome == api.OutcomeLost || droppedRetry(last) || chained && cancelledInRound(&j)):
			nodes := cmp.Or(strings.Join(j.FailingOn, ", "), last.Node)
			add(&s.Failing, ago(last.FinishedAt.Time, now)+prefixed(" on ", nodes)+prefixed(": ", causeText(last))+prefixed("; retry at ", instantText(last.RetryAt)))
		case len(j.FailingOn) > 0:
			add(&s.Failing, "on "+strings.Join(j.FailingOn, ", ")+prefixed(": ", j.LastError))
		case j.Blocked:
			add(&s.Failing, blockedText+" (onlyIfLastSucceeded)")
		}
		if m := j.Missed; m != nil && (j.Enabled || m.Code == "disabled") {
			add(&s.Missed, firingsText(m.First, m.Firing, m.Count)+": "+m.Reason)
		}
		if len(j.Overdue) > 0 {
			add(&s.Overdue, "beyond its "+strings.Join(j.Overdue, ", "))
		}
		if s.stranded = cmp.Or(s.stranded, cmp.Or(j.WaitsFor...)); len(j.Overdue) == 0 && len(j.WaitsFor) > 0 {
			add(&s.Overdue, cmp.Or(j.Waiting, "its chain waits for a run on "+strings.Join(j.WaitsFor, ", ")+" (unreachable)"))
		}
		if j.Paused != nil {
			add(&s.Paused, pauseText(j.Paused))
		}
		if len(j.Awaiting) > 0 {
			add(&s.Approvals, count(len(j.Awaiting), "round")+", the oldest of "+instantText(j.Awaiting[0]))
		}
	}
}

// droppedRetry reports whether a record stands for a retry that never started, so that the failure before it is final.
func droppedRetry(r *api.Run) bool {
	return r.Outcome == api.OutcomeCancelled && r.Attempt > 1 && r.StartedAt.IsZero()
}

// cancelledInRound reports whether a cancel of a job's last run has made its round fail. An approval with that
// outcome was only skipped.
func cancelledInRound(j *api.Job) bool {
	return j.LastRun.Outcome == api.OutcomeCancelled && !j.LastRun.Firing.IsZero() && j.Command != ""
}

// listedNotes is how many rows of each kind status prints, so that it fits a screen.
const listedNotes = 8

func (c *command) printStatus(s *overall) {
	counts := []string{count(s.Jobs, "job"), fmt.Sprint(s.Running, " running")}
	var rows [][]string
	for _, kind := range []struct {
		name  string
		notes []jobNote
	}{{"failing", s.Failing}, {"missed", s.Missed}, {"overdue", s.Overdue}, {"to approve", s.Approvals}, {"paused", s.Paused}} {
		if len(kind.notes) > 0 {
			counts, rows = append(counts, fmt.Sprint(len(kind.notes), " ", kind.name)), append(rows, noteRows(kind.name, kind.notes)...)
		}
	}
	c.printf("%s\n\n", map[string]string{
		stateOK: "All is well.", stateJobs: "Some jobs have problems.", stateTrouble: "The " + cmp.Or(textIf(s.Cluster.Enabled, "cluster"), "agent") + " is in trouble.",
	}[s.State])
	node := cmp.Or(s.Node, &api.Node{Name: s.Cluster.NodeName})
	head := slices.Concat([][2]string{{"Asked", cmp.Or(node.Name, c.client.Address())}}, clusterRows(s.Cluster), [][2]string{{"Jobs", strings.Join(counts, ", ")}})
	if certs := s.certificates(); len(certs) > 0 {
		first := slices.MinFunc(certs, func(a, b api.Certificate) int { return a.Expires.Compare(b.Expires.Time) })
		head = append(head, [2]string{"Certificates", expiryText(first, c.Now()) + textIf(len(certs) > 1, ", and none earlier")})
	}
	if d := node.Disk; d != nil {
		head = append(head, [2]string{"Disk", fmt.Sprintf("%s free; the history uses %s of %s", bytesText(d.Free), bytesText(d.Used), bytesText(d.Limit))})
	} else if s.Node != nil {
		head = append(head, [2]string{"Disk", "no dataDir: the history ends with the agent"})
	}
	pairs(c.Stdout, head)
	c.printSection([]string{"STATE", "JOB", "DETAIL"}, rows)
	advise(c.Env, s.Troubles)
	if broken := slices.Concat(s.Failing, s.Missed, s.Overdue); len(broken) > 0 {
		c.printf("\nAsk next: %s\n", plain(shellJoin("yacron2", "why", broken[0].Job)))
	}
	if s.stranded != "" && s.Cluster.Lease != nil { // on gossip, the advice covers it
		c.printf("If the node is gone for good: %s\n", plain(shellJoin("yacron2", "cluster", "remove", s.stranded)))
	}
	if i := slices.IndexFunc(s.Failing, func(n jobNote) bool { return n.Chain }); i >= 0 {
		c.printf("Once the cause is fixed: %s\n", plain(s.Failing[i].repair))
	}
}

// repairOf returns the command that continues the round in which a job has failed.
func repairOf(j *api.Job) string {
	switch last := j.LastRun; {
	case last == nil || last.Firing.IsZero() || last.Outcome == api.OutcomeSuccess:
		return inRound(api.Instant{}, "retry", j.Name)
	case j.Command == "":
		return inRound(last.Firing, "approve", j.Name, "-again")
	default: // not -from, which would repeat the job if a retry has succeeded meanwhile
		return inRound(last.Firing, "retry", j.Name)
	}
}

func clusterRows(c *api.Cluster) [][2]string {
	if !c.Enabled {
		return [][2]string{{"Cluster", cmp.Or(textIf(c.Error != "", "not running"), "none")}}
	}
	rows := [][2]string{{"Quorum", quorumText(c)}, {"Leader", leaderText(c)}}
	if c.Lease == nil {
		rows = append(rows, [2]string{"Nodes", strings.Join(each(members(c), func(m member) string {
			return cmp.Or(string(m.Node), string(m.Host)) + textIf(m.Status != api.PeerAgreed && m.Status != api.PeerSelf, " ("+m.Status+")")
		}), ", ")})
	}
	for _, d := range c.Drained {
		rows = append(rows, [2]string{"Drained", drainText(c, d)})
	}
	return rows
}

// noteRows returns table rows for some notes. Jobs with the same detail share one.
func noteRows(state string, notes []jobNote) (rows [][]string) {
	var details []string
	jobs := make(map[string][]string)
	for _, n := range notes {
		if jobs[n.Detail] == nil {
			details = append(details, n.Detail)
		}
		jobs[n.Detail] = append(jobs[n.Detail], n.Job)
	}
	left := len(notes)
	for _, detail := range details[:min(len(details), listedNotes)] {
		rows, left = append(rows, []string{state, namesText(jobs[detail], 2), detail}), left-len(jobs[detail])
	}
	if left > 0 {
		rows = append(rows, []string{state, fmt.Sprint(left, " more"), "-format=json lists all"})
	}
	return rows
}

// bytesText writes a size in the units of the configuration.
func bytesText(n int64) string {
	if n >= 1<<30 {
		return fmt.Sprintf("%.1f GiB", float64(n)/(1<<30))
	}
	return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20))
}
