package history

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/errortext"
	"github.com/yacron2/yacron2/scheduler/run"
)

const (
	quotedLines  = 5   // from each end of the error output
	quotedLength = 300 // characters of each line

	searchedLines = 250 // from each end of each stream, for Run.ErrorLine

	// omittedLines replaces the lines between the first and the last ones.
	omittedLines = "…"
)

// ErrorLines returns the two ends of a run's error output, or of its standard output if it has printed no errors. Both
// matter, because some languages print an exception before its stack trace and others after it. first is empty if last
// is the whole output, and ends with "…" if lines are left out between the two.
func (h *DB) ErrorLines(job, id string) (first, last []string) {
	output, _ := h.Output(job, id) // what cannot be read is left out
	kept := errorLines(output)
	split := max(0, len(kept)-quotedLines)
	first, last = kept[:split:split], kept[split:]
	if recorded := h.firstErrors(job, id); recorded != "" {
		return append(strings.Split(recorded, "\n"), omittedLines), last
	}
	if len(first) > quotedLines {
		return append(first[:quotedLines], omittedLines), last
	}
	return first, last
}

// firstErrors returns Run.FirstErrors of a retained run.
func (h *DB) firstErrors(job, id string) string {
	h.mu.RLock()
	defer h.mu.RUnlock()
	for _, runs := range [...][]*record[Run]{h.records.own.runs.of(job), h.records.others.runs.of(job)} {
		if i := slices.IndexFunc(runs, func(k *record[Run]) bool { return k.value.ID == id }); i >= 0 {
			return runs[i].value.FirstErrors
		}
	}
	return ""
}

// KeepFirstErrors sets FirstErrors if the error output of a result begins before the lines in Output.
func (r *Run) KeepFirstErrors(result run.Result) {
	printed, _ := r.Printed()
	isShortened := func(line Line) bool { return line.Shortened }
	if printed == uint64(len(r.Output)) && !slices.ContainsFunc(r.Output, isShortened) {
		return
	}
	first := firstQuoted(result.Stderr.Text)
	if len(first) == 0 {
		first = firstQuoted(result.Stdout.Text)
	}
	kept := errorLines(r.Output)
	isKept := len(kept) >= len(first) && slices.Equal(kept[:len(first)], first)
	if !isKept {
		r.FirstErrors = strings.Join(first, "\n")
	}
}

// KeepErrorLine sets ErrorLine. It reads the output that was kept for reports, because Output may lack the beginning of a
// long stack trace.
func (r *Run) KeepErrorLine(result run.Result) {
	line := errortext.ExplanationOfStreams(searched(result.Stdout.Text), searched(result.Stderr.Text))
	r.ErrorLine = strings.Clone(beginning(line)) // The record must not keep the whole output in memory.
}

// searched returns the lines at both ends of a text that are not blank, with their indentation. It does not split the
// rest, which may have millions of lines.
func searched(text string) []string {
	var first, last []string
	add := func(lines []string, line string) []string {
		if line = errortext.VisiblePart(run.StripEscapes(line)); line != "" {
			return append(lines, beginning(line))
		}
		return lines
	}
	for text != "" && len(first) < searchedLines {
		var line string
		line, text, _ = strings.Cut(text, "\n")
		first = add(first, line)
	}
	for text != "" && len(last) < searchedLines {
		end := strings.LastIndexByte(text, '\n')
		last, text = add(last, text[end+1:]), text[:max(end, 0)]
	}
	slices.Reverse(last)
	return append(first, last...)
}

// firstQuoted returns the first lines of a text that are not blank.
func firstQuoted(text string) (lines []string) {
	for line := range strings.Lines(text) {
		lines = appendQuoted(lines, line)
		if len(lines) == quotedLines {
			break
		}
	}
	return lines
}

// errorLines returns the non-blank lines of the standard error, or of the standard output if there are none.
func errorLines(output []Line) []string {
	var stderr, stdout []string
	for _, line := range output {
		if line.Stream == run.StderrName {
			stderr = appendQuoted(stderr, line.Text)
		} else {
			stdout = appendQuoted(stdout, line.Text)
		}
	}
	if len(stderr) == 0 {
		return stdout
	}
	return stderr
}

// appendQuoted appends the beginning of a line, unless the line is blank.
func appendQuoted(lines []string, line string) []string {
	line = strings.TrimSpace(run.StripEscapes(line))
	if line == "" {
		return lines
	}
	return append(lines, beginning(line))
}

// beginning shortens a line to quotedLength characters.
func beginning(line string) string {
	characters := 0
	for offset := range line {
		if characters == quotedLength {
			return line[:offset] + " …"
		}
		characters++
	}
	return line
}
