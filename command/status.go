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

	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/pki"
)

// exitTrouble is the exit code of status if the cluster or the agent is in trouble.
const exitTrouble = 3

// statusTimeout is when an agent that does not answer counts as trouble. Monitors do not wait much longer.
const statusTimeout = 20 * time.Second

func statusCommand(c *command) action {
	c.describe("Show whether everything is all right", "[options]", `
Shows the quorum, the nodes, the jobs that are stopped, failing, missed or
overdue on any node, pauses, waiting approvals and certificates, and the command
that repairs each problem. For the connected node, it also shows the disk, lost
reports, and crontabs or settings that are not in effect.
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

	Jobs       int       `json:"jobs"`
	Running    int       `json:"running"`
	Stopped    []jobNote `json:"stopped,omitempty"`
	Failing    []jobNote `json:"failing,omitempty"`
	Missed     []jobNote `json:"missed,omitempty"`
	Overdue    []jobNote `json:"overdue,omitempty"`
	Paused     []jobNote `json:"paused,omitempty"`
	NodePauses []jobNote `json:"node_pauses,omitempty"` // of jobs that run on another node
	Approvals  []jobNote `json:"approvals,omitempty"`

	Node    *api.Node    `json:"node,omitempty"` // absent for an agent before 0.3
	Cluster *api.Cluster `json:"cluster,omitempty"`
}

// jobNote says why status lists a job.
type jobNote struct {
	Job     string `json:"job"`
	Host    string `json:"host,omitempty"` // as in api.Job
	Detail  string `json:"detail"`
	Chain   bool   `json:"in_chain,omitempty"`
	Command string `json:"command"` // that ends the condition

	repair string // Command with the words before it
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
	if len(s.Troubles) > 0 {
		differences, _ := client.Differences(ctx) // the other advice is of use without it
		if text := lackedJobsAdvice(differences); text != "" {
			s.Troubles = append(s.Troubles, text)
		}
	}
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
		"The last reload failed, and "+httpapi.AfterFailedReload(loaded.SettingsLoaded)+". Run `yacron2 reload` to see the errors.")
	trouble(len(loaded.FailedOn) > 0, "The last reload failed on "+strings.Join(loaded.FailedOn, ", ")+". Run `yacron2 reload` there to see the errors.")
	if d := node.Disk; d != nil {
		trouble(d.Full, "The disk of dataDir is nearly full, so no more output is stored. Free some space, or lower history.maxSize.")
		trouble(d.Error != "", "Records cannot be written: "+d.Error+".")
	}
	trouble(node.LogBlocked, "The agent's log or standard output is blocked, so lines are dropped, and jobs that write there directly hang. Check the program that reads it.")
	for _, cert := range s.certificates() {
		renewAt := cmp.Or(cert.RenewAt.Time, cert.Expires.Add(-pki.RenewBefore))
		trouble(e.Now().After(renewAt) && (cert.Use != "cluster" || len(cluster.Troubles) == 0), // or it is among them
			"A certificate needs to be renewed: "+expiryText(cert, e.Now())+".")
	}
	s.Troubles = slices.Concat(s.Troubles, ignoredTexts(loaded.Warnings), each(node.Undelivered, undeliveredText))
	s.addJobs(jobs, e.Now())
	switch s.State = stateOK; {
	case len(s.Troubles) > 0:
		s.State = stateTrouble
	case len(s.problems()) > 0:
		s.State = stateJobs
	}
	return s, nil
}

// ignoredTexts describes the first parts of the configuration that are not in effect.
func ignoredTexts(warnings []api.Problem) (texts []string) {
	for _, w := range warnings {
		if w.Ignored && len(texts) < listedNotes {
			texts = append(texts, "Not in effect: "+cmp.Or(w.File, w.Key)+textIf(w.Line > 0, fmt.Sprint(":", w.Line))+prefixed(", job ", w.Job)+": "+w.Message+prefixed("; ", w.Hint)+".")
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
			list = append(list, api.Certificate{Use: "node " + cmp.Or(string(p.NodeName), p.Host), Expires: p.CertificateExpires, RenewAt: p.CertificateRenewAt})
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

// noteList is the jobs with one kind of condition.
type noteList struct {
	kind  string
	notes *[]jobNote
}

// lists returns the lists in the order in which they are printed.
func (s *overall) lists() []noteList {
	return []noteList{
		{api.ConditionStopped, &s.Stopped}, {api.ConditionFailing, &s.Failing}, {api.ConditionMissed, &s.Missed}, {api.ConditionOverdue, &s.Overdue},
		{api.ConditionApproval, &s.Approvals}, {api.ConditionPaused, &s.Paused}, {api.ConditionNodePause, &s.NodePauses},
	}
}

func (s *overall) problems() []jobNote {
	return slices.Concat(s.Stopped, s.Failing, s.Missed, s.Overdue)
}

func (s *overall) addJobs(jobs []api.Job, now time.Time) {
	s.Jobs = len(jobs)
	chained := chainedJobs(jobs)
	for _, j := range jobs {
		if j.Running {
			s.Running++
		}
		health := healthOf(&j, chained[j.Name])
		for _, list := range s.lists() {
			if c := health.Condition(list.kind); c != nil {
				note := jobNote{Job: j.Name, Host: j.Host, Detail: conditionText(*c, now), Chain: chained[j.Name], Command: c.Command, repair: repairText(*c)}
				*list.notes = append(*list.notes, note)
			}
		}
	}
}

// listedNotes is how many rows of each kind status prints, so that it fits a screen.
const listedNotes = 8

func (c *command) printStatus(s *overall) {
	counts := []string{count(s.Jobs, "job"), fmt.Sprint(s.Running, " running")}
	var rows [][]string
	for _, list := range s.lists() {
		if notes := *list.notes; len(notes) > 0 {
			label := strings.ToLower(conditionLabels[list.kind])
			counts = append(counts, fmt.Sprint(len(notes), " ", label))
			rows = append(rows, noteRows(label, notes)...)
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
	c.printRepairs(s)
}

// printRepairs prints the commands for the first jobs of each list, each command once.
func (c *command) printRepairs(s *overall) {
	var lines []string
	if problems := s.problems(); len(problems) > 0 {
		lines = append(lines, "Ask next: "+shellJoin("yacron2", "why", problems[0].Job)+textIf(problems[0].Host != "", " -node "+shellJoin(problems[0].Host)))
	}
	for _, list := range s.lists() {
		limit := len(lines) + listedNotes
		for _, note := range *list.notes {
			if len(lines) < limit && !slices.Contains(lines, note.repair) {
				lines = append(lines, note.repair)
			}
		}
	}
	if len(lines) > 0 {
		c.printf("\n%s\n", strings.Join(each(lines, plain), "\n"))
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
		jobs[n.Detail] = append(jobs[n.Detail], n.Job+prefixed(" on ", n.Host))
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
