package diag

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config/tree"
)

// MaxDiagnostics limits how many problems of each severity one load keeps: a file
// can have millions.
const MaxDiagnostics = 1000

// maxMasked limits the bytes that are masked for all excerpts of one line. Each excerpt masks the
// whole line, which may be a whole generated file. Further problems in it have no excerpt.
const maxMasked = 10 * tree.MaxLineText

// Collector gathers diagnostics, and merges those that differ only in Diagnostic.Job.
type Collector struct {
	InJob string // the Job of the next problems, unless they name one

	list    Diagnostics
	seen    map[seenKey]int
	kept    map[Severity]int // in list
	dropped map[Severity]int // beyond MaxDiagnostics
	added   int
	errors  int

	familyOf map[string]string        // see SetFamily
	reported map[familyKey]Diagnostic // see messageInFamily
}

// NewCollector returns an empty Collector.
func NewCollector() *Collector {
	return &Collector{seen: map[seenKey]int{}, kept: map[Severity]int{}, dropped: map[Severity]int{},
		familyOf: map[string]string{}, reported: map[familyKey]Diagnostic{}}
}

// Count returns the number of problems so far, including merged and dropped ones.
func (c *Collector) Count() int { return c.added }

// ErrorCount is like Count, but counts only errors.
func (c *Collector) ErrorCount() int { return c.errors }

// Kept returns the problems so far, with their positions and without excerpts.
func (c *Collector) Kept() Diagnostics { return c.list }

// SetFamily records that a job was generated from the definition named family. The problems that the jobs of one
// family have at one place are merged, even if their messages differ.
func (c *Collector) SetFamily(job, family string) { c.familyOf[job] = family }

// DropsErrors reports whether further errors are only counted, so that they need no hints.
func (c *Collector) DropsErrors() bool { return c.kept[Error] >= MaxDiagnostics }

type seenKey struct {
	file         string
	line, column int
	message      string
	severity     Severity
}

type familyKey struct {
	at          tree.Pos
	family, key string
	severity    Severity
}

// messageInFamily returns the message under which a problem is counted. A message can contain a value that differs
// within a family, so a job takes the message that an earlier job of its definition had at the same place.
func (c *Collector) messageInFamily(at tree.Pos, d Diagnostic) string {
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

// Add records one problem at a position.
func (c *Collector) Add(at tree.Pos, d Diagnostic) {
	if at.Src != nil {
		d.File, d.Line, d.Column = at.Src.Name, int(at.Line), int(at.Column)
	}
	if d.Job == "" && at.Line > 0 {
		d.Job = c.InJob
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
	if c.kept[d.Severity] >= MaxDiagnostics {
		c.dropped[d.Severity]++
		return
	}
	c.kept[d.Severity]++
	d.caret, d.At = -1, at
	c.seen[key] = len(c.list)
	c.list = append(c.list, d)
}

// Fail records an error.
func (c *Collector) Fail(at tree.Pos, key, message, hint string) {
	c.Add(at, Diagnostic{Severity: Error, Key: key, Message: message, Hint: hint})
}

// FailHidden reports a problem in a line that may hold a secret, and does not show the line.
func (c *Collector) FailHidden(at tree.Pos, key, message string) {
	c.Add(at, Diagnostic{Severity: Error, Key: key, Message: message, HideLine: true})
}

// Warn records a warning.
func (c *Collector) Warn(at tree.Pos, key, message, hint string) {
	c.Add(at, Diagnostic{Severity: Warning, Key: key, Message: message, Hint: hint})
}

// Note records a note.
func (c *Collector) Note(at tree.Pos, key, message, hint string) {
	c.Add(at, Diagnostic{Severity: Note, Key: key, Message: message, Hint: hint})
}

// AddAll records the problems of a parser.
func (c *Collector) AddAll(problems Diagnostics) {
	for _, p := range problems {
		c.Add(p.At, p)
	}
}

// Section is a top-level key and its position. The zero value is no section.
type Section struct {
	Key string
	At  tree.Pos
}

// contains reports whether a diagnostic is about a key below the section.
func (s Section) contains(d *Diagnostic) bool {
	return s.At.Src != nil && d.File == s.At.Src.Name && strings.HasPrefix(d.Key, s.Key+".")
}

// Result adds the masked source lines and sorts the diagnostics by file and line. Those of the section unsorted stay
// in the order in which they were added.
func (c *Collector) Result(mask Masker, unsorted Section) Diagnostics {
	files := map[string]int{}
	for _, d := range c.list {
		files[d.File] = cmp.Or(files[d.File], len(files)+1)
	}
	masked := map[tree.Pos]int{} // bytes, by line
	for i := range c.list {
		d := &c.list[i]
		if line := (tree.Pos{Src: d.At.Src, Line: d.At.Line}); d.Line > 0 && !d.HideLine && masked[line] < maxMasked {
			d.Source, d.caret = Excerpt(line.Src, d.Line, d.Column, mask)
			masked[line] += len(line.Src.Line(d.Line))
		}
		if d.Line > 0 && (d.Severity == Error || d.Ignored) {
			d.Hint = HintInvisible(d.At.Src.Line(d.Line), d.Hint)
		}
		d.At = tree.Pos{} // diagnostics outlive the load and must not keep the files in memory
	}
	line := func(d *Diagnostic) int {
		if unsorted.contains(d) {
			return int(unsorted.At.Line)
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
