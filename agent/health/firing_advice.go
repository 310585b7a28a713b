package health

import (
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// AdviceFor returns a condition whose advice settles only some firings on a node, whether or not they are a problem. e is the
// ledger's entry for these firings, and may cover further firings.
func (v Verdict) AdviceFor(e *ledger.Entry, firings history.Span, node string) api.Condition {
	var w Work
	w.add(e, true)
	w.Open.Span = firings
	w.Firing = firings.Last
	w.Unscheduled = firings.First
	w.IsBackfill = true // The period of a repair must have an end.

	f := condition{needsFix: true, Condition: api.Condition{Node: node, Advice: afterFix}}
	v.subject.adviseWork(&f, &w)
	c := v.subject.onHost(f)
	if f.mayHaveRun && startsJob(&c) {
		c.Advice = checkFirst + c.Advice
	}
	return c
}
