package schedule

import (
	"testing"
)

func mustParse(t testing.TB, text string, rule DayMatch) *Schedule {
	t.Helper()
	s, err := Parse(text, rule)
	if err != nil {
		t.Fatal(err)
	}
	return s
}
