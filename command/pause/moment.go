package pause

import (
	"errors"
	"strings"
	"time"

	"github.com/yacron2/yacron2/command/base"
)

// moment is the value of an option that names a future instant. It is zero if the option was not given.
type moment struct {
	at        time.Time
	isGiven   bool
	timeOfDay bool // timeOfDay is set while at has no date.
}

// resolve returns the instant. A time of day means the first such time in UTC after start. Later calls return the same
// instant, so that all changes of a command get the same period.
func (m *moment) resolve(start time.Time) time.Time {
	if m.timeOfDay {
		year, month, day := start.UTC().Date()
		m.at = time.Date(year, month, day, m.at.Hour(), m.at.Minute(), m.at.Second(), 0, time.UTC)
		if !m.at.After(start) {
			m.at = m.at.AddDate(0, 0, 1)
		}
		m.timeOfDay = false
	}
	return m.at
}

// Set accepts the formats of ParseInstant, a time without seconds, a time without a zone, which is in UTC, and a time of day.
func (m *moment) Set(value string) (err error) {
	m.isGiven = true
	for _, layout := range []string{"15:04", time.TimeOnly} {
		if m.at, err = time.Parse(layout, value); err == nil {
			m.timeOfDay = true
			return nil
		}
	}
	for _, layout := range []string{"2006-01-02T15:04:05", "2006-01-02T15:04", "2006-01-02T15:04Z07:00"} {
		if parsed, err := time.Parse(layout, strings.Replace(value, " ", "T", 1)); err == nil {
			value = parsed.Format(time.RFC3339)
		}
	}
	if m.at, err = base.ParseInstant(value); errors.Is(err, base.ErrNotInstant) {
		return errors.New("expected a time such as 09:00, 2026-03-29T01:30:00Z or 2026-03-29")
	}
	return err
}

// momentFlag adds an option that names a future instant.
func momentFlag(f base.FlagSet, name, usage string) *moment {
	m := new(moment)
	f.Func(name, usage, m.Set)
	return m
}
