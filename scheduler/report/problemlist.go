package report

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"

	"github.com/yacron2/yacron2/internal/lists"
)

const (
	// maxDetailed is how many problems of a list come with their error lines and repair.
	maxDetailed = 5
	// maxList is the size of a list in bytes for receivers that have no lower limit.
	maxList = 64 << 10
	// maxListTitle leaves room for "and N more" within the title of every receiver.
	maxListTitle = maxSlackHeader - 20
)

// listOfProblems returns one report for one or more problems.
func listOfProblems(reports []*Report) *Report {
	head := reports[0]
	if len(reports) == 1 {
		return head
	}
	host := head.RanOn
	var jobs, firstNames []string
	for _, one := range reports {
		if one.Job != "" && len(jobs) < maxGroup && !slices.Contains(jobs, one.Job) {
			jobs = append(jobs, one.Job)
			firstNames = append(firstNames, one.firstName())
		}
		if one.RanOn != host {
			host = ""
		}
	}
	lines := lists.Map(reports[:min(len(reports), maxGroup)], (*Report).problemLine)
	if more := len(reports) - maxGroup; more > 0 {
		lines = append(lines, andMore(more))
	}
	return &Report{
		Hook: OnProblem, Node: head.Node, RanOn: host, Success: head.Success, FinishedAt: head.FinishedAt, URL: head.Problem.ListURL,
		Job: strings.Join(jobs, ", "), FirstJob: strings.Join(firstNames, ", "), FailReason: strings.Join(lines, "\n"),
		Problem: &Problem{Title: listTitle(alternateHosts(reports)), Reminder: head.Problem.Reminder, Route: head.Problem.Route}, Group: reports,
	}
}

func andMore(n int) string { return fmt.Sprintf("and %d more: run yacron2 status", n) }

// listTitle counts the problems and quotes as many of their titles as fit.
func listTitle(reports []*Report) string {
	title := fmt.Sprint(len(reports), " problems")
	switch {
	case reports[0].Problem.Replaced:
		title += " continue in newer alerts"
	case reports[0].recovered():
		title += " are over"
	case reports[0].Problem.Reminder:
		title += " are still open"
	}
	separator := ": "
	for i, one := range reports {
		longer := title + separator + strings.TrimPrefix(one.Problem.Title, ReminderPrefix)
		if i > 0 && len(longer) > maxListTitle {
			return fmt.Sprintf("%s; and %d more", title, len(reports)-i)
		}
		title = first(longer, maxListTitle)
		separator = "; "
	}
	return title
}

// alternateHosts orders problems so that every host appears once before any host appears twice. A host with many
// problems therefore cannot push the others out of a shortened list. Problems of nodes and of the cluster come first,
// because they often cause the rest.
func alternateHosts(reports []*Report) []*Report {
	ordered := slices.Clone(reports)
	sort.SliceStable(ordered, func(i, j int) bool { return ordered[i].Job == "" && ordered[j].Job != "" })
	count := make(map[string]int)
	turn := make(map[*Report]int, len(ordered))
	for _, one := range ordered {
		turn[one] = count[one.RanOn]
		count[one.RanOn]++
	}
	slices.SortStableFunc(ordered, func(a, b *Report) int { return cmp.Compare(turn[a], turn[b]) })
	return ordered
}

// listText returns the default body of a list in at most limit bytes. The names come first, and the details get the
// remaining space.
func listText(reports []*Report, limit int) string {
	const elsewhere = "\n\nFor the other causes: yacron2 status"
	reports = alternateHosts(reports)
	text := namesWithin(reports, limit)
	room := limit - len(elsewhere)
	separator := "\n\n"
	for i, one := range reports {
		paragraph := "\n\n" + strings.TrimSpace(one.Problem.Title+"\n"+one.problemDetails()+"\n"+one.URL)
		switch line := separator + one.problemLine(); {
		case i < maxDetailed && len(text)+len(paragraph) <= room:
			text, separator = text+paragraph, "\n\n"
		case i < maxDetailed+maxGroup && len(text)+len(line) <= room:
			text, separator = text+line, "\n"
		case len(text) <= room && !one.recovered():
			return text + elsewhere
		default:
			return text
		}
	}
	return text
}

// namesWithin lists the names of the problems, grouped by host. If the list would exceed limit bytes, it omits
// problems from the end and says how many were omitted.
func namesWithin(reports []*Report, limit int) string {
	if all := namesByHost(reports); len(all) <= limit {
		return all
	}
	shortened := func(n int) string { return namesByHost(reports[:n]) + "\n" + andMore(len(reports)-n) }
	return shortened(sort.Search(len(reports)-1, func(n int) bool { return len(shortened(n+1)) > limit }))
}

// namesByHost returns lines such as "On web1, web2: backup, logrotate". Hosts with the same problems share a line.
func namesByHost(reports []*Report) string {
	var hosts []string
	namesOn := make(map[string][]string)
	for _, one := range reports {
		if namesOn[one.RanOn] == nil {
			hosts = append(hosts, one.RanOn)
		}
		namesOn[one.RanOn] = append(namesOn[one.RanOn], first(cmp.Or(one.Job, one.Problem.Code), maxTitle))
	}
	var lines, distinct []string
	hostsWith := make(map[string][]string)
	for _, host := range hosts {
		slices.Sort(namesOn[host])
		names := strings.Join(slices.Compact(namesOn[host]), ", ")
		if host == "" {
			lines = append(lines, "In the cluster: "+names)
			continue
		}
		if hostsWith[names] == nil {
			distinct = append(distinct, names)
		}
		hostsWith[names] = append(hostsWith[names], host)
	}
	for _, names := range distinct {
		lines = append(lines, "On "+strings.Join(hostsWith[names], ", ")+": "+names)
	}
	return strings.Join(lists.Map(lines, SingleLine), "\n")
}
