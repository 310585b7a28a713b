package packed

import (
	"cmp"
	"maps"
	"math/bits"
	"slices"
	"sort"

	"github.com/yacron2/yacron2/core"
)

// Sizes in bytes of text.
const (
	// Limit is the maximum total size of an object's annotations, including their names.
	Limit = 256 << 10
	// endCost is reserved for each run, so that its end can be recorded. A failure with a retry at a random time
	// needs the most space.
	endCost = 11
	// A grant must also leave grantReserve free. New keys and other growth must leave the larger growthReserve, so
	// that they cannot stop the jobs that already have a state.
	grantReserve, growthReserve = 4 << 10, 16 << 10
)

// fewRuns is how many runs a full table still allows, if their grants do not grow a value. Waiting retries
// free their room only by running.
const fewRuns = 64

// Estimate returns the space that jobs need while few of them run, given their keys and the number of distinct
// schedules. before maps each step to another job of the same chain. The result includes the reserves, so it can be
// compared directly with Limit.
func Estimate(keys []string, before map[string]string, schedules int) int {
	t := Table{Values: make(map[string][]byte, len(keys))}
	for _, key := range keys {
		t.Values[key] = []byte{0}
		if before[key] != "" { // the states of a step and of its chain name each other
			t.Values[key] = []byte(before[key] + key)
		}
	}
	text, ok := t.Pack()
	if !ok {
		return 2 * Limit
	}
	return len(text) + len(keys)*(1+bits.Len(uint(schedules))) + growthReserve + grantReserve
}

// Write replaces the value of a key. An empty Value removes it.
type Write struct {
	Key   string
	Value []byte
	Vital bool // the write may always use the reserves

	// Apply sets the following fields.
	growth int  // how many bytes the write adds to the value
	runs   int  // how many runs the write adds
	ends   bool // the write ends at least one run, and does not grant more runs than it ends
	known  bool // the key already has a value
}

// Apply returns the table with as many of the writes as have room, and its text. Writes that end a run or do
// not grow a value may use all the room; the others must leave the reserves. If no write has room, the text is
// empty. t is not changed.
func (t Table) Apply(writes []Write, room int) (next Table, text string, refused []Write) {
	runs := 0
	for key, value := range t.Values {
		runs += len(runsOf(key, value))
	}
	refused = slices.Clone(writes)
	for i := range refused {
		w := &refused[i]
		old := t.Values[w.Key]
		before, after := runsOf(w.Key, old), runsOf(w.Key, w.Value)
		w.growth = len(w.Value) - len(old)
		w.runs = len(after) - len(before)
		w.known = len(old) > 0
		w.ends = w.runs <= 0 && !slices.Equal(before, after)
	}
	slices.SortStableFunc(refused, byGrowth)
	d := draft{table: t, runs: runs, left: refused}
	if d.try(t, runs, refused, fitsAfterRunsEnd(room-growthReserve)) {
		return d.table, d.text, nil
	}
	// Other annotations may have left less room than the table already uses. Writes that do not enlarge the table
	// must still succeed.
	before, _ := t.Pack()
	most := max(room, len(before))

	// The most important writes are admitted first.
	d.admit(Write.mayUseReserves, func(size, _ int) bool { return size <= most })
	d.admit(Write.grantsForKnownKey, fitsAfterRunsEnd(room-grantReserve))
	d.admit(Write.grantsWithoutGrowth, func(size, runs int) bool { return size <= most && runs <= fewRuns })
	d.admit(func(Write) bool { return true }, fitsAfterRunsEnd(room-growthReserve))
	return d.table, d.text, d.left
}

func (w Write) mayUseReserves() bool {
	addsNothing := w.growth <= 0 && w.runs <= 0
	return w.Vital || w.ends || addsNothing
}

func (w Write) grantsForKnownKey() bool   { return w.known && w.runs > 0 }
func (w Write) grantsWithoutGrowth() bool { return w.growth <= 0 && w.runs > 0 }

// runsOf returns the granted runs in a value, or nil if the value is not a state.
func runsOf(key string, value []byte) (runs []core.Run) {
	s, err := core.Decode(key, value)
	if err != nil {
		return nil
	}
	for _, r := range s.Rounds {
		for _, w := range r.Work {
			if w.Phase == core.Granted {
				runs = append(runs, core.Run{Job: w.Job, Firing: r.Firing, Request: w.Request, Attempt: w.Attempt})
			}
		}
	}
	return runs
}

// rule reports whether a table with a size and a number of runs may be written.
type rule func(size, runs int) bool

// fitsAfterRunsEnd returns the rule that the table must still fit into room after all its runs have ended.
func fitsAfterRunsEnd(room int) rule {
	return func(size, runs int) bool { return size+endCost*runs <= room }
}

// draft is a table with the writes that were admitted so far.
type draft struct {
	table Table
	text  string
	runs  int
	left  []Write // the writes not yet admitted, in order of growth
}

// admit applies as many of the selected writes as the rule allows. It uses a binary search, because the size of a
// table is known only after compression.
func (d *draft) admit(selected func(Write) bool, fits rule) {
	var batch, others []Write
	for _, w := range d.left {
		if selected(w) {
			batch = append(batch, w)
		} else {
			others = append(others, w)
		}
	}
	base, runs, n := d.table, d.runs, len(batch)
	try := func(n int) bool { return d.try(base, runs, batch[:n], fits) }
	switch {
	case n == 0 || try(n):
	case n == 1 || !try(1):
		return
	default: // The last successful try has the most writes, so it leaves the right result in d.
		n = 1 + sort.Search(n-2, func(i int) bool { return !try(i + 2) })
	}
	d.left = append(others, batch[n:]...)
	slices.SortStableFunc(d.left, byGrowth)
}

func byGrowth(a, b Write) int { return cmp.Compare(a.growth, b.growth) }

// try applies writes to a copy of base. If the result satisfies the rule, try stores it in d and returns true.
func (d *draft) try(base Table, runs int, writes []Write, fits rule) bool {
	t := Table{base.Header, make(map[string][]byte, len(base.Values))}
	maps.Copy(t.Values, base.Values)
	for _, w := range writes {
		t.Values[w.Key] = w.Value
		runs += w.runs
		if len(w.Value) == 0 {
			delete(t.Values, w.Key)
		}
	}
	text, ok := t.Pack()
	ok = ok && fits(len(text), runs)
	if ok {
		d.table, d.text, d.runs = t, text, runs
	}
	return ok
}
