package report

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// maxGroup is how many reports one list names.
const maxGroup = 200

// group collects the reports that go to the same receivers within Hooks.Group after a first report. They are sent as
// one list at the end of that window.
type group struct {
	reports []*Report
	// delivery comes from the newest report, because a group stays open as long as reports arrive, even across a
	// reload.
	delivery delivery
}

// addToGroup reports whether the report was held for batching. The first report opens a group, but is not held.
func (r *Reporter) addToGroup(d delivery, every time.Duration, report *Report) bool {
	if d.group == "" || every <= 0 {
		return false
	}
	key := fmt.Sprintln(d.kind, report.Hook, every, d.group)
	r.groupsMu.Lock()
	defer r.groupsMu.Unlock()
	g, open := r.groups[key]
	if !open {
		if r.enqueue(d, &Report{Job: report.Job}, queueLength, " group", func() { r.flushGroup(key, every) }) {
			r.groups[key] = group{}
		}
		return false
	}
	report.Receipt.hold()
	if len(g.reports) == 1 {
		g.reports[0] = withoutOutput(g.reports[0])
	}
	if len(g.reports) > 0 {
		report = withoutOutput(report)
	}
	r.groups[key] = group{append(g.reports, report), d}
	return true
}

func withoutOutput(report *Report) *Report {
	short := *report
	short.hadStdout, short.hadStderr = report.stdoutForUser().Text != "", report.Stderr.Text != ""
	short.Stdout = Output{}
	short.StoredStdout = Output{}
	short.Stderr = Output{}
	short.Environ = nil
	return &short
}

// flushGroup sends the batched reports after each interval, until an interval has none.
func (r *Reporter) flushGroup(key string, every time.Duration) {
	for {
		stopping := !r.sleep(every)
		r.groupsMu.Lock()
		g := r.groups[key]
		r.groups[key] = group{}
		last := stopping || len(g.reports) == 0
		if last {
			delete(r.groups, key)
		}
		r.groupsMu.Unlock()
		if len(g.reports) > 0 {
			all := g.reports[0]
			if len(g.reports) > 1 {
				all = combine(g.reports)
			}
			g.delivery.inline = g.reports[0].Alarm != nil // the next list may contain the alarm's recovery
			r.deliver(g.delivery, all)
			all.Receipt.Release()
		}
		if last {
			return
		}
	}
}

// combine returns one report that lists several.
func combine(list []*Report) *Report {
	out := &Report{Hook: list[0].Hook, Node: list[0].Node, Group: list, FinishedAt: list[len(list)-1].FinishedAt}
	out.Success = !slices.ContainsFunc(list, func(r *Report) bool { return !r.Success })
	var names, firstNames, lines, causes []string
	for _, r := range list[:min(len(list), maxGroup)] {
		subject, _ := r.variables().text(nil, defaultSubject) // the built-in template cannot fail
		head := oneLine(subject) + ": "
		names = append(names, r.Job)
		firstNames = append(firstNames, r.firstName())
		lines = append(lines, strings.TrimSpace(strings.TrimSuffix(head+r.FailReason, ": ")+" "+r.URL))
		causes = append(causes, strings.TrimSpace(strings.TrimSuffix(head+r.cause(), ": ")+". "+r.details()+" "+r.URL))
	}
	if more := len(list) - maxGroup; more > 0 {
		rest := fmt.Sprintf("and %d more", more)
		lines = append(lines, rest)
		causes = append(causes, rest)
	}
	out.Job = strings.Join(names, ", ")
	out.FirstJob = strings.Join(firstNames, ", ")
	out.FailReason = strings.Join(lines, "\n")
	out.Cause = strings.Join(causes, "\n")
	out.Receipt = sharedReceipt(list)
	return out
}

// recovered reports whether the report, or each one in its list, says that a problem has ended.
func (r *Report) recovered() bool {
	if r.Group != nil {
		return !slices.ContainsFunc(r.Group, func(one *Report) bool { return !one.recovered() })
	}
	return r.Alarm != nil && r.Alarm.Resolved && r.Hook != OnApproval
}

// sharedReceipt returns a Receipt that releases the receipts of all reports once the list is delivered or abandoned. It
// returns nil if no report has a receipt.
func sharedReceipt(list []*Report) *Receipt {
	if !slices.ContainsFunc(list, func(r *Report) bool { return r.Receipt != nil }) {
		return nil
	}
	return NewReceipt(func() {
		for _, r := range list {
			r.Receipt.Release()
		}
	})
}
