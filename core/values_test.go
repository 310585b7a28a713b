package core

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestReopenedRoundIgnoresTheValuesOfAnOlderRepeat(t *testing.T) {
	first := Record{ID: "first", Firing: hour, Attempt: 1, Result: Succeeded}
	for name, c := range map[string]struct {
		repeat Record
		want   Source
	}{
		"the repeat has ended":     {Record{Result: Failed}, Source{"load", Recorded, "repeat"}},
		"the repeat is running":    {Record{}, Source{"load", NotArrived, ""}},
		"the repeat has no result": {Record{Result: Failed, RetryFollows: true}, Source{"load", NotArrived, ""}},
	} {
		t.Run(name, func(t *testing.T) {
			c.repeat.ID, c.repeat.Firing = "repeat", hour
			c.repeat.RequestedAt, c.repeat.Attempt = 2*hour, 1
			facts := JobFacts{Ended: []Record{first, c.repeat}}
			got := hourly("load", 1).sourceOf(&Round{Firing: hour}, &Work{Kind: Manual}, "load", facts)
			assert.Equal(t, c.want, got, "source")
		})
	}
}
