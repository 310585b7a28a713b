package base

import (
	"bufio"
	"cmp"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
)

// The name of a column decides what a terminal does with it.
var (
	// stateColumns get the colour of the state with which a cell begins.
	stateColumns = []string{"STATE", "STATUS", "RESULT", "OUTCOME", "LAST RUN"}
	// shortenedColumns may be cut. Names, times, IDs and commands are never cut.
	shortenedColumns = []string{"STATE", "SCHEDULE", "LAST RUN"}
	// minorColumns are omitted in this order if cutting to readableWidth is not enough.
	minorColumns = []string{"CPU", "MEMORY", "POLICY", "TRIGGER", "SCHEDULE", "OWNER"}
	// proseColumns need no room, because the last cell of a row moves to a line of its own if it does not fit.
	proseColumns = []string{"REASON", "NOTE", "DETAIL"}
)

const (
	// A column is cut to less than readableWidth only if no minor column is left, and never to less than leastWidth.
	readableWidth = 20
	leastWidth    = 12

	columnGap = "  "
	// maxExcess is the number of characters by which a cell may exceed the 90th percentile of the cell lengths in its
	// column. Longer cells do not widen the column.
	maxExcess = 30
)

// Table prints aligned rows under a header. Empty cells show as a dash. An optional column is omitted
// if all its cells are empty.
func (e *Env) Table(header []string, rows [][]string, optional ...string) {
	t := NewTable(e.Style(), header)
	t.columns = slices.DeleteFunc(t.columns, func(c *column) bool {
		return slices.Contains(optional, c.name) && !slices.ContainsFunc(rows, func(row []string) bool { return row[c.index] != "" })
	})
	buffered := bufio.NewWriter(e.Stdout)
	t.Print(buffered, rows)
	_ = buffered.Flush()
}

// PrintSection prints a blank line and a table, unless there are no rows.
func (e *Env) PrintSection(header []string, rows [][]string, optional ...string) {
	if len(rows) > 0 {
		e.Printf("\n")
		e.Table(header, rows, optional...)
	}
}

// PrintTable prints a table or, if there are no rows, the text none.
func (e *Env) PrintTable(header []string, rows [][]string, none string) {
	if len(rows) == 0 {
		e.Printf("%s\n", none)
	} else {
		e.Table(header, rows)
	}
}

// Table is the layout of a table whose rows may arrive in several parts.
type Table struct {
	Style    Style
	header   []string
	columns  []*column // those that are shown
	hasBegun bool
}

type column struct {
	name  string
	index int // in a row
	width int // in characters
	isCut bool
}

// NewTable returns a table with a header. leastWidths may reserve room in the first columns.
func NewTable(s Style, header []string, leastWidths ...int) *Table {
	t := &Table{Style: s, header: header}
	for i, name := range header {
		t.columns = append(t.columns, &column{name: name, index: i})
	}
	for i, width := range leastWidths {
		t.columns[i].width = width
	}
	return t
}

// Print writes some rows. The first call also writes the header, and fits the table to the terminal.
func (t *Table) Print(w io.Writer, rows [][]string) {
	if !t.hasBegun {
		rows = append([][]string{t.header}, rows...)
	}
	rows = lists.Map(rows, func(row []string) []string {
		return lists.Map(row, func(cell string) string { return cmp.Or(render.Plain(cell), "-") })
	})
	isFitted := !t.hasBegun && t.Style.width > 0
	for _, c := range t.columns {
		c.widen(rows, isFitted)
	}
	if isFitted {
		t.omitMinorColumns()
		t.cutColumns()
	}
	t.hasBegun = true
	for _, row := range rows {
		_, _ = io.WriteString(w, t.line(row))
	}
}

func (c *column) mayBeCut() bool { return slices.Contains(shortenedColumns, c.name) }

// widen makes room for some rows. It ignores unusually long cells, unless fitting will cut them.
func (c *column) widen(rows [][]string, isFitted bool) {
	lengths := lists.Map(rows, func(row []string) int { return utf8.RuneCountInString(row[c.index]) })
	slices.Sort(lengths)
	isSingleRow := len(rows) <= 2 // It stays aligned with its header.
	for _, length := range lengths {
		usual := lengths[(len(lengths)-1)*9/10]
		if c.mayBeCut() { // Most states are a short word, but a pause needs room for its end.
			usual = max(usual, readableWidth)
		}
		if length <= usual+maxExcess || isSingleRow || isFitted && c.mayBeCut() {
			c.width = max(c.width, length)
		}
	}
}

// spare returns the number of characters that are saved by cutting the column to a width.
func (c *column) spare(width int) int {
	if !c.mayBeCut() {
		return 0
	}
	return max(0, c.width-width)
}

// excess returns the number of characters by which the table is wider than the terminal, and the number that is saved by
// cutting all columns to a width.
func (t *Table) excess(width int) (excess, spare int) {
	excess = len(columnGap)*(len(t.columns)-1) - t.Style.width
	for _, c := range t.columns {
		if slices.Contains(proseColumns, c.name) {
			excess += len(c.name)
		} else {
			excess += c.width
		}
		spare += c.spare(width)
	}
	return excess, spare
}

func (t *Table) omitMinorColumns() {
	for _, name := range minorColumns {
		if excess, spare := t.excess(readableWidth); excess > spare {
			t.columns = slices.DeleteFunc(t.columns, func(c *column) bool { return c.name == name })
		}
	}
}

// cutColumns narrows the widest columns until the table fits, as far as they allow it.
func (t *Table) cutColumns() {
	excess, spare := t.excess(leastWidth)
	for range min(excess, spare) {
		widest := slices.MaxFunc(t.columns, func(a, b *column) int { return cmp.Compare(a.spare(leastWidth), b.spare(leastWidth)) })
		widest.width--
		widest.isCut = true
	}
}

// line formats a row. A cell that is too long for its column shifts only the rest of its own row.
func (t *Table) line(row []string) string {
	line, length := "", 0
	for i, c := range t.columns {
		cell := row[c.index]
		if c.isCut && utf8.RuneCountInString(cell) > c.width {
			cell = string([]rune(cell)[:c.width-1]) + "…"
		}
		cellLength := utf8.RuneCountInString(cell)
		if slices.Contains(stateColumns, c.name) {
			cell = t.Style.state(cell)
		}
		switch fits := t.Style.width == 0 || length+cellLength <= t.Style.width; {
		case i < len(t.columns)-1:
			line += cell + strings.Repeat(" ", max(0, c.width-cellLength)) + columnGap
			length += max(c.width, cellLength) + len(columnGap)
		case fits:
			line += cell
		default:
			line = strings.TrimRight(line, " ") + render.If(cell != "-" && cell != c.name, "\n"+CauseIndent+cell)
		}
	}
	return line + "\n"
}
