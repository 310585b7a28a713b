package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/errortext"
	"github.com/yacron2/yacron2/internal/lists"
)

// peerCertificate precedes the name of a peer in api.Certificate.Use.
const peerCertificate = "node "

// certificates returns those of the agent, and those that its peers have presented.
func (s *overall) certificates() []api.Certificate {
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
	return "the certificate of " + name + " expires in " + leftText(cert.Expires.Sub(now))
}

// listedItems is how many rows of each kind status prints, so that it fits a screen.
const listedItems = 8

func (c *command) printStatus(s *overall) {
	c.printf("%s\n\n", s.headline())
	pairs(c.Stdout, s.summaryRows(c.client.Address(), c.Now()))
	c.printSection([]string{"STATE", "JOB", "DETAIL"}, s.jobRows())
	printRemovedRuns(c.Env, s.RemovedRuns, listedItems)
	advise(c.Env, s.fold(s.Troubles))
	printList(c.Env, "Silenced problems", s.fold(s.SilencedTroubles))
	c.printSection([]string{"SILENCE", "UNTIL", "BY", "NOTE"}, each(s.Silences, silenceRow))
	printPeriods(c.Env, s.Planned)
	c.printRepairs(s)
}

func (s *overall) headline() string {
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

// summaryRows returns the labels and values above the table of jobs. The address stands for an agent without a name.
func (s *overall) summaryRows(address string, now time.Time) [][2]string {
	rows := [][2]string{{"Asked", cmp.Or(s.Node.Name, address)}}
	rows = append(rows, clusterRows(s.Cluster)...)
	rows = append(rows, [2]string{"Jobs", s.jobCounts()})
	if certs := s.certificates(); len(certs) > 0 {
		rows = append(rows, [2]string{"Certificates", firstExpiryText(certs, now)})
	}
	rows = append(rows, [2]string{"Disk", diskUsageText(s.Node)})
	for _, text := range s.fold(s.Notes) {
		rows = append(rows, [2]string{"Note", text})
	}
	return rows
}

func (s *overall) jobCounts() string {
	counts := []string{count(s.Jobs, "job"), fmt.Sprint(s.Running, " running")}
	for _, list := range s.lists() {
		if n := len(*list.items); n > 0 {
			_, silenced := list.bySilence()
			remark := textIf(len(silenced) > 0, fmt.Sprintf(" (%d silenced)", len(silenced)))
			counts = append(counts, fmt.Sprint(n, " ", list.label(), remark))
		}
	}
	return strings.Join(counts, ", ")
}

func (s *overall) jobRows() (rows [][]string) {
	for _, list := range s.lists() {
		open, silenced := list.bySilence()
		rows = append(rows, itemRows(list.label(), foldJobs(open))...)
		rows = append(rows, itemRows(list.label()+silencedMark, foldJobs(silenced))...)
	}
	return rows
}

func firstExpiryText(certs []api.Certificate, now time.Time) string {
	first := slices.MinFunc(certs, func(a, b api.Certificate) int { return a.Expires.Compare(b.Expires.Time) })
	return expiryText(first, now) + textIf(len(certs) > 1, " (the first to expire)")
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
		return [][2]string{{"Cluster", cmp.Or(textIf(c.Error != "", "not running"), "none")}}
	}
	rows := [][2]string{{"Quorum", quorumText(c)}, {"Leader", leaderText(c)}}
	if c.Lease == nil {
		rows = append(rows, [2]string{"Nodes", nodesText(c)})
	}
	if c.Confined {
		rows = append(rows, [2]string{"Confined", confinedHint})
	}
	for _, text := range drainTexts(c) {
		rows = append(rows, [2]string{"Drained", text})
	}
	return rows
}

// memberSummary names a node, with its status if that needs attention.
func memberSummary(m member) string {
	return m.name() + textIf(!m.agrees(), " ("+m.Status+")")
}

// itemRows returns table rows for some items. If there are too many, jobs with the same error share a row. The rows of
// a job's other errors do not count, so that they displace no job.
func itemRows(state string, items []statusItem) (rows [][]string) {
	groups := each(items, func(n statusItem) []statusItem { return []statusItem{n} })
	if len(items) > listedItems {
		groups = lists.Group(items, func(n statusItem) string { return n.Detail + errortext.Pattern(n.Node, n.ErrorLine) })
	}
	left := len(items)
	for _, same := range groups[:min(len(groups), listedItems)] {
		rows = append(rows, []string{state, namesText(each(same, statusItem.jobOnHost), 2), withErrorLine(same[0].Detail, same[0].ErrorLine)})
		for _, n := range same {
			rows = append(rows, itemRows(state, n.otherErrors)...)
		}
		left -= len(same)
	}
	if left > 0 {
		rows = append(rows, []string{state, fmt.Sprint(left, " more"), "yacron2 job list shows all jobs"})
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
