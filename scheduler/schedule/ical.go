package schedule

import (
	"iter"
	"strconv"
	"strings"
	"time"
)

// property is one unfolded line of an iCalendar file (RFC 5545).
type property struct {
	name   string // in upper case
	params string // with a semicolon before each
	value  string
	line   int
}

func (p property) fail(reason, hint string) *DateError {
	return dateErrorf(p.line, hint, "%s %.60q %s", p.name, p.value, reason)
}

func (p property) is(value string) bool { return strings.EqualFold(p.value, value) }

// param returns the value of a parameter, or "".
func (p property) param(name string) string {
	for param := range strings.SplitSeq(p.params, ";") {
		if key, value, _ := strings.Cut(param, "="); strings.EqualFold(key, name) {
			return strings.Trim(value, `"`)
		}
	}
	return ""
}

// properties returns the properties that have a value.
func properties(text string) iter.Seq[property] {
	return func(yield func(property) bool) {
		lines := strings.Split(strings.ReplaceAll(text, "\r", ""), "\n")
		for i, end := 0, 1; i < len(lines); i, end = end, end+1 {
			for ; end < len(lines) && strings.IndexAny(lines[end], " \t") == 0; end++ {
				lines[end] = lines[end][1:]
			}
			line := strings.Join(lines[i:end], "")
			params, colon := strings.IndexAny(line, ";:"), strings.LastIndexByte(line, ':')
			if colon <= 0 {
				continue
			}
			if line[params] == ':' { // otherwise the last one: Outlook does not quote colons in a TZID
				colon = params
			}
			p := property{strings.ToUpper(strings.TrimSpace(line[:params])), line[params:colon], strings.TrimSpace(line[colon+1:]), i + 1}
			if p.value != "" && !yield(p) {
				return
			}
		}
	}
}

// event holds the properties of a VEVENT, from its BEGIN on.
type event []property

// get returns the last property of a name. Its line is 0 if there is none.
func (e event) get(name string) (last property) {
	for _, p := range e {
		if p.name == name {
			last = p
		}
	}
	return last
}

func (e event) sequence() int {
	n, _ := strconv.Atoi(e.get("SEQUENCE").value) // 0 by default
	return n
}

func (e event) cancelled() bool {
	status := e.get("STATUS")
	return status.is("CANCELLED") || status.is("CANCELED")
}

// icalReader holds the state of reading one iCalendar file.
type icalReader struct {
	events   []event
	zones    icalZones
	replaced map[occurrence]replacement
	budget   ruleBudget
	warnings []*DateError
}

// occurrence identifies one day of a series.
type occurrence struct {
	uid string
	day int64
}

// replacement is an event with a RECURRENCE-ID. It takes the place of an occurrence.
type replacement struct {
	event    event
	sequence int
}

const exportAgain = "export the calendar again"

func (r *icalReader) warn(w *DateError) { r.warnings = append(r.warnings, w) }

// skip reports why an event is not used.
func (r *icalReader) skip(why *DateError) {
	r.warn(&DateError{why.Line, "the event is skipped: " + why.Reason, why.Hint})
}

// addCalendar adds the events of an iCalendar text.
func (s *DateSet) addCalendar(text string) ([]*DateError, error) {
	r := icalReader{
		zones:    icalZones{offsets: map[int64]bool{}, loaded: map[string]*time.Location{}},
		replaced: map[occurrence]replacement{},
	}
	if err := r.parse(text); err != nil {
		return nil, err
	}
	var days DateSet
	for _, e := range r.current() {
		if err := r.add(&days, e); err != nil {
			r.skip(err)
		}
		if err := r.budget.exceeded(e[0].line); err != nil {
			return nil, err
		}
	}
	if days == (DateSet{}) && len(r.warnings) > 0 { // the wrong file: the job would run on every holiday
		w := r.warnings[0]
		return nil, &DateError{w.Line, "no event can be used: " + strings.TrimPrefix(w.Reason, "the event is skipped: "), w.Hint}
	}
	s.Merge(&days)
	return r.warnings, nil
}

// parse collects the events and the time zones. It fails for a file that was cut off.
func (r *icalReader) parse(text string) *DateError {
	var calendar property // the BEGIN of the open VCALENDAR
	var open event
	nested := "" // the open component within the event, such as VALARM
	for p := range properties(text) {
		begin, end := p.name == "BEGIN", p.name == "END"
		if open != nil && (begin && p.is("VEVENT") || (begin || end) && p.is("VCALENDAR")) {
			r.skip(open[0].fail("has no END", "add END:VEVENT"))
			open = nil
		}
		switch {
		case begin && p.is("VCALENDAR") && calendar.line > 0:
			return calendar.fail("has no END: the file is incomplete", exportAgain)
		case begin && p.is("VCALENDAR"), end && p.is("VCALENDARBEGIN:VCALENDAR"): // joined without a line end
			calendar = p
		case end && p.is("VCALENDAR"):
			calendar = property{}
		case begin && p.is("VEVENT"):
			open, nested = event{p}, ""
		case end && p.is("VEVENT") && open == nil:
			r.skip(p.fail("has no BEGIN", "add BEGIN:VEVENT"))
		case end && p.is("VEVENT"):
			if nested != "" {
				r.warn(p.fail("follows a nested BEGIN without END, so properties may be lost", exportAgain))
			}
			r.events, open = append(r.events, open), nil
		case open == nil:
			r.zones.read(p)
		case nested != "":
			if end && p.is(nested) {
				nested = ""
			}
		case begin:
			nested = p.value
		default:
			open = append(open, p)
		}
	}
	switch {
	case open != nil:
		return open[0].fail("has no END: the file is incomplete", exportAgain)
	case calendar.line > 0:
		return calendar.fail("has no END: the file is incomplete", exportAgain)
	case len(r.events) == 0 && len(r.warnings) == 0 && strings.Contains(strings.ToUpper(text), "BEGIN:VEVENT"):
		return &DateError{1, "no event begins at the start of a line", "remove the indentation"}
	}
	return nil
}

