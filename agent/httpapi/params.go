package httpapi

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timetext"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
)

// maxPattern is the maximum pattern length in characters. Other nodes reject longer patterns.
const maxPattern = 256

// params reads the query parameters of a request. An empty parameter gives the default. The results count only if
// err is nil after the last call.
type params struct {
	url.Values
	err error // the first invalid parameter
}

func paramsOf(r *http.Request) *params { return &params{Values: r.URL.Query()} }

// require rejects the request with a text unless ok is true.
func (p *params) require(ok bool, text string) {
	if !ok && p.err == nil {
		p.err = badRequest(text)
	}
}

// notZeroTime follows the name of a time that would be taken for a missing value.
const notZeroTime = " must be after 0001-01-01T00:00:00Z: omit it to use the default"

// time returns a time in RFC 3339 form.
func (p *params) time(name string, fallback time.Time) time.Time {
	if p.Get(name) == "" {
		return fallback
	}
	at, err := time.Parse(time.RFC3339, p.Get(name))
	p.require(err == nil, name+" must be a timestamp such as 2026-01-31T06:00:00Z")
	p.require(!at.IsZero() || !fallback.IsZero(), name+notZeroTime)
	return at
}

// past returns a time such as 2h (ago) or a date; zero by default. start is that of the period which it ends.
func (p *params) past(name string, start, now time.Time) time.Time {
	text := p.Get(name)
	if text == "" {
		return time.Time{}
	}
	if n := len(text) - len(" 00:00"); n >= len("2006-01-02T15:04") && text[n] == ' ' {
		text = text[:n] + "+" + text[n+1:] // a time from a response, whose plus sign was not escaped
	}
	at, err := timetext.ParseEnd(text, start, now)
	p.require(err == nil, name+": "+errorText(err))
	return at
}

// count returns a number from 1 to limit.
func (p *params) count(name string, fallback, limit int) int {
	n, err := strconv.Atoi(cmp.Or(p.Get(name), strconv.Itoa(fallback)))
	p.require(err == nil && n >= 1 && n <= limit, name+" must be a number from 1 to "+strconv.Itoa(limit))
	return n
}

// last returns the number of past messages that a stream sends first, from 0 to limit.
func (p *params) last(limit int) int {
	n, err := strconv.Atoi(p.Get("last"))
	p.require(!p.Has("last") || err == nil && n >= 0 && n <= limit, fmt.Sprintf("last must be a number from 0 to %d, not %s", limit, quoteName(p.Get("last"))))
	return n
}

func (p *params) bool(name string, fallback bool) bool {
	text := cmp.Or(p.Get(name), strconv.FormatBool(fallback))
	p.require(text == "true" || text == "false", name+" must be true or false, not "+quoteName(text))
	return text == "true"
}

// list returns the values of a parameter that may be repeated or have several, separated by commas.
func (p *params) list(name string, allowed ...string) (list []string) {
	for value := range strings.FieldsFuncSeq(strings.Join(p.Values[name], ","), func(c rune) bool { return c == ',' }) {
		if p.err == nil && !slices.Contains(list, value) {
			p.require(slices.Contains(allowed, value), name+" must be one or more of "+strings.Join(allowed, ", ")+", not "+quoteName(value))
			list = append(list, value)
		}
	}
	return list
}

// pattern returns the parameter match, which must not be empty.
func (p *params) pattern() string {
	pattern := p.Get("match")
	p.require(pattern != "" && utf8.RuneCountInString(pattern) <= maxPattern && utf8.ValidString(pattern) && !strings.ContainsFunc(pattern, election.Misleads),
		"match must be a job name pattern, such as backup-*, or * for all")
	return pattern
}

// records reads job, name, label, node, from and to, and leaves out the jobs that a token cannot see.
func (p *params) records(t *token, c catalog) archive.Query {
	name, now := p.Get("name"), time.Now().UTC()
	p.require(utf8.RuneCountInString(p.Get("job")+name) <= maxPattern, "the job name or pattern is too long: 256 characters at most")
	selection := p.selection("job")
	q := archive.Query{Job: name, Node: p.Get("node")}
	if len(selection.Patterns) > 0 {
		p.require(name == "", "the parameters job and name are mutually exclusive")
		q.Job, q.MoreJobs = selection.Patterns[0], selection.Patterns[1:]
	}
	if name != "" || t.jobs != "" {
		q.Allow = func(job string) bool { return (name == "" || job == name) && t.sees(job) }
	}
	c.narrowByLabels(&q, selection.Labels)
	q.From = p.past("from", time.Time{}, now)
	q.To = p.past("to", q.From, now)
	p.require(q.To.IsZero() || !q.To.Before(q.From), "from must not be after to")
	return q
}

// recordStatuses lists the values of archive.Query.Status.
var recordStatuses = []string{"success", "failure", "cancelled", "lost", "not-yet", "skipped", history.StatusMissed}

// runs is records with the parameters status and trigger.
func (p *params) runs(t *token, c catalog) archive.Query {
	q := p.records(t, c)
	q.Status = p.list("status", recordStatuses...)
	q.Trigger = p.list("trigger", "schedule", "late", "retry", "reboot", "manual", "after")
	return q
}
