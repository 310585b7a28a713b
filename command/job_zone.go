package command

import (
	"cmp"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// utcInstant matches the result of instantText. The agent uses the same format in its texts.
var utcInstant = lazyregexp.New(`\b\d{4}-\d\d-\d\d \d\d:\d\d:\d\dZ`)

// jobZone is the time zone in which a job's times are shown. The zero value is UTC.
type jobZone struct{ location *time.Location }

// zoneFor returns the zone of a job, or UTC if this machine does not know that zone.
func zoneFor(job *api.Job) jobZone {
	location, _ := zoneOf(job)
	return jobZone{location}
}

// zoneCache is zoneFor for many jobs. Loading a zone reads a file.
type zoneCache map[api.NullString]jobZone

func (zones zoneCache) of(job *api.Job) jobZone {
	if _, isLoaded := zones[job.Timezone]; !isLoaded {
		zones[job.Timezone] = zoneFor(job)
	}
	return zones[job.Timezone]
}

// convert moves the times in a text to the zone. It must not be applied to the output of a job.
func (z jobZone) convert(text string) string {
	if z.location == nil || z.location == time.UTC {
		return text
	}
	return utcInstant().ReplaceAllStringFunc(text, func(match string) string {
		at, err := time.Parse(instantLayout, match)
		if err != nil {
			return match
		}
		return at.In(z.location).Format(instantLayout)
	})
}

// instant is like instantText, in the zone.
func (z jobZone) instant(i api.Instant) string { return z.convert(instantText(i)) }

// zoneOf returns the time zone of a job. A step has the zone of its chain's first job.
func zoneOf(job *api.Job) (*time.Location, error) {
	// A zone without a name is that of the agent's machine, which is usually this one.
	zone, err := time.LoadLocation(cmp.Or(string(job.Timezone), "Local"))
	if err != nil {
		return nil, failf("the time zone of %s is not known here: %v", job.Name, err).withHint("give times instead of dates")
	}
	return zone, nil
}
