package history

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// Limits of the texts that are sent to other nodes. The node's own records keep the whole text.
const (
	// MaxText is the longest reason that other nodes accept, in bytes. It also bounds all notes of a run.
	MaxText = 4 << 10
	// MaxName is the longest name, ID or code that other nodes accept, and the maximum number of notes of a run.
	MaxName = 256

	minNote = 64 // bytes that a shortened note keeps
)

// shortened returns the entry with each text cut to at most limit bytes of JSON. It does not change
// the records that e points to.
func (e Entry) shortened(limit int) Entry {
	if e.Run != nil {
		r := *e.Run
		r.FailReason = shorten(r.FailReason, limit)
		r.By = shorten(r.By, limit)
		r.Key = shorten(r.Key, limit)
		r.FirstErrors = shorten(r.FirstErrors, limit)
		r.ErrorLine = shorten(r.ErrorLine, limit)
		r.Notes = shortenNotes(r.Notes, limit)
		e.Run = &r
	}
	if e.Missed != nil {
		m := *e.Missed
		m.Reason = shorten(m.Reason, limit)
		e.Missed = &m
	}
	if a := e.Alarm; a != nil {
		e.Alarm = new(*a)
		if len(a.Problem) > MaxName {
			e.Alarm.Problem = shorten(a.Problem, MaxName)
		}
		for textSize(e.Alarm.Unsent) > limit {
			_, e.Alarm.Unsent, _ = strings.Cut(e.Alarm.Unsent, "\n")
		}
	}
	return e
}

// Shortened returns the pause with a note and an author of at most MaxText bytes of JSON together.
func (p Pause) Shortened() Pause {
	p.By = shorten(p.By, MaxText/4)
	p.Note = shorten(p.Note, MaxText-textSize(p.By))
	return p
}

// shortenNotes returns notes of at most limit bytes of JSON in all, with an equal share for each.
func shortenNotes(notes []string, limit int) []string {
	if len(notes) <= MaxName && textSize(notes...) <= limit {
		return notes
	}
	short := slices.Clone(notes[:min(len(notes), max(1, limit/minNote))])
	if last := len(short) - 1; len(short) < len(notes) {
		short[last] = fmt.Sprintf("%d more notes are stored on the node that ran the job", len(notes)-last)
	}
	for i := range short {
		short[i] = shorten(short[i], limit/len(short))
	}
	return short
}

// shorten replaces the end of a text that has more than limit bytes of JSON with an ellipsis.
func shorten(text string, limit int) string {
	const ellipsis = "…"
	size, end := 0, 0
	for i, r := range text {
		if size+len(ellipsis) <= limit {
			end = i
		}
		size += runeSize(r)
		if size > limit {
			return text[:end] + ellipsis
		}
	}
	return text
}

// textSize returns the length of texts as JSON, without their quotes.
func textSize(texts ...string) (n int) {
	for _, text := range texts {
		for _, r := range text {
			n += runeSize(r)
		}
	}
	return n
}

// runeSize returns at least the number of bytes that encoding/json writes for a rune.
func runeSize(r rune) int {
	switch {
	case r == '"', r == '\\', r == '\n', r == '\r', r == '\t':
		return len(`\n`)
	case r < ' ', r == '<', r == '>', r == '&', r == '\u2028', r == '\u2029', r == utf8.RuneError:
		return len(`\u0000`)
	}
	return utf8.RuneLen(r)
}

// size estimates the length of the entry as JSON.
func (e *Entry) size() int {
	n := 64
	if r := e.Run; r != nil {
		n += 340 + textSize(r.Job, r.RenamedFrom, r.FailReason, r.By, r.Key, r.FirstErrors, r.ErrorLine, string(r.Code)) + textSize(r.Notes...) + 3*len(r.Notes)
		if r.Values != nil {
			n += 130 + r.Values.Size()
		}
		if !r.PollUntil.IsZero() {
			n += 50
		}
		if r.Outcome == Skipped || r.Cleanup != nil || r.InCondition {
			n += 60 + textSize(r.CleanupFailure())
		}
		for _, limit := range r.Uses {
			n += 32 + textSize(limit.Name)
		}
	}
	if x := e.Missed; x != nil {
		n += 160 + len(x.Job) + len(x.RenamedFrom) + 2*len(x.Reason)
	}
	if a := e.Alarm; a != nil {
		n += 410 + textSize(a.Job, a.Node, a.Problem, a.Unsent, a.Mark) + a.Subject.size()
		if a.Fold != (AlarmFold{}) {
			n += 190 + textSize(a.Fold.Into, a.Fold.Error, a.Fold.Line, a.Fold.Errors)
		}
	}
	if annotation := e.Annotation; annotation != nil {
		n += 100 + textSize(annotation.ID, annotation.Kind, annotation.Job, annotation.Node) + len(annotation.Data)
	}
	for _, line := range e.Output {
		n += lineSize(line)
	}
	return n
}

func lineSize(line Line) int { return 40 + textSize(line.Text) }
