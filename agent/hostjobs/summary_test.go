package hostjobs

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFinderSharesOnlyEqualSummaries(t *testing.T) {
	f := Finder{}
	daily, hourly := []byte(`{"text":"@daily"}`), []byte(`{"text":"@hourly"}`)
	first := f.decode("a", daily, true)
	assert.Same(t, first, f.decode("a", daily, true), "an equal summary")
	assert.Equal(t, "@hourly", f.decode("a", hourly, true).definition.ScheduleText, "schedule of a different summary")
	assert.Equal(t, "b", f.decode("b", daily, true).definition.Name, "name of a different job")
	assert.Nil(t, f.decode("a", nil, true), "a job that is gone")
}
