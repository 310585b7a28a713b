package httpapi

import (
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// Limits of a calendar.
const (
	defaultDays = 7
	maxDays     = 31
	maxDaily    = 24     // A job that fires more often per day is only listed as frequent.
	maxCalendar = 10_000 // firings in all
)

// calendar serves the scheduled firings of the coming days as iCalendar or JSON.
func (h *jobRoutes) calendar(w response, r *http.Request) error {
	p := paramsOf(r)
	days, match := p.count("days", defaultDays, maxDays), "*"
	if p.Has("match") {
		match = p.pattern()
	}
	now := time.Now()
	from := p.time("from", now)
	to := p.time("to", from.AddDate(0, 0, days))
	p.require(!to.After(from.AddDate(0, 0, maxDays)), "to must be at most 31 days after from")
	if p.err != nil {
		return p.err
	}
	kind := "text/calendar; charset=utf-8"
	if wantsJSON(r) {
		kind = contentTypeJSON
	}
	return h.answers.send(w, r, kind, func() ([]byte, error) {
		jobs := slices.DeleteFunc(slices.Clone(h.local.visibleJobs(r)), h.local.LeavesToVoters)
		c := calendarOf(jobs, match, from, to)
		if kind == contentTypeJSON {
			return api.Marshal(c)
		}
		return calendarText(&c, now), nil
	})
}

// calendarOf lists the firings of the jobs whose names match, by time.
func calendarOf(jobs []*jobspec.Job, match string, from, to time.Time) api.Calendar {
	c := api.Calendar{From: api.At(from), To: api.At(to)}
	var due []api.CalendarFiring
	for _, j := range jobs {
		if !j.Enabled || len(j.After) > 0 || !jobset.Match(match, j.Name) {
			continue
		}
		due = due[:0]
		frequent := false
		for at := j.Schedule.Next(from, j.Location); !at.IsZero() && !at.After(to) && !frequent; at = j.Schedule.Next(at, j.Location) {
			due = append(due, api.CalendarFiring{Job: j.Name, At: api.At(at)})
			frequent = len(due) > maxDaily && at.Sub(due[len(due)-1-maxDaily].At.Time) < 24*time.Hour
		}
		if frequent {
			c.Frequent = append(c.Frequent, j.Name)
			continue
		}
		for _, f := range due {
			if !c.Truncated || f.At.Before(c.Firings[maxCalendar-1].At.Time) {
				c.Firings = append(c.Firings, f)
			}
		}
		if len(c.Firings) > 2*maxCalendar {
			keepEarliest(&c)
		}
	}
	keepEarliest(&c)
	return c
}

// keepEarliest sorts the firings and truncates them to maxCalendar.
func keepEarliest(c *api.Calendar) {
	slices.SortStableFunc(c.Firings, func(a, b api.CalendarFiring) int { return a.At.Compare(b.At.Time) })
	if len(c.Firings) > maxCalendar {
		c.Firings, c.Truncated = c.Firings[:maxCalendar], true
	}
}

// calendarText writes a calendar in the format of RFC 5545.
func calendarText(c *api.Calendar, now time.Time) []byte {
	const instant = "20060102T150405Z"
	var out []byte
	line := func(name, value string) { out = appendFolded(out, name+":"+value) }
	line("BEGIN", "VCALENDAR")
	line("VERSION", "2.0")
	line("PRODID", "-//yacron2//yacron2//EN")
	line("X-WR-CALNAME", "yacron2")
	if len(c.Firings) == 0 { // a calendar needs a component, and programs do not display this one
		line("BEGIN", "VTIMEZONE")
		line("TZID", "UTC")
		line("BEGIN", "STANDARD")
		line("DTSTART", "19700101T000000")
		line("TZOFFSETFROM", "+0000")
		line("TZOFFSETTO", "+0000")
		line("END", "STANDARD")
		line("END", "VTIMEZONE")
	}
	escape := strings.NewReplacer(`\`, `\\`, ";", `\;`, ",", `\,`)
	for _, f := range c.Firings {
		at := f.At.UTC().Format(instant)
		name := sha256.Sum256([]byte(f.Job))
		line("BEGIN", "VEVENT")
		line("UID", hex.EncodeToString(name[:8])+"-"+at+"@yacron2")
		line("DTSTAMP", now.UTC().Format(instant))
		line("DTSTART", at)
		line("SUMMARY", escape.Replace(f.Job))
		line("TRANSP", "TRANSPARENT")
		line("END", "VEVENT")
	}
	line("END", "VCALENDAR")
	return out
}

// appendFolded appends a line that is broken after 75 bytes at most, between characters.
func appendFolded(out []byte, text string) []byte {
	for room := 75; len(text) > room; room = 74 {
		cut := room
		for !utf8.RuneStart(text[cut]) {
			cut--
		}
		out = append(append(out, text[:cut]...), "\r\n "...)
		text = text[cut:]
	}
	return append(append(out, text...), "\r\n"...)
}
