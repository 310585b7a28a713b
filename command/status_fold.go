package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
)

// This file shortens the text output of status for large clusters. The JSON output keeps one entry for each host.

func isLarge(c *api.Cluster) bool { return max(len(c.Peers), len(c.Roster)) > manyMembers }

// nodesText names the nodes of a small cluster. For a large cluster, it counts the nodes by status, and names only the
// nodes that need attention.
func nodesText(c *api.Cluster) string {
	all := members(c)
	if !isLarge(c) {
		return strings.Join(each(all, memberSummary), ", ")
	}
	troubled := slices.DeleteFunc(slices.Clone(all), member.agrees)
	counts := []string{fmt.Sprint(len(all)-len(troubled), " in agreement")}
	for _, same := range lists.Group(troubled, func(m member) string { return m.Status }) {
		counts = append(counts, fmt.Sprintf("%d %s (%s)", len(same), same[0].Status, namesText(each(same, member.name), listedHosts)))
	}
	return count(len(all), "node") + ": " + strings.Join(counts, ", ")
}

func (m member) name() string { return cmp.Or(string(m.Node), string(m.Host)) }

func (m member) agrees() bool { return m.Status == api.PeerAgreed || m.Status == api.PeerSelf }

// drainTexts describes each drained node, or only names the nodes if a large cluster has many.
func drainTexts(c *api.Cluster) []string {
	if isLarge(c) && len(c.Drained) > fewHosts {
		return []string{nodeListText(each(c.Drained, func(d api.Drain) string { return d.Node }))}
	}
	return each(c.Drained, func(d api.Drain) string { return drainText(c, d) })
}

// foldJobs merges the notes on the jobs that several hosts have under one name. A job of only a few hosts keeps a note
// for each host, unless the notes would then displace other jobs.
func foldJobs(notes []jobNote) (folded []jobNote) {
	type key struct {
		name   string
		shared bool
	}
	crowded := len(notes) > listedNotes
	groups := lists.Group(notes, func(n jobNote) key { return key{n.Job, n.Host == ""} })
	if !crowded && !slices.ContainsFunc(groups, func(same []jobNote) bool { return len(same) > fewHosts }) {
		return notes
	}
	for _, same := range groups {
		if len(same) > fewHosts || crowded && len(same) > 1 {
			folded = append(folded, mergeNotes(same))
		} else {
			folded = append(folded, same...)
		}
	}
	return folded
}

// mergeNotes returns the note on the first host with the most common cause, extended by the names of the hosts.
func mergeNotes(notes []jobNote) jobNote {
	byCause := lists.Group(notes, func(n jobNote) string { return withoutName(n.cause, n.Host) })
	merged := slices.MaxFunc(byCause, func(a, b []jobNote) int { return cmp.Compare(len(a), len(b)) })[0]
	others := each(notes, func(n jobNote) string { return n.Host })
	others = slices.DeleteFunc(others, func(host string) bool { return host == merged.Host })
	merged.hosts = len(notes)
	merged.Detail = textIf(!strings.Contains(merged.Detail, merged.Host), "on "+merged.Host+": ") + merged.Detail
	merged.Detail += "; also on " + namesText(others, fewHosts)
	return merged
}

// subject is the host that a trouble or a note is about.
type subject struct {
	host   string
	absent bool     // the text says that the host does not respond
	jobs   []string // that no other node takes over from an absent host
}

// fold merges the troubles or notes that say the same about many hosts of a large cluster.
func (s *overall) fold(texts []string) (lines []string) {
	if !isLarge(s.Cluster) {
		return texts
	}
	for _, same := range lists.Group(texts, s.topicOf) {
		subjects := each(same, func(text string) subject { return s.subjects[text] })
		hosts := lists.Distinct(each(subjects, func(about subject) string { return about.host }))
		switch {
		case len(hosts) <= fewHosts:
			lines = append(lines, same...)
		case subjects[0].absent:
			lines = append(lines, absenceText(hosts, subjects))
		default:
			lines = append(lines, same[0]+" Likewise for another "+nodeListText(hosts[1:])+".")
		}
	}
	return lines
}

// topicOf returns the same result for texts that differ only in their host and in numbers.
func (s *overall) topicOf(text string) string {
	switch about := s.subjects[text]; {
	case about.absent:
		return api.CodeMemberMissing
	case about.host == "":
		return text
	default:
		anonymous := withoutName(text, about.host)
		return strings.Join(strings.FieldsFunc(anonymous, func(r rune) bool { return strings.ContainsRune("0123456789+-", r) }), "")
	}
}

func absenceText(hosts []string, subjects []subject) string {
	var jobs []string
	for _, about := range subjects {
		jobs = append(jobs, about.jobs...)
	}
	return join(" ", nodeListText(hosts)+" are not responding.",
		textIf(len(jobs) > 0, "No other node takes over: "+namesText(lists.Distinct(jobs), listedHosts)+"."),
		"Check their agents and the network. `yacron2 members` lists all of them, with their errors.")
}
