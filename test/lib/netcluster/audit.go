package netcluster

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// Audit holds all evidence about a job's firings in a time range.
type Audit struct {
	From, To time.Time // both included
	Period   time.Duration

	Ran    testcluster.Entries // from the journal
	Missed []Record            // firings recorded as missed or lost
}

// Report is the result of an Audit.
type Report struct {
	Firings int
	Ran     int
	// Duplicates are the entries of firings that ran more than once.
	Duplicates testcluster.Entries
	Lost       []Loss
	// LongestGap is the longest time between two firings that ran.
	LongestGap time.Duration
}

// Loss is a firing that did not run.
type Loss struct {
	Firing time.Time
	Cause  string // "" if nothing explains it
}

// Kind returns the cause without node names and durations, so that losses can be grouped.
func (l Loss) Kind() string {
	cause := l.Cause
	if _, reason, found := strings.Cut(cause, ": "); found {
		cause = reason
	}
	return durations.ReplaceAllString(cause, "a while")
}

var durations = regexp.MustCompile(`\b[0-9.]+m?s\b`)

// Report compares the runs with the records. A firing that did not run is explained if a node recorded it as
// missed or lost.
func (a *Audit) Report() Report {
	b := Report{Duplicates: a.Ran.Duplicates()}
	times := a.Ran.Times(a.From, a.To, a.Period)
	last := a.From
	for _, at := range slices.SortedFunc(maps.Keys(times), time.Time.Compare) {
		b.Firings++
		if times[at] > 0 {
			b.Ran++
			b.LongestGap = max(b.LongestGap, at.Sub(last))
			last = at
			continue
		}
		b.Lost = append(b.Lost, Loss{Firing: at, Cause: a.cause(at)})
	}
	b.LongestGap = max(b.LongestGap, a.To.Sub(last))
	return b
}

// cause returns why a firing did not run, or "" if that is unknown.
func (a *Audit) cause(at time.Time) string {
	for _, r := range a.Missed {
		if r.covers(at) {
			return fmt.Sprintf("%s: %s", r.Node, r.Reason)
		}
	}
	return ""
}

// Unexplained returns the lost firings without a known cause.
func (b *Report) Unexplained() []time.Time {
	var firings []time.Time
	for _, l := range b.Lost {
		if l.Cause == "" {
			firings = append(firings, l.Firing)
		}
	}
	return firings
}

// String returns a summary, with the lost firings grouped by cause.
func (b *Report) String() string {
	causes := map[string]int{}
	for _, l := range b.Lost {
		causes[cmp.Or(l.Kind(), "unexplained")]++
	}
	var s strings.Builder
	fmt.Fprintf(&s, "%d firings: %d ran, %d duplicates, %d lost; longest gap %v", b.Firings, b.Ran, len(b.Duplicates), len(b.Lost), b.LongestGap)
	for _, c := range slices.Sorted(maps.Keys(causes)) {
		fmt.Fprintf(&s, "\n\t%4d  %s", causes[c], c)
	}
	return s.String()
}
