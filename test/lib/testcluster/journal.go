package testcluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/test/chaos/judge"
)

// Journal is a file to which jobs append a line when they run. A short echo is a single write, so
// lines of different processes do not interleave.
type Journal string

// Entry is one line of a journal.
type Entry struct {
	Job     string
	Firing  time.Time // zero for unscheduled runs, such as manual ones
	Node    string
	RunID   string
	Attempt int // from 1
}

// noFiring stands for an empty YACRON2_FIRING.
const noFiring = "-"

// Write returns the shell command with which a job writes its entry.
func (j Journal) Write() string {
	return `echo "$YACRON2_JOB_NAME ${YACRON2_FIRING:-` + noFiring +
		`} $YACRON2_NODE $YACRON2_RUN_ID $YACRON2_ATTEMPT" >> ` + string(j)
}

// Read returns all entries in the order in which they were written. A malformed line is an error: it
// means that a job got the wrong environment.
func (j Journal) Read() (Entries, error) {
	data, err := os.ReadFile(string(j))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var entries Entries
	for line := range strings.Lines(string(data)) {
		text, whole := strings.CutSuffix(line, "\n")
		if !whole {
			break // still being written
		}
		e, err := parseEntry(text)
		if err != nil {
			return nil, fmt.Errorf("%s: line %q: %w", j, text, err)
		}
		entries = append(entries, e)
	}
	return entries, nil
}

func parseEntry(line string) (Entry, error) {
	f := strings.Split(line, " ")
	if len(f) != 5 || slices.Contains(f, "") {
		return Entry{}, errors.New("not job, firing, node, run and attempt")
	}
	e := Entry{Job: f[0], Node: f[2], RunID: f[3]}
	var err error
	if f[1] != noFiring {
		if e.Firing, err = time.Parse(time.RFC3339, f[1]); err != nil {
			return Entry{}, err
		}
	}
	if e.Attempt, err = strconv.Atoi(f[4]); err != nil {
		return Entry{}, fmt.Errorf("attempt: %w", err)
	}
	return e, nil
}

// Entries are entries in the order in which they were written.
type Entries []Entry

// Of returns the entries of one job.
func (es Entries) Of(job string) Entries {
	return es.filter(func(e Entry) bool { return e.Job == job })
}

// On returns the entries of one node.
func (es Entries) On(node string) Entries {
	return es.filter(func(e Entry) bool { return e.Node == node })
}

// Between returns the entries whose firings are in an inclusive time range.
func (es Entries) Between(from, to time.Time) Entries {
	return es.filter(func(e Entry) bool { return !e.Firing.Before(from) && !e.Firing.After(to) })
}

func (es Entries) filter(keep func(Entry) bool) Entries {
	var kept Entries
	for _, e := range es {
		if keep(e) {
			kept = append(kept, e)
		}
	}
	return kept
}

func (e Entry) attempt() judge.Attempt {
	return judge.Attempt{Job: e.Job, Firing: e.Firing, Number: e.Attempt}
}

// Duplicates returns the entries of firings that ran more than once.
func (es Entries) Duplicates() Entries {
	repeated := map[Entry]bool{}
	for first, second := range judge.Repeats(es, Entry.attempt) {
		repeated[first] = true
		repeated[second] = true
	}
	return es.filter(func(e Entry) bool { return repeated[e] })
}

// Times counts the entries of each firing in an inclusive time range, for a job that fires every
// period. Firings that did not run have the count 0.
func (es Entries) Times(from, to time.Time, period time.Duration) map[time.Time]int {
	times := map[time.Time]int{}
	for at := from.UTC(); !at.After(to); at = at.Add(period) {
		times[at] = 0
	}
	for _, e := range es.Between(from, to) {
		times[e.Firing.UTC()]++
	}
	return times
}

// Each returns an error that lists the firings in a time range that did not run exactly n times. The job
// must fire every second. Excused runs may be missing.
func (es Entries) Each(from, to time.Time, n int, excused map[time.Time]int) error {
	var wrong []string
	for at, times := range es.Times(from, to, time.Second) {
		if times > n || times+excused[at] < n {
			wrong = append(wrong, fmt.Sprintf("%s ran %d times", at.Format(time.TimeOnly), times))
		}
	}
	if len(wrong) == 0 {
		return nil
	}
	slices.Sort(wrong)
	return fmt.Errorf("%d firings did not run %d times: %s", len(wrong), n, strings.Join(wrong, ", "))
}

// RanOn returns the condition that a firing of the job at or after from has run on a node.
func (j Journal) RanOn(job, node string, from time.Time) func() error {
	return func() error {
		entries, err := j.Read()
		if err != nil {
			return err
		}
		if len(entries.Of(job).On(node).Between(from, time.Now())) == 0 {
			return fmt.Errorf("%s has not run on %s since %s", job, node, from.Format(time.TimeOnly))
		}
		return nil
	}
}

// NextSecond returns the first whole second whose firings are certain to be due after this call.
func NextSecond() time.Time { return time.Now().Truncate(time.Second).Add(time.Second) }
