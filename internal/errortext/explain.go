package errortext

import (
	"slices"
	"strings"
)

// Explanation returns the line of a program's output that best explains why the program failed, without surrounding
// space. A line that only introduces the next one is joined with it. The result is "" if all lines are blank. The lines
// must not contain colour codes.
func Explanation(lines []string) string { return best(lines).text }

// ExplanationOfStreams is like Explanation, for a program that has printed on two streams. It prefers standard error if
// the lines are equally good.
func ExplanationOfStreams(stdout, stderr []string) string {
	err := best(stderr)
	if err.endsAfterError() { // The last words of the program may be on the other stream.
		stdout = append(slices.Clip(stdout), err.text)
	}
	out := best(stdout)
	if err.rank > rankWarning { // Even an unknown message on standard error says more than a summary.
		err.rank = max(err.rank, rankSummary)
	}
	if out.rank > err.rank {
		return out.text
	}
	return err.text
}

// best returns the line with the highest rank.
//
// A burst is a sequence of errors with no ordinary line between them, and with the same time stamp if they have any. A
// burst usually begins with the cause, and continues with consequences and advice. Among different bursts the last one
// wins, because programs often survive their earlier errors.
func best(texts []string) (chosen line) {
	inBurst := false // of chosen
	for _, l := range rankAll(texts) {
		if l.rank == rankContext && chosen.rank > rankContext {
			continue
		}
		inBurst = inBurst && l.rank >= rankSummary && l.time == chosen.time
		if l.replaces(chosen, inBurst) {
			chosen, inBurst = l, true
		}
		switch { // A later error should win if the program has evidently survived the chosen one.
		case l.inWarning, l.rank == rankWarning && l.has(survivalWords):
			chosen.rank = min(chosen.rank, rankMention)
		case chosen.rank == rankSystem && l.rank == rankProgress && l.has(successWords):
			chosen.rank = rankLabelled
		}
	}
	return chosen
}

// replaces reports whether a line explains a failure better than an earlier line does.
func (l line) replaces(earlier line, inSameBurst bool) bool {
	switch {
	case l.rank == rankSystem && programMessage().MatchString(l.message):
		// A script that has reached this program has survived its earlier errors, however well they were described.
		return true
	case l.rank != earlier.rank:
		return l.rank > earlier.rank
	case inSameBurst && l.rank < rankSystem:
		return l.isSpecific() && !earlier.isSpecific()
	}
	return true
}

// rankAll ranks the lines that are not blank. It corrects the rank of each line by what its neighbours show.
func rankAll(texts []string) []line {
	var lines []line
	for _, text := range texts {
		if l := parse(text); l.text != "" {
			l.rank = rankOf(l)
			lines = append(lines, l)
		}
	}
	markExceptions(lines)
	for i := 1; i < len(lines); i++ {
		l, next := &lines[i-1], &lines[i]
		switch {
		case l.rank == rankWarning && next.indent > l.indent && next.rank < rankLabelled:
			next.rank = rankContext // It continues the warning.
		case l.introduces(*next):
			l.text += " " + next.message
			l.rank = max(l.rank, rankMention)
		case l.rank == rankPlain && l.wordCount() >= 3 && next.endsAfterError():
			l.rank = rankMention // These are the last words of the program.
		}
	}
	return lines
}

// markExceptions finds exceptions by their stack traces, because the name of a class need not contain "Error".
func markExceptions(lines []line) {
	inTraceback, inWarning := false, false
	for i := range lines {
		l := &lines[i]
		switch {
		case strings.HasPrefix(l.message, "Traceback ("):
			inWarning = i > 0 && lines[i-1].level == levelWarning
		case strings.HasPrefix(l.message, `File "`):
			inTraceback = true
		case inTraceback && pythonException().MatchString(l.message):
			inTraceback, l.inWarning = false, inWarning
			if l.rank != rankSummary {
				l.rank = rankDiagnosis
			}
		case i+1 < len(lines) && stackFrame().MatchString(lines[i+1].message):
			if l.rank >= rankLabelled || l.level == levelError && !consequence().MatchString(l.message) {
				l.rank = rankDiagnosis
			}
		}
	}
}

// introduces reports whether a line announces an error, and leaves the details to the next line.
func (l line) introduces(next line) bool {
	if l.rank < rankSummary || next.rank > min(l.rank, rankMention) || next.rank == rankContext || next.rank == rankSummary {
		return false
	}
	return strings.HasSuffix(l.text, ":") || l.rank == rankMention && next.indent > l.indent && next.rank >= rankPlain
}
