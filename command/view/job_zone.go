package view

import (
	"cmp"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// utcInstant matches the result of Instant. The agent uses the same format in its texts.
var utcInstant = lazyregexp.New(`\b\d{4}-\d\d-\d\d \d\d:\d\d:\d\dZ`)

// JobZone is the time zone in which a job's times are shown. The zero value is UTC.
type JobZone struct{ location *time.Location }

// ZoneFor returns the zone of a job, or UTC if this machine does not know that zone.
func ZoneFor(job *api.Job) JobZone {
	location, _ := ZoneOf(job)
	return JobZone{location}
}

// ZoneCache is ZoneFor for many jobs. Loading a zone reads a file.
type ZoneCache map[api.NullString]JobZone

// Of returns the zone of a job, and loads each zone only once.
func (zones ZoneCache) Of(job *api.Job) JobZone {
	if _, isLoaded := zones[job.Timezone]; !isLoaded {
		zones[job.Timezone] = ZoneFor(job)
	}
	return zones[job.Timezone]
}

// Convert moves the times in a text to the zone. It must not be applied to the output of a job.
func (z JobZone) Convert(text string) string {
	if z.location == nil || z.location == time.UTC {
		return text
	}
	return utcInstant().ReplaceAllStringFunc(text, func(match string) string {
		at, err := time.Parse(render.InstantLayout, match)
		if err != nil {
			return match
		}
		return at.In(z.location).Format(render.InstantLayout)
	})
}

// Instant is like Instant, in the zone.
func (z JobZone) Instant(i api.Instant) string { return z.Convert(render.Instant(i)) }

// ZoneOf returns the time zone of a job. A step has the zone of its chain's first job.
func ZoneOf(job *api.Job) (*time.Location, error) {
	// A zone without a name is that of the agent's machine, which is usually this one.
	zone, err := time.LoadLocation(cmp.Or(string(job.Timezone), "Local"))
	if err != nil {
		return nil, base.Failf("the time zone of %s is not known here: %v", job.Name, err).WithHint("give times instead of dates")
	}
	return zone, nil
}
