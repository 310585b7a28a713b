package report

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

// maxGroup is how many reports one list names.
const maxGroup = 200

// groups holds reports that follow another to the same receivers within Hooks.Group. They are sent as
// one list at the end of that window.
type groups struct {
	mu   sync.Mutex           // guards the fields below
	open map[string][]*Report // by receivers; an empty list waits for its first report
}

// addToGroup reports whether the report was held for batching. The first one only opens a group.
func (r *Reporter) addToGroup(d delivery, every time.Duration, report *Report) bool {
	if d.group == "" || every <= 0 {
		return false
	}
	key := d.kind + "\x00" + string(report.Hook) + "\x00" + d.group
	r.groups.mu.Lock()
	defer r.groups.mu.Unlock()
	waiting, open := r.groups.open[key]
	if !open {
		if r.enqueue(d, &Report{Job: report.Job}, laneLength, " group", func() { r.flushGroup(d, key, every) }) {
			r.groups.open[key] = nil
		}
		return false
	}
	report.Receipt.hold()
	if len(waiting) == 1 {
		waiting[0] = withoutOutput(waiting[0])
	}
	if len(waiting) > 0 {
		report = withoutOutput(report)
	}
	r.groups.open[key] = append(waiting, report)
	return true
}

func withoutOutput(report *Report) *Report {
	short := *report
	short.Stdout, short.Stderr, short.Environ = Output{}, Output{}, nil
	return &short
}

// flushGroup sends the batched reports after each interval, until an interval has none.
func (r *Reporter) flushGroup(d delivery, key string, every time.Duration) {
	for {
		stopping := r.sleep(r.ctx, every) != nil
		r.groups.mu.Lock()
		list := r.groups.open[key]
		r.groups.open[key] = nil
		if stopping || len(list) == 0 {
			delete(r.groups.open, key)
		}
		r.groups.mu.Unlock()
		if len(list) > 0 {
			all := combine(list)
			r.deliver(d, all)
			all.Receipt.Release()
		}
		if stopping || len(list) == 0 {
			return
		}
	}
}

// combine returns one report that lists several.
func combine(list []*Report) *Report {
	if len(list) == 1 {
		out := *list[0]
		out.Receipt = sharedReceipt(list)
		return &out
	}
	out := &Report{Hook: list[0].Hook, Node: list[0].Node, Success: true, Group: list, Receipt: sharedReceipt(list)}
	var names, lines []string
	for _, r := range list {
		if out.Success = out.Success && r.Success; len(lines) == maxGroup {
			continue
		}
		subject, err := r.variables().text(nil, defaultSubject)
		if err != nil {
			subject = r.Job // the built-in template cannot fail
		}
		names, lines = append(names, r.Job), append(lines, strings.TrimSuffix(oneLine(subject)+": "+r.FailReason, ": "))
	}
	if more := len(list) - len(lines); more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	out.Job, out.FailReason, out.FinishedAt = strings.Join(names, ", "), strings.Join(lines, "\n"), list[len(list)-1].FinishedAt
	return out
}

// sharedReceipt releases the receipts of all reports when the list is delivered or given up. It is nil
// if none has one.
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
