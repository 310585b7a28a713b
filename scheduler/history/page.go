package history

import "slices"

// Page returns as many of this store's newest changes in a range as fit into about limit bytes of JSON. If the range is
// open, active runs have priority for three quarters of that. Otherwise the batch covers at least the last number, so
// that a reader can go on. An entry above entryLimit bytes loses the end of long texts and its first output lines, and such a
// note is never shared. Batch.Floor covers all else that is left out: what is still larger than the page, and all before
// the newest few thousand changes. Page waits like Batch.
func (r *Replica) Page(of Range, limit, entryLimit int) Batch {
	defer r.AwaitStored()
	r.mu.RLock()
	defer r.mu.RUnlock()
	b := Batch{Origin: r.origin, After: of.After, Upto: min(of.Upto, r.number), Whole: of.Upto > r.number}
	all, floor := r.newest(of.After)
	var entries []Entry
	for _, k := range r.book.activeRuns("") {
		if b.Whole {
			b.Running = append(b.Running, k.value.ID)
		}
		if of.has(k.number) {
			entries = append(entries, Entry{Number: k.number, Run: &k.value})
		}
	}
	if b.Whole {
		used, absent := r.fill(&b, entries, limit-limit/4, entryLimit)
		b.After, limit, entries = max(b.After, absent), limit-used, nil
	}
	for _, e := range all {
		if of.has(e.Number) && (e.Run == nil || e.Run.Outcome != "" || e.Dropped) {
			entries = append(entries, e)
		}
	}
	_, absent := r.fill(&b, entries, limit, entryLimit)
	if b.After = max(b.After, absent); max(floor, absent) > of.After {
		b.Floor = max(floor, absent)
	}
	if !b.Whole && b.After == b.Upto && of.After < b.Upto {
		b.After--
	}
	return b
}

// fill adds the newest entries that fit to a page. It returns their size, and the number of the newest one that
// is left out or 0; mu is held.
func (r *Replica) fill(b *Batch, entries []Entry, limit, entryLimit int) (used int, absent uint64) {
	cutTo := entryLimit
	if !b.Whole { // the reader does not ask again
		cutTo = min(entryLimit, limit)
	}
	slices.SortFunc(entries, byNumber)
	for _, e := range slices.Backward(entries) {
		e = r.outgoing(e, min(MaxText, cutTo/4))
		size := e.size()
		for ; len(e.Output) > 0 && size > cutTo; e.Output = e.Output[1:] {
			size -= lineSize(e.Output[0])
		}
		if e.Note != nil && size > entryLimit {
			continue // it would displace the records of runs
		}
		if used+size <= limit {
			used, b.Entries = used+size, append(b.Entries, e)
		} else if absent = max(absent, e.Number); size <= limit {
			break
		}
	}
	slices.SortFunc(b.Entries, byNumber)
	return used, absent
}

// newest returns this store's newest changes, back to a number if it has them. Those up to floor may be absent; mu is held.
func (r *Replica) newest(after uint64) (entries []Entry, floor uint64) {
	if after >= r.before || len(r.recent) >= recentKept/2 {
		return r.recent, r.before
	}
	entries = r.search("", after, r.number)
	eachOldest(r.book, r.notes, func(origin string, number uint64, _ Record) {
		if origin == "" {
			floor = max(floor, number-1)
		}
	})
	if extra := len(entries) - recentKept; extra > 0 {
		return entries[extra:], max(floor, entries[extra-1].Number)
	}
	return entries, floor
}

// Relayable returns the newest part of a range that this store has of another origin, among its newest few thousand
// changes. It reports false if this store has no record in that range.
func (r *Replica) Relayable(origin string, of Range) (Range, bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	known := r.marks[origin]
	of = Range{max(of.After, known.Upto-min(known.Upto, recentKept)), min(of.Upto, known.Upto)}
	entries := r.search(origin, of.After, of.Upto)
	if len(entries) == 0 {
		return of, false
	}
	newest := entries[len(entries)-1].Number
	for _, h := range known.Holes {
		switch {
		case h.has(newest):
			return Range{newest - 1, newest}, true
		case !h.open():
		case h.Upto < newest:
			of.After = max(of.After, h.Upto)
		default:
			of.Upto = min(of.Upto, h.After)
		}
	}
	return of, true
}

// Relay is Page for a result of Relayable. The batch always covers the end of that range.
func (r *Replica) Relay(origin string, of Range, limit, entryLimit int) Batch {
	r.mu.RLock()
	defer r.mu.RUnlock()
	known := r.marks[origin]
	b := Batch{Origin: origin, Node: known.Node, Upto: of.Upto, Received: known.Received}
	_, absent := r.fill(&b, r.search(origin, of.After, of.Upto), limit, entryLimit)
	if b.After = min(max(of.After, absent), of.Upto-1); absent != 0 || len(known.Holes) > 0 {
		return b
	}
	// The last part also ends the runs that leave no record, if the list takes at most a quarter of the room.
	if running := r.running(origin, known.Upto); len(running) <= limit/128 {
		b.Whole, b.Running = true, running
	}
	return b
}
