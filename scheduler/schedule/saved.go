package schedule

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"strings"
)

// Saved is a schedule in a form that can be stored and compared.
type Saved struct {
	Text   string `json:"text"`
	Either bool   `json:"either,omitempty"` // it was parsed with DayMatchOr, and that has an effect
	// Except has the excepted days as bits, in base64. It is long, but compresses well.
	Except     string    `json:"except,omitempty"`
	WorkingDay Direction `json:"working_day,omitempty"`
}

// Save returns the schedule in the form from which Saved.Restore makes it again.
func (s *Schedule) Save() Saved {
	out := Saved{Text: s.text, WorkingDay: s.Direction()}
	want, _, _ := strings.Cut(s.canonical, " except ")
	if both, err := out.Restore(); err == nil {
		out.Either = both.canonical != want
	}
	if dates := s.dates(); dates != nil {
		data, _ := binary.Append(nil, binary.LittleEndian, dates.days.bits[:]) // cannot fail for integers
		out.Except = base64.StdEncoding.EncodeToString(data)
	}
	return out
}

// Restore returns a schedule with the firings of the one that was saved, or an error if the form is not valid.
func (v Saved) Restore() (*Schedule, error) {
	rule := DayMatchAnd
	if v.Either {
		rule = DayMatchOr
	}
	var parts []*Schedule
	for text := range strings.SplitSeq(v.Text, Separator) {
		part, err := Parse(text, rule)
		if err != nil {
			return nil, err
		}
		parts = append(parts, part)
	}
	s, err := Union(parts...)
	if err != nil {
		return nil, err
	}
	if s = s.OnWorkingDays(v.WorkingDay); v.Except == "" {
		return s, nil
	}
	var days DateSet
	data, err := base64.StdEncoding.DecodeString(v.Except)
	if _, short := binary.Decode(data, binary.LittleEndian, days.bits[:]); err != nil || short != nil {
		return nil, errors.New("the excepted dates are not valid")
	}
	return s.Except(days.Dates()), nil
}
