package core

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLatestResult(t *testing.T) {
	firing := func(at Time, r Result) Record {
		return Record{Firing: at, Attempt: 1, Started: at, Ended: 9 * hour, Result: r}
	}
	plain := func(at Time, r Result) Record { return Record{Attempt: 1, Started: at, Ended: 9 * hour, Result: r} }
	repeat := func(at Time, r Result) Record {
		return Record{Firing: at, RequestedAt: 8 * hour, Attempt: 1, Started: 8 * hour, Ended: 9 * hour, Result: r}
	}
	trial := repeat(hour, Succeeded)
	trial.IsTrial = true
	for name, c := range map[string]struct {
		earlier, next Record
		counts        bool
	}{
		"a newer firing":                     {firing(hour, Failed), firing(2*hour, Succeeded), true},
		"a slow older success":               {firing(2*hour, Failed), firing(hour, Succeeded), false},
		"a slow older failure":               {firing(2*hour, Succeeded), firing(hour, Failed), false},
		"a repair of the newest firing":      {firing(hour, Failed), repeat(hour, Succeeded), true},
		"a backfill":                         {firing(2*hour, Failed), repeat(hour, Succeeded), false},
		"a trial":                            {firing(hour, Failed), trial, false},
		"a loss that is noticed late":        {repeat(hour, Succeeded), firing(hour, Lost), false},
		"a later plain run":                  {firing(hour, Failed), plain(2*hour, Succeeded), true},
		"a slow earlier plain run":           {firing(2*hour, Failed), plain(hour, Succeeded), false},
		"a repair after a plain success":     {plain(2*hour, Succeeded), repeat(hour, Failed), false},
		"a repair after a plain failure":     {plain(2*hour, Failed), repeat(hour, Succeeded), true},
		"a slow run after a plain failure":   {plain(2*hour, Failed), firing(hour, Succeeded), false},
		"a run after the clock was set back": {firing(99*hour, Failed), firing(hour, Succeeded), true},
		"a run after a dropped newer start":  {Record{Firing: 2 * hour, Ended: 2 * hour, Result: Cancelled}, firing(hour, Succeeded), true},
	} {
		var latest LatestResult
		assert.True(t, latest.Add(&c.earlier), "the first run before %s", name)
		assert.Equal(t, c.counts, latest.Add(&c.next), "whether %s counts", name)
	}
}
