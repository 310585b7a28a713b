package timetext

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestWords(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	require.NoError(t, err)
	saturday := time.Date(2026, 3, 28, 0, 30, 0, 0, berlin) // It is still Friday in UTC, and the clocks change on Sunday.
	for text, want := range map[string][2]string{
		"today":           {"03-28 00:00:00+01", "03-28 00:00:00+01"},
		"Yesterday":       {"03-27 00:00:00+01", "03-27 00:00:00+01"},
		"tomorrow 9:00":   {"03-29 09:00:00+02", "03-29 09:00:00+02"},
		"sat":             {"03-28 00:00:00+01", "04-04 00:00:00+02"},
		"sat 00:30":       {"03-28 00:30:00+01", "04-04 00:30:00+02"},
		"sat 22:00":       {"03-21 22:00:00+01", "03-28 22:00:00+01"},
		"Sunday 22:00:05": {"03-22 22:00:05+01", "03-29 22:00:05+02"},
		"fri":             {"03-27 00:00:00+01", "04-03 00:00:00+02"},
	} {
		words, ok := ParseWords(text)
		require.True(t, ok, "whether %q is valid", text)
		const layout = "01-02 15:04:05Z07"
		got := [2]string{words.Last(saturday).Format(layout), words.Next(saturday, saturday).Format(layout)}
		assert.Equal(t, want, got, "the last and the next %q", text)
	}
	for _, text := range []string{"", "sa", "satur", "sat ", "sat 25:00", "sat 22", "22:00", "2026-03-28"} {
		_, ok := ParseWords(text)
		assert.False(t, ok, "whether %q is valid", text)
	}
}
