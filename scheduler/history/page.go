package history

import "slices"

// Page returns as many of a replica's newest changes in a range as fit into about limit bytes of JSON. If the range
// extends beyond the newest change, active runs have priority for three quarters of the limit. Otherwise the batch
// covers at least the last number of the range, so that the reader makes progress.
//
// An entry that exceeds entryLimit bytes loses the end of long texts and its first output lines. An annotation that
// exceeds entryLimit is never shared. Batch.Floor covers this replica's other omitted changes: entries that are still
// larger than the page, and all but the newest few thousand entries. Page calls AwaitStored for this replica's own
// changes.
//
// For another replica, the range must come from Relayable.
func (r *Replica) Page(replicaID string, of Range, limit, entryLimit int) Batch {
	if replicaID == r.replicaID {
		defer r.AwaitStored()
	}
	r.mu.RLock()
	defer r.mu.RUnlock()
	b, from := r.newBatch(replicaID, of.After)
	b.Whole = of.Upto > b.Upto
	b.Upto = min(of.Upto, b.Upto)
	all, floor := r.newest(from, of.After)
	var entries []Entry
	for _, k := range r.records.activeRuns(from) {
		if b.Whole {
			b.Running = append(b.Running, k.value.ID)
		}
		if of.has(k.number) {
			entries = append(entries, Entry{Number: k.number, Run: &k.value})
		}
	}
	if b.Whole {
		used, absent := r.fill(&b, entries, limit-limit/4, entryLimit)
		b.After = max(b.After, absent)
		limit -= used
		entries = nil
	}
	for _, e := range all {
		isStart := e.Run != nil && e.Run.Outcome == "" && !e.Dropped
		if of.has(e.Number) && !isStart {
			entries = append(entries, e)
		}
	}
	_, absent := r.fill(&b, entries, limit, entryLimit)
	b.After = max(b.After, absent)
	if max(floor, absent) > of.After {
		b.Floor = max(floor, absent)
	}
	if !b.Whole && b.After == b.Upto && of.After < b.Upto {
		b.After--
	}
	// The last relayed batch also lists the active runs, so that the reader can end the runs that left no record. The
	// list is omitted if it would take more than a quarter of the room.
	if known := r.marks[from]; from != "" && absent == 0 && len(known.Holes) == 0 {
		if running := r.running(from); len(running) <= limit/128 {
			b.Whole, b.Running = true, running
		}
	}
	return b
}

// fill adds the newest entries that fit to a page. It returns their size, and the number of the newest omitted entry,
// or 0 if none is omitted; mu is held.
func (r *Replica) fill(b *Batch, entries []Entry, limit, entryLimit int) (used int, absent uint64) {
	cutTo := entryLimit
	if !b.Whole { // The reader will not request this range again, so the entry must fit.
		cutTo = min(entryLimit, limit)
	}
	slices.SortFunc(entries, byNumber)
	for _, e := range slices.Backward(entries) {
		e, size := r.outgoingWithin(e, cutTo)
		if e.Annotation != nil && size > entryLimit {
			continue // The annotation would displace the records of runs.
		}
		if used+size <= limit {
			used += size
			b.Entries = append(b.Entries, e)
			continue
		}
		absent = max(absent, e.Number)
		if size <= limit {
			break
		}
	}
	slices.SortFunc(b.Entries, byNumber)
	return used, absent
}

// outgoingWithin is outgoing for an entry that should take at most limit bytes. It also returns the size; mu is held.
func (r *Replica) outgoingWithin(e Entry, limit int) (Entry, int) {
	e = r.outgoing(e, min(MaxText, limit/4))
	size := e.size()
	for len(e.Output) > 0 && size > limit {
		size -= lineSize(e.Output[0])
		e.Output = e.Output[1:]
	}
	return e, size
}

// newest returns a replica's newest changes, back to the number after if they are still stored. replicaID is "" for
// this replica, whose changes up to floor may be absent; mu is held.
func (r *Replica) newest(replicaID string, after uint64) (entries []Entry, floor uint64) {
	if replicaID != "" {
		return tail(r.search(replicaID, after, r.marks[replicaID].Upto), recentKept), 0
	}
	if after >= r.before || len(r.recent) >= recentKept/2 {
		return r.recent, r.before
	}
	entries = r.search("", after, r.number)
	eachOldest(r.records, r.annotations, func(replicaID string, number uint64, _ Record) {
		if replicaID == "" {
			floor = max(floor, number-1)
		}
	})
	if extra := len(entries) - recentKept; extra > 0 {
		return entries[extra:], max(floor, entries[extra-1].Number)
	}
	return entries, floor
}
