package schedule

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// MaxDateFile is the size in bytes up to which callers should pass files to DateSet.AddFile.
const MaxDateFile = 1 << 20

// maxDateWarnings is the number of warnings that one file can cause.
const maxDateWarnings = 20

var calendarStart = lazyregexp.New(`(?im)^\s*BEGIN: *V(?:CALENDAR|EVENT)`)

// AddFile adds the days of a file: the all-day events of an iCalendar file, or a list or table
// with one date in each row. The text can have any encoding that extends ASCII.
//
// The warnings name the parts that were skipped, by line: the first 20, and then one that counts
// the rest. The error is a *DateError; the set is then incomplete.
func (s *DateSet) AddFile(text string) (warnings []*DateError, err error) {
	text = strings.ReplaceAll(text, "\ufeff", "") // concatenated files have several
	switch {
	case strings.TrimSpace(text) == "": // typical of a failed download
		err = &DateError{1, "the file is empty", "if the file is meant to have no dates, write a comment: # none"}
	case calendarStart().MatchString(text):
		warnings, err = s.addCalendar(text)
	default:
		warnings, err = s.addList(text)
	}
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(warnings, func(a, b *DateError) int { return a.Line - b.Line })
	if len(warnings) > maxDateWarnings+1 {
		rest := warnings[maxDateWarnings:]
		warnings = append(warnings[:maxDateWarnings], dateErrorf(rest[0].Line, "correct the others first", "%d more warnings from this line on", len(rest)))
	}
	return warnings, nil
}
