package history

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestRecordsOfARemovedJobAreForgotten(t *testing.T) {
	removed, present := JobNames{Complete: true, Agreed: true}, JobNames{Configured: []string{"j"}, Complete: true, Agreed: true}
	for name, c := range map[string]struct {
		days      []JobNames // the configurations, four days apart
		forgotten bool
	}{
		"after a week":                  {[]JobNames{removed, removed, removed}, true},
		"not before a week":             {[]JobNames{removed, removed}, false},
		"not if it has returned":        {[]JobNames{removed, present, removed, removed}, false},
		"not if other nodes have it":    {[]JobNames{{Complete: true}, {Complete: true}, {Complete: true}}, false},
		"not if jobs could not be read": {[]JobNames{{Agreed: true}, {Agreed: true}, {Agreed: true}}, false},
	} {
		now := minute(10)
		h := NewMemoryWith(DefaultLimits(), func() time.Time { return now })
		must(t, h.AddRun(Run{ID: "1", Job: "j", Outcome: Failure, StartedAt: minute(1), FinishedAt: minute(2)}))
		for _, jobs := range c.days {
			h.ForgetRemovedJobs(jobs)
			now = now.Add(4 * 24 * time.Hour)
		}
		_, isKept := h.LastRun("j")
		assert.Equal(t, c.forgotten, !isKept, "%s: whether the run is forgotten", name)
	}
}

func TestOneNodeCannotDisplaceTheFailuresOfOthers(t *testing.T) {
	h := NewMemory()
	fail := func(id, node string) {
		must(t, h.AddRun(Run{ID: id, Job: "j", Node: node, Outcome: Failure, Outlived: JobRemoved, StartedAt: minute(1), FinishedAt: minute(2)}))
	}
	fail("first", "quiet")
	for i := range maxOrphans {
		fail(strconv.Itoa(i), "noisy")
	}
	assert.Equal(t, "quiet", h.FailuresOfRemovedJobs(minute(0))[0].Node, "node of the oldest failure")
}
