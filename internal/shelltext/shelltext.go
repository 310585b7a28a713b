// Package shelltext reads the text of a shell command or script. [Analyze] decides how a shell must run the text, so that
// it stops at its first unhandled failure and otherwise keeps its meaning.
//
// All functions are pure. They do not know which shell will run the text, so their results suit dash, bash and BusyBox.
package shelltext

import (
	"cmp"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// Options says how a shell runs a text. With the zero value, the text runs as written.
type Options struct {
	ErrExit       bool // The shell is started with -e.
	Pipefail      bool // The shell is started with pipefail.
	NeedsPipefail bool // The shell must have that option, which the text may also set itself.

	// Rewritten replaces the text, unless it is "". Each command stays in its line.
	Rewritten string

	// CanStop is set if -e can end the text before its last statement.
	CanStop bool
	// CanInheritTrap is set if the text cannot have a trap for ERR, so that the option -E of bash does not affect it.
	CanInheritTrap bool

	endsWithoutErrExit bool // The text turns -e off, and does not turn it on again.
	finalCode          int  // the code of the exit command with which the text ends, or 0
}

// HasStopped reports whether an exit code most likely means that -e has ended the text at a failure.
func (o *Options) HasStopped(exitCode int) bool {
	return o.CanStop && !o.endsWithoutErrExit && exitCode > 0 && exitCode != o.finalCode
}

// Analysis is the result of Analyze.
type Analysis struct {
	Options  Options
	Findings []Finding
	// Err says why the text cannot be parsed. The Options are usable all the same, but lack pipefail.
	Err error
	// LosesPipefail is set with Err if the text seems to have a pipeline.
	LosesPipefail bool
}

// mayNeedPipefail matches a | that is not part of ||, or the name of the option. Either may be quoted, or in a comment.
var mayNeedPipefail = lazyregexp.New(`[^|]\|[^|]|pipefail`)

// Analyze decides how to run a text. allowErrExit is false if the text must not get -e.
func Analyze(text string, allowErrExit bool) Analysis {
	s, err := parse(text)
	if err != nil {
		return Analysis{Options: unparsedOptions(text, allowErrExit), Err: err, LosesPipefail: mayNeedPipefail().MatchString(text)}
	}

	o := Options{ErrExit: allowErrExit && !s.handlesItsFailures()}
	o.Pipefail, o.NeedsPipefail = s.pipefail()
	insertions := s.excuseWriters(o)
	if o.ErrExit || allowErrExit && !s.loadsCode {
		insertions = append(insertions, s.exitAtSIGTERM()...)
	}
	if o.ErrExit {
		o.CanStop = s.loadsCode || !s.isSimple()
		o.CanInheritTrap = !s.mayTrap("ERR")
		o.endsWithoutErrExit, o.finalCode = s.endsWithoutErrExit, s.finalCode()
	}
	o.Rewritten = rewrite(text, insertions)

	a := Analysis{Options: o}
	if allowErrExit {
		a.Findings = s.findings()
	}
	return a
}

// unparsedOptions returns the options for a text that cannot be parsed, which the shell may still understand.
func unparsedOptions(text string, errExit bool) Options {
	o := Options{ErrExit: errExit, CanStop: errExit}
	if errExit && strings.Contains(text, "trap") {
		o.Rewritten = trapSIGTERM + text
	}
	return o
}

// insertion is a text without a newline that is added at an offset.
type insertion struct {
	offset uint
	text   string
}

// rewrite returns the text with the insertions, or "" if there are none. Insertions at the same offset keep their order.
func rewrite(text string, insertions []insertion) string {
	if len(insertions) == 0 {
		return ""
	}
	slices.SortStableFunc(insertions, func(a, b insertion) int { return cmp.Compare(a.offset, b.offset) })
	var out strings.Builder
	var copied uint
	for _, i := range insertions {
		out.WriteString(text[copied:i.offset])
		out.WriteString(i.text)
		copied = i.offset
	}
	out.WriteString(text[copied:])
	return out.String()
}
