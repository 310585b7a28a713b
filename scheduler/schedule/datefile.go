package schedule

import (
	"regexp"
	"strings"
)

// MaxDateFile is the size in bytes up to which callers should pass files to DateSet.AddFile.
const MaxDateFile = 1 << 20

// dateLike also matches other notations, so that these are reported and not taken for a name.
var dateLike = regexp.MustCompile(`[\d*]+[-./]\d+[-./]\d+(?:\s*\.\.\s*|:\d|[\w*./–-])*`)

// AddFile adds the days of a file: the all-day events of an iCalendar file, or a list. Each line
// of a list has one date as Add takes it, and may have other text such as a name or further
// columns. # begins a comment, and lines without digits before the first date are headings.
// The error is a *DateError.
func (s *DateSet) AddFile(text string) error {
	text = strings.TrimPrefix(text, "\ufeff")
	if strings.TrimSpace(text) == "" { // typical of a failed download
		return &DateError{1, "the file is empty", "if it should have no dates, write a comment: # none"}
	}
	if upper := strings.ToUpper(text); strings.HasPrefix(strings.TrimSpace(upper), "BEGIN:VCALENDAR") {
		return s.addCalendar(upper)
	}
	number, heading, dated := 0, 0, false
	for line := range strings.Lines(text) {
		number++
		line, _, _ = strings.Cut(line, "#")
		switch dates := dateLike.FindAllString(line, 2); {
		case len(dates) == 1:
			dated = true
			if err := s.add(dates[0], number); err != nil {
				return err
			}
		case len(dates) > 1:
			return &DateError{number, "this line has more than one date", "write one on each line, or a range such as 2030-08-01..2030-08-14"}
		case strings.Trim(line, " \t\r\n,;\"\u00a0") == "":
		case !dated && !strings.ContainsAny(line, "0123456789"):
			heading = number
		default:
			return noDate(number)
		}
	}
	if heading > 0 && !dated { // such as the error message of a failed download
		return noDate(heading)
	}
	return nil
}

func noDate(line int) error {
	return &DateError{line, "this line has no date", "write a date such as 2030-12-25, or begin the line with #"}
}
