package schedule

import (
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// listReader holds the state of reading a list or a table of dates.
type listReader struct {
	days     *DateSet
	roles    []role // of the columns; nil without a header that names a date column
	day      int    // the first date column among them
	hasEnd   bool
	orders   dayOrders
	warnings []*DateError

	tooLate    bool  // a date after 2099 was reported
	spans      int   // rows so far
	overnight  []int // lines of those that end on the next day
	previous   time.Time
	successive int // rows of a table, each one day after the previous one
}

// entry is a row with its dates.
type entry struct {
	row
	dates []mention
}

// addList adds the dates of a list or a table.
func (s *DateSet) addList(text string) ([]*DateError, error) {
	r := listReader{days: &DateSet{}, orders: dayOrders{}}
	entries, err := r.entries(splitRows(commaInDate().ReplaceAllString(text, "$1$2")))
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if err := r.add(e); err != nil {
			return nil, err
		}
	}
	switch {
	case 2*len(r.overnight) > r.spans: // as in exports of calendar programs
		return nil, &DateError{r.overnight[0], "most rows end on the day after their start, so the end may be exclusive",
			"remove the end column, write ranges such as 2030-08-01..2030-08-14, or use an iCalendar file"}
	case len(entries) > 0 && *r.days == DateSet{}:
		return nil, dateErrorf(entries[0].line, dateHint, "%.40q is not a date between 1970 and 2099", entries[0].dates[0].text)
	}
	s.Merge(r.days)
	return r.warnings, nil
}

var (
	numberedRow = lazyregexp.New(`^#\d{1,3}\b`)
	noEnd       = lazyregexp.New(`^(?:[-–—]*$|\d\d?:\d\d)`) // nothing, or a time of day
	serialDate  = lazyregexp.New(`^[3-6]\d{4}$`)
	years       = lazyregexp.New(`(?:19|20)\d\d(?:[-/]\d\d\b)?`)
)

// onlyYears reports whether a text has no numbers but years, as a title may have.
func onlyYears(text string) bool { return !hasDigit(years().ReplaceAllString(text, "")) }

// entries returns the rows with dates. It fails for a row that should have one.
func (r *listReader) entries(rows []row) (entries []entry, _ *DateError) {
	headings := map[string]bool{}
	lastHeading := 0
	for _, row := range r.withoutTitle(rows) {
		e := entry{row, r.dates(row)}
		text, _, _ := strings.Cut(strings.Join(row.cells, ","), "#")
		switch {
		case strings.HasPrefix(row.cells[0], "#"):
			if numberedRow().MatchString(row.cells[0]) && len(e.dates) > 0 && e.dates[0].column > 0 {
				r.warnings = append(r.warnings, &DateError{row.line, "this line is a comment, because it begins with #", "remove the #, or write a space after it"})
			}
		case len(e.dates) > 0:
			for _, m := range e.dates {
				r.orders.add(m)
			}
			entries = append(entries, e)
		case strings.Trim(text, " ,;") == "", headings[text]: // joined files repeat their header
		case entries == nil && r.roles == nil && row.roles() != nil:
			r.roles, headings[text], lastHeading = row.roles(), true, row.line
			r.day, r.hasEnd = slices.Index(r.roles, dateColumn), slices.Contains(r.roles, endColumn)
		case r.roles != nil && r.lacksDate(row): // a day that is not fixed yet, or a footnote
			r.warnings = append(r.warnings, &DateError{row.line, "this line is skipped: it has no date", noDateHint})
		case entries == nil && onlyYears(text):
			headings[text], lastHeading = true, row.line
		case slices.ContainsFunc(row.cells, serialDate().MatchString):
			return nil, &DateError{row.line, "this line has no date, only a number that looks like a spreadsheet's serial date", "format the column as a date such as 2030-12-25, and export it again"}
		default:
			return nil, &DateError{row.line, "this line has no date", noDateHint}
		}
	}
	if entries == nil && lastHeading > 0 { // such as the error message of a failed download
		return nil, &DateError{lastHeading, "this line has no date", noDateHint}
	}
	return entries, nil
}

const noDateHint = "write a date such as 2030-12-25, or begin the line with #"

// lacksDate reports whether a row has nothing in its date column that could be a day.
func (r *listReader) lacksDate(row row) bool {
	if r.day < len(row.cells) {
		return onlyYears(row.cells[r.day])
	}
	return onlyYears(strings.Join(row.cells, ","))
}

