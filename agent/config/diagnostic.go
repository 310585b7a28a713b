package config

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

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

	caret  int  // characters of Source before the caret; -1: none
	hidden bool // show nothing of the line
	at     pos  // until the excerpts are made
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

// HasErrors reports whether the configuration was rejected.
func (ds Diagnostics) HasErrors() bool {
	return slices.ContainsFunc(ds, func(d Diagnostic) bool { return d.Severity == Error })
}

// Errors returns only the errors.
func (ds Diagnostics) Errors() Diagnostics { return ds.only(Error) }

// Warnings returns only the warnings.
func (ds Diagnostics) Warnings() Diagnostics { return ds.only(Warning) }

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

// maxDiagnostics limits how many problems of each severity one load keeps: a file
// can have millions.
const maxDiagnostics = 1000

// maxMasked limits the bytes that are masked for all excerpts of one line. Each excerpt masks the
// whole line, which may be a whole generated file. Further problems in it have no excerpt.
const maxMasked = 10 * maxLineText

// collector gathers diagnostics, and merges those that differ only in the job.
type collector struct {
	list      Diagnostics
	seen      map[seenKey]int
	kept      map[Severity]int // in list
	dropped   map[Severity]int // beyond maxDiagnostics
	added     int              // calls of add
	errors    int              // including merged and dropped ones
	ambiguous int              // the errors that are about ambiguities
	inJob     string           // name of the job that is being read

	familyOf map[string]string        // the name of the definition with forEach, for each of its jobs
	reported map[familyKey]Diagnostic // see messageInFamily

	// newSetting is the first setting that olderRelease cannot load. It is "" unless olderRelease is set.
	olderRelease, newSetting string

	full     bool // a limit was exceeded: nothing more is read
	compared int  // names that suggest has compared
}

func newCollector() *collector {
	return &collector{seen: map[seenKey]int{}, kept: map[Severity]int{}, dropped: map[Severity]int{},
		familyOf: map[string]string{}, reported: map[familyKey]Diagnostic{}}
}

// dropsErrors reports whether further errors are only counted, so that they need no hints.
func (c *collector) dropsErrors() bool { return c.kept[Error] >= maxDiagnostics }

type seenKey struct {
	file         string
	line, column int
	message      string
	severity     Severity
}

type familyKey struct {
	at          pos
	family, key string
	severity    Severity
}

// messageInFamily returns the message under which a problem is counted. A message can contain the value of forEach, so a
// job takes the message that an earlier job of its definition had at the same place.
func (c *collector) messageInFamily(at pos, d Diagnostic) string {
	key := familyKey{at, c.familyOf[d.Job], d.Key, d.Severity}
	if key.family == "" {
		return d.Message
	}
	first, known := c.reported[key]
	if !known {
		c.reported[key] = d
	}
	if _, alreadySeen := c.seen[seenKey{d.File, d.Line, d.Column, d.Message, d.Severity}]; alreadySeen || !known || first.Job == d.Job {
		return d.Message
	}
	return first.Message
}

// add records one problem at a position.
func (c *collector) add(at pos, d Diagnostic) {
	if at.src != nil {
		d.File, d.Line, d.Column = at.src.name, int(at.line), int(at.column)
	}
	if d.Job == "" && at.line > 0 {
		d.Job = c.inJob
	}
	c.added++
	if d.Severity == Error {
		c.errors++
	}
	key := seenKey{d.File, d.Line, d.Column, c.messageInFamily(at, d), d.Severity}
	if i, ok := c.seen[key]; ok {
		if d.Job != "" && d.Job != c.list[i].Job {
			c.list[i].More++
		}
		c.list[i].Ignored = c.list[i].Ignored || d.Ignored
		return
	}
	if c.kept[d.Severity] >= maxDiagnostics {
		c.dropped[d.Severity]++
		return
	}
	c.kept[d.Severity]++
	d.caret, d.at = -1, at
	c.seen[key] = len(c.list)
	c.list = append(c.list, d)
}

