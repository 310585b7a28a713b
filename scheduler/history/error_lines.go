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

// ErrorLines returns the two ends of a run's error output. A run that has printed no errors and has exited by itself
// is explained by its standard output instead. Both ends matter, because some languages print an exception before its
// stack trace and others after it. first is empty if last is the whole output, and ends with "…" if lines are left out
// between the two.
func (h *DB) ErrorLines(job, node, id string) (first, last []string) {
	output, _ := h.Output(job, id) // what cannot be read is left out
	record := h.retainedRun(job, node, id)
	kept := record.errorLines(output)
	split := max(0, len(kept)-quotedLines)
	first, last = kept[:split:split], kept[split:]
	if record.FirstErrors != "" {
		return append(strings.Split(record.FirstErrors, "\n"), omittedLines), last
	}
	if len(first) > quotedLines {
		return append(first[:quotedLines], omittedLines), last
	}
	return first, last
}

// retainedRun returns the record of a run, or the zero value if it is not retained.
func (h *DB) retainedRun(job, node, id string) Run {
	h.mu.RLock()
	defer h.mu.RUnlock()
	others := h.records.others.runs
	for _, runs := range [...][]*record[Run]{h.records.own.runs.of(job), others.of(job), others.of(hostList(job, node))} {
		if i := slices.IndexFunc(runs, func(k *record[Run]) bool { return k.value.ID == id }); i >= 0 {
			return runs[i].value
		}
	}
	return Run{}
}

// A shell exits with one of these codes if a signal has ended its command.
const minSignalCode, maxSignalCode = 128 + 1, 128 + 64

// exitedByItself reports whether the run's command has chosen to end. Only then can its standard output explain a
// failure. After a time limit or a signal, the last lines are whatever data the command was writing.
func (r *Run) exitedByItself() bool {
	if r.ExitCode == nil {
		return false
	}
	code := *r.ExitCode
	wasSignalled := code < 0 || code >= minSignalCode && code <= maxSignalCode
	wasEndedByAgent := r.Code != "" && r.Code != NotReady
	return !wasSignalled && !wasEndedByAgent && !r.OutOfMemory
}

// quotableStdout returns the standard output of the run's result if it can explain a failure, and "" otherwise.
func (r *Run) quotableStdout(result run.Result) string {
	if !r.exitedByItself() {
		return ""
	}
	return result.Stdout.Text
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
		first = firstQuoted(r.quotableStdout(result))
	}
	kept := r.errorLines(r.Output)
	isKept := len(kept) >= len(first) && slices.Equal(kept[:len(first)], first)
	if !isKept {
		r.FirstErrors = strings.Join(first, "\n")
	}
}

// KeepErrorLine sets ErrorLine. It reads the output that was kept for reports, because Output may lack the beginning of a
// long stack trace.
func (r *Run) KeepErrorLine(result run.Result) {
	line := errortext.ExplanationOfStreams(searched(r.quotableStdout(result)), searched(result.Stderr.Text))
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

// errorLines returns the non-blank lines of the standard error, or else those of the standard output if the run has
// exited by itself.
func (r *Run) errorLines(output []Line) []string {
	var stderr, stdout []string
	for _, line := range output {
		if line.Stream == run.StderrName {
			stderr = appendQuoted(stderr, line.Text)
		} else {
			stdout = appendQuoted(stdout, line.Text)
		}
	}
	if len(stderr) == 0 && r.exitedByItself() {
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