// current returns the events that take place, and notes which occurrences are replaced.
func (r *icalReader) current() (events []event) {
	var order []occurrence
	live := map[string]bool{} // by UID; false for a series that is cancelled as a whole
	for _, e := range r.events {
		uid, id := e.get("UID").value, e.get("RECURRENCE-ID")
		if id.line == 0 || uid == "" {
			live[uid] = live[uid] || !e.cancelled()
			events = append(events, e)
			continue
		}
		day, err := r.day(id, r.zones.of(e))
		if err != nil {
			r.skip(err)
			continue
		}
		if id.param("RANGE") != "" {
			r.warn(id.fail("changes only this occurrence: RANGE is not supported", "end the recurring event here, and create a new one"))
		}
		key := occurrence{uid, day}
		earlier, known := r.replaced[key]
		if !known {
			order = append(order, key)
		}
		if !known || e.sequence() >= earlier.sequence {
			r.replaced[key] = replacement{e, e.sequence()}
		}
	}
	for _, key := range order {
		if isLive, known := live[key.uid]; isLive || !known {
			events = append(events, r.replaced[key].event)
		}
	}
	return events
}

// add adds the days of one event, or none if it returns an error.
func (r *icalReader) add(days *DateSet, e event) *DateError {
	// Apple's calendar for China marks weekends on which people work.
	if e.cancelled() || e.get("X-APPLE-SPECIAL-DAY").is("ALTERNATE-WORKDAY") {
		return nil
	}
	start, zone := e.get("DTSTART"), r.zones.of(e)
	if start.line == 0 {
		return e[0].fail("has no DTSTART", "give the event a date")
	}
	end := e.get("DTEND")
	if end.line == 0 {
		end = e.get("DURATION")
	}
	allDay := e.get("X-MICROSOFT-CDO-ALLDAYEVENT").is("TRUE") || e.get("X-FUNAMBOL-ALLDAY").is("1")
	first, err := r.zones.span(start, end, zone, allDay)
	if err != nil {
		return err
	}
	if e.get("RECURRENCE-ID").line > 0 { // some programs copy the rule of the series into it
		days.addSpan(first)
		return nil
	}
	spans, excluded, err := r.repeat(e, first, zone, allDay)
	if err != nil {
		return err
	}
	uid := e.get("UID").value
	for _, s := range spans {
		if _, replaced := r.replaced[occurrence{uid, s.day}]; !replaced && !excluded[s.day] {
			days.addSpan(s)
		}
	}
	return nil
}

// repeat returns all occurrences of an event, and the days on which none may begin.
func (r *icalReader) repeat(e event, first daySpan, zone *time.Location, allDay bool) (spans []daySpan, excluded map[int64]bool, err *DateError) {
	spans, excluded = []daySpan{first}, map[int64]bool{}
	start := e.get("DTSTART")
	for _, p := range e {
		switch p.name {
		case "DTSTART":
			if p.value != start.value {
				r.warn(p.fail("is skipped: the event has another DTSTART", "write one event for each date"))
			}
		case "EXRULE":
			return nil, nil, p.fail("is not supported", "write EXDATE for each date")
		case "RRULE":
			days, err := r.ruleDays(p, first.day, zone)
			if err != nil {
				return nil, nil, err
			}
			for _, day := range days {
				spans = append(spans, daySpan{day, first.length})
			}
		case "EXDATE":
			for one := range p.values() {
				if day, err := r.day(one, zone); err != nil {
					r.warn(err)
				} else {
					excluded[day] = true
				}
			}
		case "RDATE":
			for one := range p.values() {
				if span, err := r.extraDate(one, first.length, zone, allDay); err != nil {
					r.warn(err)
				} else {
					spans = append(spans, span)
				}
			}
		}
	}
	return spans, excluded, nil
}

// values returns a property for each value of a list.
func (p property) values() iter.Seq[property] {
	return func(yield func(property) bool) {
		for value := range strings.SplitSeq(p.value, ",") {
			if p.value = strings.TrimSpace(value); p.value != "" && !yield(p) {
				return
			}
		}
	}
}

// extraDate reads one value of RDATE: a start, or a period.
func (r *icalReader) extraDate(p property, length int64, zone *time.Location, allDay bool) (daySpan, *DateError) {
	if from, to, isPeriod := strings.Cut(p.value, "/"); isPeriod {
		end := p
		p.value, end.value = from, to
		return r.zones.span(p, end, zone, allDay)
	}
	day, err := r.day(p, zone)
	return daySpan{day, length}, err
}

// day reads a value that names a day of a series, such as EXDATE.
func (r *icalReader) day(p property, zone *time.Location) (int64, *DateError) {
	w, sure, err := r.zones.civil(p, zone)
	if err == nil && sure == ambiguous {
		r.warn(p.fail("is read as "+time.Unix(w, 0).UTC().Format(time.DateOnly)+", but its day depends on the time zone", "write a date such as 20301225"))
	}
	return dayOf(w), err
}
