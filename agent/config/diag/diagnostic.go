package diag

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lists"
)

// Severity is Error if the configuration is rejected, Warning, or Note if it is valid but may surprise, for
// example because it behaves differently than in yacron2 1.2 or cron.
type Severity string

// The severities.
const (
	Error   Severity = "error"
	Warning Severity = "warning"
	Note    Severity = "note"
)

// Diagnostic is one problem of the configuration. Neither its texts nor its source
// line hold secrets.
type Diagnostic struct {
	Severity Severity `json:"severity"`
	File     string   `json:"file,omitempty"`   // as the user named or would name it
	Line     int      `json:"line,omitempty"`   // from 1; 0: the file as a whole
	Column   int      `json:"column,omitempty"` // from 1, in characters
	Job      string   `json:"job,omitempty"`    // the job it was found in, if any
	Key      string   `json:"key,omitempty"`    // path of the key, e.g. jobs[0].failsWhen
	Message  string   `json:"message"`
	Hint     string   `json:"hint,omitempty"`   // what to write instead
	Source   string   `json:"source,omitempty"` // the line, shortened, secrets masked
	// Ignored marks a warning or note about a file, a job, an entry or a setting that is not in effect because of the problem.
	Ignored bool `json:"ignored,omitempty"`
	// More counts further jobs with the same problem at the same position, typically in their defaults.
	More int `json:"more,omitempty"`

	// HideLine means that nothing of the line may be shown.
	HideLine bool `json:"-"`
	// At is the position of the problem until Collector.Result has made the excerpts.
	At tree.Pos `json:"-"`

	caret int // characters of Source before the caret; -1: none
}

// ErrorAt returns an error that prevents a file from being parsed.
func ErrorAt(at tree.Pos, message, hint string) Diagnostic {
	return Diagnostic{Severity: Error, Message: message, Hint: hint, At: at}
}

// Position returns file:line:column, as far as known.
func (d Diagnostic) Position() string {
	file := escapeControls(d.File)
	switch {
	case d.File == "" || d.Line == 0:
		return file
	case d.Column == 0:
		return fmt.Sprintf("%s:%d", file, d.Line)
	}
	return fmt.Sprintf("%s:%d:%d", file, d.Line, d.Column)
}

// Error returns the problem in one line: position, severity, job, message and hint.
func (d Diagnostic) Error() string { return d.prefix() + d.Reason() }

// Reason returns the message and the hint, without position, severity and job.
func (d Diagnostic) Reason() string {
	if d.Hint == "" {
		return escapeControls(d.Message)
	}
	return escapeControls(d.Message + " (" + d.Hint + ")")
}

// prefix returns the position, the severity and the job.
func (d Diagnostic) prefix() string {
	text := string(d.Severity) + ": "
	if p := d.Position(); p != "" {
		text = p + ": " + text
	}
	switch {
	case d.Job == "":
		return text
	case d.More > 0:
		return fmt.Sprintf("%sjob %q and %d more: ", text, d.Job, d.More)
	}
	return fmt.Sprintf("%sjob %q: ", text, d.Job)
}

// Diagnostics are all problems of one load: those of the files in the order in which
// they were read, then those of jobs and sections.
type Diagnostics []Diagnostic

// OneError returns a list of one syntax error.
func OneError(at tree.Pos, message, hint string) Diagnostics {
	return Diagnostics{ErrorAt(at, message, hint)}
}

// HasErrors reports whether the configuration was rejected.
func (ds Diagnostics) HasErrors() bool {
	return slices.ContainsFunc(ds, func(d Diagnostic) bool { return d.Severity == Error })
}

// Errors returns only the errors.
func (ds Diagnostics) Errors() Diagnostics { return ds.only(Error) }

// Warnings returns only the warnings.
func (ds Diagnostics) Warnings() Diagnostics { return ds.only(Warning) }

// Notes returns only the notes.
func (ds Diagnostics) Notes() Diagnostics { return ds.only(Note) }

// LeftOut returns the notes about something that is not in effect, such as a file that nothing includes.
func (ds Diagnostics) LeftOut() Diagnostics {
	return slices.DeleteFunc(slices.Clone(ds), func(d Diagnostic) bool { return d.Severity != Note || !d.Ignored })
}

func (ds Diagnostics) only(s Severity) Diagnostics {
	var out Diagnostics
	for _, d := range ds {
		if d.Severity == s {
			out = append(out, d)
		}
	}
	return out
}

// Error returns all problems, one per line.
func (ds Diagnostics) Error() string { return strings.Join(lists.Map(ds, Diagnostic.Error), "\n") }

// Reasons returns the problems in one line, without their positions.
func (ds Diagnostics) Reasons() string { return strings.Join(lists.Map(ds, Diagnostic.Reason), "; ") }

// Render writes each problem with its source line, a caret and the hint.
func (ds Diagnostics) Render(w io.Writer) error {
	b := bufio.NewWriter(w)
	for _, d := range ds {
		fmt.Fprintln(b, d.prefix()+escapeControls(d.Message))
		if d.Source != "" {
			gutter := strconv.Itoa(d.Line)
			fmt.Fprintf(b, "  %s | %s\n", gutter, d.Source)
			if d.caret >= 0 {
				fmt.Fprintf(b, "  %s | %s^\n", strings.Repeat(" ", len(gutter)), padding(d.Source, d.caret))
			}
		}
		if d.Hint != "" {
			fmt.Fprintf(b, "  hint: %s\n", escapeControls(d.Hint))
		}
	}
	return b.Flush()
}

// padding returns whitespace as wide as the first n characters of line. Tabs are kept, so that the
// caret aligns with any tab width.
func padding(line string, n int) string {
	return strings.Map(func(r rune) rune {
		if r == '\t' {
			return r
		}
		return ' '
	}, string([]rune(line + strings.Repeat(" ", n))[:n]))
}
