package schedule

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAtPointsToTheYearField(t *testing.T) {
	const example = "30 14 24 6 * 2040"
	for _, text := range []string{"@at", "@at 2030-01-02T15:04:00Z", "@AT 2030-01-02 15:04"} {
		_, err := Parse(text, DayMatchAnd)
		assert.ErrorContains(t, err, `add the year as a sixth field: "`+example+`"`, "error for %q", text)
	}

	s, err := Parse(example, DayMatchAnd)
	require.NoError(t, err)
	firing := time.Date(2040, time.June, 24, 14, 30, 0, 0, time.UTC)
	assert.WithinDuration(t, firing, s.Next(time.Unix(0, 0), time.UTC), 0, "first firing of the example")
	assert.True(t, s.NeverFires(firing, time.UTC), "the example should fire only once")
}
