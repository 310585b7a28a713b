package command

import (
	"fmt"
	"io"
	"slices"
	"unicode/utf8"
)

// columnWidths are the widths of the columns of a table, in characters.
type columnWidths []int

// maxExcess is the number of characters by which a cell may exceed the 90th percentile of the cell lengths in its
// column. Longer cells do not widen the column.
const maxExcess = 30

// fit widens the columns for some rows, of which the first may be a header. It ignores unusually long cells.
func (widths columnWidths) fit(rows [][]string) {
	for i := range widths {
		lengths := each(rows, func(row []string) int { return utf8.RuneCountInString(row[i]) })
		slices.Sort(lengths)
		for _, length := range lengths {
			usual := lengths[(len(lengths)-1)*9/10]
			if length <= usual+maxExcess || len(rows) <= 2 { // a single row stays aligned with its header
				widths[i] = max(widths[i], length)
			}
		}
	}
}

// print writes aligned rows. A cell that is too long for its column shifts only the rest of its own row.
func (widths columnWidths) print(w io.Writer, rows [][]string) {
	for _, row := range rows {
		last := len(row) - 1
		for i, cell := range row[:last] {
			_, _ = fmt.Fprintf(w, "%-*s  ", widths[i], cell)
		}
		_, _ = fmt.Fprintln(w, row[last])
	}
}
