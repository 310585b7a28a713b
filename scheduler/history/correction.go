package history

import "slices"

// A node that has lost its data infers the records of its last runs from the states of the jobs. On a lease store, the
// pages with the real records are gone by then, and only their readers still have them.

// correct answers an inferred record with the real one, if this store has that from another origin. The answer is an
// ordinary change of this store, which replaces the inferred record wherever it arrives; mu is held.
func (b *recordSet) correct(inferred *Run) {
	for _, k := range slices.Concat(b.others.runs.of(inferred.Job), b.others.runs.of(hostList(inferred.Job, inferred.Node))) {
		if !k.value.Inferred && k.value.replaces(inferred) {
			k.resent = b.nextNumber()
			b.publish(Entry{Number: k.resent, Run: &k.value})
		}
	}
}

// corrections returns the changes that correct has made since the store was opened; mu is held.
func (b *recordSet) corrections() (entries []Entry) {
	for k := range b.others.runs.all {
		if k.resent != 0 {
			entries = append(entries, Entry{Number: k.resent, Run: &k.value})
		}
	}
	return entries
}