// withoutTitle removes the lines above the header of a table, such as "Exported on 2029-11-03".
// They have at most half of the header's cells, and none that is or begins with a date.
func (r *listReader) withoutTitle(rows []row) []row {
	most := 0
	var dated []*DateError
	for i, row := range rows[:min(len(rows), 20)] {
		if strings.HasPrefix(row.cells[0], "#") {
			continue
		}
		filled := 0
		for _, cell := range row.cells {
			if m := mentions(cell, 0); len(m) > 0 && strings.HasPrefix(cell, m[0].text) {
				return rows
			} else if len(m) > 0 {
				dated = append(dated, &DateError{row.line, "the date in this line is skipped, because the line is treated as the table's title", "begin the line with #, or move it below the header"})
			}
			if cell != "" {
				filled++
			}
		}
		if 2*most <= filled && row.roles() != nil {
			r.warnings = dated
			return rows[i:]
		}
		most = max(most, filled)
	}
	return rows
}

func (r *listReader) role(column int) role {
	if column < len(r.roles) {
		return r.roles[column]
	}
	return otherColumn
}

// commentStart matches a # that is not part of a name such as "Day #1" or "C# day".
var commentStart = lazyregexp.New(`(?:^|\s)#(?:$|[^\d ]| $| \D| ?\d{4})`)

// dates returns the dates of a row that may be meant as its day.
func (r *listReader) dates(row row) (found []mention) {
	commented, dated := false, false
	for column, cell := range row.cells {
		role, inComment := r.role(column), commented
		if before, _, has := strings.Cut(cell, "#"); has && (dated && !r.hasEnd || numericDate().MatchString(before)) {
			cell, commented = before, true
		} else if at := commentStart().FindStringIndex(cell); has && at != nil {
			cell, commented = cell[:at[0]], true
		}
		for _, m := range mentions(cell, column) {
			if !m.numeric && r.roles != nil && role != dateColumn && role != endColumn {
				continue // part of a name or a description
			}
			// In a table, # may be part of a name. A cell that holds only a date shows that.
			if !inComment || m.whole && !dated {
				found, dated = append(found, m), dated || m.numeric && (role != remarkColumn || column > r.day)
			}
		}
	}
	// Each of these kinds only counts in a row without other dates.
	for _, unlikely := range []func(mention) bool{
		func(m mention) bool { return m.numeric && !dateShape().MatchString(m.text) },
		func(m mention) bool { return r.role(m.column) == remarkColumn },
		func(m mention) bool { return !m.numeric && r.roles == nil },
	} {
		if rest := slices.DeleteFunc(slices.Clone(found), unlikely); len(rest) > 0 {
			found = rest
		}
	}
	return found
}

// add adds the days of one row.
func (r *listReader) add(e entry) *DateError {
	several := &DateError{e.line, "this line has more than one date",
		"write one date on each line, use a range such as 2030-08-01..2030-08-14, or name two columns Start and End"}
	var first, last time.Time
	for _, m := range e.dates {
		if strings.Contains(m.text, "..") || m.text[0] == '*' {
			if len(e.dates) > 1 {
				return several
			}
			return r.days.add(m.text, e.line)
		}
		date, err := r.orders.date(m, e.line)
		bound := &first
		if r.role(m.column) == endColumn && len(e.dates) > 1 {
			bound = &last
		}
		switch {
		case err != nil && (m.alone || len(e.dates) == 1):
			return err
		case err != nil, !bound.IsZero() && !bound.Equal(date):
			return several
		}
		*bound = date
	}
	if first.IsZero() {
		return several
	}
	if last.IsZero() {
		if end := slices.Index(r.roles, endColumn); end >= 0 && end < len(e.cells) && e.dates[0].column != end && !noEnd().MatchString(e.cells[end]) {
			r.warnings = append(r.warnings, &DateError{e.line, "the end of the range in this line is not a date, so only the first day is excluded", dateHint})
		}
		last = first
	}
	if r.spans++; last.Equal(first.AddDate(0, 0, 1)) {
		r.overnight = append(r.overnight, e.line)
	}
	if r.successive++; len(e.cells) == 1 || !first.Equal(r.previous.AddDate(0, 0, 1)) {
		r.successive = 1
	}
	r.previous = first
	switch {
	case last.Before(first):
		return &DateError{e.line, "this row ends before it begins", "write the earlier date first"}
	case r.successive == 365: // another column says which of them are holidays
		return &DateError{e.line, "the table lists every day of a year, including working days", "keep only the rows for the days on which the job should not run"}
	case first.Year() > lastYear && !r.tooLate:
		r.tooLate = true
		r.warnings = append(r.warnings, &DateError{e.line, "dates after 2099 are skipped", "correct the year, or remove them"})
	}
	r.days.addDays(first.Unix(), last.Unix())
	return nil
}
