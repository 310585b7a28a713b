package status

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/errortext"
	"github.com/yacron2/yacron2/internal/lists"
)

// peerCertificate precedes the name of a peer in api.Certificate.Use.
const peerCertificate = "node "

// certificates returns those of the agent, and those that its peers have presented.
func (s *Overall) certificates() []api.Certificate {
	list := slices.Clone(s.Node.Certificates)
	for _, p := range s.Cluster.Peers {
		if p.Status != api.PeerSelf && !p.CertificateExpires.IsZero() {
			list = append(list, api.Certificate{
				Use:     peerCertificate + cmp.Or(string(p.NodeName), p.Host),
				Expires: p.CertificateExpires,
				RenewAt: p.CertificateRenewAt,
			})
		}
	}
	return list
}

func expiryText(cert api.Certificate, now time.Time) string {
	owners := map[string]string{"cluster": "this node", "cluster_ca": "the CA", "web": "the API"}
	name := cmp.Or(owners[cert.Use], cert.Use)
	if !cert.Expires.After(now) {
		return "the certificate of " + name + " has expired"
	}
	return "the certificate of " + name + " expires in " + view.LeftText(cert.Expires.Sub(now))
}

func printStatus(c *base.Command, s *Overall) {
	c.Printf("%s\n\n", c.Style().Paint(headlineColours[s.State], s.headline()))
	rows := s.summaryRows(c.Client.Address(), c.Now())
	for i := range rows {
		rows[i][1] = c.Addressed(rows[i][1])
	}
	render.Pairs(c.Stdout, rows)
	printJobEntries(c.Env, s.jobEntries())
	view.PrintRemovedRuns(c.Env, s.RemovedRuns, render.ListedItems)
	view.PrintAdvice(c.Env, s.fold(s.Troubles))
	view.PrintList(c.Env, "Silenced problems", s.fold(s.SilencedTroubles))
	c.PrintSection([]string{"SILENCE", "UNTIL", "BY", "NOTE"}, lists.Map(s.Silences, silenceRow))
	printPeriods(c.Env, s.Planned)
	view.PrintOrders(c.Env, s.Orders)
	printRepairs(c, s)
}

var headlineColours = map[string]base.Colour{stateOK: base.Green, stateJobs: base.Red, stateTrouble: base.Red}

func (s *Overall) headline() string {
	switch {
	case s.State == stateOK:
		return "All is well."
	case s.State == stateJobs:
		return "Some jobs have problems."
	case s.Cluster.Enabled:
		return "The cluster is in trouble."
	}
	return "The agent is in trouble."
}

// summaryRows returns the labels and values above the list of jobs. If the agent has no name, the rows show its address.
func (s *Overall) summaryRows(address string, now time.Time) [][2]string {
	var rows [][2]string
	if !s.isAlone {
		rows = append([][2]string{{"Asked", cmp.Or(s.Node.Name, address)}}, clusterRows(s.Cluster)...)
	}
	rows = append(rows, [2]string{"Jobs", s.jobCounts()})
	if certs := s.certificates(); len(certs) > 0 {
		rows = append(rows, [2]string{"Certificates", firstExpiryText(certs, now)})
	}
	if disk := s.Node.Disk; !s.isAlone || disk == nil || disk.Full || disk.Error != "" {
		rows = append(rows, [2]string{"Disk", diskUsageText(s.Node)})
	}
	for _, text := range s.fold(s.Notes) {
		rows = append(rows, [2]string{"Note", text})
	}
	return rows
}

func (s *Overall) jobCounts() string {
	counts := []string{render.Count(s.Jobs, "job"), render.If(s.Running > 0, fmt.Sprint(s.Running, " running"))}
	for _, list := range s.lists() {
		if n := len(*list.items); n > 0 {
			_, silenced := list.bySilence()
			remark := render.If(len(silenced) > 0, fmt.Sprintf(" (%d silenced)", len(silenced)))
			counts = append(counts, fmt.Sprint(n, " ", list.label(), remark))
		}
	}
	return render.Join(", ", counts...)
}

