package schedule

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// row is a line of a list, or a record of a CSV file.
type row struct {
	line  int      // of its beginning, from 1
	cells []string // without quotes and surrounding spaces
}

// separator returns the character that separates columns in most lines.
func separator(text string) byte {
	best, most := byte(','), 0
	for _, c := range []byte("\t;,|") {
		lines := 0
		for line := range strings.Lines(text) {
			if line[0] != '#' && strings.IndexByte(line, c) >= 0 {
				lines++
			}
		}
		if lines > most {
			best, most = c, lines
		}
	}
	return best
}

// splitRows returns the rows that are not blank. Unlike encoding/csv, it takes a quote without a
// proper end as text: plain lists follow no rules for quotes, and their lines must not be lost.
func splitRows(text string) (rows []row) {
	sep := separator(text)
	ends := string(sep) + "\n"
	line := 1
	for current := (row{line: line}); text != ""; {
		cell, rest := quotedCell(text, sep)
		if comment := len(current.cells) > 0 && strings.HasPrefix(current.cells[0], "#"); cell == "" || comment && strings.Contains(cell, "\n") {
			end := strings.IndexAny(text, ends)
			if end < 0 {
				end = len(text)
			}
			cell, rest = text[:end], text[end:]
		}
		line += strings.Count(cell, "\n")
		current.cells = append(current.cells, strings.TrimFunc(cell, func(r rune) bool { return r == '"' || unicode.IsSpace(r) }))
		if text = rest[min(1, len(rest)):]; text == "" || rest[0] == '\n' {
			if strings.Trim(strings.Join(current.cells, ""), ",;\" \t\u00a0\x1a") != "" {
				rows = append(rows, current)
			}
			line++
			current = row{line: line}
		}
	}
	return rows
}

var dateAtLineStart = lazyregexp.New(`\n"?[\d*]+[-./]\d+[-./]\d`)

// quotedCell cuts a cell in quotes from the text. The cell is "" if there is none.
func quotedCell(text string, sep byte) (cell, rest string) {
	if rest = strings.TrimLeft(text, " "); !strings.HasPrefix(rest, `"`) {
		return "", text
	}
	for strings.HasPrefix(rest, `"`) { // a doubled quote continues the cell
		var closed bool
		if _, rest, closed = strings.Cut(rest[1:], `"`); !closed {
			return "", text
		}
	}
	rest = strings.TrimLeft(rest, " \r")
	cell = text[:len(text)-len(rest)]
	if rest != "" && rest[0] != sep && rest[0] != '\n' || strings.Contains(cell, "\n") && dateAtLineStart().MatchString(cell) {
		return "", text
	}
	return cell, rest
}

// role is the meaning of the dates in a column, as inferred from the column's heading.
type role uint8

const (
	otherColumn  role = iota
	dateColumn        // the day, or the first one
	endColumn         // the last day
	remarkColumn      // its dates are not days to leave out
)

var roleHeadings = [...]func() *regexp.Regexp{
	dateColumn:   lazyregexp.New(`^(?:(?:holiday|event|local)?(?:date|datum|fecha|data)|(?:date)?(?:start|begin|beginn|from|von)(?:date|day|datum)?|first(?:date|day)|日付|日期|날짜|дата)$`),
	endColumn:    lazyregexp.New(`^(?:(?:date)?(?:end|ende|to|until|bis)(?:date|day|datum)?|last(?:date|day))$`),
	remarkColumn: lazyregexp.New(`^(?:u?u?id|source|(?:more)?info.*|description|notes?|comments?|remarks?|(?:last|date)?(?:created|updated|modified).*)$`),
}

// roles returns the role of each column if the row is a header with a date column, or else nil.
func (r row) roles() []role {
	roles := make([]role, len(r.cells))
	for i, cell := range r.cells {
		cell, _, _ = strings.Cut(strings.ToLower(cell), "(") // Date (dd/mm/yyyy)
		cell = strings.Map(func(c rune) rune {
			if strings.ContainsRune(" _-", c) {
				return -1
			}
			return c
		}, cell)
		for role := dateColumn; role <= remarkColumn; role++ {
			if roleHeadings[role]().MatchString(cell) {
				roles[i] = role
			}
		}
	}
	if !slices.Contains(roles, dateColumn) {
		return nil
	}
	return roles
}
