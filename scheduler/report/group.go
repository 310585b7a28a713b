package report

import (
	"fmt"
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

// groupKey identifies the receivers of a report. It returns "" if they do their own grouping.
func groupKey(d delivery, report *Report) string {
	key := ""
	switch d := d.(type) {
	case *mailDelivery:
		key = d.lane(report) + "\x00" + d.To
	case *shellDelivery:
		key = d.Line + "\x00" + strings.Join(d.Argv, "\x00")
	case *webhookDelivery:
		key = d.lane(report)
	case *service:
		if d.name == "pagerduty" {
			return ""
		}
		key = d.lane(report)
	default:
		return ""
	}
	return d.kind() + "\x00" + string(report.Hook) + "\x00" + key
}

// gather reports whether the report was held for batching. The first one only opens a group.
func (r *Reporter) gather(d delivery, every time.Duration, report *Report) bool {
	key := groupKey(d, report)
	if key == "" || every <= 0 {
		return false
	}
	r.groups.mu.Lock()
	defer r.groups.mu.Unlock()
	waiting, open := r.groups.open[key]
	if !open {
		if r.enqueue(d, &Report{Job: report.Job}, laneLength, " group", func() { r.follow(d, key, every) }) {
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

// follow sends the batched reports after each interval, until an interval has none.
func (r *Reporter) follow(d delivery, key string, every time.Duration) {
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
		subject, err := r.variables().subject(nil)
		if err != nil {
			subject = r.Job // the built-in template cannot fail
		}
		names, lines = append(names, r.Job), append(lines, strings.TrimSuffix(subject+": "+r.FailReason, ": "))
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
	var all []*Receipt
	for _, r := range list {
		if r.Receipt != nil {
			all = append(all, r.Receipt)
		}
	}
	if all == nil {
		return nil
	}
	return NewReceipt(func() {
		for _, r := range all {
			r.Release()
		}
	})
}
