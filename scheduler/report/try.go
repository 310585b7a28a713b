package report

import (
	"context"
	"sync"
)

// Answer is the result of a delivery made by Try.
type Answer struct {
	Reporter  string // as the configuration calls it
	Delivered bool
	Text      string // what the receiver answered, or why the report did not arrive; without secrets
}

// Try sends a report through each reporter of hooks, which may be nil, without queueing or retries. It
// returns one Answer per reporter.
func (r *Reporter) Try(ctx context.Context, hooks *Hooks, report *Report) []Answer {
	ctx = context.WithValue(ctx, showAnswer{}, true)
	all := hooks.deliveries(report.Job)
	answers := make([]Answer, len(all))
	var sent sync.WaitGroup
	for i, d := range all {
		sent.Go(func() { answers[i] = r.try(ctx, d, report) })
	}
	sent.Wait()
	return answers
}

func (r *Reporter) try(ctx context.Context, d delivery, report *Report) Answer {
	o, err := r.render(d, report)
	redact := newRedactor(o.resolved...)
	text := "nothing to send"
	if err == nil && o.send != nil {
		text, err = o.send(ctx)
	}
	if err != nil {
		text = redact.error(err)
	}
	return Answer{Reporter: d.kind, Delivered: err == nil, Text: redact.text(text)}
}
