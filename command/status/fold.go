package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/errortext"
	"github.com/yacron2/yacron2/internal/lists"
)

// This file shortens the text output of status for large clusters. The JSON output keeps one entry for each host.

func isLarge(c *api.Cluster) bool { return max(len(c.Peers), len(c.Roster)) > render.ManyMembers }

// nodesText names the nodes of a small cluster. For a large cluster, it counts the nodes by status, and names only the
// nodes that need attention.
func nodesText(c *api.Cluster) string {
	all := view.Members(c)
	if !isLarge(c) {
		return strings.Join(lists.Map(all, memberSummary), ", ")
	}
	disagreeing := slices.DeleteFunc(slices.Clone(all), view.Member.Agrees)
	counts := []string{fmt.Sprint(len(all)-len(disagreeing), " in agreement")}
	for _, same := range lists.Group(disagreeing, func(m view.Member) string { return m.Status }) {
		counts = append(counts, fmt.Sprintf("%d %s (%s)", len(same), same[0].Status, render.Names(lists.Map(same, view.Member.Name), render.ListedHosts)))
	}
	return render.Count(len(all), "node") + ": " + strings.Join(counts, ", ")
}

// drainTexts describes each drained node, or only names the nodes if a large cluster has many.
func drainTexts(c *api.Cluster) []string {
	if isLarge(c) && len(c.Drained) > render.FewHosts {
		return []string{render.NodeList(lists.Map(c.Drained, func(d api.Drain) string { return d.Node }))}
	}
	return lists.Map(c.Drained, func(d api.Drain) string { return view.DrainText(c, d) })
}

// foldJobs returns the items for the list of jobs. It merges the items on the jobs that several hosts have under one
// name. A job of only a few hosts keeps an item for each host, unless the items would then displace other jobs.
func foldJobs(items []statusItem) (folded []statusItem) {
	type key struct {
		name   string
		shared bool
	}
	items = lists.Map(items, statusItem.splitByError)
	crowded := len(items) > render.ListedItems
	groups := lists.Group(items, func(n statusItem) key { return key{n.Job, n.Host == ""} })
	if !crowded && !slices.ContainsFunc(groups, func(same []statusItem) bool { return len(same) > render.FewHosts }) {
		return items
	}
	for _, same := range groups {
		if len(same) > render.FewHosts || crowded && len(same) > 1 {
			folded = append(folded, mergeByError(same))
		} else {
			folded = append(folded, same...)
		}
	}
	return folded
}

// splitByError gives each error of a job that runs on several hosts its own row.
func (n statusItem) splitByError() statusItem {
	hasSeveralHosts := slices.ContainsFunc(n.parts, func(part statusItem) bool { return part.Node != n.Node })
	if !hasSeveralHosts || n.group == "" {
		return n
	}
	return withOtherErrors(n.parts)
}

// listedErrors is how many rows the hosts of one job have at most.
const listedErrors = 5

// mergeByError returns the item on the hosts with the most common error, with further items for the other errors. If
// there are too many errors, the last item covers the rest.
func mergeByError(items []statusItem) statusItem {
	groups := lists.Group(items, func(n statusItem) string { return n.group })
	if len(groups) == 1 {
		return mergeItems(items)
	}
	slices.SortStableFunc(groups, func(a, b []statusItem) int { return cmp.Compare(len(b), len(a)) })
	if len(groups) <= listedErrors {
		return withOtherErrors(lists.Map(groups, mergeItems))
	}
	rest := groups[listedErrors-1:]
	last := mergeItems(slices.Concat(rest...))
	last.text = render.Count(len(rest), "other error") + ", such as " + last.text
	return withOtherErrors(append(lists.Map(groups[:listedErrors-1], mergeItems), last))
}

// withOtherErrors returns the first item, with the others attached.
func withOtherErrors(items []statusItem) statusItem {
	first := items[0]
	first.otherErrors = items[1:]
	return first
}

// mergeItems returns the item on the first host with the most common cause, extended by the names of the hosts.
func mergeItems(items []statusItem) statusItem {
	if len(items) == 1 {
		return items[0]
	}
	byCause := lists.Group(items, func(n statusItem) string { return errortext.Pattern(n.Host, n.cause) })
	merged := slices.MaxFunc(byCause, func(a, b []statusItem) int { return cmp.Compare(len(a), len(b)) })[0]
	others := lists.Map(items, func(n statusItem) string { return n.Host })
	others = slices.DeleteFunc(others, func(host string) bool { return host == merged.Host })
	merged.hosts = len(items)
	merged.text = render.If(!strings.Contains(merged.text, merged.Host), "on "+merged.Host+": ") + merged.text
	merged.text += "; also on " + render.Names(others, render.FewHosts)
	return merged
}

// subject is the host that a trouble or a note is about.
type subject struct {
	host   string
	group  string   // as in api.OpenProblem; "" if the text does not come from a problem
	absent bool     // the text says that the host does not respond
	jobs   []string // that no other node takes over from an absent host
}

// fold merges the troubles or notes that say the same about many hosts of a large cluster.
func (s *Overall) fold(texts []string) (lines []string) {
	if !isLarge(s.Cluster) {
		return texts
	}
	for _, same := range lists.Group(texts, s.topicOf) {
		subjects := lists.Map(same, func(text string) subject { return s.subjects[text] })
		hosts := lists.Distinct(lists.Map(subjects, func(about subject) string { return about.host }))
		switch {
		case len(hosts) <= render.FewHosts:
			lines = append(lines, same...)
		case subjects[0].absent:
			lines = append(lines, absenceText(hosts, subjects))
		default:
			lines = append(lines, same[0]+" Likewise for another "+render.NodeList(hosts[1:])+".")
		}
	}
	return lines
}

// topicOf returns the same result for texts that describe the same error on different hosts.
func (s *Overall) topicOf(text string) string {
	switch about := s.subjects[text]; {
	case about.absent:
		return cmp.Or(s.absenceGroups[about.host], api.CodeMemberMissing)
	case about.host == "":
		return text
	case about.group != "":
		return about.group
	default:
		return errortext.Pattern(about.host, text)
	}
}

func absenceText(hosts []string, subjects []subject) string {
	var jobs []string
	for _, about := range subjects {
		jobs = append(jobs, about.jobs...)
	}
	return render.Join(" ", render.NodeList(hosts)+" are not responding.",
		render.If(len(jobs) > 0, "No other node takes over: "+render.Names(lists.Distinct(jobs), render.ListedHosts)+"."),
		"Check their agents and the network. `yacron2 members` lists all of them, with their errors.")
}