func (c *collector) fail(at pos, key, message, hint string) {
	c.add(at, Diagnostic{Severity: Error, Key: key, Message: message, Hint: hint})
}

// failHidden reports a problem in a line that may hold a secret, and does not show the line.
func (c *collector) failHidden(at pos, key, message string) {
	c.add(at, Diagnostic{Severity: Error, Key: key, Message: message, hidden: true})
}

func (c *collector) warn(at pos, key, message, hint string) {
	c.add(at, Diagnostic{Severity: Warning, Key: key, Message: message, Hint: hint})
}

func (c *collector) note(at pos, key, message, hint string) {
	c.add(at, Diagnostic{Severity: Note, Key: key, Message: message, Hint: hint})
}

// noEffect warns about each of the keys that parent has. path is that of parent, with a trailing dot.
func (c *collector) noEffect(parent *node, path, when, hint string, keys ...string) {
	for _, key := range keys {
		if n := parent.get(key); n != nil {
			c.warn(n.pos, path+key, spell(n, key)+" has no effect "+when, hint)
		}
	}
}

// must reports that a value violates the constraint described by be.
func (c *collector) must(n *node, key, be string) {
	c.fail(n.pos, key, spell(n, lastKey(key))+" must be "+be+", not "+quote(n.text), "")
}

// exceeded rejects the configuration for its size. What follows is not read.
func (c *collector) exceeded(src *source, message string) {
	if !c.full {
		c.full = true
		c.fail(inFile(src.name), "", message, "run several agents, each with a subset of the jobs")
	}
}

// addAll records the problems of a parser.
func (c *collector) addAll(problems Diagnostics) {
	for _, p := range problems {
		c.add(p.at, p)
	}
}

// result adds the source lines and sorts the diagnostics by file and line. Those of the cluster
// section stay in the order of its rules, general ones first.
func (c *collector) result(cluster pos) Diagnostics {
	files := map[string]int{}
	for _, d := range c.list {
		files[d.File] = cmp.Or(files[d.File], len(files)+1)
	}
	masked := map[pos]int{} // bytes, by line
	for i := range c.list {
		d := &c.list[i]
		if line := (pos{src: d.at.src, line: d.at.line}); d.Line > 0 && !d.hidden && masked[line] < maxMasked {
			d.Source, d.caret = line.src.excerpt(d.Line, d.Column)
			masked[line] += len(line.src.line(d.Line))
		}
		if d.Line > 0 && (d.Severity == Error || d.Ignored) {
			d.Hint = hintInvisible(d.at.src.line(d.Line), d.Hint)
		}
		d.at = pos{} // diagnostics outlive the load and must not keep the files in memory
	}
	line := func(d *Diagnostic) int {
		if strings.HasPrefix(d.Key, "cluster.") && cluster.src != nil && d.File == cluster.src.name {
			return int(cluster.line)
		}
		return d.Line
	}
	slices.SortStableFunc(c.list, func(a, b Diagnostic) int {
		return cmp.Or(cmp.Compare(files[a.File], files[b.File]), cmp.Compare(line(&a), line(&b)))
	})
	for _, severity := range []Severity{Note, Warning, Error} {
		if n := c.dropped[severity]; n > 0 {
			c.list = append(c.list, Diagnostic{Severity: severity, caret: -1, Message: fmt.Sprintf("%d more problems are not shown", n)})
		}
	}
	return c.list
}

// quote returns text for a message: quoted, shortened, without control characters.
func quote(text string) string {
	const most = 60
	if utf8.RuneCountInString(text) > most {
		text = string([]rune(text)[:most]) + "…"
	}
	return strconv.Quote(text)
}

// firstFew lists the first few values for a message, and counts the others.
func firstFew(values []string) string {
	const most = 5
	if more := len(values) - most; more > 0 {
		values = append(values[:most:most], strconv.Itoa(more)+" more")
	}
	return andList(values)
}
