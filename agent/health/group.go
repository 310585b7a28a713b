package health

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/errortext"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// This file computes api.OpenProblem.Group, by which alerts, status and the dashboard tell errors apart.

// outageCodes are the codes of the firings that a host misses while its agent is down, suspended or stalled.
var outageCodes = []string{api.Down, scheduler.CodeLate, scheduler.CodeSuperseded}

// outageKey returns the same key for all jobs if the cause of a problem is an outage of its host. Otherwise it returns "".
func (p *Problem) outageKey() string {
	switch {
	case p.Kind == api.ConditionMissed && slices.Contains(outageCodes, p.Code):
		return Key(p.Kind, "", api.Down)
	case p.Kind == api.ConditionFailing && (p.Code == api.CodeInterrupted || p.Code == api.OutcomeLost):
		return Key(p.Kind, "", api.CodeInterrupted)
	}
	return ""
}

// groupOf returns the group of a problem, given the texts that describe its error. The name of the
// job does not count, so that renaming a failing job does not look like a new error.
func (p *Problem) groupOf(texts ...string) string {
	switch {
	case p.OfVoter:
		return digest(p.Key)
	case p.outageKey() != "":
		return digest(p.outageKey())
	}
	return digest(Key(p.Kind, p.Code, errortext.Pattern(p.Node, texts...)))
}

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:6])
}

// GroupByError adds the error output and the group to each condition. errorLines is history.DB.ErrorLines.
func (v Verdict) GroupByError(errorLines func(job, node, runID string) (first, last []string)) {
	for i := range v.conditions {
		f := &v.conditions[i]
		if f.RunID != "" && f.Code != api.CodeCleanup { // The cause of a failed cleanup has its own error line.
			f.firstLines, f.lastLines = errorLines(v.subject.Name, cmp.Or(f.Node, v.subject.Host), f.RunID)
		}
		texts := []string{history.WithoutStop(f.cause)}
		if f.Kind == api.ConditionFailing {
			texts = slices.Concat(texts, f.firstLines, f.lastLines) // A stack trace may begin with its error.
			f.ErrorLine = ErrorLineOf(f.ErrorLine, f.firstLines, f.lastLines)
		}
		p := Problem{Kind: f.Kind, Code: f.Code, Node: cmp.Or(f.Node, v.subject.Host)}
		f.Group = p.groupOf(texts...)
	}
}

// ErrorLine returns the line of the problem's error output that explains the failure, or "".
func (p *Problem) ErrorLine() string { return ErrorLineOf(p.RecordedLine, p.FirstLines, p.LastLines) }

// ErrorLineOf returns the line that explains a run's failure, as stored in its record. If the
// record has no such line, as with nodes before 0.10, it chooses among the results of history.DB.ErrorLines.
func ErrorLineOf(recorded string, first, last []string) string {
	if recorded != "" {
		return recorded
	}
	return errortext.Explanation(slices.Concat(first, last))
}