const allJobsHint = "yacron2 jobs shows all jobs"

// jobEntry is a line that names some jobs and their state, with the lines that explain the state.
type jobEntry struct {
	state, jobs string
	colour      base.Colour
	causes      []string
}

func (s *Overall) jobEntries() (entries []jobEntry) {
	for _, list := range s.lists() {
		open, silenced := list.bySilence()
		entries = append(entries, entriesOf(list.label(), cmp.Or(base.StateColours[list.kind], base.Yellow), foldJobs(open))...)
		entries = append(entries, entriesOf(list.label()+view.SilencedMark, "", foldJobs(silenced))...)
	}
	return entries
}

func printJobEntries(e base.Env, entries []jobEntry) {
	if len(entries) > 0 {
		e.Printf("\n")
	}
	for _, entry := range entries {
		e.Printf("%s  %s\n", e.Style().Paint(entry.colour, entry.state), render.Plain(entry.jobs))
		for _, cause := range entry.causes {
			if cause == allJobsHint { // The other causes may quote the output of a job.
				cause = e.Addressed(cause)
			}
			e.Printf("%s%s\n", base.CauseIndent, render.Plain(cause))
		}
	}
}

func firstExpiryText(certs []api.Certificate, now time.Time) string {
	first := slices.MinFunc(certs, func(a, b api.Certificate) int { return a.Expires.Compare(b.Expires.Time) })
	return expiryText(first, now) + render.If(len(certs) > 1, " (the first to expire)")
}

func diskUsageText(node *api.Node) string {
	d := node.Disk
	if d == nil {
		return "in memory: the history is lost when the agent stops"
	}
	return fmt.Sprintf("%s free; the history uses %s of %s", bytesText(d.Free), bytesText(d.Used), bytesText(d.Limit))
}

func clusterRows(c *api.Cluster) [][2]string {
	if !c.Enabled {
		return [][2]string{{"Cluster", "not running"}}
	}
	rows := [][2]string{{"Quorum", view.QuorumText(c)}, {"Leader", view.LeaderText(c)}}
	if c.Lease == nil {
		rows = append(rows, [2]string{"Nodes", nodesText(c)})
	}
	if c.Confined {
		rows = append(rows, [2]string{"Confined", base.ConfinedHint})
	}
	for _, text := range drainTexts(c) {
		rows = append(rows, [2]string{"Drained", text})
	}
	return rows
}

// memberSummary names a node, with its status if that needs attention.
func memberSummary(m view.Member) string {
	return m.Name() + render.If(!m.Agrees(), " ("+m.Status+")")
}

// entriesOf returns the entries for some items. If there are more than render.ListedItems, jobs with the same error share an
// entry. The further errors of a job get entries that do not count toward that limit, so that they cannot hide other jobs.
func entriesOf(state string, c base.Colour, items []statusItem) (entries []jobEntry) {
	groups := lists.Map(items, func(n statusItem) []statusItem { return []statusItem{n} })
	if len(items) > render.ListedItems {
		groups = lists.Group(items, func(n statusItem) string { return n.text + n.Detail + errortext.Pattern(n.Node, n.ErrorLine) })
	}
	left := len(items)
	for _, same := range groups[:min(len(groups), render.ListedItems)] {
		entries = append(entries, jobEntry{state, render.Names(lists.Map(same, statusItem.jobOnHost), 2), c, same[0].causes()})
		for _, n := range same {
			entries = append(entries, entriesOf(state, c, n.otherErrors)...)
		}
		left -= len(same)
	}
	if left > 0 {
		entries = append(entries, jobEntry{state, fmt.Sprint(left, " more"), c, []string{allJobsHint}})
	}
	return entries
}

// bytesText writes a size in the units of the configuration.
func bytesText(n int64) string {
	if n >= 1<<30 {
		return fmt.Sprintf("%.1f GiB", float64(n)/(1<<30))
	}
	return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20))
}
